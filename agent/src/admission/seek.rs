//! Seeks the permit of one instance until it has it. Every attempt starts from scratch, so it may be killed at any
//! moment.

use super::{
    Admission,
    channel::{self, Channel},
    fork::Redelivery,
    repair,
    seeker::{self, Attempt, Seeker, Tries},
};
use crate::{
    config::inventory::Inventory,
    host::{clock, machine},
    store::{
        commit_log::{Comparison, LocalLog, Pair, Side, compare, fork},
        mark, rewind,
    },
    supervise,
    sync::{LinkError, PairError, RemoteLog},
};
use rocketmq_agent_domain::{
    admission::{self, Grounds, Lengths, Pending, enough},
    desired::{Instance, launch::StoreIdentity},
    health::report::InstanceReport,
    language::Text,
    placement::timeline::Timeline,
    plan,
    rocketmq::commit_log::Extent,
    vocabulary::{InstanceName, Role, Size},
};
use std::time::{Duration, Instant};
use tokio::time::sleep;
use tracing::{info, warn};

/// The pause between two attempts.
const PAUSE: Duration = Duration::from_secs(1);
/// The further pause while a log stays damaged: each attempt reads its last files.
const DAMAGED: Duration = Duration::from_secs(4);
/// The pause before the file with a difference is scrubbed again.
const SCRUB_AGAIN: Duration = Duration::from_secs(60);

impl Admission {
    /// Seeks a permit, however long that takes.
    pub async fn seek_permit(&self, name: &InstanceName) {
        let mut tries = Tries::default();
        loop {
            match self.attempt(name, &mut tries).await {
                Ok(true) => return,
                Ok(false) => {}
                Err(error) => {
                    let cause = admission::finding::NOT_COMPARED
                        .with(&[("host", &text!("the other host", "另一台主机")), ("why", &format!("{error:#}"))]);
                    self.tell(name, &mut tries, Pending { cause, end: None, lacks: false });
                }
            }
            sleep(PAUSE).await;
        }
    }

    /// Makes one attempt. Returns whether there is a permit now.
    async fn attempt(&self, name: &InstanceName, tries: &mut Tries) -> anyhow::Result<bool> {
        if self.permit(name).is_some() {
            return Ok(true);
        }
        let inventory = self.inventory()?;
        let Some(instance) = inventory.desired.instance(name) else {
            anyhow::bail!(text!("{name} is not in the cluster file of this host", "{name} 不在这台主机的集群文件中"));
        };
        let launch = &instance.launch;
        let ([partner, ..], Some(store)) = (&launch.partners[..], &launch.store) else {
            self.grant(launch, &inventory.desired.host, Grounds::Clean)?;
            return Ok(true);
        };
        let (timeline, group) = (mark::timeline(launch)?, instance.broker.as_ref().and_then(|it| it.timeline.as_ref()));
        let missed = group.filter(|group| group.number > timeline);
        if supervise::occupant_of(launch)?.is_some() {
            // The agent stops an instance that missed a promotion, or that is to be resynced.
            let is_to_stop = missed.is_some() || self.is_to_resync(name);
            if !is_to_stop {
                self.grant(launch, partner, Grounds::Runs)?;
            }
            return Ok(!is_to_stop);
        }
        // Before any wait, because a person may promote it meanwhile.
        let log = LocalLog::new(store.commit_log.clone(), self.account);
        let seeker = Seeker { instance, launch, store, partner, log, timeline };
        if launch.role == Role::Slave && seeker.is_unclean().await? {
            mark::may_lack_messages(launch)?;
        }
        // A clone has the name, the secret and the stores of its original. Its slave would acknowledge in that one's place.
        if let Some(cause) = machine::addresses().ok().and_then(|all| plan::missing_address(&inventory.desired, &all)) {
            self.tell(name, tries, Pending { cause, end: None, lacks: false });
            return Ok(false);
        }
        if let Some(pending) = self.missing_seat(&inventory, name, tries).await? {
            self.tell(name, tries, pending);
            return Ok(false);
        }
        // The lock keeps anything else from starting on the store meanwhile.
        let Some(lock) = supervise::lock(launch)? else { return Ok(false) };
        if !tries.is_checked {
            if let Some(pending) = self.heal(&inventory, instance).await? {
                self.tell(name, tries, pending);
                drop(lock);
                sleep(DAMAGED).await;
                return Ok(false);
            }
            tries.is_checked = true;
        }
        if let Some(pending) = self.ask_all(&inventory, (instance, store), missed, tries).await? {
            self.tell(name, tries, pending);
            return Ok(false);
        }
        let is_granted = self.conclude(&inventory, &seeker, missed, tries).await?;
        *tries = Tries::default();
        Ok(is_granted)
    }

    /// Gives the permit, after every other member was asked. Returns false if the store or the file has changed since.
    async fn conclude(
        &self,
        inventory: &Inventory,
        seeker: &Seeker<'_>,
        missed: Option<&Timeline>,
        tries: &Tries,
    ) -> anyhow::Result<bool> {
        let Seeker { instance, launch, .. } = *seeker;
        let name = &launch.instance;
        let own = if launch.role == Role::Master { Some(seeker.extent().await?) } else { None };
        if own.as_ref().is_some_and(|own| own.end < tries.end) {
            warn!(instance = %name, "{name}: its commit log has become shorter, and is compared again");
            return Ok(false);
        }
        self.prepare(inventory, seeker, (own.as_ref(), missed), tries).await?;
        // Wait until the agent has written the configuration for the new role.
        while !seeker::is_rendered(instance)? {
            sleep(PAUSE).await;
            if self.inventory()?.desired.instance(name) != Some(instance) {
                return Ok(false);
            }
        }
        // The permit reports the weakest of the grounds.
        if let Some((partner, grounds)) = tries.granted.iter().max_by_key(|(_, grounds)| grounds.doubt()) {
            info!(instance = %name, "{name}: may start ({grounds:?})");
            self.grant(launch, partner, grounds.clone())?;
        }
        Ok(self.permit(name).is_some())
    }

    /// Records what follows from a start. `own` is the log of a master.
    async fn prepare(
        &self,
        inventory: &Inventory,
        seeker: &Seeker<'_>,
        (own, missed): (Option<&Extent>, Option<&Timeline>),
        tries: &Tries,
    ) -> anyhow::Result<()> {
        let Seeker { instance, launch, store, .. } = *seeker;
        if missed.is_some() && launch.role != Role::Member {
            self.leave_elections(instance, store)?;
        }
        if let Some(own) = own {
            if missed.is_some() {
                self.take_tables(launch);
            }
            let client = channel::client(&inventory.desired);
            self.note_fork(instance, (own, seeker.is_unclean().await?), missed, tries, &client).await?;
        } else if launch.role == Role::Slave {
            // An order from its time as master.
            rewind::note(launch).remove()?;
        }
        if let Some(missed) = missed {
            mark::join(launch, store, missed.number, own.map(|_| clock::now()))?;
        }
        self.begins_at(&launch.instance, own.map_or(0, |own| own.end))
    }

    /// Asks the members that an instance replicates with, one after the other. Returns what it waits for.
    async fn ask_all(
        &self,
        inventory: &Inventory,
        (instance, store): (&Instance, &StoreIdentity),
        missed: Option<&Timeline>,
        tries: &mut Tries,
    ) -> anyhow::Result<Option<Pending>> {
        let launch = &instance.launch;
        if launch.role == Role::Member {
            return self.ask_controllers(inventory, (instance, store), missed, tries).await;
        }
        let timeline = mark::timeline(launch)?;
        let newest = missed.map_or(timeline, |missed| missed.number);
        if std::mem::replace(&mut tries.timeline, newest) != newest {
            tries.granted.clear();
        }
        tries.granted.retain(|partner, _| launch.partners.contains(partner));
        for partner in &launch.partners {
            if tries.granted.contains_key(partner) {
                continue;
            }
            let log = LocalLog::new(store.commit_log.clone(), self.account);
            let seeker = Seeker { instance, launch, store, partner, log, timeline };
            let (topology, desired) = (&inventory.cluster.topology, &inventory.desired);
            let channel = Channel::open(self, topology, desired, partner, &store.broker)?;
            tries.has_channel = channel.log.is_some();
            let outcome = match missed {
                Some(missed) => self.rejoin(&seeker, missed, &channel, tries).await?,
                None => self.ask(&seeker, &channel, tries).await?,
            };
            match outcome {
                Attempt::Granted(grounds) => drop(tries.granted.insert(partner.clone(), grounds)),
                Attempt::Waits(pending) => return Ok(Some(pending)),
            }
            (tries.cut, tries.repaired) = (false, None);
        }
        Ok(None)
    }

    /// Records what an instance waits for, and logs it if the cause is new.
    pub(super) fn tell(&self, name: &InstanceName, tries: &mut Tries, pending: Pending) {
        let same = tries.said.as_ref().is_some_and(|said| said.id == pending.cause.id);
        if !same {
            warn!(instance = %name, cause = %pending.cause.id, "{name}: not started yet: {}", pending.cause.what);
        }
        tries.said = Some(pending.cause.clone());
        if let Err(error) = self.wait(name, &pending) {
            warn!(instance = %name, "{name}: {error:#}");
        }
    }

    async fn ask(&self, seeker: &Seeker<'_>, channel: &Channel, tries: &mut Tries) -> anyhow::Result<Attempt> {
        let own = tries.extent(seeker).await?;
        let Some(log) = &channel.log else {
            let why = text!("the hosts share no secret", "这些主机没有共同的密钥");
            let cure = text!(
                "put the same cluster.secret on both hosts (`rocketmq-agent secret new`)",
                "把同一个 cluster.secret 放到两台主机上（`rocketmq-agent secret new`）"
            );
            return self.by_report(seeker, channel, &own, tries, (why, cure)).await;
        };
        let other = match log.extent().await {
            // The other member follows this one when it is back, and gives up what it has beyond it.
            Ok(other) if seeker.launch.role == Role::Master && other.timeline < seeker.timeline => {
                return Ok(Attempt::Granted(Grounds::Promoted));
            }
            // Its place was granted on silence, and the other host has a promotion that this one has not heard of.
            Ok(other) if other.newest > own.newest => {
                tries.is_seated = false;
                let cause = admission::finding::COMPARING.with(&[("host", &seeker.partner)]);
                return Ok(Attempt::Waits(Pending { cause, end: Some(own.end), lacks: false }));
            }
            Ok(other) => other,
            Err(LinkError::Older) => {
                let why = text!("the agent there is older", "那边的 agent 版本较旧");
                let cure = text!("upgrade the agent there", "升级那边的 agent");
                return self.by_report(seeker, channel, &own, tries, (why, cure)).await;
            }
            Err(error) => return self.silence(seeker, channel, &own, &error.in_words(), tries).await,
        };
        tries.silent = None;
        match self.compare(seeker, log, own.clone(), &other, tries).await {
            Ok(outcome) => {
                if matches!(outcome, Attempt::Waits(_)) {
                    self.scrub_difference(seeker, log, (&own, &other), tries).await;
                }
                Ok(outcome)
            }
            Err(PairError::Other(error)) => self.silence(seeker, channel, &own, &error.in_words(), tries).await,
            Err(error) => {
                let why = format!("{:#}", anyhow::Error::from(error));
                let cause = admission::finding::NOT_COMPARED.with(&[("host", &seeker.partner), ("why", &why)]);
                Ok(Attempt::Waits(Pending { cause, end: Some(own.end), lacks: false }))
            }
        }
    }

    /// Scrubs the place at which a waiting member differs from the other one. Damage in one copy looks like a
    /// divergence, and the next attempt finds it repaired.
    async fn scrub_difference(
        &self,
        seeker: &Seeker<'_>,
        log: &RemoteLog,
        ends: (&Extent, &Extent),
        tries: &mut Tries,
    ) {
        if tries.scrubbed.is_some_and(|at| at.elapsed() < SCRUB_AGAIN) {
            return;
        }
        let Lengths::Compare(range) = seeker.member().lengths(ends.0, ends.1) else { return };
        let side = if seeker.launch.role == Role::Slave { Side::Slave } else { Side::Master };
        let pair = Pair { local: &seeker.log, side, remote: log };
        if let Ok(Comparison::Differs(tails)) = compare(&pair, range, enough(Role::Master)).await {
            let is_repaired = self.scrub_at(seeker.instance, seeker.partner, tails.at()).await;
            tries.scrubbed = (!is_repaired).then(Instant::now);
        }
    }

    pub(super) async fn compare(
        &self,
        seeker: &Seeker<'_>,
        log: &RemoteLog,
        own: Extent,
        other: &Extent,
        tries: &mut Tries,
    ) -> Result<Attempt, PairError> {
        if seeker.launch.role == Role::Slave {
            return match seeker.departure(log, &own, other).await? {
                Some(from) => self.leave_branch(seeker, log, (from..own.end, other), Redelivery::All).await,
                None => repair::slave(self, seeker, log, own, other).await,
            };
        }
        let pair = Pair { local: &seeker.log, side: Side::Master, remote: log };
        // An emptied or restored store is not the one that began the branch.
        let is_whole = self.reached(&seeker.launch.instance).is_ok_and(|reached| reached <= own.end);
        if is_whole && fork(&pair, &seeker.forks(), &own, other).await?.is_some() {
            return Ok(Attempt::Granted(Grounds::Promoted));
        }
        repair::master(self, seeker, log, own, other, tries).await
    }

    /// Decides by the public report of the other host's agent, because there is no channel to it.
    async fn by_report(
        &self,
        seeker: &Seeker<'_>,
        channel: &Channel,
        own: &Extent,
        tries: &mut Tries,
        (why, cure): (Text, Text),
    ) -> anyhow::Result<Attempt> {
        let name = &seeker.launch.instance;
        let report: InstanceReport = match channel.report(name).await {
            Ok(Some(report)) => report,
            Ok(None) => return Ok(Attempt::Granted(Grounds::Reported)),
            Err(why) => return self.silence(seeker, channel, own, &why, tries).await,
        };
        let is_slave = seeker.launch.role == Role::Slave;
        let Some(end) = report.max_offset else {
            return match is_slave {
                true => Ok(Attempt::Granted(Grounds::Reported)),
                false => {
                    self.silence(
                        seeker,
                        channel,
                        own,
                        &text!("its slave does not answer there yet", "它的从节点在那边还没有回答"),
                        tries,
                    )
                    .await
                }
            };
        };
        tries.silent = None;
        let pending = |cause| Ok(Attempt::Waits(Pending { cause, end: Some(own.end), lacks: !is_slave }));
        match is_slave {
            true if report.answers && own.end > end => pending(seeker.member().longer(&Size(own.end - end))),
            false if end > own.end => pending(seeker.member().behind(&Size(end - own.end), &why, Some(&cure))),
            _ => Ok(Attempt::Granted(Grounds::Reported)),
        }
    }
}
