//! Answers the requests of a start from the model. It decides nothing. Two logs are compared as lists of numbers.

use crate::{
    admission::{common, departure},
    store::{MESSAGE, Store},
    world::{World, index},
};
use rocketmq_agent_domain::{
    admission::{
        SetAside,
        branch::LostBranch,
        rewind::Rewind,
        running::least_end,
        seat::{Heard, Seat, seat},
        start::{Answer, BrokerView, Facts, Failure, Note, Notes, Peer, Question, Removal, Repair, Request},
    },
    rocketmq::commit_log::{Extent, Filled, TailState},
    vocabulary::{Role, Timestamp},
};
use std::ops::Range;

/// A broker that seeks its permit.
#[derive(Clone, Copy)]
pub struct Seeker<'s> {
    pub at: usize,
    /// The host of the other member.
    pub other: usize,
    pub name: &'s str,
    pub facts: Facts<'s>,
}

impl<'s> Seeker<'s> {
    pub fn new(at: usize, facts: Facts<'s>) -> Self {
        let launch = &facts.instance.launch;
        Self { at, other: index(&launch.partners[0]), name: launch.instance.as_str(), facts }
    }
}

pub fn heard<T>(answer: Option<T>) -> Result<T, Failure> {
    answer.ok_or_else(|| Failure::Silence("no answer".into()))
}

fn places(range: &Range<u64>) -> Range<usize> {
    (range.start / MESSAGE) as usize..(range.end / MESSAGE) as usize
}

fn tails((master, slave): (&Store, &Store), range: &Range<u64>) -> Option<TailState> {
    let (at, never) = (common(master, slave) as u64 * MESSAGE, Timestamp::default());
    (at < range.end && !range.is_empty()).then(|| match () {
        () if at == slave.end() => TailState::SlaveEnds { at },
        () if at == master.end() => TailState::MasterLacks { from: at },
        () => TailState::Diverged { at, master: never, slave: never },
    })
}

impl World {
    fn own(&self, seeker: &Seeker<'_>) -> &Store {
        &self.hosts[seeker.at].units[seeker.name].store
    }

    /// Returns the other member's store, if its agent answers.
    fn by_agent(&self, &Seeker { at, other, name, .. }: &Seeker<'_>) -> Result<&Store, Failure> {
        heard(self.extent_of(at, other, name)).map(|_| &self.hosts[other].units[name].store)
    }

    fn by_broker(&self, &Seeker { at, other, name, .. }: &Seeker<'_>) -> Result<&Store, Failure> {
        heard(self.ask(at, other, name)).map(|_| &self.hosts[other].units[name].store)
    }

    /// Returns the master's store, then the slave's.
    fn sides(&self, seeker: &Seeker<'_>, peer: &Peer) -> Result<(&Store, &Store), Failure> {
        let (own, other) = (self.own(seeker), self.by_agent(seeker)?);
        Ok(if peer.own_role == Role::Slave { (other, own) } else { (own, other) })
    }

    pub fn serve(&mut self, seeker: &Seeker<'_>, request: Request) -> Result<Answer, Failure> {
        let (Seeker { at, other, name, .. }, clock) = (*seeker, self.clock(seeker.at));
        if !self.reads_stores(at)
            || !self.reads_notes(at) && matches!(request, Request::Ask(Question::Notes) | Request::Note(_))
        {
            return Err(Failure::Own("cannot read".into()));
        }
        let store = &mut self.unit_mut(at, name).store;
        match request {
            Request::Ask(question) => return self.look_up(seeker, question),
            Request::Repair(repair) => return self.mend_store(seeker, repair),
            Request::SetAside(Removal::Messages { part, is_resent }) => {
                let numbers = part.ranges.iter().flat_map(places).map(|place| store.log[place]);
                if is_resent { &mut store.resend } else { &mut store.aside }.extend(numbers);
                self.event(at, if is_resent { "branch left" } else { "tail set aside" });
                return Ok(Answer::File(SetAside { from: 0, bytes: 0, messages: 0, file: "tail".into() }));
            }
            Request::SetAside(Removal::Store) => {
                store.empty();
                self.event(at, "store set aside");
                return Ok(Answer::Folder("store".into()));
            }
            Request::SetAside(Removal::Files(_)) | Request::Note(Note::Resync) => panic!("the model has no full disk"),
            Request::Note(Note::MayLackMessages) => store.in_sync_at = None,
            Request::Note(Note::Wait(pending)) => self.hold(at, name, pending),
            Request::Note(Note::Rewind(order)) => store.go_back(order, clock),
            Request::Note(Note::InheritedRewind(order)) => store.order(order),
            Request::Note(Note::RewindOfMaster(_, fork)) => {
                self.by_agent(seeker)?;
                let master = &mut self.unit_mut(other, name).store;
                master.order(Rewind::of_new_master(fork, master.promoted_at.unwrap_or(clock)));
            }
        }
        Ok(Answer::Done)
    }

    fn look_up(&self, seeker: &Seeker<'_>, question: Question) -> Result<Answer, Failure> {
        let (Seeker { at, other, name, .. }, own) = (*seeker, self.own(seeker));
        let offset = |place: Option<usize>| Answer::Offset(place.map(|place| place as u64 * MESSAGE));
        Ok(match question {
            Question::Clock => Answer::Clock((self.now, self.clock(at))),
            Question::Notes => Answer::Notes(Box::new(Notes {
                is_unclean: own.is_unclean,
                ran_until: own.ran_until,
                in_sync_end: own.in_sync_at.and(own.in_sync_end),
                reached: least_end(own.reached, own.seen, own.is_unclean),
                lacks: own.lacks.clone(),
                branches: own.branches.clone(),
                keeps_place: self.hosts[at].units[name].keeps_place,
                id: own.id,
                has_epochs: own.id.is_some(),
                epochs: own.epochs.clone(),
                noted_epoch: own.noted_epoch,
                ..Notes::default()
            })),
            Question::Log => Answer::Extent(self.extent(at, name).unwrap()),
            Question::HasMessages => Answer::Flag(own.min().is_some()),
            Question::FirstAfter(time) => {
                offset((own.start..own.log.len()).find(|place| self.clients.messages[own.log[*place]].stored_at > time))
            }
            Question::IsOccupied => Answer::Flag(false),
            Question::Lock => Answer::Flag(true),
            Question::MissingAddress | Question::Room(_) => Answer::Obstacle(None),
            Question::Seat => Answer::Seat(self.seat(seeker)),
            Question::Extent(_) | Question::Glance(_) => Answer::Extent(heard(self.extent_of(at, other, name))?),
            Question::Report(_) => {
                let report = heard(self.hosts[other].report.as_ref().filter(|_| self.hears(at, other)))?;
                Answer::Report(report.instances.iter().find(|it| it.instance.as_str() == name).cloned().map(Box::new))
            }
            Question::Broker(_) => {
                let log = |role, it: &Store| Extent {
                    role,
                    min: it.min(),
                    end: it.end(),
                    running: true,
                    serving: true,
                    ..Extent::default()
                };
                let mut all = (0..self.hosts.len()).filter_map(|host| self.ask(at, host, name));
                Answer::Broker(BrokerView {
                    log: self.ask(at, other, name).map(|it| log(it.role, &self.hosts[other].units[name].store)),
                    master: all.find(|it| it.role == Role::Master).map(|it| it.address.clone()),
                    has_other_peers: false,
                })
            }
            Question::Tails { peer, range, .. } => Answer::Tails(tails(self.sides(seeker, &peer)?, &range)),
            Question::Fork { peer, forks, master, .. } => {
                let stores = self.sides(seeker, &peer)?;
                offset(departure(&forks, (stores.0, master.running), stores.1))
            }
            Question::ForkOfBroker { forks, .. } => offset(departure(&forks, (own, false), self.by_broker(seeker)?)),
            Question::BrokerHas(..) => Answer::Flag(common(self.by_broker(seeker)?, own) == own.log.len()),
            Question::Branch(_, range, time) => {
                Answer::Branch(self.lost_branch(own, self.by_agent(seeker)?, &range, time))
            }
            Question::Group => Answer::Group(self.group(seeker)?),
            Question::Epochs(_) => Answer::Epochs(self.by_broker(seeker)?.epochs.clone()),
            other => panic!("the model has no answer to {other:?}"),
        })
    }

    fn seat(&self, &Seeker { at, facts, .. }: &Seeker<'_>) -> Seat {
        let own = &self.hosts[at].held;
        let voters = own.document().config_hosts().iter().filter(|voter| *voter != facts.host);
        let held = |other: usize| self.hears(at, other).then(|| Some(self.hosts[other].held.entry.clone()));
        let heard: Heard = voters.map(|voter| (voter.clone(), held(index(voter)))).collect();
        seat(&own.entry, facts.placement, &heard, facts.host, &facts.instance.launch.instance, None)
    }

    fn lost_branch(&self, own: &Store, other: &Store, range: &Range<u64>, time: Option<Timestamp>) -> LostBranch {
        let mut branch = LostBranch::default();
        let is_lost = |place: &usize| *place < other.start || other.log.get(*place) != own.log.get(*place);
        for place in places(range).filter(|place| (own.start..own.log.len()).contains(place)).filter(is_lost) {
            let (from, stored_at) = (place as u64 * MESSAGE, self.clients.messages[own.log[place]].stored_at);
            if Some(stored_at) <= time { &mut branch.early } else { &mut branch.late }
                .add(from..from + MESSAGE, stored_at);
        }
        branch
    }

    fn mend_store(&mut self, seeker: &Seeker<'_>, repair: Repair) -> Result<Answer, Failure> {
        let Seeker { at, name, .. } = *seeker;
        match repair {
            Repair::Damage | Repair::BeforeCut(..) => return Ok(Answer::Obstacle(None)),
            Repair::Scrub(..) => return Ok(Answer::Flag(false)),
            Repair::Fill { range, .. } => return self.fill(seeker, &self.by_agent(seeker)?.clone(), &range),
            Repair::FillFromBroker { range, .. } => return self.fill(seeker, &self.by_broker(seeker)?.clone(), &range),
            Repair::Truncate(fork, _) => {
                let store = &mut self.unit_mut(at, name).store;
                store.cut((fork / MESSAGE) as usize);
                store.clamp_offsets();
                store.is_unclean = true;
            }
            Repair::Begin(..) => {
                let master = self.by_agent(seeker)?;
                let (before, first) = (master.log[..master.start].to_vec(), master.messages().first().copied());
                let store = &mut self.unit_mut(at, name).store;
                store.begin(before);
                store.log.extend(first);
                store.flush();
            }
            Repair::Queues { .. } => {
                // The queues of the model take their offsets from the expired part of the log.
                let (own, master) = (self.own(seeker), self.by_agent(seeker)?);
                let before = master.log[..own.start.max(master.start).min(common(own, master))].to_vec();
                self.unit_mut(at, name).store.log[..before.len()].copy_from_slice(&before);
            }
            Repair::Epochs(epochs) => self.unit_mut(at, name).store.epochs = epochs,
            Repair::Depose => self.depose(name),
            Repair::ForgetGroup(ids) => self.forget(name, &ids)?,
            // The model has no half messages or delayed messages.
            _ => {}
        }
        Ok(Answer::Done)
    }

    fn fill(&mut self, seeker: &Seeker<'_>, other: &Store, range: &Range<u64>) -> Result<Answer, Failure> {
        let own = &mut self.unit_mut(seeker.at, seeker.name).store;
        if let Some(TailState::Diverged { at, master, slave }) = tails((own, other), range) {
            return Ok(Answer::Filled(Filled::Diverged { at, own: master, other: slave }));
        }
        if own.end() < range.start || own.log.len() < other.start {
            return Err(Failure::Own("a file is missing".into()));
        }
        let rest = other.log.get(own.log.len()..places(range).end.min(other.log.len())).unwrap_or_default();
        own.is_unclean |= !rest.is_empty();
        own.log.extend(rest);
        own.flush();
        Ok(Answer::Filled(Filled::To(other.end().clamp(range.start, range.end))))
    }
}
