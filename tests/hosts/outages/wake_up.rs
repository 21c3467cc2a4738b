//! Tests that waking a slave leaves no setting behind.

use crate::{
    lab::Lab,
    real::{LONG, until},
};
use rocketmq_agent::rocketmq::remoting::{Request, RequestCode, WakeUp};

/// The slave is left as by an agent that was killed after its first request.
pub fn a_wake_up_that_was_interrupted_is_finished(lab: &mut Lab) {
    let (before, slave) = (lab.pids(), lab.broker("vm2", "broker-a"));
    let state = || WakeUp::of(&lab.wait(slave.config()).unwrap());
    assert_eq!(state(), WakeUp::Possible, "the wake-up at its start has left nothing behind");
    lab.vms[1].ok(&["systemctl", "stop", "rocketmq-agent"]);
    let first = Request::new(RequestCode::UpdateBrokerConfig)
        .body("haSendHeartbeatInterval=97\nenableSlaveActingMaster=true\n");
    lab.wait(lab.client.call(slave.address(), first, LONG)).unwrap();
    assert_eq!(state(), WakeUp::Unfinished);
    lab.vms[1].ok(&["systemctl", "start", "rocketmq-agent"]);
    until(LONG, "both keys have their defaults again", || state() == WakeUp::Possible);
    lab.until_ready();
    assert_eq!(lab.pids(), before);
}
