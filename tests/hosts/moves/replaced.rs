//! Tests the replacement of a host that is lost for good.

use crate::{
    commit_logs::{GROUPS, Log, first_difference, logs_agree},
    lab::Lab,
    one_file::{FILE, SECRET, apply, apply_with, generation, share_a_secret, until_works_from},
    power::RATE,
    real::{DATA_KEY, LONG, Sender, poll, until, zip},
    vm::{self, DATA, Vm},
};
use rocketmq_agent_domain::{health::finding::SENDS_HELD, vocabulary::Role};
use std::{
    fs::File,
    time::{Duration, SystemTime},
};

/// Follows docs/operate/replace.md: the new host gets the files of another one.
pub fn bring_up_vm3(lab: &mut Lab) {
    let (file, secret, release) = (lab.vm("vm1").read(FILE), lab.vm("vm1").read(SECRET), zip(lab.version));
    let vm3 = lab.another("vm3");
    vm3.copy_in(&release, "opt/rocketmq.zip");
    vm3.write(FILE, &file);
    vm3.write_secret(SECRET, &secret);
    vm3.ok(&["systemctl", "enable", "--now", "rocketmq-agent"]);
    lab.until_ready();
}

/// The first host's slaves have everything that the lost masters had. The new host must receive all of it.
pub fn no_message_is_hidden_when_a_lost_host_is_replaced(lab: &mut Lab) {
    share_a_secret(lab);
    let sender = Sender::start(lab, "Kept", "replaced", 200);
    sender.until_acknowledged(2000);
    let acknowledged = sender.stop();
    lab.vm("vm2").kill_all();
    lab.lose("vm2");

    let file = lab.vm("vm1").read(FILE);
    let edited = file.replace("name = \"vm2\"\naddress = \"10.77.0.2\"", "name = \"vm3\"\naddress = \"10.77.0.3\"");
    let refused = apply_with(lab.vm("vm1"), &edited, &[]);
    let said = vm::text(&refused);
    assert!(!refused.status.success() && said.contains("rocketmq-agent host replace vm2 NEW"), "{said}");

    let replace =
        ["rocketmq-agent", "host", "replace", "vm2", "vm3", "--address", "10.77.0.3", "--yes", "--accept-loss"];
    let said = lab.vm("vm1").ok(&replace);
    assert!(said.contains("broker-b: vm1 is its master"), "{said}");
    assert_eq!(lab.vm("vm1").read(FILE), edited);
    bring_up_vm3(lab);
    lab.has_namesrv("vm3");
    assert_eq!(lab.master_of("broker-b"), "vm1");
    let (journal, full) = (lab.vm("vm1").journal("rocketmq-agent", 200), SENDS_HELD.with(&[]).what);
    assert!(!journal.contains(full.as_str()), "a promotion is no full disk");
    lab.receive_all("Kept", "AfterTheLoss", &acknowledged);
    for group in GROUPS {
        let [master, slave] = ["vm1", "vm3"].map(|host| Log::new(lab, host, group));
        assert_eq!(slave.start(), master.start(), "{group}: the new slave has its master's whole history");
        let end = lab.instance("vm3", group).unwrap().max_offset.unwrap();
        let difference = first_difference([&master, &slave], master.start().unwrap(), end);
        assert_eq!(difference.unwrap(), None, "{group}");
    }
}

/// The returning host does not know about the change, and its units start at boot without the agent. The config host
/// that informs it has restarted since, and knows earlier hosts only from its documents.
pub fn a_replaced_host_that_returns_starts_no_second_master(lab: &mut Lab) {
    const BROKERS: [&str; 2] = ["broker-a", "broker-b"];
    lab.vm("vm1").ok(&["systemctl", "restart", "rocketmq-agent"]);
    lab.until_ready();
    let old = lab.vm("vm2");
    std::fs::remove_file(old.path("etc/systemd/system/multi-user.target.wants/rocketmq-agent.service")).unwrap();
    old.boot();
    for broker in BROKERS {
        poll(LONG, &format!("{broker} of vm2 is told that it has lost its place"), || {
            let said = old.journal(&format!("rocketmq-admission@{broker}"), 20);
            if said.contains(&format!("vm1 has taken over {broker}")) { Ok(()) } else { Err(said) }
        });
        assert_eq!(old.property(&format!("rocketmq-{broker}"), "MainPID"), "0", "{broker} runs on vm2");
    }
    old.ok(&["systemctl", "enable", "--now", "rocketmq-agent"]);
    poll(LONG, "no broker of vm2 waits for its start, nor starts at the next boot", || {
        let state = |broker| {
            let unit = format!("rocketmq-{broker}");
            format!("{} {}", old.property(&unit, "ActiveState"), old.property(&unit, "UnitFileState"))
        };
        let states = BROKERS.map(state);
        if states.iter().all(|state| state == "inactive disabled") { Ok(()) } else { Err(states.join(", ")) }
    });
    was_no_rival(old);
    old.power_off();
    lab.until_ready();
    assert_eq!(lab.master_of("broker-b"), "vm1");
}

fn was_no_rival(old: &Vm) {
    for group in GROUPS {
        let has = |note: &str| old.path(&format!("{DATA}/{group}/notes/{note}.json")).exists();
        until(LONG, "its log is compared with the master's", || has("compared"));
        assert!(!has("rewind-held"), "{group}");
    }
}

/// The undo procedure in docs/operate/replace.md: the replaced host returns with its old stores.
pub fn a_running_host_hands_its_place_to_an_earlier_one_and_no_message_is_lost(lab: &mut Lab) {
    lab.vm("vm2").boot();
    let sender = Sender::start_with_defaults(lab, "Kept", "handed-over", 200);
    sender.until_acknowledged(2000);
    let said =
        lab.vm("vm3").ok(&["rocketmq-agent", "host", "replace", "vm1", "vm2", "--address", "10.77.0.2", "--yes"]);
    assert!(GROUPS.iter().all(|group| said.contains(&format!("{group}: vm3 is its master"))), "{said}");
    let old = lab.vm("vm1");
    poll(LONG, "no broker runs on vm1", || {
        let running = GROUPS.map(|group| old.property(&format!("rocketmq-{group}"), "MainPID"));
        if running == ["0", "0"] { Ok(()) } else { Err(running.join(", ")) }
    });
    was_no_rival(old);
    lab.lose("vm1");
    lab.is_back("vm2");
    lab.until_ready();
    let sent = sender.stop_with_retries();
    lab.receive_all_once("Kept", "handed-over", &sent);
    GROUPS.iter().for_each(|group| logs_agree(lab, group, ["vm3", "vm2"]));
}

pub fn a_slave_copies_all_messages_anew_and_keeps_its_earlier_store(lab: &mut Lab) {
    let [group, _] = GROUPS;
    let start = Log::new(lab, "vm3", group).start();
    let refused = vm::text(&lab.vm("vm3").exec(&["rocketmq-agent", "resync", group, "--yes"]));
    assert!(refused.contains("is not a slave on this host"), "{refused}");
    let said = lab.vm("vm2").ok(&["rocketmq-agent", "resync", group, "--yes"]);
    assert!(said.contains("will copy all messages from vm3 again"), "{said}");
    lab.until_reason("vm2", group, "store-set-aside");
    lab.until_ready();
    assert_eq!(Log::new(lab, "vm2", group).start(), start);
    logs_agree(lab, group, ["vm3", "vm2"]);
    let store = std::fs::read_dir(lab.vm("vm2").path(&format!("{DATA}/{group}/store"))).unwrap();
    let kept = store.map(|entry| entry.unwrap().path()).find(|it| it.to_string_lossy().contains("set-aside-")).unwrap();
    assert!(kept.join("commitlog").read_dir().unwrap().next().is_some());
}

/// With two hosts, both are needed for a majority.
pub fn a_person_lets_a_broker_start_where_too_few_config_hosts_answer(lab: &mut Lab) {
    let file = lab.vm("vm3").read(FILE);
    let edited = format!("{file}\n[sync]\nadmission = \"majority\"\n");
    let applied = apply_with(lab.vm("vm3"), &edited, &["--with", "vm2"]);
    assert!(applied.status.success(), "{}", vm::text(&applied));
    until_works_from(lab, &["vm2", "vm3"], generation(lab, "vm3"));
    ["vm2", "vm3"].iter().for_each(|host| lab.vm(host).power_off());
    lab.vm("vm3").boot();
    for group in GROUPS {
        lab.until_reason("vm3", group, "waits-for-majority");
    }
    let vm3 = lab.vm("vm3");
    // The command runs as long as the broker waits, hence the timeout.
    let other = ["timeout", "20", "rocketmq-agent", "start", "broker-a", "--accept-loss", "--yes"];
    let said = vm::text(&vm3.exec(&other));
    assert!(said.contains("is not waiting for its slave"), "{said}");
    vm3.exec(&["rocketmq-agent", "start", "broker-a", "broker-b", "--admit", "--yes"]);
    poll(LONG, "the brokers run", || {
        let running = GROUPS.map(|group| vm3.property(&format!("rocketmq-{group}"), "MainPID"));
        if running.contains(&"0".to_owned()) { Err(running.join(", ")) } else { Ok(()) }
    });
    lab.vm("vm2").boot();
    lab.until_ready();
}

/// The master has deleted the messages that the slave needs next, and so could never continue its replication.
pub fn a_slave_that_was_away_for_too_long_copies_all_messages_anew_by_itself(lab: &mut Lab) {
    share_a_secret(lab);
    let [group, _] = GROUPS;
    let (master, slave) = (lab.master_of(group), lab.in_role(group, Role::Slave)[0]);
    let file = lab.vm("vm1").read(FILE);
    let every_hour: Vec<String> = (0..24).map(|hour| format!("{hour:02}")).collect();
    let deletes = format!("{DATA_KEY}deleteWhen = \"{}\"\n", every_hour.join(";"));
    apply(lab.vm("vm1"), &file.replacen(DATA_KEY, &deletes, 1));
    lab.until_ready();

    let sender = Sender::start_sized(lab, "Kept", "beyond", RATE, 32 << 10);
    sender.until_acknowledged_by(group, RATE as usize);
    lab.vm(slave).kill_all();
    let (log, end) = (Log::new(lab, master, group), Log::new(lab, slave, group).files().last().unwrap().0);
    let has_more = || log.files().last().is_some_and(|(start, _)| *start > end + (4 << 20));
    until(LONG, "the master has several files more", has_more);
    sender.stop_with_retries();
    // Make the files look older than the retention time.
    let files = log.files();
    let (expired, kept) = files.split_at(files.len() - 3);
    for (_, file) in expired {
        let old = SystemTime::now() - Duration::from_secs(30 * 24 * 3600);
        File::options().write(true).open(file).unwrap().set_modified(old).unwrap();
    }
    // It deletes ten files at a time. A slave that returns in between begins with a file that is about to go.
    until(LONG, "the master deletes them", || log.start() == Some(kept[0].0));

    lab.vm(slave).boot();
    lab.until_reason(slave, group, "store-set-aside");
    lab.until_ready();
    assert_eq!(Log::new(lab, slave, group).start(), log.start());
    logs_agree(lab, group, [master, slave]);
    apply(lab.vm("vm1"), &file);
    lab.until_ready();
}
