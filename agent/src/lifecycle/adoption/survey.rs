//! What this host says before an adoption or its way back. Nothing is changed.

use super::{
    estate::{ROCKETMQ, account},
    process,
    record::Record,
    starter,
};
use crate::{
    host::{accounts, owners},
    supervise::{process::Identity, systemd},
};
use anyhow::{Context, bail, ensure};
use rocketmq_agent_domain::{
    desired::{Desired, Instance},
    health::report::HostReport,
    operations::adoption::{Starter, Survey, transfer::terms},
    vocabulary::Role,
};
use std::path::Path;

pub async fn for_adoption(desired: &Desired, report: &HostReport) -> Survey {
    let mut survey = Survey { notes: starter::schedules(), ..Survey::default() };
    for seen in report.instances.iter().filter(|it| it.foreign) {
        let Some((instance, pid)) = desired.instance(&seen.instance).zip(seen.pid) else { continue };
        if let Err(error) = add(&mut survey, instance, pid).await {
            survey.obstacles.push(text!("{}: {error:#}", "{}：{error:#}", seen.instance));
        }
    }
    survey
}

async fn add(survey: &mut Survey, instance: &Instance, pid: u32) -> anyhow::Result<()> {
    let (launch, name) = (&instance.launch, &instance.launch.instance);
    ensure!(
        systemd::is_booted() && accounts::is_root(),
        text!("an adoption needs systemd and root", "接管需要 systemd 和 root")
    );
    ensure!(
        matches!(launch.role, Role::Namesrv | Role::Master | Role::Slave),
        text!(
            "only NameServers, masters and slaves are adopted by this command",
            "这个命令只接管 NameServer、主节点和从节点"
        )
    );
    let identity = Identity::read(pid)?.context(text!("it has ended", "它已结束"))?;
    let Record { process, trees, failure, .. } = Record::of(identity, instance, None).await?;
    failure.map_or(Ok(()), Err)?;
    let (uid, starter, notes) = (process.uid, process.starter.in_words(), &mut survey.notes);
    notes.push(text!(
        "{name}: pid {pid} of user id {uid}, started by {starter}",
        "{name}：进程 {pid}，用户 id {uid}，由 {starter} 启动"
    ));
    notes.extend(match &process.starter {
        Starter::Unit { name: unit, .. } => {
            Some(text!("{name}: the agent disables {unit}", "{name}：agent 会禁用 {unit}"))
        }
        _ => starter::shared_unit(pid).filter(|it| !notes.contains(it)),
    });
    notes.extend(trees.iter().map(|it| {
        text!(
            "{name}: {} stays, and goes to the account rocketmq",
            "{name}：{} 留在原处，归账号 rocketmq 所有",
            it.display()
        )
    }));
    if process.java_home.is_none() && !process::is_same_java(&process.program, launch) {
        let (old, new) = (process.program.display(), launch.program.display());
        notes.push(text!(
            "{name}: {new} replaces {old}, unless you set java_home",
            "{name}：除非设置 java_home，{new} 会取代 {old}"
        ));
    }
    survey.predecessors.insert(name.clone(), process);
    Ok(())
}

pub fn for_way_back(state_dir: &Path, desired: &Desired, report: &HostReport) -> Survey {
    let mut survey = Survey::default();
    for instance in report.instances.iter().filter(|it| !it.foreign).filter_map(|it| desired.instance(&it.instance)) {
        let name = &instance.launch.instance;
        match way_back(state_dir, instance) {
            Ok(record) => survey.notes.push(match &record.process.starter {
                Starter::Unit { name: unit, .. } => {
                    text!("{name}: the agent starts {unit}", "{name}：agent 会启动 {unit}")
                }
                _ => text!(
                    "{name}: you run `{}` when it is asked for",
                    "{name}：提示时由你运行 `{}`",
                    record.command(state_dir, name)
                ),
            }),
            Err(error) => survey.obstacles.push(text!("{name}: {error:#}", "{name}：{error:#}")),
        }
    }
    survey
}

/// Returns the record of an instance that can run from its old files again.
pub(super) fn way_back(state_dir: &Path, instance: &Instance) -> anyhow::Result<Record> {
    let record = Record::read(state_dir, &instance.launch.instance)?;
    let record = record.context(text!("it has always run under the agent", "它一直由 agent 运行"))?;
    let now = terms(instance);
    // From the end, so that a new version is named before the keys that it has changed.
    if let Some((key, was)) = record.terms.iter().rfind(|(key, was)| now.get(*key) != Some(was)) {
        bail!(text!(
            "its {key} was \"{was}\" at the adoption: change that back first",
            "接管时它的 {key} 是 \"{was}\"：请先改回去"
        ));
    }
    let program = Some(record.process.program.clone()).filter(|_| record.process.starter == Starter::Script);
    if let Some(gone) = record.process.conf().into_iter().chain(program).find(|it| !it.exists()) {
        bail!(text!("{} does not exist", "{} 不存在", gone.display()));
    }
    record.trees.iter().try_for_each(|tree| owners::check(tree, ROCKETMQ, account(&record.process)))?;
    Ok(record)
}
