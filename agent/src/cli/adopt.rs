//! `adopt` and `give-back`. The rules are in `rocketmq_agent_domain::operations::adoption`.

use super::{
    apply::{agents, all_speak, author},
    import,
    language::{complain, say},
    operation::{Committed, Planned, Verdict},
};
use crate::{
    config::settings::Settings,
    lifecycle::{
        adoption::survey::Inquiry,
        control::{Custody, Wish},
    },
};
use anyhow::{Context, bail, ensure};
use rocketmq_agent_domain::{
    health::{cluster::ClusterReport, report::in_words},
    operations::{
        adoption::{
            draft::{self, Surveys},
            preview as screen,
        },
        import::differences,
        preview::{self, refuse_silence},
        step::{Amendment, Edit},
        upgrade::unready,
    },
    register::{document::intent::Aim, protocol::Protocol},
};
use std::{
    process::ExitCode,
    time::{Duration, Instant},
};

/// An agent renews another host's report within this time.
const REPORTS_AGE: Duration = Duration::from_secs(15);

#[derive(Debug, clap::Args)]
pub(super) struct Adopt {
    #[command(flatten)]
    pub(super) how: Planned,
    #[arg(long, help = help!("Also show each changed line of the files, and the JVM options that are left out", "同时显示文件中改变的每一行，以及没有保留的 JVM 参数"))]
    diff: bool,
    #[arg(long, help = help!("Confirm that nothing will start the brokers again that the preview names", "确认不会再有任何东西启动预览中指出的 broker"))]
    starters_disabled: bool,
}

impl Adopt {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let (mut cluster, how) = (Committed::read(&settings).await?, &self.how);
        if let Some(intent) = cluster.running(&Aim::Adopt.name()) {
            return cluster.follow(intent, how).await;
        }
        let report = cluster.settled_report().await?;
        if let Some(cause) = unready(&report) {
            bail!(text!("nothing was changed: {}", "没有做任何更改：{}", in_words(&cause)));
        }
        if !report.instances().any(|(_, it)| it.foreign) {
            say(text!("the agents run all instances", "所有实例都由 agent 运行"))?;
            return Ok(ExitCode::SUCCESS);
        }
        preview::may_begin(&Aim::Adopt, cluster.document(), &agents(&cluster.hosts)).map_err(anyhow::Error::msg)?;
        let (text, surveys) = self.preview(&cluster).await?;
        ensure!(
            how.dry_run || self.starters_disabled || screen::unbarred(&surveys).next().is_none(),
            text!("nothing was changed", "什么也没有改变")
        );
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        if text != cluster.document().text() {
            cluster.ask(Wish::Adoption, Some(Inquiry::Java)).await?;
            // Before the agents' hands are on: with the earlier file they would look for the stores elsewhere.
            let (edit, intents) = (Edit::File(text, None), cluster.document().intents().cloned().collect());
            cluster.amend(Amendment { edit, intents, message: "adopt: stores and JVM options".into() }).await?;
        }
        cluster.hand_over(Aim::Adopt, &how.agreed()).await
    }

    /// Drafts the file, has the hosts check it, and shows it.
    async fn preview(&self, cluster: &Committed) -> anyhow::Result<(String, Surveys)> {
        let (topology, document) = (cluster.topology()?, cluster.document());
        let (placement, processes) =
            (document.placement(), cluster.ask_each(Wish::Adoption, Some(Inquiry::Processes)).await?);
        let found = import::running(&topology, placement).await?;
        let draft = draft::draft(document.text(), (&topology, placement), &found, &processes);
        let draft = draft.context(text!("nothing was changed", "什么也没有改变"))?;
        let mut surveys =
            cluster.ask(Wish::Adoption, Some(Inquiry::Draft(draft.text.clone(), placement.clone().into()))).await?;
        for host in topology.hosts.iter().filter(|it| it.java_home.is_some()) {
            let processes = surveys.get_mut(&host.name).into_iter().flat_map(|it| it.predecessors.values_mut());
            processes.for_each(|it| it.java_home = None);
        }
        let text = draft::with_javas(&draft.text, &topology, &surveys);
        let next = cluster.edited(text.clone())?;
        if self.diff {
            cluster.preview_files(&next)?;
            draft.details.into_iter().try_for_each(say)?;
        }
        let changes = screen::changes((&next.topology, &next.placement), &surveys);
        let rest = draft.notes.into_iter().chain(differences(&found, &text));
        changes.into_iter().chain(rest).chain(screen::duties(&surveys)).try_for_each(say)?;
        Ok((text, surveys))
    }
}

pub(super) async fn give_back(how: Planned, settings: Settings) -> anyhow::Result<ExitCode> {
    let (mut cluster, name) = (Committed::read(&settings).await?, Aim::GiveBack.name());
    let code = match cluster.running(&name) {
        Some(intent) => cluster.follow(intent, &how).await?,
        None => {
            cluster.survey(Wish::WayBack).await?;
            say(text!(
                "the instances run from your old files again, without later changes of the cluster file",
                "实例会重新按你原来的文件运行，不含集群文件后来的更改"
            ))?;
            cluster.hand_over(Aim::GiveBack, &how).await?
        }
    };
    if code == ExitCode::SUCCESS {
        let watches = cluster.watch(&name, |sight| {
            let mut hosts = sight.report.hosts.iter().filter_map(|view| view.report.as_ref());
            Ok(Verdict::over_if(hosts.all(|it| it.instances.is_empty() || it.config.hands_off.is_some())))
        });
        watches.await?;
        say(text!("no fence is left, and the agents only watch", "没有留下禁写，agent 只观察"))?;
    }
    Ok(code)
}

impl Committed {
    /// Returns the report, once all is ready. Just after `apply`, the other hosts' parts are about the earlier file.
    async fn settled_report(&self) -> anyhow::Result<ClusterReport> {
        let began = Instant::now();
        loop {
            let report = self.report().await?;
            if began.elapsed() > REPORTS_AGE || unready(&report).is_none() {
                return Ok(report);
            }
            tokio::time::sleep(REPORTS_AGE / 30).await;
        }
    }

    async fn ask_each(&self, wish: Wish, inquiry: Option<Inquiry>) -> anyhow::Result<Surveys> {
        refuse_silence(self.silent.first())?;
        all_speak(&self.hosts, Protocol::ADOPTIONS)?;
        let (request, mut all) = (Custody { wish, author: author(), message: String::new(), inquiry }, Surveys::new());
        for host in self.hosts.iter().map(|it| &it.host) {
            all.insert(host.clone(), self.client.custody(host, &request).await?);
        }
        Ok(all)
    }

    /// Asks all hosts. Fails if one has an obstacle, and prints them all.
    async fn ask(&self, wish: Wish, inquiry: Option<Inquiry>) -> anyhow::Result<Surveys> {
        without_obstacles(self.ask_each(wish, inquiry).await?)
    }

    /// Does the same, and prints their notes.
    pub(super) async fn survey(&self, wish: Wish) -> anyhow::Result<()> {
        let all = self.ask_each(wish, None).await?;
        for (host, survey) in &all {
            survey.notes.iter().try_for_each(|note| say(format!("{host}: {note}")))?;
        }
        without_obstacles(all).map(drop)
    }

    async fn hand_over(&mut self, aim: Aim, how: &Planned) -> anyhow::Result<ExitCode> {
        preview::may_begin(&aim, self.document(), &agents(&self.hosts)).map_err(anyhow::Error::msg)?;
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        self.survey(Wish::HandsOn).await?;
        self.watch(&aim.name(), |sight| Ok(Verdict::over_if(sight.report.hands_off().is_none()))).await?;
        self.carry_out(aim, Edit::Nothing, &how.agreed(), None).await
    }
}

fn without_obstacles(all: Surveys) -> anyhow::Result<Surveys> {
    for (host, survey) in &all {
        survey.obstacles.iter().for_each(|obstacle| complain(format!("{host}: {obstacle}")));
    }
    ensure!(all.values().all(|it| it.obstacles.is_empty()), text!("nothing was changed", "什么也没有改变"));
    Ok(all)
}
