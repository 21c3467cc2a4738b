//! Judges one topic by the routes that clients get. Pure. A topic's trouble is a finding, and changes no verdict.

use super::{consumers::is_argument, finding};
use crate::{messages::Finding, vocabulary::Cause};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The most topics that a finding names.
const NAMED: usize = 5;

/// Returns the first topics for a finding, and the number of the others if there are any.
pub(crate) fn named(topics: &BTreeSet<String>) -> (String, Option<usize>) {
    let first = Vec::from_iter(topics.iter().take(NAMED).map(String::as_str)).join(", ");
    (first, topics.len().checked_sub(NAMED).filter(|more| *more > 0))
}

/// A topic's queues in one group, as a route or a broker's table has them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Queues {
    pub read: u32,
    pub write: u32,
    pub perm: u32,
}

impl Queues {
    pub fn writable(self) -> u32 {
        if self.perm & 2 == 0 { 0 } else { self.write }
    }

    pub fn readable(self) -> u32 {
        if self.perm & 4 == 0 { 0 } else { self.read }
    }

    pub fn hides_messages(self) -> bool {
        self.writable() > self.readable()
    }
}

/// Group → its queues. In a route, a group without a master has no write queues (`MQClientInstance`, 4.5-5.5.0).
pub type Route = BTreeMap<String, Queues>;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct TopicView {
    /// The route of each NameServer that answers; empty if it has none.
    pub routes: BTreeMap<String, Route>,
    /// What the brokers that were asked have in their tables.
    pub tables: Route,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trouble {
    /// A broker has the topic, and a NameServer does not.
    NoRoute,
    /// Only groups that take no sends have write queues.
    NoMaster,
    /// Sends go to queues that no consumer reads.
    Unreadable,
    ReadOnly,
}

fn takes_sends(route: &Route) -> bool {
    route.values().any(|it| it.writable() > 0)
}

impl TopicView {
    /// Returns whether a new client can send, whichever NameServer it asks.
    pub fn can_send(&self) -> bool {
        !self.routes.is_empty() && self.routes.values().all(takes_sends)
    }

    pub fn exists(&self) -> bool {
        !self.tables.is_empty() || self.routes.values().any(|it| !it.is_empty())
    }

    pub fn trouble(&self) -> Option<Trouble> {
        match () {
            () if self.routes.is_empty() || !self.exists() => None,
            () if self.routes.values().any(Route::is_empty) => Some(Trouble::NoRoute),
            () if self.can_send() => self.tables.values().any(|it| it.hides_messages()).then_some(Trouble::Unreadable),
            () if takes_sends(&self.tables) || self.tables.is_empty() => Some(Trouble::NoMaster),
            () => Some(Trouble::ReadOnly),
        }
    }
}

impl Trouble {
    pub fn finding(self) -> Finding {
        match self {
            Self::NoRoute => finding::TOPIC_NO_ROUTE,
            Self::NoMaster => finding::TOPIC_NO_MASTER,
            Self::Unreadable => finding::TOPIC_UNREADABLE,
            Self::ReadOnly => finding::TOPIC_READ_ONLY,
        }
    }
}

/// Returns a finding about these topics of a broker group; `None` without any.
pub fn about(finding: Finding, group: &str, topics: &BTreeSet<String>) -> Option<Cause> {
    let (first, (named, more)) = (topics.first()?, named(topics));
    Some(finding.with_known(&[
        ("topics", Some(&named)),
        ("more", more.as_ref().map(|it| it as _)),
        ("broker", Some(&group)),
        ("argument", is_argument(first).then_some(first as _)),
    ]))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trouble(table: [u32; 3], routes: &[Option<[u32; 3]>]) -> Option<Trouble> {
        let route = |it: Option<[u32; 3]>| {
            Route::from_iter(it.map(|[read, write, perm]| ("a".to_owned(), Queues { read, write, perm })))
        };
        let routes = routes.iter().zip(1..).map(|(it, number)| (format!("ns{number}"), route(*it))).collect();
        TopicView { routes, tables: route(Some(table)) }.trouble()
    }

    #[test]
    fn a_topic_is_judged_by_the_worst_route_and_not_at_all_without_one() {
        let sound = [4, 4, 6];
        assert_eq!([trouble(sound, &[Some(sound)]), trouble(sound, &[])], [None; 2]);
        assert_eq!(trouble(sound, &[Some(sound), None]), Some(Trouble::NoRoute));
        assert_eq!(trouble(sound, &[Some(sound), Some([4, 4, 4])]), Some(Trouble::NoMaster));
    }

    #[test]
    fn a_topics_own_settings_can_stop_senders_or_readers() {
        let of = |table| trouble(table, &[Some(table)]);
        assert_eq!([[4, 4, 4], [4, 0, 6]].map(of), [Some(Trouble::ReadOnly); 2]);
        assert_eq!([[2, 4, 6], [4, 4, 2]].map(of), [Some(Trouble::Unreadable); 2]);
        assert_eq!(of([8, 4, 6]), None);
    }
}
