//! Finds topics that one master of a cluster lacks though the others have them. Each broker keeps its own topics, and
//! RocketMQ does not create them on a new broker. In: the topics of each master. Out: the missing ones. Pure.

pub use crate::rocketmq::topics::{is_group_of_users, is_of_users};

use super::finding;
use crate::{messages::Finding, vocabulary::Cause};
use std::{collections::BTreeSet, fmt::Display};

/// Returns the topics that a master lacks. Users decide which masters have a topic, so only clear cases count. With
/// several other masters: the topics that all of them have. With one other master: its topics, if this one has none of
/// them.
pub fn missing(own: &BTreeSet<String>, others: &[BTreeSet<String>]) -> BTreeSet<String> {
    let Some((first, more)) = others.split_first() else { return BTreeSet::new() };
    let common = first.iter().filter(|topic| more.iter().all(|other| other.contains(*topic)));
    let missing: BTreeSet<String> = common.filter(|topic| !own.contains(*topic)).cloned().collect();
    if more.is_empty() && missing.len() < first.len() { BTreeSet::new() } else { missing }
}

/// A smaller loss may be somebody's clean-up.
const MANY: usize = 3;

/// Returns what disappeared at once, if that is at least half of all. People delete topics one by one; a fault deletes
/// the whole table.
pub fn lost(before: &BTreeSet<String>, now: &BTreeSet<String>) -> Option<BTreeSet<String>> {
    let gone = before - now;
    (gone.len() >= MANY && gone.len() * 2 >= before.len()).then_some(gone)
}

/// Returns the finding for a broker that lost topics or consumer groups at that time.
pub fn lost_at_once(gone: &BTreeSet<String>, since: &dyn Display, is_deletion: bool) -> Option<Cause> {
    said(if is_deletion { &finding::TOPICS_DELETED } else { &finding::TOPICS_LOST }, ("topics", gone), Some(since))
}

/// The most topics that one message names.
const NAMED: usize = 5;

/// Returns the finding for a master that lacks topics.
pub fn missing_of_master(missing: &BTreeSet<String>) -> Option<Cause> {
    said(&finding::TOPICS_MISSING, ("topics", missing), None)
}

/// Returns the finding for a slave that lacks topics or consumer groups of its master.
pub fn not_copied(missing: &BTreeSet<String>) -> Option<Cause> {
    said(&finding::TOPICS_NOT_COPIED, ("topics", missing), None)
}

/// Returns the finding for a slave with other users than its master.
pub fn users_differ(users: &BTreeSet<String>) -> Option<Cause> {
    said(&finding::USERS_DIFFER, ("users", users), None)
}

fn said(finding: &Finding, (key, missing): (&str, &BTreeSet<String>), since: Option<&dyn Display>) -> Option<Cause> {
    let named: Vec<&str> = missing.iter().take(NAMED).map(String::as_str).collect();
    let (count, topics) = (missing.len(), named.join(", "));
    let more = count.checked_sub(NAMED).filter(|more| *more > 0);
    let more = more.as_ref().map(|more| more as &dyn Display);
    let values = [("count", Some(&count as &dyn Display)), (key, Some(&topics)), ("more", more), ("since", since)];
    (count > 0).then(|| finding.with_known(&values))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(names: &[&str]) -> BTreeSet<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    #[test]
    fn what_rocketmq_makes_itself_is_not_of_users() {
        let is = |topic: &str| is_of_users(topic, "C", ["broker-a", "broker-b"].into_iter());
        for topic in ["TBW102", "%RETRY%g", "%DLQ%g", "C", "broker-b", "C_REPLY_TOPIC", "rmq_sys_REVIVE_LOG_C"] {
            assert!(!is(topic), "{topic}");
        }
        assert!(is("Orders") && is("broker-c") && is("ORDER_REPLY_TOPIC") && is("%odd"));
        assert!(is_group_of_users("TOOLS_CONSUMER_2") && !is_group_of_users("TOOLS_CONSUMER"));
        assert!(!is("rocketmq_agent_drill_17") && is("rocketmq_agent_drill_017") && is("rocketmq_agent_drill_x"));
    }

    #[test]
    fn of_two_masters_one_without_any_topic_lacks_those_of_the_other() {
        assert_eq!(missing(&set(&[]), &[set(&["T", "U"])]), set(&["T", "U"]));
        assert_eq!(missing(&set(&["T"]), &[set(&["T", "U"])]), set(&[]), "who is to say where U belongs");
        assert_eq!(missing(&set(&[]), &[set(&[])]), set(&[]));
        assert_eq!(missing(&set(&[]), &[]), set(&[]));
    }

    #[test]
    fn of_more_masters_one_lacks_what_all_others_have() {
        let others = [set(&["T", "U", "V"]), set(&["T", "U"])];
        assert_eq!(missing(&set(&["T"]), &others), set(&["U"]));
        assert_eq!(missing(&set(&["W"]), &others), set(&["T", "U"]));
    }

    #[test]
    fn half_of_all_topics_go_by_a_fault_and_a_few_by_hand() {
        let all = set(&["A", "B", "C", "D", "E", "F"]);
        assert_eq!(lost(&all, &set(&["A", "B", "C", "G"])), Some(set(&["D", "E", "F"])));
        assert_eq!(lost(&all, &set(&["A", "B", "C", "D"])), None);
        assert_eq!(lost(&set(&["A", "B"]), &set(&[])), None);
        assert_eq!(lost(&all, &all), None);
    }

    #[test]
    fn few_are_named_and_all_are_counted() {
        assert_eq!(missing_of_master(&set(&[])), None);
        let told = missing_of_master(&set(&["a", "b", "c", "d", "e", "f", "g"])).map(|told| told.what);
        let wanted = "it lacks topics that the other masters have (7): a, b, c, d, e and 2 more";
        assert_eq!(told.as_deref(), Some(wanted));
    }
}
