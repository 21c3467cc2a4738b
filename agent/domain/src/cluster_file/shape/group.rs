//! The keys of `[[group]]`.

use super::broker::{
    BROKER_ROLE, COMMIT_LOG_DIR, LOG_DIR, OWN_DIRECT_MEMORY, OWN_HEAP, OWN_JAVA_OPTIONS, OWN_YOUNG, STORE_DIR,
};
use super::{ENVIRONMENT, Key, Kind, PROCESS_LIMITS, key};

pub(super) const OWN_SOURCE: Key =
    key("source", Kind::Text, "`rocketmq.source` with the other number", "Where that release comes from.");
pub(super) const OWN_SHA512: Key = key("sha512", Kind::Text, "none", "Checksum of its archive.");

pub(super) const GROUP: &[Key] = &[
    key("name", Kind::Text, "required", "brokerName."),
    key(
        "hosts",
        Kind::Texts,
        "chosen by the agent",
        "The hosts of the group: the master's first, then those of its slaves. In the modes `controller` and `dledger`, the hosts of all members.",
    ),
    key(
        "topics_from",
        Kind::Texts,
        "all other groups",
        "A new master gets the topics that all these groups have, and their consumer groups. With this key, it accepts no sends before that. `rocketmq-agent group add` and `host add` set it.",
    ),
    key(
        "version",
        Kind::Text,
        "`rocketmq.version`",
        "The release that this group's brokers run, to try it before the others get it. `rocketmq-agent upgrade --canary` sets it, and removes it afterwards.",
    ),
    OWN_SOURCE,
    OWN_SHA512,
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
    key("master", Kind::Section(BROKER_ROLE), "", "Overrides for this group's master."),
    key("slave", Kind::Section(BROKER_ROLE), "", "Overrides for this group's slave."),
];
