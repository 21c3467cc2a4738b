//! The backlogs of consumer groups as metrics, under rocketmq-exporter's names and with its labels `group` and `topic`.

use super::metrics::Families;
use rocketmq_agent_domain::health::{
    consumers::{Backlog, Kind},
    report::HostReport,
};
use std::fmt;

pub(super) fn write(families: &mut Families<'_>, report: &HostReport) -> fmt::Result {
    let mut each = |name, help, value: fn(&Backlog) -> Option<u64>| {
        let all = report.instances.iter().flat_map(|broker| broker.backlogs.iter().map(move |it| (broker, it)));
        let samples = all.filter(|(_, it)| is_name(&it.group) && is_name(&it.topic)).filter_map(|(broker, it)| {
            let labels = vec![
                ("cluster", report.cluster.as_str()),
                ("host", report.host.as_str()),
                ("broker", broker.instance.as_str()),
                ("group", it.group.as_str()),
                ("topic", it.topic.as_str()),
            ];
            Some((labels, value(it)?))
        });
        families.gauge(name, help, samples)
    };
    each("rocketmq_group_diff", "Messages that a consumer group has not read.", |it| lag(it, Kind::Messages))?;
    each("rocketmq_group_retrydiff", "Retries that it has not read.", |it| lag(it, Kind::Retries))?;
    each("rocketmq_group_dlqdiff", "Its dead letters.", |it| lag(it, Kind::DeadLetters))?;
    each("rocketmq_group_get_latency_by_storetime", "The age of its oldest unread message, in milliseconds.", |it| {
        it.lag_seconds.map(|seconds| seconds.saturating_mul(1000))
    })?;
    each("rocketmq_agent_consumer_max_lag", "The limit of a backlog on all brokers together.", |it| {
        it.max_lag.filter(|_| !it.is_quiet)
    })?;
    each("rocketmq_agent_consumer_connections", "Connections of a consumer group that is behind.", |it| it.consumers)
}

fn lag(it: &Backlog, kind: Kind) -> Option<u64> {
    (it.kind() == kind).then_some(it.lag)
}

/// Clients choose these names, and the encoder does not escape the value of a label.
fn is_name(name: &str) -> bool {
    !name.contains(['"', '\\'])
}
