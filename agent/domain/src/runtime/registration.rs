//! Plans when a broker is made to register. A 5.x broker does so 10 s after its start at the earliest, and then every 30 s
//! (5.5.0 `BrokerController.start`). Until a master has, no client finds it. A slave learns where its master is only from
//! the answer, so the master has no slave until then.

use super::Facts;
use crate::{placement::MASTER_ID, vocabulary::Fact};
use std::time::Duration;

/// The most attempts while a broker is missed. Each one makes the broker write its file.
const ATTEMPTS: u8 = 6;
/// The pause between two of them. A broker registers only with NameServers that it has reached, and tries the others
/// every 3 s (`NettyRemotingClient.scanAvailableNameSrv`, 5.5.0).
const PAUSE: Duration = Duration::from_secs(2);

#[derive(Debug, Clone, Default)]
pub(super) struct Attempts {
    /// How many were made in vain; `None` while the broker is not missed.
    count: Option<u8>,
    last: Option<Duration>,
}

impl Attempts {
    pub fn observe(&mut self, Facts { expected, broker, .. }: &Facts<'_>) {
        let lacks = |id: u64| broker.registered.values().filter_map(Fact::known).any(|all| !all.contains_key(&id));
        self.see(match expected.broker_id {
            _ if expected.elections.is_some() => false,
            // An acting slave first gives its master the newer offsets.
            MASTER_ID => !expected.is_acting() && lacks(MASTER_ID),
            slave => lacks(slave) || broker.lacks_connection() && !lacks(MASTER_ID),
        });
    }

    fn see(&mut self, is_missed: bool) {
        self.count = is_missed.then_some(self.count.unwrap_or_default());
    }

    pub fn is_due(&self, now: Duration) -> bool {
        self.count.is_some_and(|count| count < ATTEMPTS) && self.last.is_none_or(|last| last + PAUSE <= now)
    }

    pub fn begin(&mut self, now: Duration) {
        *self = Self { count: self.count.map(|count| count + 1), last: Some(now) };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_broker_gets_six_tries_each_time_that_it_is_missed() {
        let mut attempts = Attempts::default();
        let due = (0..24).filter(|second| {
            let now = Duration::from_secs(*second);
            attempts.see(*second != 20);
            attempts.is_due(now).then(|| attempts.begin(now)).is_some()
        });
        assert_eq!(Vec::from_iter(due), [0, 2, 4, 6, 8, 10, 21, 23]);
    }
}
