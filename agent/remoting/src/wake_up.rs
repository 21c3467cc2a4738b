//! Makes a slave try its master now, and not after its pause of 5 s (`DefaultHAClient.run`).
//!
//! Only one thing ends that pause: the news that the lowest brokerId of the group has become 0. A slave accepts it only
//! with `enableSlaveActingMaster` (`BrokerController.updateMinBroker`, 5.3.3-5.5.1), so that key is on for two requests.
//! The slave is never told its own id, and therefore never acts. See `docs/decisions/0077-in-sync-sooner.md`.

use super::{Broker, RemotingError, Request, RequestCode};
use rocketmq_agent_domain::{
    desired::{Partner, conf::ACTING},
    placement::MASTER_ID,
    rocketmq::online::PERMISSION,
};
use std::collections::BTreeMap;

/// Milliseconds between two reports of a slave. Its master sends nothing before the first one.
pub const HA_HEARTBEAT: &str = "haSendHeartbeatInterval";
const DEFAULT_HEARTBEAT: &str = "5000";
/// The value during a wake-up. It is set first and reset last, so it also marks a wake-up that was interrupted.
const HEARTBEAT_MEANWHILE: &str = "97";
/// A brokerId that no member has.
const NOBODY: u64 = i64::MAX as u64;

/// What the configuration of a running broker says about a wake-up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WakeUp {
    Possible,
    /// One was begun and not finished.
    Unfinished,
    /// The broker is no slave, or somebody else has set one of the keys.
    Impossible,
}

impl WakeUp {
    pub fn of(config: &BTreeMap<String, String>) -> Self {
        match ["brokerRole", HA_HEARTBEAT, ACTING].map(|key| config.get(key).map(String::as_str)) {
            [Some("SLAVE"), Some(HEARTBEAT_MEANWHILE), _] => Self::Unfinished,
            [Some("SLAVE"), Some(DEFAULT_HEARTBEAT), Some("false")] => Self::Possible,
            _ => Self::Impossible,
        }
    }
}

impl Broker {
    /// Makes a slave connect to its master, if a wake-up is [`WakeUp::Possible`]. Call [`Broker::finish_wake_up`]
    /// afterwards, whatever the result is.
    ///
    /// # Errors
    /// See [`super::Client::call`].
    pub async fn wake_up(&self, master: &Partner) -> Result<(), RemotingError> {
        if WakeUp::of(&self.config().await?) != WakeUp::Possible {
            return Ok(());
        }
        self.set(format!("{HA_HEARTBEAT}={HEARTBEAT_MEANWHILE}\n{ACTING}=true\n")).await?;
        self.endpoint.call(lowest_id(NOBODY)).await?;
        let is_back = lowest_id(MASTER_ID).field("minBrokerAddr", master.client_address);
        self.endpoint.call(is_back.field("haBrokerAddr", master.ha_address)).await.map(drop)
    }

    /// Undoes all settings of a wake-up, wherever it stopped. Does nothing if there was none.
    ///
    /// # Errors
    /// See [`super::Client::call`]. The wake-up is still [`WakeUp::Unfinished`] then.
    pub async fn finish_wake_up(&self) -> Result<(), RemotingError> {
        let config = self.config().await?;
        if WakeUp::of(&config) != WakeUp::Unfinished {
            return Ok(());
        }
        self.endpoint.call(lowest_id(MASTER_ID)).await?;
        // With its permission the slave registers again. A registration in between would expire after 10 s.
        let permission: u8 = config.get(PERMISSION).and_then(|it| it.parse().ok()).unwrap_or(6);
        self.set(format!("{ACTING}=false\n{PERMISSION}={permission}\n")).await?;
        self.set(format!("{HA_HEARTBEAT}={DEFAULT_HEARTBEAT}\n")).await
    }

    /// Sets keys that are no `OnlineKey`, because nothing but a wake-up may change them.
    async fn set(&self, lines: String) -> Result<(), RemotingError> {
        self.endpoint.call(Request::new(RequestCode::UpdateBrokerConfig).body(lines)).await.map(drop)
    }
}

fn lowest_id(id: u64) -> Request {
    Request::new(RequestCode::NotifyMinBrokerIdChange).field("minBrokerId", id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_slave_with_both_keys_at_their_defaults_is_woken() {
        let of = |role: &str, heartbeat: &str, acting: &str| {
            let config = [("brokerRole", role), (HA_HEARTBEAT, heartbeat), (ACTING, acting)];
            WakeUp::of(&config.map(|(key, value)| (key.to_owned(), value.to_owned())).into())
        };
        assert_eq!(of("SLAVE", "5000", "false"), WakeUp::Possible);
        assert_eq!([of("SLAVE", "97", "true"), of("SLAVE", "97", "false")], [WakeUp::Unfinished; 2]);
        let others = [of("SYNC_MASTER", "5000", "false"), of("SLAVE", "1000", "false"), of("SLAVE", "5000", "true")];
        assert_eq!(others, [WakeUp::Impossible; 3]);
    }
}
