//! Tests copies of logs with something unusual in them: a large first message, a placeholder, an expired fork, a high rate.

use super::past::{GROUP, create, expire, grow, is_acknowledged, master, queue, send, until_members_agree, warm_up};
use crate::{
    commit_logs::{Log, logs_agree},
    lab::Lab,
    losses::BODY,
    members::{key_of, runs_as_master},
    operations::ok,
    real::{LONG, until},
    scrub::flip,
};
use futures_util::future::join_all;
use rocketmq_agent::rocketmq::remoting::OutgoingMessage;
use std::time::Instant;

fn resync(lab: &Lab) {
    ok(lab.host("vm2"), &format!("resync {GROUP} --yes --wait"));
    lab.until_ready();
}

pub fn a_resync_copies_a_first_message_of_two_mebibytes(lab: &mut Lab) {
    assert_eq!(lab.instance("vm1", GROUP).unwrap().max_offset, Some(0));
    until(LONG, "it is stored", || is_acknowledged(lab, &master(lab, GROUP), "Large", "x".repeat(2 << 20)));
    grow(lab, GROUP, 30);
    resync(lab);
    assert!(queue(lab, "vm1", "Large").unwrap() == queue(lab, "vm2", "Large").unwrap());
    logs_agree(lab, GROUP, ["vm1", "vm2"]);
}

pub fn a_placeholder_shifts_no_queue_of_a_new_copy(lab: &mut Lab) {
    create(lab, GROUP, "Holed");
    let sent = send(lab, GROUP, "Holed", "holed", 20);
    let at = Log::new(lab, "vm1", GROUP).start_of_last(15) + BODY;
    grow(lab, GROUP, 10);
    for host in ["vm1", "vm2"] {
        let (start, file) = Log::new(lab, host, GROUP).files().into_iter().rfind(|it| it.0 <= at).unwrap();
        flip(file, at - start);
    }
    ok(lab.host("vm1"), &format!("scrub {GROUP} --accept-loss"));
    ok(lab.host("vm2"), &format!("scrub {GROUP}"));
    resync(lab);
    until_members_agree(lab, "Holed");
    assert!(queue(lab, "vm2", "Holed").unwrap().contains(&(10, sent[10].clone())));
    lab.until_ready();
}

pub fn a_lost_branch_arrives_although_its_fork_has_expired(lab: &mut Lab) {
    create(lab, GROUP, "Forked");
    let sent = send(lab, GROUP, "Forked", "forked", 20);
    lab.host("vm1").ok(&["sync"]);
    lab.vm("vm1").power_off();
    Log::new(lab, "vm1", GROUP).cut(Log::new(lab, "vm2", GROUP).start_of_last(20));
    lab.vm("vm2").shut_down();
    lab.vm("vm1").boot();
    until(LONG, "the master starts", || runs_as_master(lab, "vm1", GROUP));
    grow(lab, GROUP, 40);
    expire(lab, "vm1");
    lab.vm("vm2").boot();
    lab.until_ready();
    lab.receive_all("Forked", "ForkedReader", &sent);
}

pub fn a_slave_counts_again_under_full_load(lab: &mut Lab) {
    let has_quorum = |size| key_of(lab, "vm1", GROUP, "inSyncReplicas").as_deref() == Some(size);
    ok(lab.host("vm2"), &format!("stop {GROUP} --now"));
    until(LONG, "the master goes on alone", || has_quorum("1"));
    let (broker, body, mut sent) = (warm_up(lab, GROUP), "x".repeat(128 << 10), 0);
    let (mut start, began) = (lab.host("vm2").begin(&["rocketmq-agent", "start", GROUP]), Instant::now());
    while !has_quorum("2") {
        for _ in 0..32 {
            lab.wait(join_all((0..8).map(|_| broker.send(OutgoingMessage::new("Ballast", 0, body.clone())))));
        }
        sent += 32;
        assert!(began.elapsed() < LONG, "the master is still alone after {sent} MiB");
    }
    println!("  it counted after {} s and {sent} MiB", began.elapsed().as_secs());
    assert!(start.wait().unwrap().success());
    lab.until_ready();
}
