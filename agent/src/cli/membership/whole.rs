//! `cluster stop`, `cluster start` and `cluster destroy`: all instances of all hosts, phase by phase. Whoever needs another
//! instance stops before it and starts after it.

use super::{
    super::{
        apply::author,
        exit_code,
        language::{complain, say},
        orders,
        question::typed,
    },
    Committed, Destroy, Planned,
};
use crate::{
    config::settings::Settings,
    control::{Client, Leave},
    tasks::rollout::ByHand,
};
use anyhow::bail;
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    language::Text,
    rollout::{self, Seat},
    vocabulary::{HostName, Role},
};
use std::{
    process::ExitCode,
    time::{Duration, Instant},
};
use tokio::time::sleep;

/// How long an agent may take to end, once it has accepted that.
const PATIENCE: Duration = Duration::from_secs(60);
const BETWEEN: Duration = Duration::from_millis(500);

/// Returns the phase in which an instance starts.
fn phase(role: Role) -> usize {
    match role {
        Role::Namesrv | Role::Controller => 0,
        Role::Master | Role::Slave | Role::Member => 1,
        _ => 2,
    }
}

/// Returns the instances of each phase. A slave stops after its master, so that it has everything.
fn phases(seats: Vec<Seat>, verb: ByHand) -> Vec<Vec<Seat>> {
    let mut phases: Vec<Vec<Seat>> = vec![Vec::new(), Vec::new(), Vec::new()];
    seats.into_iter().for_each(|seat| phases[phase(seat.role)].push(seat));
    if verb == ByHand::Stop {
        let (masters, others) = phases.remove(1).into_iter().partition(|seat| seat.role == Role::Master);
        phases.insert(1, others);
        phases.insert(2, masters);
        phases.reverse();
    }
    phases.retain(|phase| !phase.is_empty());
    phases
}

impl Committed {
    /// Gives an order for every instance. Ends with the first phase in which one refuses it.
    pub async fn order_all(&self, settings: Settings, verb: ByHand, how: Planned) -> anyhow::Result<ExitCode> {
        let phases = shown(phases(rollout::order(self.held.document().placement()), verb))?;
        if verb == ByHand::Stop {
            say(text!(
                "nobody can send or receive until `rocketmq-agent cluster start`",
                "在 `rocketmq-agent cluster start` 之前，谁都不能发送或接收"
            ))?;
        }
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        in_turn(&settings, phases, verb, &how.message).await?;
        Ok(exit_code::code(exit_code::OK))
    }

    /// Stops everything, and lets every agent remove itself, this host's last.
    pub async fn destroy(self, settings: Settings, destroy: Destroy) -> anyhow::Result<ExitCode> {
        let Destroy { delete_data, force, how } = destroy;
        let name = self.topology()?.name;
        if delete_data.as_ref().is_some_and(|typed| *typed != name) {
            bail!(text!("nothing was changed: the cluster is called {name}", "没有做任何更改：集群叫 {name}"));
        }
        if let Some(silent) = self.silent.first().filter(|_| !force) {
            bail!(text!(
                "nothing was changed: {silent} does not answer, and its brokers would keep running. Use --force to continue without it",
                "没有做任何更改：{silent} 没有回答，它的 broker 会继续运行。--force 会在没有它的情况下继续"
            ));
        }
        let mut seats = rollout::order(self.held.document().placement());
        seats.retain(|seat| !self.silent.contains(&seat.host));
        let phases = shown(phases(seats, ByHand::Stop))?;
        say(match delete_data {
            None => text!(
                "then every agent removes itself; the messages stay on the disks",
                "然后每个 agent 移除自己；消息保留在磁盘上"
            ),
            Some(_) => text!(
                "then every agent removes itself, and ALL MESSAGES ARE DELETED",
                "然后每个 agent 移除自己，【所有消息都会删除】"
            ),
        })?;
        if how.dry_run {
            return Ok(exit_code::code(exit_code::CHANGES_PENDING));
        }
        let question = text!("type {name} to destroy the cluster", "输入 {name} 以放弃这个集群");
        if !how.yes && !typed(question, name.as_str())? {
            complain(text!("nothing was changed", "什么也没有改变"));
            return Ok(exit_code::code(exit_code::FAILED));
        }
        in_turn(&settings, phases, ByHand::Stop, &how.message).await?;
        let deletes_data = delete_data.is_some();
        let leave = Leave { leaves: name, deletes_data, author: author(), message: how.message };
        for host in (&self.hosts - &self.silent).iter().filter(|host| **host != self.me).chain([&self.me]) {
            self.client.leave(host, &leave).await?;
            self.until_left(host).await?;
            let _ = say(text!("{host}: the agent removes itself", "{host}：agent 正在移除自己"));
        }
        say(text!(
            "the journal of each host lists what it removed and what it kept",
            "每台主机的日志列出了移除了什么、保留了什么"
        ))?;
        Ok(exit_code::code(exit_code::OK))
    }

    /// Waits until the agent of a host has ended.
    async fn until_left(&self, host: &HostName) -> anyhow::Result<()> {
        let began = Instant::now();
        while began.elapsed() < PATIENCE {
            sleep(BETWEEN).await;
            // An agent that does not answer any more is this host's own, and it has ended.
            let Ok(status) = self.client.status().await else { return Ok(()) };
            if status.hosts.iter().any(|it| it.host == *host && it.state.is_none()) {
                return Ok(());
            }
        }
        bail!(text!("the agent of {host} has not ended", "{host} 的 agent 没有结束"))
    }
}

/// Shows the phases, and returns them.
fn shown(phases: Vec<Vec<Seat>>) -> anyhow::Result<Vec<Vec<Seat>>> {
    for (index, phase) in phases.iter().enumerate() {
        let names: Vec<String> = phase.iter().map(|seat| format!("{}/{}", seat.host, seat.instance)).collect();
        say(format!("{}. {}", index + 1, names.join(", ")))?;
    }
    Ok(phases)
}

/// Gives an order to the instances of one phase after the other.
async fn in_turn(settings: &Settings, phases: Vec<Vec<Seat>>, verb: ByHand, message: &str) -> anyhow::Result<()> {
    for phase in phases {
        let ended = join_all(phase.iter().map(|seat| order(settings, seat, verb, message))).await;
        let refused: Vec<Text> = ended.into_iter().filter_map(Result::err).collect();
        if !refused.is_empty() {
            bail!(Text::join(&refused, "\n"));
        }
    }
    Ok(())
}

/// Gives an order, and waits until it is carried out. Returns why it is not.
async fn order(settings: &Settings, seat: &Seat, verb: ByHand, message: &str) -> Result<(), Text> {
    let (host, name, client) = (&seat.host, &seat.instance, Client::new(settings.control_socket.clone()));
    let why = match orders::now(client, Some(host), name.clone(), verb, message).await {
        Ok(Some(words)) => {
            // A reader that has seen enough does not stop the cluster half-way.
            let _ = say(text!("{host}: {words}", "{host}：{words}"));
            return Ok(());
        }
        Ok(None) => text!("the agent ended in the meantime", "agent 在此期间结束了"),
        Err(error) => text!("{error:#}", "{error:#}"),
    };
    Err(text!("{host}/{name}: {why}", "{host}/{name}：{why}"))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::config::cluster::Cluster;
    use std::path::Path;

    #[test]
    fn masters_stop_before_their_slaves_and_namesrvs_last() {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("conf/examples/2m-2s-sync.toml");
        let order = rollout::order(&Cluster::read(&path, None).unwrap().placement);
        let roles = |verb| {
            let roles = |phase: Vec<Seat>| phase.into_iter().map(|seat| seat.role).collect::<Vec<_>>();
            phases(order.clone(), verb).into_iter().map(roles).collect::<Vec<_>>()
        };
        let (namesrvs, masters, slaves) = (vec![Role::Namesrv; 2], vec![Role::Master; 2], vec![Role::Slave; 2]);
        assert_eq!(roles(ByHand::Stop), [masters.clone(), slaves.clone(), namesrvs.clone()]);
        assert_eq!(roles(ByHand::Start), [namesrvs, [slaves, masters].concat()]);
    }
}
