//! `cluster convert`: checks what a conversion needs, shows what it does and costs, and submits it.

use crate::{
    cli::{
        apply::unwrapped,
        invite,
        language::say,
        operation::{Committed, Planned},
    },
    cluster::sync::proposal,
    config::{cluster::Cluster, settings::Settings},
    daemon::goal,
};
use anyhow::Context;
use rocketmq_agent_domain::{
    language::Text,
    operations::{
        conversion::{JOINS, Shift, Witness, outcome},
        membership::Operation,
        preview::Request,
        step::Edit,
    },
    register::document::intent::Aim,
    topology::Mode,
    vocabulary::Span,
};
use std::{path::Path, process::ExitCode};

#[derive(Debug, clap::Args)]
pub(super) struct Convert {
    #[arg(value_parser = mode, help = help!("controller for automatic failover; 2m-2s-sync or 2m-2s-async for the way back", "controller 表示自动故障转移；2m-2s-sync 或 2m-2s-async 表示退回"))]
    mode: Mode,
    #[arg(long, value_name = "NAME=ADDRESS", value_parser = witness, help = help!("A new, small host that runs the third controller", "运行第三个 controller 的新的小主机"))]
    witness: Option<Witness>,
    #[command(flatten)]
    how: Planned,
}

fn mode(name: &str) -> Result<Mode, String> {
    let found = Mode::ALL.into_iter().find(|mode| mode.name() == name);
    found.ok_or_else(|| {
        text!("write controller, 2m-2s-sync or 2m-2s-async", "请写 controller、2m-2s-sync 或 2m-2s-async").to_string()
    })
}

fn witness(typed: &str) -> anyhow::Result<Witness> {
    let (name, address) =
        typed.split_once('=').context(text!("write it as vm3=10.0.0.3", "请写成 vm3=10.0.0.3 这样"))?;
    Ok((name.parse()?, address.parse()?))
}

impl Committed {
    pub(super) async fn convert(mut self, settings: &Settings, convert: Convert) -> anyhow::Result<ExitCode> {
        let Convert { mode, witness, how } = convert;
        if let Some(intent) = self.running(&Aim::Convert(mode).name()) {
            return self.follow(intent, &how).await;
        }
        self.is_free()?;
        let begin = Operation::Convert(Shift::Begin(mode, witness.clone()));
        let first = proposal::after(&self.held, &begin).map_err(unwrapped)?;
        let (text, placement) = outcome(mode, &first.text, &first.topology, &first.placement)?;
        let last = Cluster::from_text(Path::new("cluster.toml"), text, Some(&placement))?;
        let plan = self.plan(&Request::Convert(mode)).await?;
        self.preview_files(&last)?;
        told(mode, &last).into_iter().try_for_each(say)?;
        let mut to_do = None;
        if let Some((host, _)) = witness.filter(|(host, _)| !self.answers(host) && first.topology.host(host).is_some())
        {
            let line = invite::line(settings, &first.topology, &self.me, &host, Span(JOINS))?;
            to_do = Some(text!(
                "install the package on {host}, and run this there within an hour:\n  {line}",
                "请在 {host} 上安装软件包，并在一小时之内在那里运行：\n  {line}"
            ));
        }
        // The other hosts refuse a file that their memory is too small for, which ends the conversion before any stop.
        goal::of_host(first, &self.me)?;
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        self.confirm(&Request::Convert(mode), &plan, &how).await?;
        self.carry_out(Aim::Convert(mode), Edit::Operation(begin), &how.agreed(), to_do).await
    }
}

/// Returns what a person should know before they agree.
fn told(mode: Mode, last: &Cluster) -> Vec<Text> {
    let order = match last.placement.groups() {
        1 => text!(
            "the only group stops and starts again, so sends fail for some minutes; no message is lost",
            "唯一的组会停止并重新启动，因此发送会失败几分钟；不会丢失消息"
        ),
        _ => text!(
            "one group at a time moves its clients to the others, stops, and starts in mode {mode}; no message is lost. Ordered sends to that group fail meanwhile",
            "各组依次让客户端改用其他组、停止，再以 {mode} 模式启动；不会丢失消息。这期间发往该组的顺序消息会失败"
        ),
    };
    let point = text!(
        "point of no return: a group goes back by itself until its members have stopped. After that, only `rocketmq-agent cluster convert` takes it back",
        "不可逆点：在成员停止之前，组会自己退回。此后只有 `rocketmq-agent cluster convert` 能让它退回"
    );
    let result = match (mode.is_elected(), last.topology.members) {
        (true, 2) => text!(
            "each send then waits for the disks of its group, because a member may be left alone at any time",
            "此后每次发送都要等待所在组的磁盘，因为成员随时可能只剩一个"
        ),
        (true, _) => text!("each send then waits for all members in sync", "此后每次发送都要等待所有同步的成员"),
        (false, _) => text!(
            "the present masters stay. When one is lost, a person has to run `rocketmq-agent group promote`",
            "现在的主节点保持不变。主节点丢失时，需要有人运行 `rocketmq-agent group promote`"
        ),
    };
    vec![order, point, result]
}
