//! The keys of topics, consumer groups and users.

use super::{Key, Kind, key};

pub(super) const TOPIC: &[Key] = &[
    key("name", Kind::Text, "required", "The topic's name."),
    key(
        "queues",
        Kind::Integer,
        "`8`",
        "The number of queues on each master. If a master has fewer, the agent adds queues. It never removes any.",
    ),
    key(
        "type",
        Kind::Text,
        "`normal` for a new topic",
        "The type of its messages: `normal`, `fifo`, `delay`, `transaction`, `mixed`, `priority` or `lite`. Clients over gRPC need it; RocketMQ 4 ignores it. The agent sets it on a new topic, and reports an existing topic of another type.",
    ),
    key(
        "permission",
        Kind::Text,
        "`read-write` for a new topic",
        "What clients may do: `read-write`, `read`, `write` or `none`.",
    ),
    key(
        "order",
        Kind::Flag,
        "`false` for a new topic",
        "Marks the topic as ordered, as `mqadmin updateTopic -o` does on a broker.",
    ),
];

pub(super) const USER: &[Key] = &[
    key("name", Kind::Text, "required", "The user's access key."),
    key(
        "key_file",
        Kind::Text,
        "`/etc/rocketmq-agent/users/NAME.key`",
        "The file on each host with the user's secret key, mode 0600. Another key in it becomes the user's key. It is not needed for a user that the brokers have already. In the default, `%` and `/` of the name are written `%25` and `%2F`.",
    ),
    key(
        "publish",
        Kind::Texts,
        "none",
        "The topics that the user may send to. `Orders*` is all that begin like this, `*` is all.",
    ),
    key("subscribe", Kind::Texts, "none", "The topics that the user may read."),
    key("groups", Kind::Texts, "none", "The consumer groups with which the user may read."),
    key(
        "networks",
        Kind::Texts,
        "the limit that a broker has, or none",
        "The addresses and networks from which the rights in this table allow, such as `10.0.0.0/24`. `any` lifts a limit.",
    ),
    key("admin", Kind::Flag, "`false` for a new user", "The user may do everything, from anywhere."),
    key("disabled", Kind::Flag, "`false` for a new user", "The brokers refuse the user."),
    key("right", Kind::Sections(RIGHT), "", "A right in RocketMQ's own terms, such as a Deny."),
];

const RIGHT: &[Key] = &[
    key("decision", Kind::Text, "required", "`allow` or `deny`. It replaces the decision that a broker has."),
    key(
        "resources",
        Kind::Texts,
        "required",
        "`Topic:`, `Group:`, `Cluster:` or `Namespace:` and a name, which may end in `*`; or `*` for everything. The right with the most exact resource decides.",
    ),
    key("actions", Kind::Texts, "required", "`Pub`, `Sub`, `Create`, `Update`, `Delete`, `Get`, `List` or `All`."),
    key(
        "networks",
        Kind::Texts,
        "those of the user for `allow`, any for `deny`",
        "The addresses and networks for which the right holds.",
    ),
    key(
        "fallback",
        Kind::Flag,
        "`false`",
        "The right counts only if no other one matches (RocketMQ's policy `Default`).",
    ),
];

pub(super) const CONSUMER_GROUP: &[Key] = &[
    key("name", Kind::Text, "required", "The consumer group's name."),
    key(
        "retries",
        Kind::Integer,
        "`16` for a new group",
        "How often a message that a consumer fails to process is delivered again.",
    ),
    key(
        "order",
        Kind::Flag,
        "`false` for a new group",
        "Clients over gRPC get the messages of a `fifo` topic in order. RocketMQ 4 ignores it.",
    ),
    key("permission", Kind::Text, "`read` for a new group", "`read`, or `none` to stop its consumers."),
    key("broadcast", Kind::Flag, "`true` for a new group", "Its consumers may use the broadcast mode."),
    Key { default: OF_ALL, ..MAX_LAG },
    Key { default: OF_ALL, ..MAX_AGE },
    Key { default: OF_ALL, ..STUCK_AFTER },
    Key { default: OF_ALL, ..ABSENT_AFTER },
    Key { default: OF_ALL, ..MAX_DEAD_LETTERS },
    Key { default: OF_ALL, ..EXPIRES_WITHIN },
    Key { default: OF_ALL, ..REPORT },
];

pub(super) const CONSUMERS: &[Key] =
    &[MAX_LAG, MAX_AGE, STUCK_AFTER, ABSENT_AFTER, MAX_DEAD_LETTERS, EXPIRES_WITHIN, REPORT];

const OF_ALL: &str = "as in `[consumers]`";
const MAX_LAG: Key = key(
    "max_lag",
    Kind::Integer,
    "no limit",
    "The most unread messages of a consumer group in one topic, on all brokers together. More are `consumer-behind`.",
);
const MAX_AGE: Key = key(
    "max_age",
    Kind::Text,
    "no limit",
    "How long a message may stay unread, such as `10m`. Longer is `consumer-behind`.",
);
const STUCK_AFTER: Key = key(
    "stuck_after",
    Kind::Text,
    "`5m`",
    "How long a queue with messages may stand still while its group has consumers; at least `1m`. Longer is `consumer-stuck`.",
);
const ABSENT_AFTER: Key = key(
    "absent_after",
    Kind::Text,
    "no limit",
    "How long a group with unread messages may have no consumer; at least `1m`. Longer is `consumer-absent`.",
);
const MAX_DEAD_LETTERS: Key = key(
    "max_dead_letters",
    Kind::Integer,
    "no limit",
    "The most dead letters of a group, on all brokers together. More are `dead-letters`; `0` reports the first one.",
);
const EXPIRES_WITHIN: Key = key(
    "expires_within",
    Kind::Text,
    "a quarter of `fileReservedTime`",
    "How long before retention may delete an unread message it becomes `unread-expires`, such as `12h`.",
);
const REPORT: Key = key(
    "report",
    Kind::Flag,
    "`true`",
    "With `false`, a group causes no finding and no notification. `rocketmq-agent consumers` still lists it.",
);

pub(super) const ACL: &[Key] = &[
    key(
        "access_key",
        Kind::Text,
        "required",
        "The administrator's name; up to 5.2, at least 7 characters. Agents, slaves, dashboard and exporter use it, and so do people with mqadmin.",
    ),
    key(
        "key_file",
        Kind::Text,
        "`/etc/rocketmq-agent/acl.key`",
        "The file on each host with the administrator's secret key, mode 0600. All hosts have the same key. systemd's credential `acl.key` overrides the file.",
    ),
    key(
        "accounts_from",
        Kind::Text,
        "none",
        "Up to 5.2: your own accounts and white lists on each host, as a `.yml` file or a folder with `plain_acl.yml` and `acl/`. The brokers get them unchanged, so they must have the administrator. A relative path starts at the broker's folder.",
    ),
    key(
        "carry_from",
        Kind::Text,
        "none",
        "From 5.3.0: at each start, a broker creates those accounts of these files that it lacks. `rocketmq-agent upgrade` puts it in the place of `accounts_from`, and removes it at its end.",
    ),
];
