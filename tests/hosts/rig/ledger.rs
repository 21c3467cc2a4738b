//! What the clients of a workload sent and got, and how that compares with what the masters store.

use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    fmt,
};

/// The events in the log of Workload.java.
#[derive(Default)]
pub struct Ledger {
    acknowledged: HashSet<String>,
    delivered: HashSet<String>,
    /// Bodies for which the consumer asked for a retry, and has not got it yet.
    to_retry: HashSet<String>,
    /// The number of acknowledged sends of each group.
    pub by_group: BTreeMap<String, usize>,
    /// The groups that the synchronous sender has reached. The transactional one has a route of its own.
    pub route: BTreeSet<String>,
    /// The number of failed sends of each kind, and the last reason.
    pub failed: BTreeMap<String, (usize, String)>,
    /// The number of all deliveries, with retries.
    pub deliveries: usize,
    duplicates: usize,
    /// The number of the last acknowledged ordered message.
    pub last_ordered: Option<u64>,
    /// For each workload's prefix and each queue: the highest number that the orderly consumer has got.
    pub sorted: BTreeMap<(String, String), u64>,
    sorted_bodies: HashSet<String>,
    /// Bodies that it got for the first time after a later one of their queue.
    pub unsorted: Vec<String>,
    /// The result of the last command.
    pub answer: Option<Result<(), String>>,
}

/// The bodies in set-aside files.
#[derive(Default)]
pub struct SetAside {
    pub bodies: BTreeSet<String>,
    /// The bodies of the retries among them.
    pub retries: BTreeSet<String>,
}

/// What became of the acknowledged messages.
#[derive(Default)]
pub struct Verdict {
    acknowledged: usize,
    /// Bodies that no master stores, even if the consumer got them before they were lost, and retries that are only in a
    /// set-aside file.
    pub lost: BTreeSet<String>,
    /// Bodies and retries that a master stores, and that the consumer did not get.
    pub skipped: BTreeSet<String>,
    /// The number of ordered messages that are only in a set-aside file. The agents do not send these again.
    kept_aside: usize,
    /// The number of retries that are in no log and no file. RocketMQ waits for no disk and no slave when it takes one.
    pub lost_retries: usize,
    duplicates: usize,
    pub failed: BTreeMap<String, (usize, String)>,
}

/// Returns the sender of a body PREFIX-KIND-NUMBER.
pub fn kind(body: &str) -> &str {
    body.rsplit('-').nth(1).unwrap_or_default()
}

impl Ledger {
    /// Adds a line of the log.
    pub fn record(&mut self, line: &str) {
        let mut words = line.splitn(4, ' ');
        let [_, event, body, rest] = [(); 4].map(|()| words.next().unwrap_or_default());
        let number: Option<u64> = body.rsplit('-').next().and_then(|it| it.parse().ok());
        match event {
            "SORTED" if self.sorted_bodies.insert(body.to_owned()) => {
                let place = (body.rsplitn(3, '-').last().unwrap_or_default().to_owned(), rest.to_owned());
                let (newest, number) = (self.sorted.entry(place).or_default(), number.unwrap_or_default());
                self.unsorted.extend((number < *newest).then(|| body.to_owned()));
                *newest = number.max(*newest);
            }
            "OK" => {
                self.last_ordered = number.filter(|_| kind(body) == "ordered").or(self.last_ordered);
                // A transaction that is rolled back promises no delivery.
                self.acknowledged.extend((kind(body) != "rollback").then(|| body.to_owned()));
                let group = rest.split(' ').next().unwrap_or_default();
                *self.by_group.entry(group.to_owned()).or_default() += 1;
                self.route.extend((kind(body) == "sync").then(|| group.to_owned()));
            }
            "FAILED" => {
                let (count, reason) = self.failed.entry(kind(body).to_owned()).or_default();
                (*count, *reason) = (*count + 1, rest.chars().take(160).collect());
            }
            "GOT" | "LATER" => {
                self.deliveries += 1;
                if !self.delivered.insert(body.to_owned()) {
                    self.duplicates += 1;
                } else if event == "LATER" {
                    self.to_retry.insert(body.to_owned());
                }
            }
            "DELETED" => self.acknowledged.retain(|it| kind(it) != body),
            "AGAIN" => {
                self.deliveries += 1;
                self.to_retry.remove(body);
            }
            "SORTED" | "DROPPED" => {}
            "DONE" => self.answer = Some(Ok(())),
            "UNDONE" => self.answer = Some(Err(rest.to_owned())),
            _ => panic!("the clients wrote {line:?}"),
        }
    }

    pub fn undelivered(&self) -> impl Iterator<Item = &String> {
        self.acknowledged.difference(&self.delivered)
    }

    /// Returns whether the consumer has got every acknowledged message and every retry.
    pub fn is_complete(&self) -> bool {
        self.to_retry.is_empty() && self.undelivered().next().is_none()
    }

    /// Compares the events with an audit's lines, and with the bodies in set-aside files.
    pub fn verdict(&self, audit: &str, set_aside: &SetAside) -> Verdict {
        let (mut stored, mut retries) = (HashSet::new(), HashSet::new());
        for (topic, body) in audit.lines().filter_map(|line| line.split_once(' ')) {
            if topic.starts_with("%RETRY%") { &mut retries } else { &mut stored }.insert(body);
        }
        let (acknowledged, duplicates, failed) = (self.acknowledged.len(), self.duplicates, self.failed.clone());
        let mut verdict = Verdict { acknowledged, duplicates, failed, ..Verdict::default() };
        for body in &self.acknowledged {
            match stored.contains(&**body) {
                true if self.delivered.contains(body) => {}
                true => drop(verdict.skipped.insert(body.clone())),
                false if kind(body) == "ordered" && set_aside.bodies.contains(body) => verdict.kept_aside += 1,
                false => drop(verdict.lost.insert(body.clone())),
            }
        }
        for body in &self.to_retry {
            match retries.contains(&**body) {
                true => drop(verdict.skipped.insert(format!("retry of {body}"))),
                false if set_aside.retries.contains(body) => drop(verdict.lost.insert(format!("retry of {body}"))),
                false => verdict.lost_retries += 1,
            }
        }
        verdict
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(to, "{} acknowledged", self.acknowledged)?;
        for (what, bodies) in [("lost", &self.lost), ("skipped", &self.skipped)] {
            write!(to, ", {} {what}", bodies.len())?;
            let mut kinds = BTreeMap::<&str, (usize, &str)>::new();
            bodies.iter().for_each(|body| kinds.entry(kind(body)).or_insert((0, body)).0 += 1);
            kinds.values().try_for_each(|(count, first)| write!(to, " ({count} like {first})"))?;
        }
        let Self { kept_aside, lost_retries, duplicates, .. } = self;
        let failed: BTreeMap<_, _> = self.failed.iter().map(|(kind, (count, _))| (kind, count)).collect();
        write!(to, ", {kept_aside} ordered ones set aside, {lost_retries} retries lost, {duplicates} duplicates")?;
        write!(to, "; failed sends: {failed:?}")
    }
}
