//! Has the controllers elect another master.

use super::{Goal, Jvm, ProcessTask, bystanders::Bystanders, has_controllers};
use crate::{
    rocketmq::{
        acl,
        remoting::{Broker, Client, Controller, Replica},
        succession,
    },
    tasks::{
        Next,
        verdicts::{self, Subject},
    },
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::{Desired, Instance, Partner},
    health::{cluster::ClusterReport, disk, finding::HEIR_UNFIT, report::HostReport},
    vocabulary::{Cause, Check, InstanceName, Role},
};
use std::{
    net::SocketAddr,
    time::{Duration, Instant},
};
use tracing::{info, warn};

const TIMEOUT: Duration = Duration::from_secs(3);
/// The pause after each attempt to leave a bad disk.
const AGAIN: Duration = Duration::from_secs(20);
/// The shortest and the longest pause between two judgements of the candidates.
const PAUSES: [Duration; 2] = [Duration::from_secs(20), Duration::from_secs(60)];
/// Between these, the pause is so many times as long as the judgement took.
const SPARING: u32 = 50;

/// A planned election in one group.
pub struct Election<'e> {
    pub desired: &'e Desired,
    pub group: &'e InstanceName,
    /// The present master, on this host.
    pub master: SocketAddr,
    /// The members that may succeed it: all others, or the one that a person wants.
    pub candidates: Vec<&'e Partner>,
}

pub enum Choice {
    Candidate(Replica),
    /// No suitable member is in sync.
    Nobody,
    /// Every candidate lacks messages that a consumer group still needs.
    Refusal(Cause),
}

impl<'e> Election<'e> {
    /// Returns the election among all other members; `None` without controllers.
    fn of(desired: &'e Desired, instance: &'e Instance) -> Option<Self> {
        let expected = instance.broker.as_ref().filter(|it| it.has_controllers())?;
        Some(Self {
            desired,
            group: &instance.launch.instance,
            master: instance.address,
            candidates: expected.others(),
        })
    }

    /// Has a candidate elected. It judges each one now, because retention goes on while the master drains.
    ///
    /// # Errors
    /// No controller leads or it refuses, or a member does not answer.
    async fn hold(&self, client: &Client) -> anyhow::Result<Choice> {
        let (choice, controller) = self.choose(client).await?;
        let Choice::Candidate(next) = &choice else { return Ok(choice) };
        let master = self.desired.instance(self.group).and_then(|it| it.broker.as_ref());
        let bystanders = master.and_then(|it| Bystanders::of(it, &next.broker_address));
        if let Some(them) = &bystanders {
            them.hide_master(client, self.desired).await;
        }
        controller.elect(&self.desired.cluster, self.group.as_str(), next.broker_id).await?;
        if let Some(them) = &bystanders {
            them.introduce_heir(client).await;
        }
        Ok(choice)
    }

    /// Does the same for a planned change of master, and logs the outcome unless it is a refusal.
    pub async fn hand_over(&self, client: &Client) -> Choice {
        let (name, choice) = (self.group, self.hold(client).await);
        match &choice {
            Ok(Choice::Candidate(next)) => {
                info!(instance = %name, "{name}: {} is to be its master", next.broker_address)
            }
            Ok(Choice::Nobody) => warn!(instance = %name, "{name}: no other member is in sync to be its master"),
            Ok(Choice::Refusal(_)) => {}
            Err(error) => warn!(instance = %name, "{name}: no other master is elected: {error:#}"),
        }
        choice.unwrap_or(Choice::Nobody)
    }

    /// Returns whom [`Self::hand_over`] would have elected, and the leading controller. It changes nothing.
    ///
    /// # Errors
    /// No controller leads, or a member does not answer.
    pub async fn choose(&self, client: &Client) -> anyhow::Result<(Choice, Controller)> {
        let controller =
            Controller::leader(client, &self.desired.controllers, TIMEOUT).await.map_err(anyhow::Error::msg)?;
        let group = self.group.as_str();
        let state = controller.sync_state(group).await?;
        let (broker, mut lacks) = (|at: SocketAddr| Broker::new(client, at.to_string(), TIMEOUT), None);
        for next in state.in_sync_replicas.into_iter().filter(|it| it.alive) {
            let Some(candidate) =
                self.candidates.iter().find(|it| it.client_address.to_string() == next.broker_address)
            else {
                continue;
            };
            let heir = broker(candidate.address);
            match succession::missing(&broker(self.master), &heir, &self.desired.cluster, group).await? {
                // A former master hides its messages for a moment, so it only seems to lack them.
                Some(_) if heir.refuses_reads().await? => {}
                Some(found) => {
                    lacks =
                        Some(HEIR_UNFIT.with(&[("host", &candidate.host), ("found", &found), ("group", &self.group)]))
                }
                None => return Ok((Choice::Candidate(next), controller)),
            }
        }
        Ok((lacks.map_or(Choice::Nobody, Choice::Refusal), controller))
    }
}

/// Has another member elected while this master's disk is full or has failed. Its fence would stop the group's sends.
pub(super) struct DiskFailover;

impl ProcessTask for DiskFailover {
    fn applies(instance: &Instance) -> bool {
        has_controllers(instance)
    }

    async fn pass(&mut self, jvm: &Jvm, goal: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        let (name, desired) = (&jvm.name, &goal.desired);
        let election = Election::of(desired, instance).filter(|_| jvm.is_reported(disk::must_hand_over));
        let Some(mut election) = election else { return Ok(Next::Event) };
        let hosts = jvm.inputs.peers.others().await;
        election.candidates.retain(|other| {
            let mut all = hosts.get(&other.host).and_then(|it| it.known()).into_iter().flat_map(|it| &it.instances);
            !other.is_drained && all.any(|it| it.instance == *name && disk::can_take_over(it))
        });
        let choice = election.hold(&jvm.client).await.inspect_err(|error| {
            warn!(instance = %name, "{name}: its disk takes no messages, and it cannot hand over: {error:#}");
        });
        match choice? {
            Choice::Nobody => {}
            Choice::Refusal(cause) => warn!(instance = %name, "{name}: its disk takes no messages, and {}", cause.what),
            Choice::Candidate(next) => {
                warn!(instance = %name, "{name}: its disk takes no messages, so {} is the master now", next.broker_address);
            }
        }
        Ok(Next::After(AGAIN))
    }
}

/// Has other members elected in place of this host's drained masters, while its controller still votes. Returns whether
/// there were such masters, and each has a successor.
pub async fn before_shutdown(desired: &Desired, report: &ClusterReport) -> bool {
    let client = &Client::new(TIMEOUT);
    acl::renew(client, desired);
    let masters = report.instances().filter(|(host, it)| **host == desired.host && it.role == Role::Master);
    let elections = masters.filter_map(|(_, it)| Election::of(desired, desired.instance(&it.instance)?));
    let results = Vec::from_iter(elections.map(|mut election| async move {
        election.candidates.retain(|it| !report.of_host(&it.host).is_some_and(HostReport::shuts_down));
        let choice = election.hand_over(client).await;
        if let Choice::Refusal(cause) = &choice {
            warn!(instance = %election.group, "{}: {}", election.group, cause.what);
        }
        matches!(choice, Choice::Candidate(_))
    }));
    !results.is_empty() && !join_all(results).await.contains(&false)
}

/// Warns while this master has no fit candidate. The controllers would elect one all the same.
pub(super) struct CandidateWatch;

impl ProcessTask for CandidateWatch {
    fn applies(instance: &Instance) -> bool {
        has_controllers(instance)
    }

    async fn pass(&mut self, jvm: &Jvm, goal: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        // Silent controllers have their own finding.
        let has_leader = jvm.fact(|it| it.members.as_ref()?.sync.as_ref()?.known().map(drop)).is_some();
        let election = Election::of(&goal.desired, instance).filter(|_| has_leader);
        let (Some(election), began) = (election, Instant::now()) else { return Ok(Next::Event) };
        if !jvm.is_reported(|it| it.role == Role::Master) {
            verdicts::forget(&jvm.name, Subject::Successor);
            return Ok(Next::Event);
        }
        let choice = election.choose(&jvm.client).await.map(|(choice, _)| choice);
        let check = match &choice {
            Ok(Choice::Refusal(cause)) => Check::Failed(cause.clone()),
            Ok(Choice::Nobody) if !election.candidates.is_empty() => {
                Check::Unknown(text!("no other member is in sync", "没有其他成员处于同步状态"))
            }
            Ok(_) => Check::Passed,
            Err(error) => Check::Unknown(text!("{error:#}", "{error:#}")),
        };
        verdicts::record(&jvm.name, jvm.pid, Subject::Successor, check, 2 * PAUSES[1]);
        if matches!(choice?, Choice::Nobody) {
            return Ok(Next::Event);
        }
        Ok(Next::After((began.elapsed() * SPARING).clamp(PAUSES[0], PAUSES[1])))
    }
}
