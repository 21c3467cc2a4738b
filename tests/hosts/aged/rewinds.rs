//! Tests that a rewind is bounded.

use super::past::{GROUP, create, is_acknowledged, send};
use crate::{
    lab::Lab,
    members::{member, never},
    operations::ok,
    real::{LONG, until},
};
use std::time::Duration;

/// Longer than the time that a rewind may replay unasked.
const SERVICE: Duration = Duration::from_secs(310);

pub fn an_agent_that_starts_late_replays_nothing_unasked(lab: &mut Lab) {
    create(lab, GROUP, "Read");
    lab.receive_all("Read", "Reader", &send(lab, GROUP, "Read", "before", 10));
    lab.host("vm1").ok(&["sh", "-c", "systemctl disable --now rocketmq-agent && sync"]);
    lab.vm("vm1").power_off();
    lab.vm("vm1").boot();
    let (broker, mut since) = (member(lab, "vm1", GROUP), Vec::new());
    until(LONG, "the master serves", || is_acknowledged(lab, &broker, "Warm", "up".to_owned()));
    never(SERVICE, "a send fails", || {
        since.push(format!("since-{}", since.len()));
        !is_acknowledged(lab, &broker, "Read", since.last().unwrap().clone())
    });
    lab.receive_all("Read", "Reader", &since);
    let offset = || lab.wait(broker.consumer_offsets()).unwrap()["Read@Reader"][&0];
    let read = offset();
    lab.host("vm1").ok(&["systemctl", "enable", "--now", "rocketmq-agent"]);
    never(Duration::from_secs(30), "the consumer is moved back", || offset() < read);
    println!("{}", lab.until_reason("vm1", GROUP, "rewind-held"));
    lab.until_ready();
    println!("{}", ok(lab.host("vm1"), &format!("rewind {GROUP} --yes")));
    until(LONG, "the consumer is back at the fork", || offset() <= 10);
    lab.receive_all("Read", "Reader", &since);
}
