//! An application's clients (tests/java/Workload.java), and the check that they got every acknowledged message.

use crate::{
    commit_logs::GROUPS,
    lab::Lab,
    ledger::{Ledger, SetAside, Verdict},
    members::member,
    real::{LONG, poll},
    vm::DATA,
};
use std::{
    collections::BTreeSet,
    fs::{self, File},
    io::{BufRead, BufReader, Write},
    path::PathBuf,
    process::{Child, Stdio},
    time::{Duration, Instant},
};

/// The topic of all senders except the ordered one.
pub const TOPIC: &str = "Mixed";
/// The key of the consumer's offsets for [`TOPIC`].
pub const OFFSETS: &str = "Mixed@Reader";
/// Longer than any delay and than the wait for a first retry.
const QUIET: Duration = Duration::from_secs(12);
/// The longest pause in deliveries. A client needs 30 s for a new route, 120 s to replace a pull that never ends
/// (`ProcessQueue.isPullExpired`), and 20 s for a rebalance.
pub const STALLED: Duration = Duration::from_secs(180);

/// The running clients.
pub struct Workload {
    java: Child,
    prefix: String,
    /// The clients' log.
    pub path: PathBuf,
    log: BufReader<File>,
    /// The part of a line that has been written so far.
    line: String,
    ledger: Ledger,
}

impl Workload {
    /// Starts the clients, and waits until both groups acknowledge and deliver. Failed sends count from then on.
    pub fn start(lab: &Lab, prefix: &str) -> Self {
        let mut it = Self::paused(lab, prefix);
        it.tell("resume");
        GROUPS.iter().for_each(|group| it.until_acknowledged_by(group, 200));
        poll(LONG, "the consumer keeps up", || match it.ledger().undelivered().count() {
            // Delayed messages are not due yet.
            0..250 => Ok(()),
            behind => Err(format!("it lacks {behind} messages")),
        });
        it.ledger.failed.clear();
        it
    }

    /// Creates the topics and starts the consumer. The senders wait for `resume`.
    pub fn paused(lab: &Lab, prefix: &str) -> Self {
        let path = lab.dir.join(format!("{prefix}.workload"));
        File::create(&path).unwrap();
        let mut java = lab.java_program("Workload");
        java.args([&lab.namesrv_list(), prefix]).arg(&path).args(lab.has_timers().then_some("timers"));
        let java = java.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        let log = BufReader::new(File::open(&path).unwrap());
        let mut it =
            Self { java, prefix: prefix.to_owned(), path, log, line: String::new(), ledger: Ledger::default() };
        ["create", "start"].iter().for_each(|command| it.tell(command));
        it
    }

    /// Returns what has happened so far.
    pub fn ledger(&mut self) -> &mut Ledger {
        while self.log.read_line(&mut self.line).unwrap() > 0 && self.line.ends_with('\n') {
            self.ledger.record(self.line.trim_end());
            self.line.clear();
        }
        &mut self.ledger
    }

    /// Gives the clients a command of Workload.java, again and again until it succeeds.
    pub fn tell(&mut self, command: &str) {
        poll(LONG, &format!("the clients obey {command}"), || self.tell_once(command));
    }

    pub fn tell_once(&mut self, command: &str) -> Result<(), String> {
        // An audit reads every message, at 500 a second or more.
        let limit = LONG + Duration::from_millis(2 * self.ledger().by_group.values().sum::<usize>() as u64);
        writeln!(self.java.stdin.as_ref().unwrap(), "{command}").unwrap();
        poll(limit, &format!("{command} ends"), || self.ledger().answer.take().ok_or("it runs".to_owned()))
    }

    pub fn acknowledged_by(&mut self, group: &str) -> usize {
        self.ledger().by_group.get(group).copied().unwrap_or_default()
    }

    /// Waits until this group has acknowledged this many more sends.
    pub fn until_acknowledged_by(&mut self, group: &str, more: usize) {
        let before = self.acknowledged_by(group);
        poll(LONG, &format!("{group} acknowledges sends"), || match self.acknowledged_by(group) - before {
            count if count >= more => Ok(()),
            count => Err(format!("{count} of {more}; failed sends: {:?}", self.ledger.failed)),
        });
    }

    /// Pauses the senders, and checks that no acknowledged message is lost or skipped.
    pub fn all_is_delivered(&mut self, lab: &Lab) -> Verdict {
        self.judge(lab, |verdict| verdict.lost.is_empty() && verdict.skipped.is_empty())
    }

    /// Pauses the senders, and checks that the consumer got every acknowledged message that is still stored.
    pub fn nothing_is_skipped(&mut self, lab: &Lab) -> Verdict {
        self.judge(lab, |verdict| verdict.skipped.is_empty())
    }

    /// Waits until the orderly consumer has the last ordered message, and checks the order within each queue.
    pub fn until_all_is_sorted(&mut self) {
        let (last, prefix) = (self.ledger().last_ordered, self.prefix.clone());
        poll(LONG, "the orderly consumer keeps up", || {
            let newest = self.ledger().sorted.iter().filter(|(place, _)| place.0 == prefix).map(|it| *it.1).max();
            if newest >= last { Ok(()) } else { Err(format!("it has {newest:?} of {last:?}")) }
        });
        assert_eq!(self.ledger.unsorted, Vec::<String>::new(), "these came after a later message of their queue");
    }

    fn judge(&mut self, lab: &Lab, holds: fn(&Verdict) -> bool) -> Verdict {
        self.tell("pause");
        let (mut deliveries, mut progress, mut audited) = (0, Instant::now(), None::<Instant>);
        let verdict = poll(5 * LONG, "deliveries end", || {
            if std::mem::replace(&mut deliveries, self.ledger().deliveries) != deliveries {
                progress = Instant::now();
            }
            let may_come = !self.ledger.is_complete() && progress.elapsed() < QUIET;
            if may_come || audited.is_some_and(|at| at.elapsed() < QUIET) {
                return Err(format!("{deliveries} so far"));
            }
            let verdict = self.audit(lab);
            audited = Some(Instant::now());
            if holds(&verdict) || progress.elapsed() > STALLED { Ok(verdict) } else { Err(verdict.to_string()) }
        });
        println!("  {}: {verdict}", self.prefix);
        assert!(holds(&verdict), "{verdict}; {}", positions(lab));
        verdict
    }

    fn audit(&mut self, lab: &Lab) -> Verdict {
        let stored = self.stored();
        self.ledger().verdict(&stored, &read_set_aside(lab))
    }

    /// Returns a line with the topic and the body of each message that the masters store.
    pub fn stored(&mut self) -> String {
        self.read_masters("audit")
    }

    /// Returns the same for the half messages of transactions.
    pub fn halves(&mut self) -> String {
        self.read_masters("halves")
    }

    fn read_masters(&mut self, command: &str) -> String {
        self.tell(command);
        String::from_utf8_lossy(&fs::read(self.path.with_extension("workload.stored")).unwrap()).into_owned()
    }
}

/// Returns the consumer's offsets and the ends of its queues. They tell a consumer that stands still from one that skipped.
fn positions(lab: &Lab) -> String {
    let of = |group: &str| {
        let master = member(lab, lab.master_of(group), group);
        let offsets = lab.wait(master.consumer_offsets()).ok().and_then(|mut all| all.remove(OFFSETS));
        let end = |queue: u32| lab.wait(master.max_offset(TOPIC, queue)).ok();
        let queues: Vec<_> = offsets.into_iter().flatten().map(|(queue, offset)| (offset, end(queue))).collect();
        format!("{group} has offsets and ends {queues:?}")
    };
    GROUPS.map(of).join(", ")
}

impl Drop for Workload {
    fn drop(&mut self) {
        let _ = self.java.kill();
        let _ = self.java.wait();
    }
}

/// Returns the bodies in all files that members have set aside, as `rocketmq-agent store messages` prints them.
pub fn set_aside(lab: &Lab) -> BTreeSet<String> {
    read_set_aside(lab).bodies
}

pub fn read_set_aside(lab: &Lab) -> SetAside {
    let mut found = SetAside::default();
    for (vm, group) in lab.vms.iter().filter(|vm| vm.is_on()).flat_map(|vm| GROUPS.map(|group| (vm, group))) {
        let folder = format!("/{DATA}/{group}/set-aside");
        let names = fs::read_dir(vm.path(&folder)).into_iter().flatten().flatten().map(|file| file.file_name());
        for name in names.filter_map(|name| name.into_string().ok()).filter(|name| name.ends_with(".messages")) {
            let printed = vm.ok(&["rocketmq-agent", "messages", &format!("{folder}/{name}")]);
            for message in printed.lines().filter_map(|line| serde_json::from_str::<serde_json::Value>(line).ok()) {
                let body = message["body"].as_str().map(str::to_owned);
                found.retries.extend(body.clone().filter(|_| message["properties"]["RETRY_TOPIC"].is_string()));
                found.bodies.extend(body);
            }
        }
    }
    found
}
