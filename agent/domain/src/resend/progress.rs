//! How far the messages of one file have been sent, and what a person should know about it.

use super::{Obstacle, finding};
use crate::{
    language::Text,
    vocabulary::{Cause, Line, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Display,
    time::Duration,
};

/// How long the report says that messages were sent again.
const SHOWN: Duration = Duration::from_secs(24 * 3600);
/// How many topics of kept messages are named.
const NAMED: usize = 5;

/// The numbers of the records that were sent or need not be sent, one bit each.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Settled(pub Vec<u8>);

impl Settled {
    pub fn contains(&self, number: u64) -> bool {
        self.0.get((number / 8) as usize).is_some_and(|byte| byte >> (number % 8) & 1 == 1)
    }

    pub fn insert(&mut self, number: u64) {
        let at = (number / 8) as usize;
        self.0.resize(self.0.len().max(at + 1), 0);
        self.0[at] |= 1 << (number % 8);
    }

    /// Adds the records of another set.
    pub fn extend(&mut self, other: &Self) {
        self.0.resize(self.0.len().max(other.0.len()), 0);
        self.0.iter_mut().zip(&other.0).for_each(|(own, other)| *own |= other);
    }

    pub fn count(&self) -> u64 {
        self.0.iter().map(|byte| u64::from(byte.count_ones())).sum()
    }
}

/// The state of one file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Progress {
    /// How many messages got SEND_OK.
    pub sent: u64,
    /// How many records are not settled; `None` before the file was read.
    pub left: Option<u64>,
    /// How many messages the last pass kept, and why.
    pub kept: BTreeMap<Obstacle, u64>,
    /// The first topics of these.
    pub topics: BTreeSet<Line>,
    /// Why the last attempt stopped.
    pub waits: Option<Line>,
    /// When a pass reached the end of the file; `None` while one is under way.
    pub done_at: Option<Timestamp>,
}

impl Progress {
    pub fn keep(&mut self, obstacle: Obstacle, topic: &str) {
        *self.kept.entry(obstacle).or_default() += 1;
        if self.topics.len() < NAMED {
            self.topics.insert(Line::excerpt(topic));
        }
    }

    /// Returns the warnings about the file at `now`.
    pub fn warnings(&self, file: &dyn Display, now: Timestamp) -> Vec<Cause> {
        let Some(done_at) = self.done_at else {
            return vec![finding::RESENDING.with_known(&[
                ("file", Some(file)),
                ("sent", Some(&self.sent)),
                ("left", self.left.as_ref().map(|left| left as &dyn Display)),
                ("why", self.waits.as_ref().map(|why| why as &dyn Display)),
            ])];
        };
        let is_news = self.sent > 0 && now.since(done_at) <= SHOWN;
        let resent = is_news.then(|| finding::RESENT.with(&[("file", file), ("sent", &self.sent)]));
        resent.into_iter().chain(self.kept(file)).collect()
    }

    /// Returns the finding that names the kept messages, if there are any.
    pub fn kept(&self, file: &dyn Display) -> Option<Cause> {
        let count: u64 = self.kept.values().sum();
        let each = self.kept.iter().map(|(obstacle, count)| text!("{}: {count}", "{}：{count}", obstacle.in_words()));
        let why = Text::join(&each.collect::<Vec<_>>(), ", ");
        let topics = self.topics.iter().map(Line::as_str).collect::<Vec<_>>().join(", ");
        (count > 0)
            .then(|| finding::KEPT.with(&[("file", file), ("count", &count), ("why", &why), ("topics", &topics)]))
    }
}
