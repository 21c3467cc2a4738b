//! Tests power losses in groups that elect their master, and whose members themselves cut data that the others lack.

use crate::{
    commit_logs::logs_agree,
    lab::Lab,
    one_file::share_a_secret,
    power::{lose_power_and_tail, until_back},
    real::{Sender, Sent},
};
use std::fs;

const GROUP: &str = "broker-a";

/// Each of the three hosts has a controller.
pub const CONTROLLERS: &str =
    "[controller]\nheap = \"128M\"\njava_options = [\"-XX:TieredStopAtLevel=1\", \"-Dtls.server.mode=disabled\"]\n";

pub fn lab() -> Lab {
    Lab::new("bookworm", "5.5.0", "controller", &["vm1", "vm2", "vm3"]).with_sections(CONTROLLERS)
}

pub fn the_package_and_one_file_bring_up_a_group_that_elects_its_master(lab: &mut Lab) {
    lab.install_everywhere();
    lab.until_ready();
    lab.master_of(GROUP);
    lab.create_topic("Kept");
}

/// Cuts the power of the current master's host several times, and of a slave's host once. Returns all sent messages.
fn lose_in_turn(lab: &mut Lab) -> Sent {
    let sender = Sender::start(lab, "Kept", "elected", 200);
    sender.until_acknowledged(400);
    for time in 0..4 {
        let leads = lab.master_of(GROUP);
        let others = lab.hosts.iter().map(|(host, _)| *host).filter(|host| *host != leads).collect::<Vec<_>>();
        let host = if time == 2 { others[0] } else { leads };
        lab.vm(host).power_off();
        println!("  {host} lost its power; {leads} was the master");
        sender.until_acknowledged(200);
        println!("  now {} is", lab.master_of(GROUP));
        until_back(lab, &[host]);
        sender.until_acknowledged(200);
    }
    sender.stop_with_retries()
}

pub fn a_group_of_controllers_whose_hosts_lose_their_power_keeps_what_was_acknowledged(lab: &mut Lab) {
    let sent = lose_in_turn(lab);
    lab.receive_all_stored_once("Kept", "elected", &sent);
    println!("  {} acknowledged, all received", sent.acknowledged.len());
}

/// The controllers can only elect the master again, and the running members would cut their logs to its length.
pub fn the_last_member_in_sync_fetches_its_lost_tail_from_a_running_one(lab: &mut Lab) {
    share_a_secret(lab);
    let sender = Sender::start(lab, "Kept", "tail", 200);
    sender.until_acknowledged(200);
    let (sent, master) = (sender.stop(), lab.master_of(GROUP));
    let other = if master == "vm1" { "vm2" } else { "vm1" };
    lab.host(master).drops_what_comes_to(Some(10912));
    lab.until_reason(master, GROUP, "too-few-in-sync");
    lose_power_and_tail(lab, master, GROUP, other);
    lab.host(master).drops_what_comes_to(None);
    until_back(lab, &[master]);
    lab.receive_all("Kept", "tail", &sent);
    logs_agree(lab, GROUP, [master, other]);
}

/// The third member is stopped, so that only the broker without an agent has the tail.
pub fn a_lost_tail_is_fetched_from_a_running_member_whose_agent_is_silent(lab: &mut Lab) {
    share_a_secret(lab);
    let master = lab.master_of(GROUP);
    let slaves: Vec<&str> = ["vm1", "vm2", "vm3"].into_iter().filter(|it| *it != master).collect();
    let (other, third) = (slaves[0], slaves[1]);
    lab.host(third).ok(&["rocketmq-agent", "stop", GROUP, "--now"]);
    let sender = Sender::start(lab, "Kept", "silent", 200);
    sender.until_acknowledged(400);
    let sent = sender.stop_with_retries();
    lab.host(master).drops_what_comes_to(Some(10912));
    lab.until_reason(master, GROUP, "too-few-in-sync");
    lab.host(other).ok(&["systemctl", "stop", "rocketmq-agent"]);
    lose_power_and_tail(lab, master, GROUP, other);
    lab.host(master).drops_what_comes_to(None);
    lab.vm(master).boot();
    assert_eq!(lab.master_of(GROUP), master);
    lab.host(other).ok(&["systemctl", "start", "rocketmq-agent"]);
    lab.host(third).ok(&["rocketmq-agent", "start", GROUP]);
    lab.until_ready();
    lab.receive_all("Kept", "silent", &sent.acknowledged);
    logs_agree(lab, GROUP, [master, other]);
}

/// So few messages fill no four pages, which RocketMQ waits for by default.
pub fn a_few_messages_reach_the_disks_before_all_hosts_lose_their_power(lab: &mut Lab) {
    let (sent, hosts) = (lab.send_with("Kept", "few", 3, "kind=few"), ["vm1", "vm2", "vm3"]);
    hosts.iter().for_each(|host| lab.vm(host).power_off());
    until_back(lab, &hosts);
    lab.receive_all("Kept", "few", &sent);
}

/// DLedger promises no more than this. A member that lost the end of its log may be elected with the vote of another
/// that lacks it too.
pub fn a_dledger_group_whose_hosts_lose_their_power_serves_again(lab: &mut Lab) {
    let sent = lose_in_turn(lab);
    let file = lab.dir.join("elected.bodies");
    fs::write(&file, sent.acknowledged.join("\n") + "\n").unwrap();
    let file = file.display().to_string();
    let (_, said) = lab.java(&["receive", "--topic", "Kept", "--group", "GE", "--bodies", &file, "--timeout", "60"]);
    println!("  {} acknowledged: {said}", sent.acknowledged.len());
    assert!(said.contains("received="), "{said}");
}
