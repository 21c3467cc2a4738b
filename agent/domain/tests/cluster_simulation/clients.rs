//! A model of two producers and a consumer, and the rules about their messages. Clients reach
//! every host that has power, and a producer never retries: each attempt counts.

use crate::{
    admission::common,
    broker::{Process, Unit},
    store::{Position, QUEUES, Store, entries},
    world::{Checked, World},
};
use rocketmq_agent_domain::{health::fence::SETTLES, rocketmq::flush::Flush, vocabulary::Timestamp};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// How long a producer keeps its route.
const ROUTE_AGE: Duration = Duration::from_secs(30);

#[derive(Clone, Default)]
pub struct Message {
    pub group: String,
    /// By its master's clock.
    pub stored_at: Timestamp,
    pub sent_at: Duration,
    pub is_acknowledged: bool,
    /// No slave had it when it was acknowledged.
    pub is_alone: bool,
    pub is_delivered: bool,
    /// A person gave it up with a flag, its disk is destroyed, or it is older than the retention.
    pub is_waived: bool,
}

impl Message {
    fn is_owed(&self) -> bool {
        self.is_acknowledged && !self.is_delivered && !self.is_waived
    }
}

#[derive(Clone, Default)]
struct Producer {
    /// The masters with write permission.
    route: Vec<(usize, String)>,
    next_look: Duration,
}

/// The consumer's place in the queues of one group.
#[derive(Clone, Default)]
pub struct Cursor {
    pub offsets: Position,
    /// It never goes back to a member of an earlier timeline.
    timeline: u64,
    last: [Option<usize>; QUEUES],
    /// The process whose log was checked for skipped messages, and how far.
    checked: (u32, usize),
    /// The consumer has ended, and will begin at a master's stored offsets.
    is_forgotten: bool,
}

impl Cursor {
    /// Returns whether a slave has its last messages, and has deleted none of the next ones.
    fn fits(&self, slave: &Store) -> bool {
        let mut last = [None; QUEUES];
        for (number, queue, _) in entries(&slave.log).filter(|(_, queue, offset)| offset + 1 == self.offsets[*queue]) {
            last[queue] = Some(number);
        }
        last == self.last && slave.position(slave.start).iter().zip(self.offsets).all(|(first, next)| *first <= next)
    }

    /// Takes the offsets that a master has for its next pull.
    fn pull(&mut self, master: &mut Unit) {
        if std::mem::take(&mut self.is_forgotten) {
            self.offsets = master.store.offsets;
        }
        for (offset, reset) in self.offsets.iter_mut().zip(&mut master.process.as_mut().unwrap().pending_resets) {
            *offset = reset.take().unwrap_or(*offset);
        }
    }

    /// Reads a log whose first `start` messages have expired. `notices`: it sees that it is beyond the end of a queue.
    fn read(&mut self, log: &[usize], start: usize, messages: &mut [Message], notices: impl FnOnce() -> bool) {
        let (mut ends, mut last) = (Position::default(), [None; QUEUES]);
        for (place, (number, queue, offset)) in entries(log).enumerate() {
            (ends[queue], last[queue]) = (offset + 1, Some(number));
            if place >= start && offset >= self.offsets[queue] {
                messages[number].is_delivered = true;
            }
        }
        let goes_back = (0..QUEUES).any(|queue| self.offsets[queue] > ends[queue]) && notices();
        for queue in 0..QUEUES {
            if goes_back || self.offsets[queue] <= ends[queue] {
                (self.offsets[queue], self.last[queue]) = (ends[queue], last[queue]);
            }
        }
    }
}

#[derive(Clone, Default)]
pub struct Clients {
    pub messages: Vec<Message>,
    producers: [Producer; 2],
    pub cursors: BTreeMap<String, Cursor>,
    /// It stays connected and keeps its offsets, but takes no message.
    pub is_consumer_paused: bool,
    /// Its process has ended.
    pub is_consumer_absent: bool,
    /// Only planned operations happen, so every send must succeed.
    pub expects_no_failure: bool,
    /// For each group, the number of steps in a row in which it acknowledged a send.
    pub streaks: BTreeMap<String, u32>,
    /// The host that acknowledged on each timeline of a group, and after each election in it.
    masters: BTreeMap<(String, (u64, Option<u64>)), usize>,
}

impl World {
    fn route(&self) -> Option<Vec<(usize, String)>> {
        self.hosts.iter().find(|host| host.units.get("namesrv").is_some_and(|it| it.answering().is_some()))?;
        let units = self.hosts.iter().enumerate().flat_map(|(at, host)| host.units.iter().map(move |it| (at, it)));
        let open =
            units.filter(|(_, (_, unit))| unit.is_master() && unit.answering().is_some_and(|it| !it.is_read_only));
        Some(open.map(|(at, (name, _))| (at, name.clone())).collect())
    }

    /// One producer sends a message to each master in its route.
    pub fn send(&mut self) {
        let which = self.random.usize(0..2);
        for at in 0..2 {
            let producer = &self.clients.producers[at];
            if (producer.route.is_empty() || self.now + crate::world::TICK > producer.next_look)
                && let Some(route) = self.route()
            {
                let early = Duration::from_secs(self.random.u64(0..2) * 4 * at as u64);
                self.clients.producers[at] = Producer { route, next_look: self.now + ROUTE_AGE - early };
            }
        }
        let route = self.clients.producers[which].route.clone();
        let mut failure = route.is_empty().then(|| "no master is in the route".to_owned());
        let before = std::mem::take(&mut self.clients.streaks);
        for (at, group) in route {
            self.clients.messages.push(Message {
                group: group.clone(),
                stored_at: self.clock(at),
                sent_at: self.now,
                ..Message::default()
            });
            match self.put(at, &group, self.clients.messages.len() - 1) {
                Ok(()) => drop(self.clients.streaks.insert(group.clone(), before.get(&group).unwrap_or(&0) + 1)),
                Err(why) => failure = Some(format!("{group} on {} {why}", self.hosts[at].name)),
            }
        }
        self.clients.expects_no_failure &= !self.restarts_only_group();
        if let Some(why) = failure.filter(|_| self.clients.expects_no_failure) {
            self.violate(format!("a send fails although all operations are planned: {why}"));
        }
    }

    /// Returns whether a member of the only group that takes sends is in a turn, or changes its role. Clients have
    /// nowhere to go then.
    fn restarts_only_group(&self) -> bool {
        let Some(only) = self.placement().only_serving_group() else { return false };
        let mut moves = self.document().intents().flat_map(|it| it.aim.moves());
        let mut turns = self.hosts.iter().filter_map(|host| host.record.as_ref());
        turns.any(|turn| turn.instance.as_str() == only.as_str()) || moves.any(|(group, _)| group == only)
    }

    /// Stores a message. As in RocketMQ, the write permission only changes the route.
    pub fn put(&mut self, at: usize, group: &str, number: usize) -> Result<(), &'static str> {
        self.unit(at, group).filter(|unit| unit.is_master()).ok_or("does not answer")?;
        let follower = self.follower(at, group);
        let unit = self.unit_mut(at, group);
        let process = unit.process.as_mut().filter(|process| !process.refuses).ok_or("refuses it")?;
        let (is_flushed, waits, position) =
            (process.flush == Flush::Sync, process.waits(follower.is_some()), unit.store.log.len());
        process.puts += 1;
        unit.store.log.push(number);
        if is_flushed {
            unit.store.flush();
        }
        let timeline = (unit.store.timeline(), unit.process.as_ref().and_then(|it| it.epoch));
        let copy = follower.filter(|_| waits).and_then(|slave| {
            self.fetch(slave, at, group);
            self.hosts[slave].units[group].store.log.get(position).copied()
        });
        if waits && copy.is_none() {
            return Err("waits for its slave in vain");
        }
        let store = |at: usize| &self.hosts[at].units[group].store;
        // A slave of another branch is cut at the fork later, so its copy does not count.
        let is_alone =
            copy != Some(number) || follower.is_some_and(|slave| common(store(slave), store(at)) <= position);
        let name = self.hosts[at].name.clone();
        self.check_majority(at, group, is_alone);
        let message = &mut self.clients.messages[number];
        (message.is_acknowledged, message.is_alone) = (true, is_alone);
        message.is_waived |= self.hosts[at].is_given_up;
        if is_alone && !is_flushed {
            self.violate(format!("{group} on {name} acknowledges a message that is only in its page cache"));
        }
        if *self.clients.masters.entry((group.to_owned(), timeline)).or_insert(at) != at {
            self.violate(format!("{group} on {name} is the second master that acknowledges on timeline {timeline:?}"));
        }
        Ok(())
    }

    /// Rule 3: a master that hears no majority of three config hosts soon stops, because the others may promote its slave.
    fn check_majority(&mut self, at: usize, group: &str, is_alone: bool) {
        let host = &self.hosts[at];
        let knows = host.is_cut_off && host.has_agent && host.applied.document().config_hosts().len() > 2;
        let process = self.unit_mut(at, group).process.as_mut().unwrap();
        process.cut_off_puts = if is_alone && knows && process.epoch.is_none() { process.cut_off_puts + 1 } else { 0 };
        if crate::world::TICK * process.cut_off_puts > SETTLES {
            self.violate(format!("{group} on {} goes on alone without a majority", self.hosts[at].name));
        }
    }

    /// Returns the member that the consumer reads from: the newest master, else a slave that has its last message.
    fn source(&self, group: &str, cursor: &Cursor) -> Option<usize> {
        let members = (0..self.hosts.len()).filter_map(|at| Some((at, self.unit(at, group)?)));
        let members = members.filter(|(_, it)| it.answering().is_some() && it.store.timeline() >= cursor.timeline);
        let members = members.filter(|(_, it)| it.is_master() || !cursor.is_forgotten && cursor.fits(&it.store));
        // Of the members that the controllers elect, the model asks only the newest master.
        let epoch = |unit: &Unit| unit.answering().and_then(|it| it.epoch);
        let members =
            members.filter(|(_, it)| epoch(it).is_none_or(|epoch| it.is_master() && self.is_newest(group, epoch)));
        members.max_by_key(|(_, it)| (it.store.timeline(), it.is_master())).map(|(at, _)| at)
    }

    pub fn newest_master(&self, group: &str) -> Option<usize> {
        self.source(group, &Cursor { is_forgotten: true, ..Cursor::default() })
    }

    pub fn stop_consumer(&mut self) {
        self.trace.push("the consumer ends".to_owned());
        self.clients.is_consumer_absent = true;
        self.clients.cursors.values_mut().for_each(|it| it.is_forgotten = true);
    }

    /// Returns whether a note says that the consumer of the master on this host will still be moved back.
    pub fn owes_rewind(&self, at: usize, group: &str) -> bool {
        let Unit { store, process, .. } = &self.hosts[at].units[group];
        let is_elected = process.as_ref().is_some_and(|it| it.epoch.is_some());
        store.rewind.as_ref().is_some_and(|it| !it.is_applied)
            || is_elected && store.noted_epoch != store.epochs.last().copied()
            || self
                .members()
                .into_iter()
                .any(|at| self.unit(at, group).is_some_and(|it| it.store.held_rewind.is_some()))
    }

    /// Returns whether an old master has served beside this one. Its return moves the consumer back.
    fn has_rival(&self, at: usize, group: &str) -> bool {
        let own = &self.hosts[at].units[group].store;
        let mut stores = self.hosts.iter().filter_map(|host| Some(&host.units.get(group)?.store));
        stores.any(|it| {
            it.timeline() < own.timeline()
                && (own.promoted_at.is_some_and(|at| it.ran_until > Some(at))
                    || it.log.last().is_some_and(|last| self.is_after_promotion(*last, own)))
        })
    }

    /// Returns whether a message was stored after this master's promotion.
    pub fn is_after_promotion(&self, number: usize, master: &Store) -> bool {
        master.promoted_at.is_some_and(|at| self.clients.messages[number].stored_at > at)
    }

    /// Reads every queue to its end. Rule 2: no acknowledged message lies unread before the consumer's offset.
    pub fn consume(&mut self) {
        let goal = self.newest().clone();
        for group in goal.document().placement().group_names().into_iter().map(|group| group.as_str()) {
            let mut cursor = self.clients.cursors.get(group).cloned().unwrap_or_default();
            let Some(at) = self.source(group, &cursor).filter(|_| !self.clients.is_consumer_absent) else { continue };
            let is_master = self.hosts[at].units[group].is_master();
            if is_master {
                cursor.pull(self.unit_mut(at, group));
            }
            if !self.clients.is_consumer_paused {
                self.read(at, group, &mut cursor);
            }
            if is_master {
                self.unit_mut(at, group).store.offsets = cursor.offsets;
            }
            self.clients.cursors.insert(group.to_owned(), cursor);
        }
    }

    fn read(&mut self, at: usize, group: &str, cursor: &mut Cursor) {
        let is_final =
            self.hosts[at].units[group].is_master() && !self.has_rival(at, group) && !self.owes_rewind(at, group);
        let (unit, messages) = (&self.hosts[at].units[group], &mut self.clients.messages);
        let (mut log, Process { pid, epoch, quorum, .. }) = (&unit.store.log[..], unit.answering().unwrap());
        if epoch.is_some() && !quorum.is_fixed {
            log = &log[..log.iter().rposition(|number| messages[*number].is_acknowledged).map_or(0, |at| at + 1)];
        }
        // A consumer takes up to 30 s to notice that it is beyond the end of a queue.
        cursor.read(log, unit.store.start, messages, || self.random.u8(0..8) == 0);
        let from = if cursor.checked.0 == *pid { cursor.checked.1 } else { 0 };
        let skipped = log.iter().skip(from).find(|number| is_final && messages[**number].is_owed()).copied();
        cursor.checked = (*pid, if is_final { log.len() } else { from });
        cursor.timeline = unit.store.timeline();
        if let Some(number) = skipped {
            self.violate(format!("the consumer skips message {number} of {group} on {}", self.hosts[at].name));
        }
    }

    /// Returns the messages that the consumer still has to get, of one group or of all.
    pub fn owed(&self, group: Option<&str>) -> impl Iterator<Item = usize> {
        let all = self.clients.messages.iter().enumerate();
        all.filter(move |(_, it)| it.is_owed() && group.is_none_or(|group| it.group == group)).map(|(number, _)| number)
    }

    /// Returns the messages that some host has, in a log or beside it.
    fn stored(&self, counts: impl Fn(usize) -> bool) -> BTreeSet<usize> {
        let hosts = self.hosts.iter().enumerate().filter(|(at, _)| counts(*at));
        let stores = hosts.flat_map(|(_, host)| host.units.values()).map(|unit| &unit.store);
        stores.flat_map(|store| store.messages().iter().chain(&store.aside).chain(&store.resend)).copied().collect()
    }

    /// Rule 1: some host has every acknowledged message, unless the consumer has it.
    pub fn check_copies(&mut self) {
        let stored = self.stored(|_| true);
        let lost = self.owed(None).find(|number| !stored.contains(number));
        if let Some(number) = lost {
            self.violate(format!("no host has the acknowledged message {number}"));
        }
    }

    /// Gives up the messages that only a destroyed host has.
    pub fn waive_host(&mut self, lost: usize) {
        let elsewhere = self.stored(|at| at != lost && !self.hosts[at].is_given_up);
        for number in self.stored(|at| at == lost).difference(&elsewhere) {
            self.clients.messages[*number].is_waived = true;
        }
    }

    /// Gives up the messages of a group that the member on `heir` lacks; all of them without an heir.
    pub fn waive_group(&mut self, group: &str, heir: Option<usize>) {
        let kept =
            heir.and_then(|at| self.unit(at, group)).map(|unit| unit.store.messages().to_vec()).unwrap_or_default();
        for number in self.owed(Some(group)).filter(|number| !kept.contains(number)).collect::<Vec<_>>() {
            self.clients.messages[number].is_waived = true;
        }
    }

    /// Returns whether a message was acknowledged alone, and its former master keeps it in a file that it names.
    fn is_set_aside(&self, number: usize) -> bool {
        let mut units = self.hosts.iter().flat_map(|host| host.units.values());
        self.clients.messages[number].is_alone && units.any(|unit| unit.store.aside.contains(&number))
    }

    /// Rules 1 and 3: the consumer has got every acknowledged message that no promotion has set aside.
    pub fn check_delivery(&self, group: Option<&str>) -> Checked {
        match self.owed(group).find(|number| !self.is_set_aside(*number)) {
            Some(number) => {
                let Message { group, is_alone, .. } = &self.clients.messages[number];
                Err(format!("message {number} of {group} was acknowledged (alone: {is_alone}) and not delivered"))
            }
            None => Ok(()),
        }
    }
}
