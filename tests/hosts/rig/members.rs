//! Asks the brokers of two hosts directly, so that a claim can watch them while their agents are stopped.

use crate::{
    lab::Lab,
    real::{LONG, until},
    workload::TOPIC,
};
use rocketmq_agent::rocketmq::remoting::{Broker, OutgoingMessage, SendStatus};
use std::time::{Duration, Instant};

/// Longer than a member waits for a silent host, first for its place and then for the other member, and its own start.
pub const PATIENCE: Duration = Duration::from_secs(150);

/// Returns a client for a group's member on a host. A member keeps the port of its first role.
pub fn member(lab: &Lab, host: &str, group: &str) -> Broker {
    let port = if (host == "vm1") == (group == "broker-a") { 10911 } else { 11911 };
    Broker::new(&lab.client, format!("{}:{port}", lab.host(host).address), Duration::from_secs(8))
}

/// Returns the value of a key in a running member, or `None` if the member does not answer.
pub fn key_of(lab: &Lab, host: &str, group: &str, key: &str) -> Option<String> {
    lab.wait(member(lab, host, group).config()).ok()?.remove(key)
}

pub fn runs_as_master(lab: &Lab, host: &str, group: &str) -> bool {
    key_of(lab, host, group, "brokerId").is_some_and(|id| id == "0")
}

/// Sends a message to this member, as a client with an old route does. Returns whether the answer was SEND_OK.
pub fn acknowledges(lab: &Lab, host: &str, group: &str, body: &str) -> bool {
    let sent = lab.wait(member(lab, host, group).send(OutgoingMessage::new(TOPIC, 0, body.to_owned())));
    sent.is_ok_and(|sent| sent.status == SendStatus::SendOk)
}

/// Waits until the group's member on this host has the clients' topic. A slave copies topics once a minute.
pub fn until_it_has_the_topic(lab: &Lab, host: &str, group: &str) {
    let member = member(lab, host, group);
    until(LONG, "the slave has the topic", || lab.wait(member.topics()).is_ok_and(|all| all.contains_key(TOPIC)));
}

/// Checks twice a second, for this long, that something does not happen.
pub fn never(bound: Duration, what: &str, mut happens: impl FnMut() -> bool) {
    let began = Instant::now();
    while began.elapsed() < bound {
        assert!(!happens(), "{what}, after {} s", began.elapsed().as_secs());
        std::thread::sleep(Duration::from_millis(500));
    }
}
