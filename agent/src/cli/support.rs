//! `support`: writes one archive of everything that shows the state of this host, for whoever helps.

use super::{apply::author, exit_code, language::say, status::own_agent};
use crate::{
    config::settings::Settings,
    host::{clock, machine, web},
    lifecycle::control::Collect,
    maintenance::{
        doctor,
        support::{self, Archive, Dumped},
    },
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::health::report::HostReport;
use rocketmq_agent_domain::vocabulary::Size;
use std::{
    io::{self, IsTerminal},
    net::SocketAddr,
    os::fd::AsFd,
    path::{Path, PathBuf},
    process::ExitCode,
    time::Duration,
};

/// The paths to ask the agent for, and the file for each answer.
const ASKED: [(&str, &str); 5] = [
    ("/v1/host", "agent/host.json"),
    ("/v1/cluster", "agent/cluster.json"),
    ("/v1/config", "agent/config.json"),
    ("/readyz?verbose", "agent/readyz.txt"),
    ("/metrics", "agent/metrics.txt"),
];

/// More than the packed logs of a few hosts.
const USUAL_SIZE: Size = Size::mib(32);
const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, clap::Args)]
pub(super) struct Support {
    #[arg(long, value_name = "FILE", help = help!("The archive, or - for standard output [default: rocketmq-agent-support-HOST-TIME.tar.gz in the current folder]", "归档，- 表示标准输出 [默认：当前目录中的 rocketmq-agent-support-HOST-TIME.tar.gz]"))]
    output: Option<PathBuf>,
    #[arg(long, help = help!("Also collect from the other hosts, through their agents", "也通过其他主机的 agent 从它们那里收集"))]
    all_hosts: bool,
    #[arg(long, help = help!("Take a thread dump of every JVM, not only of those that do not answer", "为每个 JVM 取线程转储，而不只是没有回答的那些"))]
    threads: bool,
}

impl Support {
    pub(super) async fn run(self, settings: Settings, config: &Path) -> anyhow::Result<ExitCode> {
        let name = format!("rocketmq-agent-support-{}-{}", machine::machine_name(), clock::now().0 / 1000);
        let path = self.output.unwrap_or_else(|| PathBuf::from(format!("{name}.tar.gz")));
        let cannot = || text!("cannot write {}", "无法写入 {}", path.display());
        let is_piped = path == Path::new("-");
        if is_piped && io::stdout().is_terminal() {
            bail!(text!("the archive is not text: redirect it to a file", "归档不是文本：请把它重定向到文件"));
        }
        let mut archive = match is_piped {
            true => Archive::in_file(io::stdout().as_fd().try_clone_to_owned()?.into(), &name),
            false => {
                super::archive_room::check(&settings, &path, USUAL_SIZE)?;
                Archive::create(&path, &name).with_context(cannot)?
            }
        };
        support::add_cluster_files(&mut archive, &settings).with_context(cannot)?;
        let report = ask_agent(&mut archive, own_agent(&settings)).await.with_context(cannot)?;
        let dumped = if self.threads { Dumped::All } else { Dumped::silent_in(report.as_ref()) };
        support::gather(&mut archive, &settings, config, &dumped).with_context(cannot)?;
        if self.all_hosts {
            let collect = Collect { threads: self.threads, author: author() };
            support::add_other_hosts(&mut archive, &settings, &collect).await.with_context(cannot)?;
        }
        let look = doctor::Host::look(settings).await;
        let reports: Vec<_> = doctor::CHECKS.iter().map(|check| check.run(&look)).collect();
        archive.add("doctor.json", &serde_json::to_string_pretty(&reports)?).with_context(cannot)?;
        let lacks = archive.finish().with_context(cannot)?;
        if is_piped {
            return Ok(exit_code::code(exit_code::OK));
        }
        say(text!("{} was written.", "已写出 {}。", path.display()))?;
        for line in lacks {
            say(text!("  not included: {line}", "  未包含：{line}"))?;
        }
        say(text!(
            "Passwords, keys and tokens are blanked out. Addresses, topic names and logs are included: check the \
             archive before you send it.",
            "密码、密钥和令牌已抹去；其中有地址、主题名和日志。发送之前请先看一遍。"
        ))?;
        Ok(exit_code::code(exit_code::OK))
    }
}

/// Adds the agent's answers. Returns its report, if it gave one.
async fn ask_agent(archive: &mut Archive, agent: SocketAddr) -> anyhow::Result<Option<HostReport>> {
    let mut report = None;
    let client = web::to_agents(TIMEOUT).context(text!("cannot make an HTTP client", "无法建立 HTTP 客户端"))?;
    for (path, name) in ASKED {
        let answer = client.get(format!("http://{agent}{path}")).send().await;
        let text = match answer {
            // A 503 of `/readyz` has the reasons, so its text is kept too.
            Ok(answer) => answer.text().await,
            Err(error) => {
                let error = anyhow::Error::from(error.without_url());
                archive.lacks(
                    "agent",
                    text!("no agent answers on {agent}: {error:#}", "{agent} 上没有 agent 回答：{error:#}"),
                );
                break;
            }
        };
        match text {
            Ok(text) => {
                report = report.or_else(|| serde_json::from_str(&text).ok());
                archive.add(name, &text)?;
            }
            Err(error) => archive.lacks(name, format!("{:#}", anyhow::Error::from(error))),
        }
    }
    Ok(report)
}
