//! Tests the promotion of another member to master, while the old master is lost or still running.

use crate::{
    commit_logs::{Log, all_logs_agree},
    lab::{Lab, strict},
    one_file::{FILE, apply, generation, share_a_secret},
    power::RATE,
    real::{LONG, Sender, poll, until},
    vm::{self, DATA},
};
use rocketmq_agent_domain::vocabulary::Role;
use std::fs;

const GROUP: &str = "broker-b";

fn promote(lab: &mut Lab, host: &str, more: &[&str]) -> String {
    let said =
        lab.vm(host).exec(&[&["rocketmq-agent", "group", "promote", GROUP, "--yes", "-m", "why not"], more].concat());
    vm::text(&said)
}

/// The lost master has messages that its slave never received. None of them was acknowledged.
pub fn a_promoted_slave_has_every_acknowledged_message_of_a_lost_master(lab: &mut Lab) {
    share_a_secret(lab);
    let sender = Sender::start(lab, "Kept", "promoted", RATE);
    sender.until_acknowledged(2 * RATE as usize);
    let slave = lab.pid("vm1", GROUP);
    // Its agent would let the master acknowledge alone, and `--accept-loss` gives up such messages.
    lab.vm("vm2").ok(&["systemctl", "stop", "rocketmq-agent"]);
    lab.vm("vm1").signal(slave, "STOP");
    let (master, behind) = (Log::new(lab, "vm2", GROUP), Log::new(lab, "vm1", GROUP));
    let size = |log: &Log| log.last_bytes().map_or(0, |(from, bytes)| from + bytes.len() as u64);
    until(LONG, "the master has more than its slave", || size(&master) > size(&behind) + 500);
    lab.vm("vm2").kill_all();
    lab.vm("vm1").signal(slave, "CONT");
    let sent = sender.stop_with_retries();

    lab.without("vm2", |lab| {
        let refused = promote(lab, "vm1", &[]);
        let advice = match lab.release {
            Some(_) => "--accept-loss says that its messages may be given up",
            None => "Use --accept-loss to give up the messages that only it has",
        };
        assert!(refused.contains(advice), "{refused}");
        let said = promote(lab, "vm1", &["--accept-loss"]);
        assert!(said.contains("broker-b: vm1 is its master"), "{said}");
        lab.until_reason("vm1", GROUP, "promoted");
        lab.receive_all("Kept", "WhileVm2IsOff", &sent.acknowledged);
    });
}

/// The old master's units start at boot without the agent, which alone could tell them about the promotion.
pub fn a_master_that_returns_after_a_promotion_follows_and_keeps_what_only_it_had(lab: &mut Lab) {
    let old = lab.vm("vm2");
    fs::remove_file(old.path("etc/systemd/system/multi-user.target.wants/rocketmq-agent.service")).unwrap();
    old.boot();
    poll(LONG, "it is told that another host has its group's master", || {
        let said = old.journal("rocketmq-admission@broker-b", 20);
        if said.contains("vm1 is now the master of its group") { Ok(()) } else { Err(said) }
    });
    assert_eq!(old.property("rocketmq-broker-b", "MainPID"), "0");
    old.ok(&["systemctl", "enable", "--now", "rocketmq-agent"]);
    lab.until_ready();
    assert_eq!((lab.master_of(GROUP), lab.in_role(GROUP, Role::Slave)), ("vm1", vec!["vm2"]));
    let said = lab.until_reason("vm2", GROUP, "tail-set-aside");
    let kept = fs::read_dir(lab.vm("vm2").path(&format!("{DATA}/{GROUP}/set-aside"))).unwrap();
    let kept: Vec<u64> = kept.map(|file| file.unwrap().metadata().unwrap().len()).collect();
    println!("  {said} ({kept:?} bytes)");
    assert!(kept.len() == 1 && kept[0] > 0, "{kept:?}");
    let sender = Sender::start(lab, "Kept", "followed", RATE);
    sender.until_acknowledged_by(GROUP, RATE as usize);
    let sent = sender.stop_with_retries();
    all_logs_agree(lab);
    lab.receive_all_stored_once("Kept", "followed", &sent);
}

/// Stops the sender and checks that every acknowledged message is there exactly once, and on both members.
fn nothing_is_lost(lab: &Lab, sender: Sender) {
    let all = sender.acknowledged().1;
    let sent = sender.stop_with_retries();
    println!("  {} of {all} sends were not acknowledged", all.saturating_sub(sent.acknowledged.len()));
    lab.receive_all_once("Kept", &sent.prefix, &sent);
    all_logs_agree(lab);
}

/// The command runs on the host that will get the master.
pub fn a_promotion_beside_a_master_that_runs_loses_no_message(lab: &mut Lab) {
    let sender = Sender::start_with_defaults(lab, "Kept", "switched", RATE);
    sender.until_acknowledged(2 * RATE as usize);
    let said = promote(lab, "vm2", &[]);
    assert!(said.contains("broker-b: vm2 is its master"), "{said}");
    lab.until_ready();
    assert_eq!((lab.master_of(GROUP), lab.in_role(GROUP, Role::Slave)), ("vm2", vec!["vm1"]));
    sender.until_acknowledged_by(GROUP, RATE as usize);
    nothing_is_lost(lab, sender);
}

/// Kills both agents and the command as soon as the change is committed, and then the new master as soon as it runs.
pub fn a_promotion_goes_on_after_everybody_who_takes_part_was_killed(lab: &mut Lab) {
    let (to, before) = if lab.master_of(GROUP) == "vm1" { ("vm2", "vm1") } else { ("vm1", "vm2") };
    let sender = Sender::start(lab, "Kept", "interrupted", RATE);
    sender.until_acknowledged(2 * RATE as usize);
    let held = generation(lab, to);
    let mut ordered = lab.vm(to).begin_killable("group promote broker-b --yes -m 'why not'");
    until(LONG, "it is committed", || lab.report(before).is_ok_and(|it| it.config.generation > Some(held)));
    lab.vms.iter().for_each(|vm| drop(vm.ok(&["systemctl", "kill", "--signal=KILL", "rocketmq-agent"])));
    // Kill the command too: the process that entered the host waits for it and would prevent the host from switching
    // off.
    lab.vm(to).kill_the_command();
    ordered.wait().unwrap();
    let master = poll(LONG, "the new master runs", || match lab.instance(to, GROUP)? {
        it if it.role == Role::Master => it.pid.ok_or("no process".to_owned()),
        it => Err(format!("{it:?}")),
    });
    lab.vm(to).signal(master, "KILL");
    lab.until_ready();
    assert_eq!((lab.master_of(GROUP), lab.in_role(GROUP, Role::Slave)), (to, vec![before]));
    sender.until_acknowledged_by(GROUP, RATE as usize);
    nothing_is_lost(lab, sender);
}

/// After a promotion, one host runs both masters.
pub fn masters_that_are_spread_again_lose_no_message(lab: &mut Lab) {
    let masters = |lab: &Lab| ["broker-a", GROUP].map(|group| lab.master_of(group));
    share_a_secret(lab);
    if lab.master_of(GROUP) != "vm1" {
        let said = lab.vm("vm1").ok(&["rocketmq-agent", "group", "switchover", GROUP, "--yes"]);
        assert!(said.contains("broker-b: vm1 is its master"), "{said}");
        lab.until_ready();
    }
    assert_eq!(masters(lab), ["vm1", "vm1"]);
    let sender = Sender::start_with_defaults(lab, "Kept", "spread", RATE);
    sender.until_acknowledged(2 * RATE as usize);
    let said = lab.vm("vm2").ok(&["rocketmq-agent", "cluster", "rebalance", "--yes"]);
    assert!(said.contains("broker-b: vm2 is its master"), "{said}");
    lab.until_ready();
    assert_eq!(masters(lab), ["vm1", "vm2"]);
    let said = lab.vm("vm1").ok(&["rocketmq-agent", "cluster", "rebalance", "--yes"]);
    assert!(said.contains("no host has more than its share"), "{said}");
    nothing_is_lost(lab, sender);
}

/// The power loss may have destroyed the slave's newest data. So the time at which it last had all messages is no
/// longer valid.
pub fn a_slave_that_lost_its_power_is_promoted_on_a_persons_word_only(lab: &mut Lab) {
    share_a_secret(lab);
    let (master, slave) = (lab.master_of(GROUP), lab.in_role(GROUP, Role::Slave)[0]);
    let has_all = |lab: &Lab| {
        poll(LONG, "it has all messages", || {
            lab.instance(slave, GROUP)?.in_sync_at.map(drop).ok_or("not yet".to_owned())
        });
    };
    has_all(lab);
    lab.vm(master).power_off();
    lab.vm(slave).power_off();
    lab.vm(slave).boot();
    lab.without(master, |lab| {
        poll(LONG, "it is refused", || match promote(lab, slave, &[]) {
            said if said.contains("is not known to have all messages") => Ok(()),
            said => Err(said),
        });
    });
    lab.vm(master).boot();
    lab.until_ready();
    has_all(lab);
}

/// An operator does this to add memory, for example. No client may notice that the host is gone.
pub fn a_drained_host_is_switched_off_and_on_and_no_send_fails(lab: &mut Lab) {
    share_a_secret(lab);
    let drain = ["rocketmq-agent", "host", "drain", "vm2", "--yes", "--keep", "--for", "1h", "-m", "more memory"];
    let file = lab.vm("vm1").read(FILE);
    apply(lab.vm("vm1"), &strict(&file));
    lab.until_ready();
    let refused = lab.vm("vm1").exec(&drain);
    assert!(!refused.status.success() && vm::text(&refused).contains("--accept-outage"), "{refused:?}");
    apply(lab.vm("vm1"), &file);
    lab.until_ready();
    let sender = Sender::start_with_defaults(lab, "Kept", "drained", RATE);
    sender.until_acknowledged(2 * RATE as usize);
    let said = lab.vm("vm1").ok(&drain);
    assert!(said.contains("no change of the cluster file can be committed"), "{said}");
    assert!(said.contains("vm2 stays drained") && said.contains("vm2 can be switched off"), "{said}");
    let (_, said) = lab.get("vm2", "/readyz?verbose").unwrap();
    assert!(said.contains("its host is drained (more memory)"), "{said}");
    lab.vm("vm2").power_off();
    sender.until_acknowledged(20 * RATE as usize);
    lab.vm("vm2").boot();
    let said = lab.vm("vm1").ok(&["rocketmq-agent", "host", "undrain", "vm2", "--yes"]);
    assert!(said.contains("vm2 serves again"), "{said}");
    lab.until_ready();
    let group = ["broker-a", GROUP].into_iter().find(|group| lab.master_of(group) == "vm2").unwrap();
    sender.until_acknowledged_by(group, RATE as usize);
    let acknowledged = sender.stop_all_acknowledged();
    lab.receive_all("Kept", "Drained", &acknowledged);
    all_logs_agree(lab);
}
