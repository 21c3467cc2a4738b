//! What a run recorded. Each line is a time in milliseconds and an event; tests/java/Workload.java has those of the clients.
//!
//! | event | meaning |
//! |---|---|
//! | `EPISODE` | the cluster is whole, and an episode begins |
//! | `BEGIN ACTION HOST [TARGET]`, `END …` | a step that took effect |
//! | `CALM` | all faults have ended |
//! | `TYPED HOST STATUS COMMAND` | the operator followed `explain` |
//! | `WHOLE`, `STUCK REASON` | how the episode ended |
//! | `STATUS HOST VERDICT` | what an agent says of the cluster |
//! | `MEMBER HOST IP GROUP TIMELINE ID…` | what it says of one of its brokers, with the ids of its findings |
//! | `MASTER HOST GROUP END` | that broker runs as a master, and its log ends there |
//! | `EPOCHS HOST GROUP EPOCH:OFFSET…` | the broker itself lists these epochs, each with its start; none without controllers |
//! | `LOG GROUP START [DIFFERENCE]` | at the end: where the master's log starts, and how the members' logs differ |
//! | `STORED BODY`, `ASIDE BODY` | at the end: a master or a set-aside file has this message |
//! | `RETRY-ASIDE BODY` | at the end: a set-aside file has a retry of this message |
//! | `QUEUES DIFFERENCE` | at the end: an offset of a queue gives different messages on two members |
//! | `RIGHTS DIFFERENCE` | a master admits a disabled user, or refuses another one |
//! | `HALF BODY` | at the end: a master has the half message of this transaction |

use super::{Rule, schedule::Action};
use std::collections::{BTreeMap, HashMap, HashSet};

pub type Millis = u64;

/// The kinds of tests/java/Tenants.java.
pub const TENANTS: [&str; 3] = ["again", "idle", "late"];

/// A send, at the time of its result.
#[derive(Debug, Default)]
pub struct Send<'h> {
    pub at: Millis,
    pub body: &'h str,
    pub took: Millis,
    /// The group that acknowledged it; `None` for a failed or one-way send.
    pub group: Option<&'h str>,
    pub ip: Option<&'h str>,
    pub offset: Option<u64>,
}

/// Returns the sender of a body PREFIX-KIND-NUMBER, and the number.
pub fn kind_and_number(body: &str) -> Option<(&str, u64)> {
    let (kind, number) = body.rsplit_once('-')?;
    Some((kind.rsplit('-').next()?, number.parse().ok()?))
}

impl Send<'_> {
    pub fn is(&self, kind: &str) -> bool {
        kind_and_number(self.body).is_some_and(|it| it.0 == kind)
    }

    pub fn has_failed(&self) -> bool {
        self.group.is_none() && !self.is("oneway")
    }
}

/// A step of the schedule, as it happened.
#[derive(Debug)]
pub struct Span<'h> {
    pub from: Millis,
    pub to: Millis,
    pub action: Action,
    pub host: &'h str,
    pub words: &'h str,
}

/// A command of the operator.
#[derive(Debug)]
pub struct Entry<'h> {
    pub at: Millis,
    pub host: &'h str,
    pub status: &'h str,
    pub command: &'h str,
}

#[derive(Debug, Default)]
pub struct Episode<'h> {
    pub from: Millis,
    pub calm: Option<Millis>,
    pub to: Millis,
    pub stuck: Option<&'h str>,
    pub spans: Vec<Span<'h>>,
    pub commands: Vec<Entry<'h>>,
}

/// What an agent said of one of its brokers.
#[derive(Debug)]
pub struct Sample<'h> {
    pub at: Millis,
    pub timeline: Option<u64>,
    pub ids: Vec<&'h str>,
}

/// What a broker answered when it was asked for its epochs.
#[derive(Debug)]
pub struct Epochs {
    pub at: Millis,
    /// The number and the first offset of each, oldest first.
    pub starts: Vec<(u32, u64)>,
}

/// Where the log of a running master ended.
#[derive(Debug)]
pub struct LogEnd<'h> {
    pub at: Millis,
    pub host: &'h str,
    pub group: &'h str,
    pub offset: u64,
}

#[derive(Debug, Default)]
pub struct History<'h> {
    /// In the order of their times, as all lists here.
    pub sends: Vec<Send<'h>>,
    /// First deliveries and duplicates to the push consumer, without the retries that it asked for.
    pub deliveries: Vec<(Millis, &'h str)>,
    /// What the orderly consumer got from each queue.
    pub sorted: BTreeMap<&'h str, Vec<(Millis, &'h str)>>,
    /// When the consumer asked for a retry of each message; `None` once it has come.
    pub retries: HashMap<&'h str, Option<Millis>>,
    /// When the topic of a kind was deleted last.
    pub deletions: HashMap<&'h str, Millis>,
    /// What a look at the members has found.
    pub flaws: Vec<(Millis, Rule, &'h str)>,
    /// What the gRPC consumer got.
    pub popped: HashSet<&'h str>,
    pub episodes: Vec<Episode<'h>>,
    pub verdicts: BTreeMap<&'h str, Vec<(Millis, &'h str)>>,
    /// By host and group.
    pub samples: BTreeMap<(&'h str, &'h str), Vec<Sample<'h>>>,
    /// By host and group.
    pub epochs: BTreeMap<(&'h str, &'h str), Vec<Epochs>>,
    pub log_ends: Vec<LogEnd<'h>>,
    /// The host of each address.
    hosts: HashMap<&'h str, &'h str>,
    /// The start of each group's log, and how its members differ.
    pub logs: BTreeMap<&'h str, (u64, &'h str)>,
    /// `None` if the masters could not be read.
    pub stored: Option<HashSet<&'h str>>,
    pub aside: HashSet<&'h str>,
    pub retries_aside: HashSet<&'h str>,
    pub halves: HashSet<&'h str>,
    pub end: Millis,
}

/// Splits off the first word.
fn word(text: &str) -> (&str, &str) {
    text.split_once(' ').unwrap_or((text, ""))
}

impl<'h> History<'h> {
    /// Reads lines in any order. A line that it does not know is an error, because it may hide a loss.
    pub fn parse(text: &'h str) -> Result<Self, String> {
        let wrong = |line: &str| format!("the history has the line {line:?}");
        let timed = |line: &'h str| word(line).0.parse().map(|at| (at, word(line).1)).map_err(|_| wrong(line));
        let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
        let mut lines: Vec<(Millis, &str)> = lines.map(timed).collect::<Result<_, _>>()?;
        lines.sort_by_key(|line| line.0);
        let mut history = Self::default();
        for (at, line) in lines {
            history.end = at;
            history.add(at, line).ok_or_else(|| wrong(line))?;
        }
        Ok(history)
    }

    fn add(&mut self, at: Millis, line: &'h str) -> Option<()> {
        let (event, rest) = word(line);
        let (first, more) = word(rest);
        let mut fields = more.split(' ');
        match event {
            "OK" => {
                let [group, took, _, ip, offset] = [(); 5].map(|()| fields.next());
                let [took, offset] = [took, offset].map(|it| it.and_then(|it| it.parse().ok()));
                let group = group.filter(|_| kind_and_number(first).is_some_and(|it| it.0 != "oneway"));
                self.sends.push(Send { at, body: first, took: took.unwrap_or_default(), group, ip, offset });
            }
            "FAILED" => {
                self.sends.push(Send { at, body: first, took: fields.next()?.parse().ok()?, ..Send::default() })
            }
            "GOT" => self.deliveries.push((at, rest)),
            "LATER" => {
                self.deliveries.push((at, rest));
                self.retries.entry(rest).or_insert(Some(at));
            }
            "AGAIN" => drop(self.retries.insert(rest, None)),
            "DELETED" => drop(self.deletions.insert(rest, at)),
            "QUEUES" => self.flaws.push((at, Rule::QueuesAgree, rest)),
            "RIGHTS" => self.flaws.push((at, Rule::RightsHold, rest)),
            "SORTED" => self.sorted.entry(more).or_default().push((at, first)),
            "POPPED" => drop(self.popped.insert(rest)),
            "DONE" | "UNDONE" | "DROPPED" => {}
            "STATUS" => self.verdicts.entry(first).or_default().push((at, more)),
            "MEMBER" => {
                let (ip, group, timeline) = (fields.next()?, fields.next()?, fields.next()?.parse().ok());
                self.hosts.insert(ip, first);
                self.samples.entry((first, group)).or_default().push(Sample { at, timeline, ids: fields.collect() });
            }
            "MASTER" => {
                let (group, offset) = (fields.next()?, fields.next()?.parse().ok()?);
                self.log_ends.push(LogEnd { at, host: first, group, offset });
            }
            "EPOCHS" => {
                let start = |it: &str| it.split_once(':').and_then(|it| it.0.parse().ok().zip(it.1.parse().ok()));
                let (group, starts) = (fields.next()?, fields.map(start).collect::<Option<_>>()?);
                self.epochs.entry((first, group)).or_default().push(Epochs { at, starts });
            }
            "LOG" => drop(self.logs.insert(first, (word(more).0.parse().ok()?, word(more).1))),
            "STORED" => drop(self.stored.get_or_insert_default().insert(rest)),
            "HALF" => drop(self.halves.insert(rest)),
            "ASIDE" => drop(self.aside.insert(rest)),
            "RETRY-ASIDE" => drop(self.retries_aside.insert(rest)),
            "EPISODE" => self.episodes.push(Episode { from: at, to: at, ..Episode::default() }),
            _ => self.episodes.last_mut()?.add(at, event, rest)?,
        }
        Some(())
    }

    /// Returns the host that acknowledged a send, if that is known.
    pub fn host_of(&self, send: &Send) -> Option<&'h str> {
        self.hosts.get(send.ip?).copied()
    }

    /// Returns what the agent said of the master before and after it acknowledged a send.
    /// With a `delay`, they go on until the first one after it.
    pub fn samples_around(&self, send: &Send<'h>, delay: Millis) -> &[Sample<'h>] {
        let samples = self.host_of(send).zip(send.group).and_then(|member| self.samples.get(&member));
        let samples = samples.map_or(&[][..], Vec::as_slice);
        let [next, last] = [0, delay].map(|time| samples.partition_point(|it| it.at <= send.at + time));
        &samples[next.saturating_sub(1)..samples.len().min(last + 1)]
    }

    /// Returns whether an agent named one of these findings of the send's group at such a time.
    pub fn names(&self, ids: &[&str], send: &Send, when: impl Fn(Millis) -> bool) -> bool {
        let members =
            self.samples.iter().filter(|((_, group), _)| [Some(*group), Some("unknown")].contains(&send.group));
        members.flat_map(|it| it.1).any(|it| when(it.at) && it.ids.iter().any(|id| ids.contains(id)))
    }

    pub fn sends_between(&self, from: Millis, to: Millis) -> &[Send<'h>] {
        let index = |at| self.sends.partition_point(|it| it.at < at);
        &self.sends[index(from)..index(to.max(from))]
    }

    /// Returns the number of the episode that began last before a time.
    pub fn episode_at(&self, at: Millis) -> usize {
        self.episodes.partition_point(|it| it.from <= at).saturating_sub(1)
    }

    pub fn spans(&self) -> impl Iterator<Item = &Span<'h>> {
        self.episodes.iter().flat_map(|it| &it.spans)
    }
}

impl<'h> Episode<'h> {
    fn add(&mut self, at: Millis, event: &str, rest: &'h str) -> Option<()> {
        let (first, more) = word(rest);
        self.to = at;
        match event {
            "BEGIN" => {
                self.spans.push(Span {
                    from: at,
                    to: at,
                    action: first.parse().ok()?,
                    host: word(more).0,
                    words: rest,
                });
            }
            "END" => self.spans.iter_mut().rfind(|it| it.words == rest)?.to = at,
            "CALM" => self.calm = Some(at),
            "TYPED" => self.commands.push(Entry { at, host: first, status: word(more).0, command: word(more).1 }),
            "STUCK" => self.stuck = Some(rest),
            "WHOLE" => {}
            _ => return None,
        }
        Some(())
    }
}
