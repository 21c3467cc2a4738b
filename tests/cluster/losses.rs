//! Tests that a loss of messages is told where one cannot be avoided.

use crate::{
    by_hand::run,
    lab::{LONG, Lab, is_running, kill_9, signal, until},
};
use rocketmq_agent_domain::rocketmq::topics::DrillTopic;
use rustix::process::Signal;
use std::{fs, thread};

const GROUP: &str = "broker-a";

/// The slave is killed while the drill sends, and then the master's disk is lost. To freeze the slave would not do: the kernel
/// keeps for it what the master sends.
pub fn a_drill_after_which_messages_are_missing_counts_them_and_fails(lab: &mut Lab) {
    let (master, slave) = (lab.pid("vm1", GROUP), lab.pid("vm2", GROUP));
    lab.create_topic("Lost");
    lab.warm_up("Lost");
    // Then the master may not start without a log.
    let permit = lab.dir.join("vm1/state/admission/broker-a.permit");
    until(LONG, "the agent knows of the log", || fs::read_to_string(&permit).unwrap().contains("store/commitlog"));
    let (store, broker) = (lab.folder("vm1", GROUP).join("store"), lab.broker("vm1", GROUP));
    let mut drill = lab.agents[0].command(&["drill", "--kill", GROUP, "-n", "6000", "--yes"]);
    let drill = thread::spawn(move || drill.output().unwrap());
    until(LONG, "the drill sends", || {
        let topics = lab.wait(broker.topics()).unwrap_or_default();
        let topic = topics.keys().find(|name| DrillTopic::named(name).is_some());
        topic.is_some_and(|topic| lab.wait(broker.max_offset(topic, 0)).is_ok_and(|end| end > 0))
    });
    let agents = ["vm1", "vm2"].map(|host| lab.agent(host).pid());
    agents.iter().for_each(|agent| signal(*agent, Signal::STOP));
    kill_9(slave);
    until(LONG, "the drill has killed the master", || !is_running(master));
    fs::remove_dir_all(&store).unwrap();
    agents.iter().for_each(|agent| signal(*agent, Signal::CONT));
    lab.until_reason("vm1", GROUP, "master-empty");
    let (ok, said) = run(lab, "vm1", &["group", "promote", GROUP, "--yes", "--accept-stale", "-m", "its disk is lost"]);
    assert!(ok, "{said}");
    let output = drill.join().unwrap();
    let said = String::from_utf8_lossy(&output.stdout);
    println!("    {}", said.trim_end().replace('\n', "\n    "));
    assert!(output.status.code() == Some(1) && said.contains("acknowledged messages are LOST"), "{output:?}");
}
