//! `invite`: prints the command with which another host joins. It needs the secret and the cluster file, and no agent.

use super::{exit_code, language};
use crate::{
    cluster::sync::trust::Secrets,
    config::{cluster::Cluster, settings::Settings},
    host::{
        clock,
        machine::{self, HostError},
    },
    maintenance::setup,
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    topology::Topology,
    vocabulary::{HostName, Span},
};
use std::{
    env,
    io::{self, Write},
    net::SocketAddr,
    process::ExitCode,
    time::Duration,
};

/// Who has a token can join: nobody needs one for longer.
const LONGEST: Duration = Duration::from_secs(7 * 24 * 3600);

#[derive(Debug, clap::Args)]
pub(super) struct Invite {
    #[arg(help = help!("The host that is to join; the cluster file names it", "要加入的主机；集群文件中有它"))]
    host: HostName,
    #[arg(long, value_name = "TIME", default_value = "1h", help = help!("How long the command can be used, such as 30m or 24h", "命令在多长时间内可用，例如 30m 或 24h"))]
    valid: Span,
}

impl Invite {
    pub(super) fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let cluster = Cluster::read_in_place(&settings.cluster_file, &settings.state_dir)?;
        let me = machine::identify(&cluster.topology, settings.host.as_ref())?;
        let line = line(&settings, &cluster.topology, &me, &self.host, self.valid)?;
        // A script takes the command alone.
        writeln!(io::stdout(), "{line}")?;
        let until = clock::in_words(clock::now() + self.valid.0);
        let words = text!(
            "{} can join with this command once, until {until}",
            "{} 可以用这条命令加入一次，有效期到 {until}",
            self.host
        );
        eprintln!("{}", language::safe(&words));
        Ok(exit_code::code(exit_code::OK))
    }
}

/// Returns the command that lets a host join. `me` answers it.
pub(super) fn line(
    settings: &Settings,
    topology: &Topology,
    me: &HostName,
    host: &HostName,
    valid: Span,
) -> anyhow::Result<String> {
    setup::uses_secret(settings)?;
    let unknown = |name| HostError::unknown(topology, name);
    let (issuer, guest) =
        (topology.host(me).ok_or_else(|| unknown(me))?, topology.host(host).ok_or_else(|| unknown(host))?);
    if issuer.name == guest.name {
        bail!(text!("{host} is this host", "{host} 就是这台主机"));
    }
    if valid.0 > LONGEST {
        bail!(text!("a command can be valid for at most {}h", "命令的有效期最长为 {}h", LONGEST.as_secs() / 3600));
    }
    let secrets = Secrets::find(&settings.secret_file)?;
    let secrets = secrets.context(text!(
        "this host has no secret. Run `rocketmq-agent init`",
        "这台主机没有密钥。请运行 `rocketmq-agent init`"
    ))?;
    let token = secrets.invite(&topology.name, me.clone(), host.clone(), clock::now() + valid.0)?;
    // Who needs it here needs it there.
    let sudo = if env::var_os("SUDO_USER").is_some() { "sudo " } else { "" };
    let address = SocketAddr::new(issuer.address, issuer.sync_port);
    let own = settings.names.option();
    let watch = if crate::host::hands::are_off() { " --watch" } else { "" };
    Ok(format!("{sudo}rocketmq-agent{own} join {address}{watch} --token {}", token.reveal()))
}
