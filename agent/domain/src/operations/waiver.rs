//! What a person gives up with a flag. Each flag waives one thing, and the command names that thing first.

use crate::{
    health::{
        finding::{TOPICS_DELETED, TOPICS_LOST, TOPICS_NOT_COPIED},
        report::InstanceReport,
    },
    language::Text,
    vocabulary::{Cause, Role},
};

/// Returns what `start --accept-loss` loses if a broker waits for this cause. `None` if the flag does not apply: the
/// broker could be a second master, or a slave that acknowledges messages that it does not have.
pub fn lost_by_start(role: Role, cause: &Cause) -> Option<Text> {
    match cause.id.as_str() {
        "master-behind" | "store-older" | "waits-for-members" | "waits-for-slave" if role == Role::Member => {
            Some(text!("the messages that only the other members have", "只有其他成员才有的消息"))
        }
        _ if role != Role::Master => None,
        "master-empty" => Some(text!(
            "every message of its group: it starts empty, and consumers can read none of the earlier messages",
            "它的组的全部消息：它会以空的存储启动，消费者读不到任何以前的消息"
        )),
        "store-older" => Some(text!(
            "every message that its group stored after the end of this older store",
            "它的组在这个较旧的存储的末尾之后存储的全部消息"
        )),
        "waits-for-old-master" => Some(text!("the messages that only the old master has", "只有旧的主节点才有的消息")),
        "comparing-logs" | "diverged" | "master-behind" | "not-compared" | "other-file-size" | "slave-ahead"
        | "slave-cut" | "tail-repair" | "waits-for-slave" => {
            Some(text!("the messages that only its slave has", "只有它的从节点才有的消息"))
        }
        _ => None,
    }
}

/// What a person accepts of a slave that is promoted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Waived {
    /// `--accept-stale`.
    pub stale: bool,
    /// `--accept-lost-topics`.
    pub lost_topics: bool,
    /// `--accept-loss`: the unread messages that only its running master has.
    pub unread: bool,
}

impl Waived {
    /// Returns what else the slave may lack, each with the flag that accepts it. `timeline` is its group's newest.
    pub fn obstacles(self, slave: &InstanceReport, timeline: u64) -> Vec<(Text, &'static str)> {
        let is_stale = slave.in_sync_in(timeline).is_none() && !self.stale;
        let stale = is_stale.then(|| text!("it is not known to have all messages", "它不一定有全部消息"));
        // To a slave, what its master has lost looks like a deletion.
        let lacks = |it: &&Cause| {
            [TOPICS_LOST, TOPICS_DELETED, TOPICS_NOT_COPIED].iter().any(|kind| kind.is(it)) && !self.lost_topics
        };
        let topics = slave
            .reasons
            .iter()
            .chain(&slave.warnings)
            .find(lacks)
            .map(|cause| (Text::of(&cause.what), "--accept-lost-topics"));
        stale.map(|what| (what, "--accept-stale")).into_iter().chain(topics).collect()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::vocabulary::{Timestamp, cause};

    #[test]
    fn accepting_a_loss_starts_no_second_master_and_no_slave() {
        let lost = |role, id| lost_by_start(role, &cause(id, "", ""));
        for id in ["superseded", "replaced", "second-master", "waits-for-new-master", "waits-for-majority", "unknown"] {
            assert_eq!(lost(Role::Master, id), None, "{id}");
        }
        assert_eq!([lost(Role::Slave, "diverged"), lost(Role::Slave, "slave-longer")], [None, None]);
        assert!(lost(Role::Master, "master-behind").unwrap().contains("only its slave"));
        assert!(lost(Role::Master, "master-empty").unwrap().contains("starts empty"));
        assert!(lost(Role::Master, "store-older").unwrap().contains("older store"));
    }

    #[test]
    fn a_stale_slave_and_lost_topics_each_need_their_own_flag() {
        let json = r#"{"instance":"broker-a","role":"slave","address":"a","state":"not-ready","answers":true,
            "reasons":[{"id":"topics-lost","what":"w","fix":""}],"warnings":[],"restart_pending":false,"failures":0,"figures":{}}"#;
        let mut slave: InstanceReport = serde_json::from_str(json).unwrap();
        let needed = |slave: &InstanceReport, stale, lost_topics| -> Vec<&str> {
            Waived { stale, lost_topics, unread: false }.obstacles(slave, 1).into_iter().map(|(_, flag)| flag).collect()
        };
        assert_eq!(needed(&slave, false, false), ["--accept-stale", "--accept-lost-topics"]);
        assert_eq!(needed(&slave, true, false), ["--accept-lost-topics"]);
        assert_eq!(needed(&slave, false, true), ["--accept-stale"]);
        slave.in_sync_at = Some(Timestamp(1));
        assert_eq!(needed(&slave, false, true), [""; 0]);
    }
}
