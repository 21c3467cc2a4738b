//! Asks a master whether it accepts sends, and what it has.

use super::ResendError;
use crate::rocketmq::remoting::{Broker, Perm, TopicConfig};
use rocketmq_agent_domain::{
    health::delays::{self, delay_levels},
    resend::{Destination, Topic},
    vocabulary::BrokerName,
};
use std::collections::BTreeMap;

/// Returns the configuration of a broker that is the group's master and not fenced. A broker without the permission to
/// write still stores what it is sent, unless the topic is ordered (`AbstractSendMessageProcessor.msgCheck`).
pub(super) async fn unfenced(broker: &Broker, group: &BrokerName) -> Result<BTreeMap<String, String>, ResendError> {
    let config = broker.config().await?;
    let value = |key: &str| config.get(key).map(String::as_str);
    let address = broker.address().to_owned();
    if value("brokerName") != Some(group.as_str()) || value("brokerRole") == Some("SLAVE") {
        return Err(ResendError::NoMaster { address, group: group.clone() });
    }
    match value("brokerPermission").and_then(|bits| bits.parse().ok()).map(Perm) {
        Some(permission) if permission.is_writeable() => Ok(config),
        _ => Err(ResendError::Fenced { address }),
    }
}

pub(super) async fn destination(broker: &Broker, group: &BrokerName) -> Result<Destination, ResendError> {
    let config = unfenced(broker, group).await?;
    let writeable = broker.topics().await?.into_iter().filter(|(_, config)| config.perm.is_writeable());
    Ok(Destination {
        topics: writeable.map(|(name, config)| (name, topic(&config))).collect(),
        consumer_groups: broker.subscription_groups().await?.into_keys().collect(),
        delay_levels: config.get(delays::KEY).map(|levels| delay_levels(levels)).unwrap_or_default(),
        has_timer: config.get("timerWheelEnable").is_some_and(|value| value == "true"),
    })
}

fn topic(config: &TopicConfig) -> Topic {
    let has = |key: &str, value: &str| config.attributes.get(key).is_some_and(|it| it == value);
    // A lite topic is consumed in order, and compaction keeps the last value of a key.
    let is_fifo = has("message.type", "FIFO") || has("message.type", "LITE") || has("cleanup.policy", "COMPACTION");
    Topic { queues: config.write_queue_nums.min(config.read_queue_nums), is_ordered: config.order || is_fifo }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_order_of_lite_and_compacted_topics_matters() {
        let is_ordered = |(key, value): (&str, &str)| {
            topic(&TopicConfig { attributes: [(key.to_owned(), value.to_owned())].into(), ..TopicConfig::new("T", 1) })
                .is_ordered
        };
        let all = [("message.type", "LITE"), ("cleanup.policy", "COMPACTION"), ("message.type", "NORMAL")];
        assert_eq!(all.map(is_ordered), [true, true, false]);
    }
}
