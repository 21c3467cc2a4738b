//! Tests what `host drain` tells, and what it refuses.

use crate::{lab::Lab, one_file::share_a_secret, vm};
use rocketmq_agent::rocketmq::remoting::OutgoingMessage;

fn host(lab: &Lab, words: &[&str]) -> Result<String, String> {
    let output = lab.vms[0].exec(&[&["rocketmq-agent", "host"], words, &["--yes"]].concat());
    if output.status.success() { Ok(vm::text(&output)) } else { Err(vm::text(&output)) }
}

/// A timer message is due every second for ten minutes, so the commit log of the fenced master never stands still.
pub fn a_drain_counts_what_bypasses_the_fence_and_does_not_wait_for_it(lab: &mut Lab) {
    share_a_secret(lab);
    lab.warm_up("Kept");
    let master = lab.broker("vm1", "broker-a");
    let send = |key: &str, value: u32| {
        lab.wait(master.send(OutgoingMessage::new("Kept", 0, "later").property(key, &value.to_string()))).unwrap();
    };
    (1..600).for_each(|seconds| send("TIMER_DELAY_SEC", seconds));
    (0..3).for_each(|_| send("DELAY", 17));
    lab.send_with("Kept", "half", 8, "TRAN_MSG=true,PGROUP=undecided");
    let unread = vm::text(&lab.vms[0].exec(&["rocketmq-agent", "unread", "broker-a"]));
    let said = host(lab, &["drain", "vm1", "--accept-outage"]);
    host(lab, &["undrain", "vm1"]).unwrap();
    let said = said.unwrap();
    println!("{unread}{said}");
    for counted in ["SCHEDULE_TOPIC_XXXX: 3", "RMQ_SYS_TRANS_HALF_TOPIC: ", "rmq_sys_wheel_timer: "] {
        assert!(said.contains(counted) && unread.contains(counted), "{counted}");
    }
    lab.until_ready();
}

/// Both members of broker-a are on the two hosts.
pub fn a_second_host_is_drained_only_by_force(lab: &mut Lab) {
    host(lab, &["drain", "vm1"]).unwrap();
    let refused = host(lab, &["drain", "vm2"]).unwrap_err();
    assert!(refused.contains("vm1 is drained already") && refused.contains("--force"), "{refused}");
    let refused = host(lab, &["drain", "vm2", "--force"]).unwrap_err();
    assert!(refused.contains("broker-a: all its members are on drained hosts"), "{refused}");
    let said = host(lab, &["drain", "vm2", "--force", "--accept-outage"]).unwrap();
    assert!(said.contains("vm2 can be switched off"), "{said}");
    ["vm1", "vm2"].iter().for_each(|name| drop(host(lab, &["undrain", name]).unwrap()));
    lab.until_ready();
}
