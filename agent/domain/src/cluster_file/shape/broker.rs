//! The keys of `[broker]` and of the tables for one role.

use super::{DIRECT_MEMORY, ENVIRONMENT, HEAP, JAVA_OPTIONS, Key, Kind, PROCESS_LIMITS, YOUNG, key};

// What a host, a group or a role says for itself.
pub(super) const OWN_HEAP: Key = key("heap", Kind::Text, "inherited", "Xms and Xmx.");
pub(super) const OWN_YOUNG: Key = key("young", Kind::Text, "inherited", "Xmn.");
pub(super) const OWN_DIRECT_MEMORY: Key = key("direct_memory", Kind::Text, "inherited", "MaxDirectMemorySize.");
pub(super) const OWN_JAVA_OPTIONS: Key = key("java_options", Kind::Texts, "none", "Added after the inherited ones.");

pub(super) const STORE_DIR: Key = key(
    "store_dir",
    Kind::Text,
    "below `base_dir`",
    "A folder on another disk for the store (`storePathRootDir`). Each broker has its own folder in it. The folder must exist, and cannot change while there is data.",
);
pub(super) const COMMIT_LOG_DIR: Key = key(
    "commit_log_dir",
    Kind::Text,
    "in the store",
    "The same for the commit log alone (`storePathCommitLog`). Not in mode `dledger`.",
);
pub(super) const LOG_DIR: Key =
    key("log_dir", Kind::Text, "below `base_dir`", "The same for the logs of RocketMQ and of the garbage collector.");

pub(super) const BROKER: &[Key] = &[
    key("hosts", Kind::Texts, "all hosts that are not witnesses", "The hosts that run brokers."),
    key(
        "port",
        Kind::Integer,
        "`10911`",
        "listenPort of a host's first master; further ones follow in steps of 10. Each broker also uses listenPort-2 and listenPort+1.",
    ),
    key(
        "slave_port",
        Kind::Integer,
        "`11911`",
        "listenPort of a host's first slave; further ones follow in steps of 10.",
    ),
    key(
        "peer_port",
        Kind::Integer,
        "listenPort+1",
        "In mode `dledger`: the port on which a host's first broker meets the other members of its group (`dLegerPeers`); further ones follow in steps of 1. A broker keeps the port that it has.",
    ),
    key("max_lag", Kind::Text, "`16M`", "The largest lag with which a slave still counts as in sync."),
    key(
        "sync",
        Kind::Text,
        "`available`",
        "What happens to sends to a master whose slave is gone, in mode `2m-2s-sync`. `strict`: the master acknowledges none with SEND_OK until the slave is back. `available`: the agent of the master's host lets the master acknowledge alone (`inSyncReplicas` = 1), reports it, and takes it back when the slave has caught up. It does so when a message has waited 3 s for the slave, and at once for a slave that was stopped or whose host shuts down (`docs/concepts/modes.md`). With three or more config hosts, a majority of them must answer, so that an isolated host acknowledges nothing alone. On 4.x, `available` needs `alone_on_4x`.",
    ),
    key(
        "alone_on_4x",
        Kind::Flag,
        "`false`",
        "A sync master of 4.x goes on without its slave, as one of 5.x does: SEND_OK then means on two hosts or on one disk. Without this key it stores such sends and answers SLAVE_NOT_AVAILABLE. The master must have started with SYNC_FLUSH, as it does unless the file sets `flushDiskType`. `init` writes `true`.",
    ),
    key(
        "acting",
        Kind::Flag,
        "`false`",
        "The slave stands in for a lost master, in the modes `2m-2s-sync` and `2m-2s-async` (5.5.0 or newer). Consumers that read in order go on, and the NameServers drop a lost host after 10 s. The slave takes no new messages. Each host must have one address for clients and for the other hosts: `docs/concepts/modes.md`.",
    ),
    HEAP,
    YOUNG,
    DIRECT_MEMORY,
    JAVA_OPTIONS,
    ENVIRONMENT,
    STORE_DIR,
    COMMIT_LOG_DIR,
    LOG_DIR,
    PROCESS_LIMITS,
    key("config", Kind::Properties, "none", "Any broker.conf key that the agent does not set itself."),
    key("master", Kind::Section(BROKER_ROLE), "", "Overrides for masters."),
    key("slave", Kind::Section(BROKER_ROLE), "", "Overrides for slaves."),
];

pub(super) const BROKER_ROLE: &[Key] = &[
    OWN_HEAP,
    OWN_YOUNG,
    OWN_DIRECT_MEMORY,
    OWN_JAVA_OPTIONS,
    ENVIRONMENT,
    STORE_DIR,
    COMMIT_LOG_DIR,
    LOG_DIR,
    PROCESS_LIMITS,
    key("config", Kind::Properties, "none", "broker.conf keys. They override the inherited ones."),
];
