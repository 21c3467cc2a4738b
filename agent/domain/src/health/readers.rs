//! The connected members of a consumer group, and what keeps messages from them. Pure.

use crate::vocabulary::{Line, Timestamp};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The most members that a finding names.
const NAMED: usize = 4;
/// A member's first pull from a new queue has ended after this time.
const SETTLED: Duration = Duration::from_secs(60);
/// A version that is further ahead is no time in milliseconds.
const SKEW: Duration = Duration::from_secs(86_400);
/// A broker lists a dead connection for 120 s (`channelExpiredTimeout`), and looks for such every 10 s.
const LEFTOVER: Duration = Duration::from_secs(150);

/// Topic → the expression that selects its messages.
pub type Subscription = BTreeMap<String, String>;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Reader {
    pub id: String,
    pub address: String,
    /// What the client itself says; `None` if it was not asked, or does not answer.
    pub subscription: Option<Subscription>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Readers {
    pub members: Vec<Reader>,
    /// Each member gets every message, and keeps its offsets itself.
    pub broadcasts: bool,
    /// The members choose their queues themselves, and need not subscribe.
    pub pulls: bool,
    /// The broker keeps only the topics of the last heartbeat.
    pub topics: BTreeSet<String>,
    /// When a member last got other queues, by its own clock (`subVersion`).
    pub rebalanced_at: Timestamp,
}

impl Readers {
    /// Returns whether a question disturbs no member. One without an offset for a queue asks its broker first. On 5.x that
    /// blocks a thread which the answer needs, and a client with few cores then stands still for 5 s.
    pub fn is_settled(&self, now: Timestamp) -> bool {
        now.since(self.rebalanced_at) >= SETTLED || self.rebalanced_at.since(now) > SKEW
    }

    /// Returns whether the members divide the queues by their ids.
    pub fn share_queues(&self) -> bool {
        !self.broadcasts && self.members.len() > 1
    }

    /// Returns the topics that some member is known to subscribe to.
    pub fn subscribed(&self) -> impl Iterator<Item = &String> {
        self.members.iter().flat_map(|it| it.subscription.iter().flat_map(BTreeMap::keys)).chain(&self.topics)
    }

    /// Returns whether the group may still want a topic. It does unless its members show otherwise.
    pub fn waits_for(&self, topic: &str) -> bool {
        let is_known = self.members.len() == 1 || self.members.iter().all(|it| it.subscription.is_some());
        let has_left = is_known && !self.topics.is_empty() && self.subscribed().all(|it| it != topic);
        self.broadcasts || self.pulls || topic.starts_with('%') || !has_left
    }

    /// Names one member for each way in which they subscribe to a topic; `None` if they agree.
    pub fn disagreement(&self, topic: &str) -> Option<Line> {
        let known = self
            .members
            .iter()
            .filter_map(|it| Some((it.subscription.as_ref()?.get(topic).map(|it| normal(it)), &it.address)));
        let ways: BTreeMap<_, _> = known.collect();
        let named =
            ways.iter().take(NAMED).map(|(way, address)| format!("{address} ({})", way.as_deref().unwrap_or("-")));
        (self.share_queues() && ways.len() > 1).then(|| Line::excerpt(&Vec::from_iter(named).join(", ")))
    }

    /// Names the members that have one id.
    pub fn twins(&self) -> Option<Line> {
        let mut seen = BTreeSet::new();
        let id = &self.members.iter().find(|it| self.share_queues() && !seen.insert(&it.id))?.id;
        let addresses = self.members.iter().filter(|it| it.id == *id).take(NAMED).map(|it| it.address.as_str());
        Some(Line::excerpt(&format!("{id} ({})", Vec::from_iter(addresses).join(", "))))
    }
}

/// Since when a group has had members with one id. A client that has reconnected looks the same for a while.
#[derive(Debug, Clone, Copy, Default)]
pub struct Duplicates {
    since: Option<Timestamp>,
    seen_at: Timestamp,
}

impl Duplicates {
    pub fn see(&mut self, readers: &Readers, now: Timestamp) {
        *self = Self { since: readers.twins().map(|_| self.since.unwrap_or(now)), seen_at: now };
    }

    /// Returns whether they may be dead connections of a single client. Only a later look ends the doubt.
    pub fn are_in_doubt(self) -> bool {
        self.since.is_some_and(|since| self.seen_at.since(since) < LEFTOVER)
    }
}

/// Neither the order of tags nor the space around them counts (`FilterAPI.buildSubscriptionData`, 4.5-5.5.0).
fn normal(expression: &str) -> String {
    let tags: BTreeSet<&str> = expression.split("||").map(str::trim).filter(|it| !it.is_empty()).collect();
    if tags.is_empty() { "*".to_owned() } else { Vec::from_iter(tags).join("||") }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each member is its id, topic and tags. The first one has sent the last heartbeat.
    fn group(members: &[[&str; 3]]) -> Readers {
        let member = |([id, topic, tags], port): (&[&str; 3], u16)| Reader {
            id: (*id).to_owned(),
            address: format!("app:{port}"),
            subscription: Some([((*topic).to_owned(), (*tags).to_owned())].into()),
        };
        let topics = [members[0][1].to_owned()].into();
        Readers { members: members.iter().zip(1..).map(member).collect(), topics, ..Readers::default() }
    }

    #[test]
    fn members_are_left_alone_for_a_minute_after_a_rebalance() {
        let it = Readers { rebalanced_at: Timestamp(100_000), ..Readers::default() };
        assert_eq!([90_000, 159_000, 160_000].map(|now| it.is_settled(Timestamp(now))), [false, false, true]);
    }

    #[test]
    fn members_disagree_by_topic_or_by_tags_but_not_by_their_order() {
        let with = |other| group(&[["a", "T", "x || y"], other]).disagreement("T");
        assert_eq!(with(["b", "T", "y||x"]), None);
        assert_eq!(with(["b", "T", "x"]), Some("app:2 (x), app:1 (x||y)".into()));
        assert_eq!(with(["b", "U", "*"]), Some("app:2 (-), app:1 (x||y)".into()));
    }

    #[test]
    fn one_id_harms_only_members_that_share_queues() {
        let twins = group(&[["a", "T", "*"], ["b", "T", "*"], ["a", "T", "*"]]);
        assert_eq!(twins.twins(), Some("a (app:1, app:3)".into()));
        assert_eq!(Readers { broadcasts: true, ..twins }.twins(), None);
    }

    #[test]
    fn one_id_is_in_doubt_until_the_broker_would_have_dropped_a_dead_connection() {
        let (twins, mut it) = (group(&[["a", "T", "*"]; 2]), Duplicates::default());
        let single = group(&[["a", "T", "*"]]);
        let looks = [(0, &twins), (130, &twins), (140, &single), (200, &twins), (340, &twins), (350, &twins)];
        let doubts = looks.map(|(second, readers)| {
            it.see(readers, Timestamp(1000 * second));
            it.are_in_doubt()
        });
        assert_eq!(doubts, [true, true, false, true, true, false]);
    }

    #[test]
    fn a_group_waits_for_a_topic_until_all_members_show_that_it_does_not() {
        let mut it = group(&[["a", "T", "*"], ["b", "U", "*"]]);
        assert_eq!(["T", "U", "%RETRY%G_T", "Old"].map(|topic| it.waits_for(topic)), [true, true, true, false]);
        it.members[1].subscription = None;
        assert!(it.waits_for("Old") && Readers::default().waits_for("Old"));
        assert!(Readers { broadcasts: true, ..it }.waits_for("T"));
    }
}
