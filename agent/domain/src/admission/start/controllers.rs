//! A member of a group with controllers. They say who the master is, and the member then takes the way of a slave or of a
//! master. In a new timeline, one member founds the group anew among the controllers, and the others follow it.

use super::{
    Failure, Group, Note, Notes, Peer, Question, Repair, RewindOrder,
    attempt::{Attempt, Flow, Halt, heard, waits},
    grant::Standing,
    partner::OVERLAP,
};
use crate::{
    admission::{
        Grounds,
        elected::{Epoch, Way, fork_since, is_ahead, kept_part, way, young_epoch},
        finding,
    },
    health::report::State,
    placement::timeline::Timeline,
    rocketmq::commit_log::Extent,
    vocabulary::{Cause, HostName, Role},
};

fn peer(host: &HostName, own_role: Role) -> Peer {
    Peer { host: host.clone(), own_role }
}

fn of_controllers<T>(flow: Flow<T>) -> Flow<T> {
    heard(flow)?.or_else(|failure| waits(finding::WAITS_FOR_CONTROLLERS.with(&[("why", &failure.why())])))
}

impl Attempt<'_> {
    pub(super) fn ask_controllers(&mut self) -> Flow<Standing> {
        // An election may have come between two attempts, so no earlier answer counts.
        self.progress.grounds.clear();
        self.progress.longest = 0;
        let mut group = of_controllers(ask!(self, Question::Group, Group))?;
        if let Some(missed) = self.facts.missed() {
            return self.join(missed, &group);
        }
        let (own, notes) = (self.log()?, self.notes()?);
        // A master that starts again in its epoch moves that epoch's start to the end of its log. Its slaves then drop
        // the whole epoch, or never follow (5.5.0 `AutoSwitchHAService.changeToMaster`).
        if notes.id.is_some() && group.master == notes.id {
            if group.hears_master {
                return waits(finding::STILL_MASTER.with(&[]));
            }
            of_controllers(self.perform(Repair::Depose))?;
            group = of_controllers(ask!(self, Question::Group, Group))?;
        }
        let is_older = notes.reached > own.end;
        match way(&group.in_sync, notes.id, !notes.is_unclean && !is_older && !notes.is_to_resync) {
            Way::Start => self.renumber(&notes, &group).map(|()| self.candidate(Grounds::Clean, false)),
            Way::Follow(master) => self.follow_elected(&master, &group),
            Way::LeaveSet => waits(finding::WAITS_TO_LEAVE_SET.with(&[])),
            Way::Wait(hosts) => self.await_election(&hosts),
            // No other member is known to have more, so only a person may give up what an older store lacks.
            Way::Fetch(hosts) if hosts.is_empty() && is_older => self.await_members(&[]),
            Way::Fetch(hosts) => {
                for host in &hosts {
                    let grounds = self.fetch(&peer(host, Role::Master))?;
                    self.progress.grounds.insert(host.clone(), grounds);
                }
                for host in self.facts.partners().iter().filter(|it| !hosts.contains(it)) {
                    // No member outside the set holds up an election.
                    match heard(self.fetch_from_outsider(&peer(host, Role::Master))) {
                        Ok(Ok(Some(grounds))) => drop(self.progress.grounds.insert(host.clone(), grounds)),
                        Ok(_) | Err(Halt::Wait(_)) => {}
                        Err(halt) => return Err(halt),
                    }
                }
                self.renumber(&notes, &group).map(|()| self.candidate(Grounds::Compared, true))
            }
        }
    }

    /// Lets epoch 0 stand for the whole log of a candidate that [`is_ahead`].
    fn renumber(&mut self, notes: &Notes, group: &Group) -> Flow<()> {
        if !is_ahead(&notes.epochs, group.epoch) {
            return Ok(());
        }
        // The new list cannot tell of a fork that still needs its rewind.
        if let Some(fork) = notes.noted_epoch.and_then(|noted| fork_since(noted, &notes.epochs)) {
            let fork = fork.max(self.log()?.min.unwrap_or_default());
            self.perform(Note::Rewind(RewindOrder { fork, asks_slaves: false }))?;
        }
        self.perform(Repair::Epochs(vec![Epoch::default()])).map(drop)
    }

    /// `grounds` count if the first other member gave none.
    fn candidate(&mut self, grounds: Grounds, may_be_short: bool) -> Standing {
        if let Some(host) = self.facts.partners().first() {
            self.progress.grounds.entry(host.clone()).or_insert(grounds);
        }
        Standing::Candidate { may_be_short }
    }

    fn await_members<T>(&self, hosts: &[HostName]) -> Flow<T> {
        let hosts = if hosts.is_empty() { self.facts.partners() } else { hosts };
        let hosts = hosts.iter().map(HostName::as_str).collect::<Vec<_>>().join(", ");
        waits(
            finding::WAITS_FOR_ELECTION.with(&[("hosts", &hosts), ("instance", &self.facts.instance.launch.instance)]),
        )
    }

    /// Advises a promotion only if no member that the controllers may elect runs, or has a step that lets it run.
    fn await_election<T>(&mut self, hosts: &[HostName]) -> Flow<T> {
        let mut held = None;
        for host in hosts {
            match self.glance(host)? {
                Some(other) if other.running => return waits(finding::ELECTION_IS_NEAR.with(&[("host", host)])),
                Some(_) if held.is_none() => held = self.hold_on(host)?,
                _ => {}
            }
        }
        held.map_or_else(|| self.await_members(hosts), waits)
    }

    /// Tells why the agent of a host keeps its member stopped. `None` if that member keeps failing, or waits for this one.
    fn hold_on(&mut self, host: &HostName) -> Flow<Option<Cause>> {
        let stopped = self.report_of(host)?.filter(|it| it.state == State::Stopped);
        let reason = stopped.and_then(|it| it.reasons.into_iter().next());
        Ok(reason.filter(|it| !finding::WAITS_FOR_ELECTION.is(it)).map(|reason| {
            let instance = &self.facts.instance.launch.instance;
            finding::CANDIDATE_IS_HELD.telling(Some(&reason), &[("host", Some(host)), ("instance", Some(instance))])
        }))
    }

    fn glance(&mut self, host: &HostName) -> Flow<Option<Extent>> {
        Ok(heard(ask!(self, Question::Glance(host.clone()), Extent))?.ok())
    }

    /// Takes what only another member in sync has, because the controllers may elect this one.
    fn fetch(&mut self, peer: &Peer) -> Flow<Grounds> {
        if !self.facts.has_channel {
            return Ok(Grounds::Reported);
        }
        let own = self.log()?;
        let outcome = match self.log_on(&peer.host)? {
            Ok(other) if other.running => return waits(finding::COMPARING.with(&[("host", &peer.host)])),
            Ok(other) => heard(self.repair_master(peer, &own, &other))?,
            Err(failure) => Err(failure),
        };
        outcome.or_else(|failure| self.on_silence(peer, &own, &failure.why()))
    }

    /// Takes what a running member that is not in sync has behind this log, because it would cut that off after the
    /// election. A stopped one sets it aside before its start.
    fn fetch_from_outsider(&mut self, peer: &Peer) -> Flow<Option<Grounds>> {
        if !self.facts.has_channel {
            return Ok(None);
        }
        if let Some(other) = self.glance(&peer.host)? {
            if !other.running || other.timeline != self.facts.timeline {
                return Ok(None);
            }
            // It cuts off half a message itself, so the repair need not restart it.
            let (own, other) = (self.log()?, Extent { running: false, ..other });
            if let Ok(grounds) = heard(self.repair_master(peer, &own, &other))? {
                return Ok(Some(grounds));
            }
        }
        let Some(other) = ask!(self, Question::Broker(peer.host.clone()), Broker)?.log else { return Ok(None) };
        let (own, why) = (self.log()?, text!("its agent does not answer", "它的 agent 没有应答"));
        (other.end > own.end).then(|| self.take_from_broker(peer, &own, &other, &why)).transpose()
    }

    /// Sets aside what a running master lacks, which RocketMQ would cut off without a word.
    fn follow_elected(&mut self, master: &HostName, group: &Group) -> Flow<Standing> {
        let epochs = heard(ask!(self, Question::Epochs(master.clone()), Epochs))?;
        // It would copy them.
        if epochs.as_ref().is_ok_and(|it| is_ahead(it, group.epoch)) {
            return waits(finding::MASTER_AHEAD.with(&[("host", master)]));
        }
        let (peer, missed) = (&peer(master, Role::Slave), self.facts.missed());
        let (own, is_to_resync) = (self.log()?, self.notes()?.is_to_resync);
        let grounds = match self.facts.has_channel.then(|| self.log_on(master)).transpose()? {
            Some(Ok(other)) if missed.is_some_and(|it| other.timeline < it.number) => {
                return waits(self.other_master(peer, None));
            }
            Some(Err(failure)) if missed.is_some() => return waits(self.other_master(peer, Some(failure.why()))),
            None if missed.is_some() => return waits(self.other_master(peer, None)),
            None => self.check_young_epoch(master, group, epochs).map(|()| Grounds::Reported)?,
            // A member without a log copies all of its master's.
            Some(_) if own.min.is_none() && !is_to_resync => Grounds::Compared,
            Some(Err(failure)) => self.without_agent(peer, &own, &failure.why())?,
            Some(Ok(other)) => {
                let mut epochs = epochs.map_err(Halt::Failure)?;
                if epochs.is_empty() {
                    return Err(Halt::Failure(Failure::Silence(text!(
                        "its master has no epoch yet",
                        "它的主节点还没有 epoch"
                    ))));
                }
                let grounds = if is_to_resync {
                    self.check_slave(peer, own, &other)?
                } else {
                    self.follow(peer, &own, &other, None)?
                };
                // An empty log needs no epoch, and with one it would ask for offsets that the master may have deleted. A log
                // that a resync has begun does: without any, its store looks like one of another mode.
                let log = self.log()?;
                if !matches!(grounds, Grounds::Resynced { .. }) || !log.is_empty() || self.notes()?.has_epochs {
                    // Its log is a part of the master's now, whatever its own epochs said.
                    epochs.truncate(epochs.partition_point(|it| it.start_offset <= log.end).max(1));
                    self.perform(Repair::Epochs(epochs))?;
                }
                grounds
            }
        };
        self.progress.grounds.insert(master.clone(), grounds);
        Ok(Standing::Follower)
    }

    /// Without a channel, only RocketMQ cuts the log, and it trusts the epochs. If the master has other messages in a
    /// [`young_epoch`], the store forgets that epoch, and so copies it again.
    fn check_young_epoch(&mut self, master: &HostName, group: &Group, epochs: Result<Vec<Epoch>, Failure>) -> Flow<()> {
        let (own, mut notes) = (self.log()?, self.notes()?);
        let Some(last) = young_epoch(&notes.epochs, own.end) else { return Ok(()) };
        let Some(kept) = kept_part(last, own.end, &epochs.map_err(Halt::Failure)?) else { return Ok(()) };
        let start = kept.end.saturating_sub(OVERLAP).max(kept.start).max(own.offsets().start);
        if start >= kept.end || ask!(self, Question::BrokerHas(master.clone(), start..kept.end), Flag)? {
            return Ok(());
        }
        if group.in_sync.iter().any(|it| Some(it.id) == notes.id) {
            return waits(finding::WAITS_TO_LEAVE_SET.with(&[]));
        }
        notes.epochs.pop();
        self.perform(Repair::Epochs(notes.epochs)).map(drop)
    }

    /// Decides for a store of an earlier timeline. Its id and its epochs mean nothing in the new one.
    fn join(&mut self, missed: &Timeline, group: &Group) -> Flow<Standing> {
        let facts = self.facts;
        let hosts =
            || facts.instance.broker.iter().flat_map(|it| facts.placement.members(&it.group)).map(|seat| &seat.host);
        let founder = hosts().find(|host| **host == missed.from).or(hosts().next());
        let mut founds = founder == Some(facts.host);
        for host in facts.partners() {
            // This store was emptied or restored after the group had begun.
            founds = founds && !self.log_on(host)?.is_ok_and(|other| other.timeline >= missed.number);
        }
        match way(&group.in_sync, None, false) {
            _ if founds => self.found(missed, group),
            Way::Follow(master) => self.follow_elected(&master, group),
            _ => self.await_election(founder.filter(|it| facts.partners().contains(it)).cloned().as_slice()),
        }
    }

    /// Takes what the other members have, and has the controllers forget the group. They elect the first member that
    /// registers, and the others wait for that.
    fn found(&mut self, missed: &Timeline, group: &Group) -> Flow<Standing> {
        let mut has_forked = false;
        for host in self.facts.partners() {
            let grounds = match self.rejoin(&peer(host, Role::Master), missed) {
                // An emptied store must not replace what a silent host has.
                Ok(Grounds::Promoted) if self.log()?.is_empty() => {
                    return self.await_members(std::slice::from_ref(host));
                }
                // The members stopped in different epochs. The other one sets its branch aside, and sends it again.
                Err(Halt::Wait(pending)) if finding::DIVERGED.is(&pending.cause) => {
                    has_forked = true;
                    Grounds::Promoted
                }
                outcome => outcome?,
            };
            self.progress.grounds.insert(host.clone(), grounds);
        }
        if !group.ids.is_empty() {
            of_controllers(self.perform(Repair::ForgetGroup(group.ids.clone())))?;
        }
        let notes = self.notes()?;
        // The controllers count from 1, so epoch 0 can stand for all that the log has so far.
        if self.end > Some(0) || notes.has_epochs {
            self.perform(Repair::Epochs(vec![Epoch::default()]))?;
        }
        Ok(Standing::Candidate { may_be_short: missed.lost.is_some() || notes.is_unclean || has_forked })
    }
}
