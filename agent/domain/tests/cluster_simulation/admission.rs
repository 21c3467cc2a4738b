//! Seeks the permit of a broker. The product decides on its seat, on silence, on lengths, branches and rewinds. The
//! order of these questions is a model of `agent/src/admission`, and two logs are compared as lists of numbers.

use crate::{
    broker::{MESSAGE, Store},
    world::{World, index},
};
use rocketmq_agent_domain::{
    admission::{
        Grounds, Lengths, Member, SILENCE,
        branch::{self, Tail},
        finding,
        offsets::Offsets,
        rewind::Rewind,
        seat::{self, Heard, Seat},
        silence::OwnFacts,
    },
    desired::Instance,
    messages::Finding,
    placement::timeline::Timeline,
    rocketmq::commit_log::{Extent, TailState},
    vocabulary::{Cause, Role, Size, Timestamp},
};
use std::time::Duration;

/// What is remembered from one attempt to the next.
#[derive(Clone, Default)]
pub struct Tries {
    silent_since: Option<Duration>,
    pub is_seated: bool,
}

/// The grounds for a start, or what the broker waits for.
pub type Attempt = Result<Grounds, Box<Cause>>;

/// A broker that seeks its permit.
pub struct Seeker<'s> {
    pub at: usize,
    /// The host of the other member.
    pub other: usize,
    pub name: &'s str,
    pub member: Member<'s>,
    own: Extent,
}

impl Seeker<'_> {
    fn is_master(&self) -> bool {
        self.member.role == Role::Master
    }

    pub fn waits(&self, finding: &Finding) -> Attempt {
        let why = "no answer";
        Err(finding
            .with(&[
                ("host", self.member.partner),
                ("instance", &self.name),
                ("why", &why),
                ("address", &""),
                ("hosts", self.member.partner),
            ])
            .into())
    }
}

pub fn common(one: &Store, other: &Store) -> usize {
    one.log.iter().zip(&other.log).take_while(|(one, other)| one == other).count()
}

/// Returns the first fork behind which a slave has another branch than its master, which may be running.
pub fn departure(forks: &[u64], (master, running): (&Store, bool), slave: &Store) -> Option<usize> {
    let extent = Extent { min: Some(0), end: master.end(), running, ..Extent::default() };
    let differs = |fork: &&u64| match branch::tail(**fork, &extent, slave.end()) {
        Tail::Harmless => false,
        Tail::OtherBranch => true,
        Tail::Compare(range) => (common(master, slave) as u64) < range.end / MESSAGE,
    };
    forks.iter().find(differs).map(|fork| common(master, slave).min((fork / MESSAGE) as usize))
}

impl World {
    /// Returns what the agent on `at` says of its member of a group.
    pub fn extent_of(&self, from: usize, at: usize, name: &str) -> Option<Extent> {
        self.hears(from, at).then(|| self.extent(at, name))?
    }

    fn extent(&self, at: usize, name: &str) -> Option<Extent> {
        let instance = self.hosts[at].desired.instances.iter().find(|it| it.launch.instance.as_str() == name)?;
        let unit = self.unit(at, name)?;
        Some(Extent {
            role: instance.launch.role,
            min: Some(0),
            end: unit.store.end(),
            file_size: 1 << 30,
            running: unit.process.is_some(),
            serving: unit.answering().is_some(),
            timeline: unit.store.timeline(),
            newest: instance.broker.as_ref()?.newest_timeline(),
            forks: Vec::new(),
            promoted_at: unit.store.promoted_at,
            rewind: unit.store.rewind.as_ref().and_then(Rewind::debt),
            is_open: unit.store.is_unclean,
        })
    }

    pub fn stores(&self, seeker: &Seeker<'_>) -> (&Store, &Store) {
        (&self.hosts[seeker.at].units[seeker.name].store, &self.hosts[seeker.other].units[seeker.name].store)
    }

    /// Makes one attempt.
    pub fn seek_permit(&mut self, at: usize, instance: &Instance) {
        let (launch, name) = (&instance.launch, instance.launch.instance.as_str());
        let role = if launch.role == Role::Slave { Role::Slave } else { Role::Master };
        let member = Member { instance: &launch.instance, role, partner: &launch.partners[0] };
        let seeker = Seeker { at, other: index(member.partner), name, member, own: self.extent(at, name).unwrap() };
        let missed = instance.broker.as_ref().unwrap().timeline.as_ref().filter(|it| it.number > seeker.own.timeline);
        let store = &mut self.unit_mut(at, name).store;
        store.in_sync_at.take_if(|_| store.is_unclean);
        let attempt = self.find_seat(&seeker).and_then(|()| match missed {
            _ if launch.role == Role::Member => self.ask_controllers(&seeker, instance, missed),
            Some(missed) => self.rejoin(&seeker, missed),
            None => self.ask_partner(&seeker),
        });
        match attempt {
            Ok(grounds) => self.grant(at, instance, grounds),
            Err(cause) => {
                if self.unit_mut(at, name).pending.replace(*cause.clone()).is_none_or(|before| before.id != cause.id) {
                    self.note(at, format_args!("{name} waits for its permit: {}", cause.id));
                }
            }
        }
    }

    /// Records what follows from a start on this log, and gives the permit.
    pub fn grant(&mut self, at: usize, instance: &Instance, grounds: Grounds) {
        let (name, broker) = (instance.launch.instance.as_str(), instance.broker.as_ref().unwrap());
        let (clock, is_master) = (self.clock(at), instance.launch.role == Role::Master);
        let words = format!("{grounds:?}");
        self.note(at, format_args!("{name} may start: {words}"));
        self.count(&format!("permit {}", words.split(' ').next().unwrap()));
        let store = &self.hosts[at].units[name].store;
        let is_short = store.lacks.is_some() || store.end() < store.reached;
        if is_master && is_short && matches!(grounds, Grounds::Alone | Grounds::Clean) {
            self.violate(format!("{name} starts on silence although it is known to lack messages"));
        }
        let unit = self.unit_mut(at, name);
        let store = &mut unit.store;
        store.reached = store.reached.min(store.end());
        let missed = broker.timeline.as_ref().filter(|it| it.number > store.timeline());
        let begins_branch = is_master && grounds.begins_branch(store.log.is_empty());
        let may_be_short = missed.map_or(store.is_unclean || begins_branch, |missed| missed.lost.is_some());
        if instance.launch.role == Role::Slave {
            store.rewind = None;
        } else if is_master && missed.is_none() && store.branches.is_open() {
            // Only here does the model rely on the ceilings, because the consumer may have read the other branch.
            order_rewind(store, store.end().min(store.offset as u64 * MESSAGE), clock);
        } else if is_master && may_be_short || grounds == Grounds::LossAccepted {
            order_rewind(store, store.end(), clock);
        }
        if begins_branch {
            store.branches.begin(
                broker.newest_timeline(),
                store.end(),
                clock,
                [instance.launch.partners[0].clone()].into(),
            );
        }
        if let Some(missed) = missed {
            (store.joined, store.branches, store.in_sync_at) = (Some(missed.number), Default::default(), None);
            (store.promoted_at, store.is_promoted) = (is_master.then_some(clock), is_master);
        }
        (store.lacks, unit.pending, unit.permit) = (None, None, Some(grounds));
    }

    fn silent_for(&mut self, seeker: &Seeker<'_>) -> Duration {
        let now = self.now;
        now - *self.unit_mut(seeker.at, seeker.name).tries.silent_since.get_or_insert(now)
    }

    fn find_seat(&mut self, seeker: &Seeker<'_>) -> Result<(), Box<Cause>> {
        let host = &self.hosts[seeker.at];
        if host.units[seeker.name].tries.is_seated {
            return Ok(());
        }
        let voters = host.held.document().config_hosts().iter().filter(|voter| **voter != host.name);
        let held = |at: usize| self.hears(seeker.at, at).then(|| Some(self.hosts[at].held.entry.clone()));
        let heard: Heard = voters.map(|voter| (voter.clone(), held(index(voter)))).collect();
        let applied = host.applied.document().placement();
        match seat::seat(&host.held.entry, applied, &heard, &host.name, seeker.member.instance, None) {
            Seat::Kept => {}
            Seat::Unknown(cause) if !finding::WAITS_FOR_MAJORITY.is(&cause) && self.silent_for(seeker) >= SILENCE => {}
            Seat::Taken(cause) | Seat::Unknown(cause) => return Err(cause.into()),
        }
        self.unit_mut(seeker.at, seeker.name).tries.is_seated = true;
        Ok(())
    }

    fn ask_partner(&mut self, seeker: &Seeker<'_>) -> Attempt {
        match self.extent_of(seeker.at, seeker.other, seeker.name) {
            Some(other) if seeker.is_master() && other.timeline < seeker.own.timeline => Ok(Grounds::Promoted),
            Some(other) if other.newest > seeker.own.newest => {
                self.unit_mut(seeker.at, seeker.name).tries.is_seated = false;
                seeker.waits(&finding::COMPARING)
            }
            Some(other) => {
                self.unit_mut(seeker.at, seeker.name).tries.silent_since = None;
                self.compare(seeker, &other)
            }
            None => self.on_silence(seeker),
        }
    }

    /// Decides without the other agent. Its broker may still answer.
    pub fn on_silence(&mut self, seeker: &Seeker<'_>) -> Attempt {
        let waited = self.silent_for(seeker);
        let store = &self.hosts[seeker.at].units[seeker.name].store;
        let is_master = |at| self.ask(seeker.at, at, seeker.name).is_some_and(|it| it.role == Role::Master);
        if seeker.is_master() && (0..self.hosts.len()).any(is_master) {
            return seeker.waits(&finding::SECOND_MASTER);
        }
        if seeker.is_master() && self.ask(seeker.at, seeker.other, seeker.name).is_some() {
            let other = Extent { running: true, end: self.stores(seeker).1.end(), ..seeker.own.clone() };
            return self.compare(seeker, &other);
        }
        if is_master(seeker.other) && store.lacks.is_none() && !store.log.is_empty() {
            let is_prefix = common(store, self.stores(seeker).1) == store.log.len();
            return if is_prefix { Ok(Grounds::Reported) } else { seeker.waits(&finding::NO_PREFIX) };
        }
        let (is_unclean, lacks, policy) =
            (store.is_unclean, store.lacks.clone(), self.hosts[seeker.at].applied.topology.sync);
        let facts = OwnFacts { log: &seeker.own, is_unclean, reached: store.reached, lacks, policy, waited };
        seeker.member.on_silence(&facts, &"no answer").map_err(|pending| pending.cause.into())
    }

    pub fn compare(&mut self, seeker: &Seeker<'_>, other: &Extent) -> Attempt {
        let (own, theirs) = self.stores(seeker);
        if seeker.is_master() {
            if departure(&own.branches.forks(seeker.member.partner), (own, false), theirs).is_some() {
                return Ok(Grounds::Promoted);
            }
        } else if let Some(fork) =
            departure(&theirs.branches.forks(&self.hosts[seeker.at].name), (theirs, other.running), own)
        {
            return Ok(self.leave_branch(seeker, fork, false));
        }
        let (shared, length, rest) =
            (common(own, theirs), own.log.len(), theirs.log.get(own.log.len()..).unwrap_or_default().to_vec());
        let cause = match seeker.member.lengths(&seeker.own, other) {
            Lengths::Nothing => return Ok(Grounds::Compared),
            Lengths::Refused(cause) => cause,
            Lengths::Compare(_) if shared < length.min(theirs.log.len()) => {
                let (at, never) = (shared as u64 * MESSAGE, Timestamp::default());
                let tails = TailState::Diverged { at, master: never, slave: never };
                seeker.member.diverged(tails, &seeker.own, other, |_| String::new()).unwrap()
            }
            // A repair takes time, and first notes what the master lacks.
            Lengths::Compare(_) if seeker.is_master() && !rest.is_empty() && own.lacks.is_none() => {
                seeker.member.behind(&Size(other.end - seeker.own.end), &"a repair runs", None)
            }
            Lengths::Compare(_) if seeker.is_master() && !rest.is_empty() => {
                let (bytes, store) = (rest.len() as u64 * MESSAGE, &mut self.unit_mut(seeker.at, seeker.name).store);
                store.log.extend(rest);
                store.flush();
                return Ok(Grounds::Repaired { from: seeker.own.end, bytes });
            }
            Lengths::Compare(_) if seeker.is_master() || shared == length => return Ok(Grounds::Compared),
            Lengths::Compare(_) => seeker.member.longer(&Size(seeker.own.end - other.end)),
        };
        self.unit_mut(seeker.at, seeker.name).store.lacks = Some(cause.clone());
        Err(cause.into())
    }

    /// Decides for a store of an earlier timeline.
    pub fn rejoin(&mut self, seeker: &Seeker<'_>, timeline: &Timeline) -> Attempt {
        let is_promoted = seeker.is_master();
        if is_promoted && !timeline.may_have_more(seeker.member.partner) {
            return Ok(Grounds::Promoted);
        }
        let waiting = if is_promoted { finding::WAITS_FOR_OLD_MASTER } else { finding::WAITS_FOR_NEW_MASTER };
        let serves = self.ask(seeker.at, seeker.other, seeker.name).is_some_and(|it| it.role == Role::Master);
        match self.extent_of(seeker.at, seeker.other, seeker.name) {
            None if is_promoted && timeline.lost.is_some() && !serves => Ok(Grounds::Promoted),
            Some(other)
                if is_promoted
                    && (other.timeline >= timeline.number || !other.running && other.newest >= timeline.number) =>
            {
                let (own, theirs) = self.stores(seeker);
                let fork = departure(&theirs.branches.forks(&self.hosts[seeker.at].name), (theirs, false), own);
                if let Some(fork) = fork.filter(|_| other.timeline < timeline.number) {
                    let clock = self.clock(seeker.at);
                    order_rewind(&mut self.unit_mut(seeker.at, seeker.name).store, fork as u64 * MESSAGE, clock);
                    return Ok(Grounds::Promoted);
                }
                let grounds = self.compare(seeker, &other)?;
                let takes_over = other.timeline < timeline.number && timeline.lost.is_none();
                let order = Rewind::of_heir(&other, self.stores(seeker).0.end(), self.clock(seeker.at));
                if let Some(Rewind { fork, at, .. }) = order.filter(|_| takes_over) {
                    order_rewind(&mut self.unit_mut(seeker.at, seeker.name).store, fork, at);
                }
                Ok(grounds)
            }
            Some(other) if !is_promoted && other.timeline >= timeline.number => {
                let (own, theirs) = self.stores(seeker);
                let gives_up = timeline.gives_up(!own.branches.forks(seeker.member.partner).is_empty());
                Ok(self.leave_branch(seeker, common(own, theirs), gives_up))
            }
            _ => seeker.waits(&waiting),
        }
    }

    /// Cuts a slave's log at a fork. The model sets all of a tail aside that was given up, and resends none of it.
    pub fn leave_branch(&mut self, seeker: &Seeker<'_>, fork: usize, is_given_up: bool) -> Grounds {
        let mut tail = self.unit_mut(seeker.at, seeker.name).store.cut(fork);
        let master = self.stores(seeker).1;
        tail.retain(|number| !master.log[fork.min(master.log.len())..].contains(number));
        if is_given_up && tail.iter().any(|number| self.is_after_promotion(*number, master)) {
            let clock = self.clock(seeker.other);
            order_rewind(&mut self.unit_mut(seeker.other, seeker.name).store, fork as u64 * MESSAGE, clock);
        }
        if !tail.is_empty() {
            self.event(seeker.at, if is_given_up { "tail set aside" } else { "branch left" });
        }
        let store = &mut self.unit_mut(seeker.at, seeker.name).store;
        if is_given_up { &mut store.aside } else { &mut store.resend }.extend(tail);
        Grounds::Compared
    }
}

pub fn order_rewind(store: &mut Store, fork: u64, at: Timestamp) {
    let ceilings = Offsets::new();
    let order = Rewind { ceilings, ..Rewind::to(fork, at) };
    store.rewind = Some(order.after(store.rewind.take()));
}
