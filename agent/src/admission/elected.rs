//! Admission in a group with controllers. They say who the master is, and a member then takes the way of a slave or of a
//! master: `rocketmq_agent_domain::admission::elected`. In a new timeline, one member founds the group anew among the
//! controllers, and the others follow it.

use super::{
    Admission,
    broker_log::BrokerLog,
    channel::{self, Channel},
    fork::Redelivery,
    repair,
    seeker::{Attempt, Seeker, Tries},
};
use crate::{
    config::inventory::Inventory,
    host::unprivileged,
    rocketmq::remoting::{Controller, Epoch, Replica, SyncState},
    store::{commit_log::LocalLog, elected, mark, master_tables, rewind},
    sync::PairError,
};
use rocketmq_agent_domain::{
    admission::{
        Grounds, Pending,
        elected::{Known, Way, way},
        finding,
        silence::OwnFacts,
    },
    desired::{
        Desired, Instance,
        launch::{Launch, StoreFormat, StoreIdentity},
    },
    language::Text,
    placement::timeline::Timeline,
    rocketmq::commit_log::Extent,
    vocabulary::{Cause, HostName, Role, chain},
};
use std::time::{Duration, Instant};
use tokio::time::timeout;
use tracing::warn;

const TIMEOUT: Duration = Duration::from_secs(3);

/// A member that needs a permit.
struct Candidate<'c> {
    admission: &'c Admission,
    inventory: &'c Inventory,
    instance: &'c Instance,
    store: &'c StoreIdentity,
    /// The timeline that its store was last part of.
    timeline: u64,
    /// Its launch as that of a master, and as that of a slave.
    launches: [Launch; 2],
}

impl Admission {
    /// Makes one attempt for a member. Returns what it waits for; otherwise `tries` has the grounds of its start.
    pub(super) async fn ask_controllers(
        &self,
        inventory: &Inventory,
        (instance, store): (&Instance, &StoreIdentity),
        missed: Option<&Timeline>,
        tries: &mut Tries,
    ) -> anyhow::Result<Option<Pending>> {
        // An election may have come between two attempts, so no earlier answer counts.
        tries.granted.clear();
        let (leader, state) = match group_state(&inventory.desired, store).await {
            Ok(found) => found,
            Err(why) => return Ok(Some(pending(finding::WAITS_FOR_CONTROLLERS.with(&[("why", &why)])))),
        };
        let launches = [Role::Master, Role::Slave].map(|role| Launch { role, ..instance.launch.clone() });
        let timeline = mark::timeline(&instance.launch)?;
        let member = Candidate { admission: self, inventory, instance, store, timeline, launches };
        let waits = match missed {
            Some(missed) => member.join(missed, (&leader, &state), tries).await?,
            None => member.start(&leader, state, tries).await?,
        };
        Ok(waits)
    }

    /// Prepares the store of a master or a slave that has missed a timeline, in which it may have been a member.
    ///
    /// # Errors
    /// The broker is a member. Without the comparison, it could found a second group of the same name.
    pub(super) fn leave_elections(&self, instance: &Instance, store: &StoreIdentity) -> anyhow::Result<()> {
        let name = &instance.launch.instance;
        if store.format != StoreFormat::Plain {
            anyhow::bail!(text!(
                "{name} must be compared with the other members first. If they are lost: `rocketmq-agent group promote {name}`",
                "{name} 必须先与其他成员比较。如果它们已经丢失：`rocketmq-agent group promote {name}`"
            ));
        }
        Ok(unprivileged::run(self.account, || elected::leave(&store.root))??)
    }
}

/// Returns the leader of the controllers, and what it knows of a store's group.
async fn group_state(desired: &Desired, store: &StoreIdentity) -> Result<(Controller, SyncState), Text> {
    let (client, group) = (channel::client(desired), store.broker.as_str());
    let leader = Controller::leader(&client, &desired.controllers, TIMEOUT).await?;
    let mut states = leader.sync_states(&[group]).await.map_err(|error| chain(&error))?;
    Ok((leader, states.remove(group).unwrap_or_default()))
}

/// Returns the members that the controllers may elect.
fn in_sync(instance: &Instance, state: &SyncState) -> Vec<Known> {
    let others = instance.broker.as_ref().map(|broker| broker.others()).unwrap_or_default();
    let known = |it: &Replica| {
        let other = others.iter().find(|other| other.client_address.to_string() == it.broker_address);
        let (host, is_master) = (other.map(|it| it.host.clone()), state.master_broker_id == Some(it.broker_id));
        Known { id: it.broker_id, is_alive: it.alive && host.is_some(), host, is_master }
    };
    state.in_sync_replicas.iter().map(known).collect()
}

/// Returns the host of a member's running master, unless that is this host, and whether the master waits for this member.
///
/// # Errors
/// The controllers do not say.
pub(super) async fn other_master(
    desired: &Desired,
    instance: &Instance,
    store: &StoreIdentity,
) -> anyhow::Result<(Option<HostName>, bool)> {
    let (_, state) = group_state(desired, store).await.map_err(anyhow::Error::msg)?;
    let all = in_sync(instance, &state);
    let counts = all.iter().any(|it| it.host.is_none());
    Ok((all.into_iter().find(|it| it.is_master && it.is_alive).and_then(|it| it.host), counts))
}

fn pending(cause: Cause) -> Pending {
    Pending { cause, end: None, lacks: false }
}

/// Notes the grounds of a start, or returns what the member waits for.
fn settle(attempt: Attempt, partner: &HostName, tries: &mut Tries) -> Option<Pending> {
    match attempt {
        Attempt::Granted(grounds) => tries.granted.insert(partner.clone(), grounds).and(None),
        Attempt::Waits(pending) => Some(pending),
    }
}

impl<'c> Candidate<'c> {
    fn seeker<'s>(&'s self, role: Role, partner: &'s HostName) -> Seeker<'s> {
        let log = LocalLog::new(self.store.commit_log.clone(), self.admission.account);
        let launch = &self.launches[usize::from(role == Role::Slave)];
        Seeker { instance: self.instance, launch, store: self.store, partner, log, timeline: self.timeline }
    }

    fn channel(&self, partner: &HostName) -> anyhow::Result<Channel> {
        let Inventory { cluster, desired, .. } = self.inventory;
        Channel::open(self.admission, &cluster.topology, desired, partner, &self.store.broker)
    }

    fn partners(&self) -> &'c [HostName] {
        &self.instance.launch.partners
    }

    fn in_store<T: Send>(&self, work: impl FnOnce(&StoreIdentity) -> T + Send) -> std::io::Result<T> {
        unprivileged::run(self.admission.account, || work(self.store))
    }

    fn waits_for(&self, hosts: &[HostName]) -> Option<Pending> {
        let hosts = if hosts.is_empty() { self.partners() } else { hosts };
        let hosts = hosts.iter().map(HostName::as_str).collect::<Vec<_>>().join(", ");
        Some(pending(finding::WAITS_FOR_ELECTION.with(&[("hosts", &hosts), ("instance", &self.store.broker)])))
    }

    /// Advises a promotion only if no member runs that the controllers may elect.
    async fn waits_for_election(&self, hosts: &[HostName]) -> anyhow::Result<Option<Pending>> {
        for host in hosts {
            if let Some(log) = self.channel(host)?.log
                && timeout(TIMEOUT, log.extent()).await.is_ok_and(|said| said.is_ok_and(|it| it.running))
            {
                return Ok(Some(pending(finding::ELECTION_IS_NEAR.with(&[("host", host)]))));
            }
        }
        Ok(self.waits_for(hosts))
    }

    async fn start(
        &self,
        leader: &Controller,
        mut state: SyncState,
        tries: &mut Tries,
    ) -> anyhow::Result<Option<Pending>> {
        let (name, Some(partner)) = (&self.instance.launch.instance, self.partners().first()) else { return Ok(None) };
        let seeker = self.seeker(Role::Master, partner);
        let (own, is_unclean) = (seeker.extent().await?, seeker.is_unclean().await?);
        let is_whole = !is_unclean && self.admission.reached(name)? <= own.end && !self.admission.is_to_resync(name);
        let id = self.in_store(|store| elected::id(&store.root))??;
        // A master that starts again in its epoch moves that epoch's start to the end of its log. Its slaves then drop
        // the whole epoch, or never follow (5.5.0 `AutoSwitchHAService.changeToMaster`).
        if id.is_some() && state.master_broker_id == id {
            if state.in_sync_replicas.iter().any(|it| Some(it.broker_id) == id && it.alive) {
                return Ok(Some(pending(finding::STILL_MASTER.with(&[]))));
            }
            leader.depose(&self.store.cluster, self.store.broker.as_str()).await?;
            (_, state) = group_state(&self.inventory.desired, self.store).await.map_err(anyhow::Error::msg)?;
        }
        match way(&in_sync(self.instance, &state), id, is_whole) {
            Way::Start => Ok(settle(Attempt::Granted(Grounds::Clean), partner, tries)),
            Way::Follow(master) => self.follow(&master, None, tries).await,
            Way::LeaveSet => Ok(Some(pending(finding::WAITS_TO_LEAVE_SET.with(&[])))),
            Way::Wait(hosts) => self.waits_for_election(&hosts).await,
            Way::Fetch(hosts) => {
                for host in &hosts {
                    if let Some(pending) = settle(self.fetch(host, tries).await?, host, tries) {
                        return Ok(Some(pending));
                    }
                }
                // No other member is known to have more, so only a person may give up what an older store lacks.
                if hosts.is_empty() && self.admission.reached(name)? > seeker.extent().await?.end {
                    return Ok(self.waits_for(&[]));
                }
                for host in self.partners().iter().filter(|it| !hosts.contains(it)) {
                    self.fetch_from_outsider(host, tries).await?;
                }
                // If it is elected, consumers may have read what its log has lost.
                self.admission.order_rewind(self.instance, seeker.extent().await?.end, None, is_unclean)?;
                tries.granted.entry(partner.clone()).or_insert(Grounds::Compared);
                Ok(None)
            }
        }
    }

    /// Takes what only another member in sync has, because the controllers may elect this one.
    async fn fetch(&self, host: &HostName, tries: &mut Tries) -> anyhow::Result<Attempt> {
        let (seeker, channel) = (self.seeker(Role::Master, host), self.channel(host)?);
        let Some(log) = &channel.log else { return Ok(Attempt::Granted(Grounds::Reported)) };
        let (name, own) = (&seeker.launch.instance, seeker.extent().await?);
        let why = match log.extent().await {
            Ok(other) if other.running => {
                return Ok(Attempt::Waits(pending(finding::COMPARING.with(&[("host", host)]))));
            }
            Ok(other) => match repair::master(self.admission, &seeker, log, own.clone(), &other, tries).await {
                Err(PairError::Other(error)) => error.in_words(),
                done => return Ok(done?),
            },
            Err(error) => error.in_words(),
        };
        let waited = tries.silent.get_or_insert_with(Instant::now).elapsed();
        let (reached, lacks) = (self.admission.reached(name)?, self.admission.lacks(name)?);
        let (is_unclean, policy) = (seeker.is_unclean().await?, channel.policy);
        let facts = OwnFacts { log: &own, is_unclean, reached, lacks, policy, waited };
        Ok(seeker.member().on_silence(&facts, &why).map_or_else(|pending| Attempt::Waits(*pending), Attempt::Granted))
    }

    /// Takes what a running member that is not in sync has behind this log, because it would cut that off after the
    /// election. A stopped one sets it aside before its start. No member outside the set holds up an election.
    async fn fetch_from_outsider(&self, host: &HostName, tries: &mut Tries) -> anyhow::Result<()> {
        let (seeker, channel) = (self.seeker(Role::Master, host), self.channel(host)?);
        let Some(log) = &channel.log else { return Ok(()) };
        if let Ok(Ok(other)) = timeout(TIMEOUT, log.extent()).await {
            if !other.running || other.timeline != self.timeline {
                return Ok(());
            }
            // It cuts off half a message itself, so the repair need not restart it.
            let other = Extent { running: false, ..other };
            match repair::master(self.admission, &seeker, log, seeker.extent().await?, &other, tries).await {
                Err(PairError::Other(error)) => warn!("cannot read the log on {host}: {}", error.in_words()),
                attempt => {
                    settle(attempt?, host, tries);
                    return Ok(());
                }
            }
        }
        let Some(other) = channel.broker_extent().await else { return Ok(()) };
        let (own, log) = (seeker.extent().await?, BrokerLog::new(channel.broker.clone()));
        if other.end <= own.end {
            return Ok(());
        }
        let why = text!("its agent does not answer", "它的 agent 没有应答");
        match self.admission.take_back(&seeker, &log, &own, &other, &why, tries).await {
            Err(PairError::Other(error)) => warn!("cannot read from the broker on {host}: {}", error.in_words()),
            attempt => drop(settle(attempt?, host, tries)),
        }
        Ok(())
    }

    /// Sets aside what a running master lacks, which RocketMQ would cut off without a word.
    async fn follow(
        &self,
        master: &HostName,
        missed: Option<&Timeline>,
        tries: &mut Tries,
    ) -> anyhow::Result<Option<Pending>> {
        let (admission, seeker, channel) = (self.admission, self.seeker(Role::Slave, master), self.channel(master)?);
        let (name, own) = (&seeker.launch.instance, seeker.extent().await?);
        let waits = |why: Option<Text>| {
            let values =
                [("host", Some(master as _)), ("why", why.as_ref().map(|it| it as _)), ("instance", Some(name as _))];
            Ok(Some(pending(finding::WAITS_FOR_NEW_MASTER.with_known(&values))))
        };
        // A member without a log copies all of its master's.
        let is_new = own.min.is_none() && !admission.is_to_resync(name);
        let said = match &channel.log {
            Some(log) => Some((log, log.extent().await)),
            None => None,
        };
        let attempt = match said {
            Some((_, Ok(other))) if missed.is_some_and(|it| other.timeline < it.number) => return waits(None),
            Some((_, Err(error))) if missed.is_some() => return waits(Some(error.in_words())),
            None if missed.is_some() => return waits(None),
            None => Attempt::Granted(Grounds::Reported),
            Some(_) if is_new => Attempt::Granted(Grounds::Compared),
            Some((_, Err(error))) => admission.silence(&seeker, &channel, &own, &error.in_words(), tries).await?,
            Some((log, Ok(other))) => {
                let (mut epochs, _) = channel.broker.epochs().await?;
                anyhow::ensure!(!epochs.is_empty(), text!("its master has no epoch yet", "它的主节点还没有 epoch"));
                let attempt = match admission.is_to_resync(name) {
                    true => repair::slave(admission, &seeker, log, own, &other).await?,
                    false => admission.follow(&seeker, log, (own, &other), Redelivery::All).await?,
                };
                // An empty log needs no epoch, and with one it would ask for offsets that the master may have deleted.
                if matches!(&attempt, Attempt::Granted(grounds) if !matches!(grounds, Grounds::Resynced { .. })) {
                    // Its log is a part of the master's now, whatever its own epochs said.
                    let end = seeker.extent().await?.end;
                    epochs.truncate(epochs.partition_point(|it| it.start_offset <= end).max(1));
                    self.in_store(|store| elected::set_epochs(store, &epochs))??;
                }
                attempt
            }
        };
        if matches!(attempt, Attempt::Granted(_)) {
            rewind::note(seeker.launch).remove()?;
        }
        Ok(settle(attempt, master, tries))
    }

    /// Makes one attempt for a store of an earlier timeline. Its id and its epochs mean nothing in the new one.
    async fn join(
        &self,
        missed: &Timeline,
        (leader, state): (&Controller, &SyncState),
        tries: &mut Tries,
    ) -> anyhow::Result<Option<Pending>> {
        let hosts = || self.inventory.cluster.placement.members(&self.store.broker).map(|seat| &seat.host);
        let founder = hosts().find(|host| **host == missed.from).or(hosts().next());
        let mut founds = founder == Some(&self.inventory.desired.host);
        for partner in self.partners() {
            // This store was emptied or restored after the group had begun.
            if founds && let Some(log) = self.channel(partner)?.log {
                founds = !log.extent().await.is_ok_and(|other| other.timeline >= missed.number);
            }
        }
        let waits = match way(&in_sync(self.instance, state), None, false) {
            _ if founds => self.found(missed, (leader, state), tries).await?,
            Way::Follow(master) => self.follow(&master, Some(missed), tries).await?,
            _ => self.waits_for_election(founder.filter(|it| self.partners().contains(it)).cloned().as_slice()).await?,
        };
        if waits.is_none() {
            self.in_store(|store| elected::forget_id(&store.root))??;
            master_tables::forget(&self.instance.launch)?;
        }
        Ok(waits)
    }

    /// Takes what the other members have, and has the controllers forget the group. They elect the first member that
    /// registers, and the others wait for that.
    async fn found(
        &self,
        missed: &Timeline,
        (leader, state): (&Controller, &SyncState),
        tries: &mut Tries,
    ) -> anyhow::Result<Option<Pending>> {
        let (mut end, mut is_unclean, mut has_forked) = (0, false, false);
        for partner in self.partners() {
            let seeker = self.seeker(Role::Master, partner);
            let mut attempt = self.admission.rejoin(&seeker, missed, &self.channel(partner)?, tries).await?;
            let own = seeker.extent().await?;
            // An emptied store must not replace what a silent host has.
            if own.is_empty() && matches!(attempt, Attempt::Granted(Grounds::Promoted)) {
                return Ok(self.waits_for(std::slice::from_ref(partner)));
            }
            // The members stopped in different epochs. The other one sets its branch aside, and sends it again.
            if matches!(&attempt, Attempt::Waits(it) if finding::DIVERGED.is(&it.cause)) {
                (attempt, has_forked) = (Attempt::Granted(Grounds::Promoted), true);
            }
            if let Some(pending) = settle(attempt, partner, tries) {
                return Ok(Some(pending));
            }
            (end, is_unclean) = (own.end, seeker.is_unclean().await?);
        }
        let ids: Vec<u64> =
            state.in_sync_replicas.iter().chain(&state.not_in_sync_replicas).map(|it| it.broker_id).collect();
        if !ids.is_empty()
            && let Err(error) = leader.forget(&self.store.cluster, self.store.broker.as_str(), &ids).await
        {
            return Ok(Some(pending(finding::WAITS_FOR_CONTROLLERS.with(&[("why", &chain(&error))]))));
        }
        if missed.lost.is_some() || is_unclean || has_forked {
            self.admission.order_rewind(self.instance, end, None, is_unclean)?;
        }
        // The controllers count from 1, so epoch 0 can stand for all that the log has so far.
        if end > 0 || self.in_store(|store| elected::has_epochs(&store.root))? {
            self.in_store(|store| elected::set_epochs(store, &[Epoch::default()]))??;
        }
        Ok(None)
    }
}
