//! Tests hosts that lose power under load.

use crate::{
    commit_logs::{GROUPS, Log, all_logs_agree},
    lab::Lab,
    one_file::share_a_secret,
    real::Sender,
    watcher::Watcher,
};
use std::time::Instant;

/// Number of power losses, for the hosts in turn.
const TIMES: usize = 2;
/// Number of messages per second.
pub const RATE: u32 = 200;
/// Number of messages that a master loses from the end of its log.
pub const TAIL: usize = 20;

/// Cuts a host's power and prints how much of its logs had not reached the disk.
pub fn lose_power(lab: &mut Lab, name: &str) {
    lab.vm(name).kill_all();
    let logs = GROUPS.map(|group| Log::new(lab, name, group));
    let before = logs.each_ref().map(|log| log.last_bytes().unwrap());
    lab.vm(name).lose_what_was_not_written();
    for ((group, log), (from, bytes)) in GROUPS.iter().zip(&logs).zip(&before) {
        let lost = bytes.len() as u64 - log.keeps(*from, bytes);
        println!("  {name} lost its power, and the last {lost} bytes of {group}");
    }
}

/// Cuts the power of a master's host, and makes sure that its log lacks the last messages of its slave.
///
/// A master whose slave is in sync flushes every 10 ms, so a power loss alone seldom costs it a message. The cut stands
/// in for those milliseconds on a busier broker.
pub fn lose_power_and_tail(lab: &mut Lab, host: &str, group: &str, other: &str) {
    lab.vm(host).power_off();
    Log::new(lab, host, group).cut(Log::new(lab, other, group).start_of_last(TAIL));
}

/// Boots these hosts, waits until the cluster is ready, and prints how long that took.
pub fn until_back(lab: &mut Lab, names: &[&str]) {
    let began = Instant::now();
    names.iter().for_each(|name| lab.vm(name).boot());
    lab.until_ready();
    println!("  {names:?}: ready {:.1} s after it was switched on", began.elapsed().as_secs_f64());
}

/// Sends messages while hosts lose power. Afterwards every acknowledged message must be there, and none more often than
/// the client's retries explain. At the end the members of a group must be equal. They must never be reported as ready
/// while they differ.
pub fn under_load(lab: &mut Lab, prefix: &str, size: usize, losses: impl FnOnce(&mut Lab, &Sender)) {
    share_a_secret(lab);
    let sender = Sender::start_sized(lab, "Kept", prefix, RATE, size);
    let watcher = Watcher::start(lab);
    // The first messages are not on any disk for a while.
    sender.until_acknowledged(2 * RATE as usize);
    losses(lab, &sender);
    sender.until_acknowledged(RATE as usize);
    all_logs_agree(lab);
    let sent = sender.stop_with_retries();
    lab.receive_all_stored_once("Kept", prefix, &sent);
    println!("  {} acknowledged, all received", sent.acknowledged.len());
    all_logs_agree(lab);
    watcher.stop();
}

pub fn what_was_acknowledged_survives_hosts_that_lose_their_power(lab: &mut Lab) {
    under_load(lab, "power", 0, |lab, sender| {
        for time in 0..TIMES {
            let name = ["vm1", "vm2"][time % 2];
            lose_power_and_tail(lab, name, GROUPS[time % 2], ["vm2", "vm1"][time % 2]);
            // Messages acknowledged now were stored without the host that is off.
            sender.until_sent(4);
            until_back(lab, &[name]);
            let said = lab.vm(name).journal("rocketmq-agent", 300);
            assert!(said.contains("broker-a: ended: the host restarted while it was running"), "{said}");
            sender.until_acknowledged(RATE as usize);
            all_logs_agree(lab);
            println!("  power loss {} of {TIMES}: {} acknowledged so far", time + 1, sender.acknowledged().0.len());
        }
    });
}

/// With default settings a client learns of a new route within 30 s. Until then, a send to the lost host waits for its
/// timeout and then goes to the other master. The send fails if the client's own time limit ends first.
pub fn a_lost_host_costs_a_client_a_few_sends(lab: &mut Lab) {
    // Without the agents, the NameServers would keep the lost brokers for two minutes, and a send would fail every 3 s.
    let failed = failed_after_a_loss(lab);
    assert!(failed <= 10, "{failed}");
}

/// The other master has no slave any more. It goes on alone after 10 s, and until then each send to it ends with its
/// timeout.
pub fn a_lost_host_costs_the_clients_of_sync_masters_some_seconds(lab: &mut Lab) {
    let failed = failed_after_a_loss(lab);
    assert!(failed <= 20 * RATE as usize, "{failed}");
}

fn failed_after_a_loss(lab: &mut Lab) -> usize {
    share_a_secret(lab);
    let sender = Sender::start_with_defaults(lab, "Kept", "lost-host", RATE);
    sender.until_acknowledged(2 * RATE as usize);
    let not_acknowledged = || {
        let (acknowledged, all) = sender.acknowledged();
        (all - acknowledged.len(), all)
    };
    let before = not_acknowledged();
    lab.vm("vm2").power_off();
    sender.until_acknowledged(40 * RATE as usize);
    let after = not_acknowledged();
    let failed = after.0 - before.0;
    println!("  {failed} of {} sends failed after a host was lost", after.1 - before.1);
    lab.vm("vm2").boot();
    lab.until_ready();
    sender.stop();
    failed
}

/// The disks lose nothing. Data that both disks lose at the same time is gone, unless sends wait for the disk.
pub fn both_hosts_whose_processes_end_at_once_come_back_with_every_message(lab: &mut Lab) {
    let sender = Sender::start(lab, "Kept", "both", 50);
    lab.vms.iter_mut().for_each(|vm| vm.kill_all());
    lab.vms.iter_mut().for_each(|vm| vm.boot());
    lab.until_ready();
    sender.until_acknowledged(50);
    let acknowledged = sender.stop();
    lab.receive_all("Kept", "Both", &acknowledged);
}

pub fn hosts_that_reboot_one_by_one_and_at_once_come_back_by_themselves(lab: &mut Lab) {
    lab.vms[0].reboot();
    lab.until_ready();
    std::thread::scope(|scope| {
        for vm in &mut lab.vms {
            scope.spawn(|| vm.reboot());
        }
    });
    lab.until_ready();
}
