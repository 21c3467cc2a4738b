//! Decides when the clients of a fenced master have left. A restart, a switchover, a drain and the removal of a group all
//! wait for that.

use super::report::InstanceReport;
use crate::vocabulary::Timestamp;
use std::time::Duration;

/// Clients ask for routes every 30 s (`pollNameServerInterval`, 4.7.0-5.5.0 `ClientConfig`).
pub const ROUTES_AGE: Duration = Duration::from_secs(35);
/// A master counts as drained after this long without a new message.
pub const STILL: Duration = Duration::from_secs(6);
/// A master with delayed or retry messages may never stand still. Its clients get time for two new routes instead.
pub const WITH_BACKLOG: Duration = ROUTES_AGE.saturating_mul(2);
/// The figure for all messages that a broker has stored today.
pub const PUTS: &str = "rocketmq_brokeruntime_msg_put_total_today_now";

/// Where the clients of a fenced master are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Clients {
    /// They may still have a route from before the fence.
    Routed,
    /// The master still stores messages.
    Sending,
    Gone,
}

/// The number of messages that a master has stored, and since when it has not changed.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Puts(Option<(f64, Timestamp)>);

impl Puts {
    pub fn count(&mut self, master: &InstanceReport, now: Timestamp) {
        let same = |count: f64| self.0.filter(|(before, since)| *before == count && *since <= now);
        self.0 = master.figures.get(PUTS).map(|count| same(*count).unwrap_or((*count, now)));
    }

    /// Judges a master that has been out of the route since `fenced`. `has_backlog`: it is known to hold delayed or
    /// retry messages, which it writes again under a fence.
    pub fn clients(self, fenced: Timestamp, has_backlog: bool, now: Timestamp) -> Clients {
        let is_still = self.0.is_some_and(|(_, since)| now.since(since) >= STILL);
        match now.since(fenced) {
            age if age < ROUTES_AGE => Clients::Routed,
            age if is_still || has_backlog && age >= WITH_BACKLOG => Clients::Gone,
            _ => Clients::Sending,
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_master_stands_still_again_soon_after_the_clock_was_set_back() {
        let json = r#"{"instance":"broker-a","role":"master","address":"a","state":"ready","answers":true,
            "reasons":[],"warnings":[],"restart_pending":false,"failures":0,"figures":{}}"#;
        let mut master: InstanceReport = serde_json::from_str(json).unwrap();
        master.figures.insert(PUTS.to_owned(), 7.0);
        let (mut puts, fenced) = (Puts::default(), Timestamp(0));
        [Timestamp(9_000_000), fenced].into_iter().for_each(|now| puts.count(&master, now));
        assert_eq!(
            [STILL, ROUTES_AGE].map(|age| puts.clients(fenced, false, fenced + age)),
            [Clients::Routed, Clients::Gone]
        );
    }
}
