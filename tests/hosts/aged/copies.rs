//! Tests that a new copy disturbs nobody: on a full disk, over a slow link, and behind retention.

use super::past::{GROUP, create, expire, fill_to, grow, is_acknowledged, master, send, until_members_agree};
use crate::{
    commit_logs::{Log, logs_agree},
    lab::Lab,
    members::{key_of, never},
    operations::ok,
    real::{LONG, until},
    vm::DATA,
};
use std::time::Duration;

/// The slave also lacks its master's oldest files, and the resync brings them.
pub fn a_resync_on_a_disk_at_75_percent_deletes_no_message(lab: &mut Lab) {
    let unread = [GROUP, "broker-b"].map(|group| {
        create(lab, group, "Backlog");
        let bodies = send(lab, group, "Backlog", group, 50);
        grow(lab, group, 30);
        bodies
    });
    expire(lab, "vm2");
    grow(lab, GROUP, 260);
    fill_to(lab.host("vm2"), 75);
    println!("{}", ok(lab.host("vm2"), &format!("resync {GROUP} --yes")));
    lab.until_ready();
    let starts = || [GROUP, "broker-b"].map(|group| Log::new(lab, "vm2", group).start());
    let watched = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
        never(Duration::from_secs(25), "a broker on that disk lacks its first file", || starts() != [Some(0); 2]);
    }));
    lab.host("vm2").ok(&["rm", &format!("/{DATA}/ballast")]);
    assert!(watched.is_ok(), "{:?}", starts());
    until_members_agree(lab, "Backlog");
    logs_agree(lab, GROUP, ["vm1", "vm2"]);
    lab.receive_all("Backlog", "BacklogReader", &unread.concat());
}

pub fn no_archive_and_no_smoke_test_fills_a_disk_to_85_percent(lab: &mut Lab) {
    let vm = lab.host("vm2");
    fill_to(vm, 84);
    let commands = [
        format!("support --output /{DATA}/all.tgz"),
        "support --output /run/all.tgz".to_owned(),
        "smoke --rate 9".to_owned(),
    ];
    let codes = commands.map(|it| vm.exec(&["sh", "-c", &format!("rocketmq-agent {it}")]).status.code());
    vm.ok(&["rm", &format!("/{DATA}/ballast")]);
    assert_eq!((codes, vm.path(&format!("{DATA}/all.tgz")).exists()), ([1, 0, 1].map(Some), false));
}

pub fn a_long_copy_stops_no_master(lab: &mut Lab) {
    grow(lab, GROUP, 100);
    let (vm1, vm2, broker) = (lab.host("vm1"), lab.host("vm2"), master(lab, GROUP));
    let limit = "tcp sport 10912 limit rate over 500 kbytes/second drop";
    vm1.nft(&format!("table ip slow {{ chain out {{ type filter hook output priority 0; {limit}; }}; }}"));
    let empty =
        format!("systemctl stop rocketmq-{GROUP} && rm -r /{DATA}/{GROUP}/store/* && systemctl start rocketmq-{GROUP}");
    vm2.ok(&["sh", "-c", &empty]);
    println!("{}", lab.until_reason("vm2", GROUP, "lagging"));
    // A send that waits in vain takes 3 s.
    let sends: Vec<bool> = (0..30).map(|_| is_acknowledged(lab, &broker, "Warm", "meanwhile".to_owned())).collect();
    let (flush, lag) = (key_of(lab, "vm1", GROUP, "flushDiskType"), lab.instance("vm2", GROUP).unwrap().lag);
    until(LONG, "the copy says how long it takes", || {
        lab.release.is_some()
            || lab.instance("vm2", GROUP).unwrap().reasons.iter().any(|it| it.values.contains_key("minutes"))
    });
    vm1.nft("delete table ip slow");
    assert_eq!(sends[10..], [true; 20]);
    assert!(flush.as_deref() == Some("SYNC_FLUSH") && lag.is_some_and(|lag| lag.0 > 20 << 20), "{flush:?} {lag:?}");
    until(LONG, "the master waits for its slave again", || {
        key_of(lab, "vm1", GROUP, "inSyncReplicas").as_deref() == Some("2")
    });
    lab.until_ready();
}

pub fn a_slave_that_was_stopped_past_the_retention_heals_by_itself(lab: &mut Lab) {
    ok(lab.host("vm2"), &format!("stop {GROUP} --now"));
    grow(lab, GROUP, 40);
    expire(lab, "vm1");
    lab.host("vm2").ok(&["systemctl", "start", &format!("rocketmq-{GROUP}")]);
    let start = |host| Log::new(lab, host, GROUP).start();
    until(LONG, "the slave copies again", || start("vm2") == start("vm1"));
    lab.until_ready();
    logs_agree(lab, GROUP, ["vm1", "vm2"]);
}
