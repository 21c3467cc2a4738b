//! Every repeating job of the agent. `docs/internals/architecture.md` has the same names.

use std::time::Duration;

/// How much depends on a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Class {
    /// Sends depend on it within seconds. It never backs off, and its events wake it also after a failure.
    Guard,
    /// Messages or availability depend on it.
    Safeguard,
    /// Only its panics become a finding.
    Chore,
}

/// What a job does while the agent's hands are off.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HandsOff {
    Pause,
    /// It only reads, or checks the switch before each write.
    Continue,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Job {
    pub name: &'static str,
    pub class: Class,
    pub hands_off: HandsOff,
    /// The first and the longest pause after a failure. Each further failure doubles it.
    pub retry: [Duration; 2],
}

macro_rules! jobs {
    ($($(#[$doc:meta])* $id:ident: $name:literal, $class:ident, $hands:ident, $first:literal..=$longest:literal;)*) => {
        $($(#[$doc])* pub const $id: Job = Job {
            name: $name,
            class: Class::$class,
            hands_off: HandsOff::$hands,
            retry: [Duration::from_millis($first), Duration::from_millis($longest)],
        };)*

        pub const ALL: &[Job] = &[$($id),*];
    };
}

// Name, class, hands off, and the pauses after a failure in milliseconds.
jobs! {
    // For each running broker.
    /// Sets fences, the copies that a send waits for, and live keys.
    FENCE: "fence", Guard, Pause, 1_000..=1_000;
    /// Watches whether a master's slaves still acknowledge.
    ACKS: "acks", Guard, Pause, 1_000..=1_000;
    /// Ends an elected master that may have a successor.
    LEASE: "lease", Guard, Pause, 500..=500;
    /// Moves consumers back to a fork.
    REWIND: "rewind", Safeguard, Pause, 1_000..=2_000;
    /// Orders a rewind if a starting master's slave has other queues.
    NUMBERING: "numbering", Safeguard, Pause, 1_000..=4_000;
    /// Copies consumer offsets to a slave of 5.5.0.
    OFFSETS: "offsets", Safeguard, Pause, 10_000..=60_000;
    /// Resends the timers that a new master has lost.
    TIMERS: "timers", Safeguard, Pause, 20_000..=60_000;
    /// Repairs what a clock that went back does to timers and to a slave.
    CLOCK: "clock", Safeguard, Pause, 5_000..=60_000;
    /// Notes which queues exist, as proof of deletions.
    CENSUS: "census", Safeguard, Pause, 5_000..=60_000;
    /// Compares a slave's queues with its master's.
    QUEUES: "queues", Safeguard, Pause, 10_000..=60_000;
    /// Restarts a slave whose next message has expired.
    RETENTION: "retention", Safeguard, Pause, 5_000..=60_000;
    /// Allocates disk blocks ahead of the commit log.
    LOG_RESERVE: "log-reserve", Safeguard, Pause, 5_000..=60_000;
    /// Allocates disk blocks ahead of the queues.
    QUEUE_RESERVE: "queue-reserve", Safeguard, Pause, 5_000..=60_000;
    /// Flushes the queues that a broker has rebuilt at its start.
    QUEUE_FLUSH: "queue-flush", Safeguard, Pause, 5_000..=60_000;
    /// Creates declared topics, groups and users, and those that a new broker lacks.
    METADATA: "metadata", Safeguard, Pause, 1_000..=10_000;
    /// Gives an elected master the tables of the one before it.
    STANDBY_TABLES: "standby-tables", Safeguard, Pause, 1_000..=4_000;
    /// Keeps a slave's tables and offsets equal to those of its drained master.
    HANDOVER_TABLES: "handover-tables", Safeguard, Pause, 1_000..=4_000;
    /// Restores the topics that a new master's table lacks.
    HIDDEN_TOPICS: "hidden-topics", Safeguard, Pause, 1_000..=60_000;
    /// Warns while no member could be elected without a loss.
    CANDIDATES: "candidates", Safeguard, Pause, 20_000..=60_000;
    /// Has another member elected if a master's disk takes nothing.
    DISK_FAILOVER: "disk-failover", Safeguard, Pause, 20_000..=20_000;
    /// Restarts a member that ignores the controllers.
    DEADLOCK: "deadlock", Safeguard, Pause, 1_000..=10_000;
    /// Has a starting broker register at once.
    REGISTRATION: "registration", Chore, Pause, 1_000..=10_000;

    // For a running NameServer.
    /// Lets it name slaves in the place of lost masters.
    ACTING: "acting", Safeguard, Pause, 1_000..=60_000;

    // For a running controller.
    /// Restarts it if it has counted elections twice.
    RECOUNT: "recount", Safeguard, Pause, 1_000..=10_000;

    // For the host.
    /// Asks all instances and NameServers. Its rounds wake most other tasks.
    PROBE: "probe", Guard, Continue, 1_000..=1_000;
    /// Takes this host's turns, and follows orders.
    ROLLOUT: "rollout", Safeguard, Continue, 1_000..=5_000;
    /// Carries out the operations of the document.
    OPERATIONS: "operations", Safeguard, Continue, 1_000..=5_000;
    /// Reverts a change that nobody has confirmed.
    TRIAL: "trial", Safeguard, Continue, 5_000..=30_000;
    /// Asks for a turn for a restart that can wait.
    REPAIRS: "repairs", Safeguard, Pause, 15_000..=60_000;
    /// Compares the logs of running members.
    AGREEMENT: "agreement", Safeguard, Continue, 1_000..=20_000;
    /// Finds and repairs damage in commit logs.
    SCRUB: "scrub", Safeguard, Pause, 5_000..=60_000;
    /// Sends set-aside messages again.
    RESEND: "resend", Safeguard, Pause, 1_000..=5_000;
    /// Finds out whether the brokers of a replaced host have served beside their successors.
    RIVALS: "rivals", Safeguard, Continue, 2_000..=30_000;
    /// Gives an elected master the topics that only the one before it had.
    FORMER_MASTERS: "former-masters", Safeguard, Pause, 1_000..=4_000;
    /// Takes the brokers of a lost host out of the routes.
    LOST_HOSTS: "lost-hosts", Safeguard, Pause, 1_000..=5_000;
    /// Syncs the files that RocketMQ's elections depend on.
    EPOCH_FILES: "epoch-files", Safeguard, Continue, 1_000..=10_000;
    /// Keeps old copies of topics, groups and offsets.
    TABLE_COPIES: "table-copies", Safeguard, Continue, 5_000..=60_000;
    /// Keeps a master's tables on its slave's host.
    MASTER_TABLES: "master-tables", Safeguard, Continue, 5_000..=20_000;
    /// Keeps space for the agent's own files, and fails while their file system is full.
    STATE_RESERVE: "state-reserve", Safeguard, Continue, 10_000..=60_000;
    /// Asks whether this machine, behind NAT, is a clone.
    IDENTITY: "identity", Safeguard, Continue, 5_000..=30_000;
    /// Sends notifications.
    NOTIFY: "notify", Safeguard, Continue, 1_000..=10_000;
    /// Keeps the list of NameServers for clients.
    NAMESRV_LIST: "namesrv-list", Chore, Continue, 2_000..=2_000;
    /// Follows the file of `[sync.follow]`.
    FOLLOW: "follow", Chore, Continue, 5_000..=60_000;
    /// Resolves the hosts' names again.
    NAMES: "names", Chore, Continue, 5_000..=60_000;
    /// Keeps the other agents' reports fresh.
    PEERS: "peers", Chore, Continue, 30_000..=60_000;
    /// Asks the instances of a host whose agent is silent.
    LOOKOUT: "lookout", Chore, Continue, 1_000..=10_000;
    /// Counts what consumer groups have not read.
    BACKLOGS: "backlogs", Chore, Continue, 60_000..=60_000;
    /// Checks the routes of topics.
    ROUTES: "routes", Chore, Continue, 5_000..=60_000;
    /// Records refused sends.
    BUSY: "busy", Chore, Continue, 5_000..=60_000;
    /// Finds a broker's thread that spins.
    SPIN: "spin", Chore, Continue, 10_000..=60_000;
    /// Finds too little direct memory for POP.
    BUFFERS: "buffers", Chore, Continue, 20_000..=60_000;
}
