//! `events`: what happened on the hosts of the cluster, in the order of time, with who ordered it and why.

use super::{exit_code, language::say, operation, status};
use crate::{config::settings::Settings, host::clock};
use rocketmq_agent_domain::{
    health::{cluster::ClusterReport, report::Event},
    vocabulary::HostName,
};
use std::{process::ExitCode, time::Duration};

const EVERY: Duration = Duration::from_secs(2);

#[derive(Debug, clap::Args)]
pub(super) struct Events {
    #[arg(long, short, help = help!("Continue with new events until Ctrl-C", "持续显示新的事件，直到 Ctrl-C"))]
    follow: bool,
    #[arg(long, help = help!("Print JSON, one event a line", "以 JSON 输出，每行一个事件"))]
    json: bool,
}

impl Events {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let agent = status::own_agent(&settings);
        let mut seen = Vec::new();
        loop {
            match status::of_agent(agent).await {
                Ok(report) => {
                    let all = of_cluster(&report);
                    for (host, event) in all.iter().filter(|event| !seen.contains(*event)) {
                        say(self.line(host, event)?)?;
                    }
                    for it in report.operations().into_iter().filter(|_| !self.json && seen.is_empty()) {
                        say(operation::in_a_line(it))?;
                    }
                    seen = all;
                }
                // It may be restarting.
                Err(_) if self.follow && !seen.is_empty() => {}
                Err(error) => return Err(error),
            }
            if !self.follow {
                return Ok(exit_code::code(exit_code::OK));
            }
            tokio::time::sleep(EVERY).await;
        }
    }

    fn line(&self, host: &HostName, event: &Event) -> serde_json::Result<String> {
        let Event { at, instance, what } = event;
        match self.json {
            true => {
                serde_json::to_string(&serde_json::json!({"host": host, "at": at, "instance": instance, "what": what}))
            }
            false => Ok(format!("{}  {host}  {what}", clock::in_words(*at))),
        }
    }
}

/// Returns the newest events of all hosts, oldest first.
fn of_cluster(report: &ClusterReport) -> Vec<(HostName, Event)> {
    let views = report.hosts.iter().filter_map(|view| Some((&view.host, view.report.as_ref()?)));
    let events = views.flat_map(|(host, report)| report.events.iter().map(|event| (host.clone(), event.clone())));
    let mut events: Vec<_> = events.collect();
    events.sort_by_key(|(_, event)| event.at);
    events
}
