//! All that a broker keeps in its store (4.5.2-5.5.1), and what becomes of it when a member is copied or succeeds its
//! master. `docs/internals/store.md` is made of this table.

use std::{collections::BTreeMap, time::Duration};

/// The key with the hours for which a broker keeps a file of its log.
pub const RETENTION: &str = "fileReservedTime";

/// After an unclean shutdown, a broker rebuilds its queues from this many bytes at the end of its commit log: ten files
/// of the default length.
pub const RECOVERED: u64 = 10 << 30;
/// The key with the number of those files (5.5.0).
pub const RECOVERED_FILES: &str = "commitLogRecoverMaxNum";

pub fn retention(config: &BTreeMap<String, String>) -> Option<Duration> {
    Some(config.get(RETENTION)?.parse::<u32>().ok()? * Duration::from_secs(3600))
}

/// One kind of state.
#[derive(Debug, PartialEq, Eq)]
pub struct Part {
    pub holds: &'static str,
    /// The beginnings of its paths below the store, with blanks between them.
    pub paths: &'static str,
    pub fate: Fate,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Fate {
    /// How a new copy gets it, and how an heir is checked for it.
    Kept { copy: &'static str, heir: &'static str },
    /// Why a new copy or an heir may be without it.
    Dropped(&'static str),
}

const fn kept(holds: &'static str, paths: &'static str, copy: &'static str, heir: &'static str) -> Part {
    Part { holds, paths, fate: Fate::Kept { copy, heir } }
}

const fn dropped(holds: &'static str, paths: &'static str, why: &'static str) -> Part {
    Part { holds, paths, fate: Fate::Dropped(why) }
}

const FROM_LOG: &str = "the broker builds it from the log";
const FROM_MASTER: &str = "the slave copies it from its master";

pub static PARTS: [Part; 19] = [
    kept(
        "messages, with those of transactions and POP",
        "commitlog dledger-",
        "replication; the agent fetches the older files",
        "the logs are compared, and unread messages that only the master has are counted",
    ),
    kept(
        "queues",
        "consumequeue batchconsumequeue",
        "the broker builds them from the log; the agent adds those whose messages have expired",
        "they are compared with the master's, and repaired",
    ),
    kept(
        "timers and POP checkpoints",
        "timerlog timerwheel",
        FROM_LOG,
        "a new master sends those again that its wheel has lost",
    ),
    kept(
        "how far timers were delivered",
        "config/timercheck",
        FROM_MASTER,
        "it takes the position of the stopped master",
    ),
    kept(
        "how far delay levels were delivered",
        "config/delayOffset",
        FROM_MASTER,
        "it takes the position of the stopped master",
    ),
    kept(
        "offsets of consumers, of POP redeliveries and of transaction checks",
        "config/consumerOffset",
        FROM_MASTER,
        "it takes those of the stopped master; after a lost master, consumers go back to the fork",
    ),
    kept(
        "topics and consumer groups",
        "config/topics config/topicQueueMapping config/subscriptionGroup config/messageRequestMode config/metadata config/rdb",
        FROM_MASTER,
        "`topics-not-copied`; a new master gets those of the former one",
    ),
    kept(
        "users and rights of ACL 2.0",
        "config/users config/acls",
        "the agent copies those of the other brokers",
        "`users-differ` refuses a planned move; an elected master gets those of the former one",
    ),
    kept(
        "elections",
        "epochFileCheckpoint brokerIdentity",
        "the controllers and the master give it",
        "the controllers elect only a member in sync",
    ),
    dropped("the index of keys", "index", FROM_LOG),
    dropped("counters", "config/timermetrics config/transactionMetrics", "only metrics use them"),
    dropped("filters of SQL92 consumers", "config/consumerFilter", "consumers register them again"),
    dropped(
        "locks of ordered POP consumers",
        "config/consumerOrderInfo",
        "without them, unacknowledged messages come again",
    ),
    dropped("offsets of light queues", "config/lmqConsumerOffset", "`check` names the promise that `enableLmq` ends"),
    dropped("POP state in RocksDB", "kvStore", "`check` names the promise that `popConsumerKVServiceEnable` ends"),
    dropped(
        "indexes of keys, timers and transactions in RocksDB",
        "rocksdbstore",
        "the broker builds them from the log; they are off by default, and the agent does not check them",
    ),
    dropped(
        "compacted topics",
        "compaction",
        "RocketMQ has a new slave pull them from its master; the agent does not check that",
    ),
    dropped("the state of the process", "abort lock checkpoint", "each start writes it anew"),
    dropped(
        "what the agent has noted, moved aside or is fetching",
        "set-aside new-log-file damaged-log config/offsets-carried",
        "no broker reads it",
    ),
];

/// Returns the part that a path below a store belongs to.
pub fn part_of(path: &str) -> Option<&'static Part> {
    PARTS.iter().find(|part| part.paths.split(' ').any(|start| path.starts_with(start)))
}
