//! Tests the upgrade of a running cluster to another RocketMQ release.

use crate::{
    by_hand::run,
    lab::{LONG, Lab, Sender, until, zip},
    rollout::{NEXT, ORDER, follow, is_moving, with_file},
};
use std::{fs, os::unix::net::UnixListener, path::Path, process::Command, thread};

const UNREADABLE: &str = "waiting timer or POP messages, which RocketMQ 4.9.4 cannot read";

pub fn what_is_to_know_before_another_release_is_said_on_the_way_there_and_back(lab: &mut Lab) {
    let old = lab.cluster_file().display().to_string();
    let new = lab.dir.join("next.toml");
    fs::write(&new, next(lab)).unwrap();
    let new = new.display().to_string();
    let against = |file: &str, other: &str| {
        let output = lab.agents[0].run(&["check", file, "--against", other]);
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    let there = against(&new, &old);
    assert!(
        there.contains("RocketMQ 4.9.4 to 5.5.1: NameServers go first, then each slave before its master"),
        "{there}"
    );
    let back = against(&old, &new);
    for words in ["4.9.4 is older than 5.5.1: test it with a copy", "4.x cannot read timer messages"] {
        assert!(back.contains(words), "{back}");
    }
}

pub fn an_upgrade_under_load_fails_no_send_and_keeps_the_messages(lab: &mut Lab) {
    lab.create_topic("Upgraded");
    let sender = Sender::start_with_defaults(lab, "Upgraded", "upgraded", 50);
    with_file(lab, &next(lab));
    let installed = |lab: &Lab| ["vm1", "vm2"].iter().all(|host| lab.folder(host, "dist").join(NEXT).is_dir());
    let moved = follow(lab, |hosts| {
        let moving = hosts.iter().flat_map(|host| &host.instances).any(is_moving);
        assert!(!moving || installed(lab), "the release is there before anything is stopped for it");
    });
    assert_eq!(moved, ORDER);
    let running = format!("V{}", NEXT.replace('.', "_"));
    for host in ["vm1", "vm2"] {
        for it in lab.report(host).unwrap().instances.iter().filter(|it| it.role.is_broker()) {
            assert_eq!(it.version.as_deref(), Some(running.as_str()), "{it:?}");
        }
    }
    sender.until_acknowledged(20);
    let acknowledged = sender.stop_all_acknowledged();
    println!("  sends during the upgrade: {}, all acknowledged", acknowledged.len());
    // The old client must receive everything, from the first message sent to the old release on.
    lab.receive_all("Upgraded", "GU", &acknowledged);
}

/// Returns the cluster file with the new release.
fn next(lab: &Lab) -> String {
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    let (old, new) = (lab.version, NEXT);
    let text = text.replace(&format!("version = \"{old}\""), &format!("version = \"{new}\""));
    let text = text.replace(&zip(old).display().to_string(), &zip(new).display().to_string());
    format!("[rollout]\nrestart = \"auto\"\n{text}")
}

/// No host installs a release without a broker jar. Without the other jars, one slave or one NameServer stops, until the
/// previous release returns. With a canary, the NameServers go back too, although their stage was confirmed.
pub fn a_release_that_does_not_run_brings_the_one_of_before_back(lab: &mut Lab) {
    lab.create_topic("Kept");
    let before = lab.pids();
    let sender = Sender::start_with_defaults(lab, "Kept", "broken", 50);
    let (file, canary) = (|| run(lab, "vm1", &["config", "show"]).1, ["--canary", "broker-b", "--observe", "5s"]);
    let first = file();
    for (jar, how, said) in [
        ("rocketmq-broker", &[][..], "is not a RocketMQ distribution"),
        ("rocketmq-store", &[], "broker-a on vm2 does not run with the new release"),
        ("commons-cli", &canary, "namesrv on vm1 does not run with the new release"),
        ("rocketmq-store", &canary, "broker-b on vm1 does not run with the new release"),
    ] {
        let (broken, left_out) = (lab.dir.join(format!("without-{jar}")), format!("*/{jar}-*.jar"));
        let unzip =
            Command::new("unzip").arg("-qo").arg(zip("5.5.1")).args(["-x", &left_out, "-d"]).arg(&broken).status();
        assert!(unzip.unwrap().success());
        let release = fs::read_dir(&broken).unwrap().next().unwrap().unwrap().path();
        let upgrade = ["upgrade", "5.5.1", "--source", release.to_str().unwrap(), "--yes"];
        let (ok, words) = run(lab, "vm1", &[&upgrade, how].concat());
        assert!(
            !ok && words.contains(said) && words.contains("all hosts roll back to the previous release"),
            "{words}"
        );
        assert!(words.contains("runs the previous release again"), "{words}");
        for it in ["vm1", "vm2"].into_iter().flat_map(|host| lab.report(host).unwrap().instances) {
            assert!(it.pid.is_some() && !it.restart_pending, "the command ends when all are back: {it:?}");
        }
        assert_eq!(file(), first);
    }
    for (host, name) in [("vm1", "broker-a"), ("vm2", "broker-b")] {
        assert_eq!(lab.pid(host, name), before[&format!("{host}/{name}")], "no master was restarted");
    }
    lab.receive_all("Kept", "Broken", &sender.stop_all_acknowledged());
}

/// Breaks the next connection to a control socket, as an agent does that restarts.
fn drop_one_request(socket: &Path) {
    let aside = socket.with_extension("aside");
    fs::rename(socket, &aside).unwrap();
    let listener = UnixListener::bind(socket).unwrap();
    listener.set_nonblocking(true).unwrap();
    until(LONG, "the command asks its agent", || listener.accept().is_ok());
    fs::rename(aside, socket).unwrap();
}

pub fn a_release_that_one_group_has_tried_comes_to_all_and_stays(lab: &mut Lab) {
    let sender = Sender::start_with_defaults(lab, "Kept", "stays", 50);
    let source = zip("5.5.1").display().to_string();
    let how = ["upgrade", "5.5.1", "--source", &source, "--canary", "broker-b", "--observe", "60s", "--yes"];
    let run_by = |name: &str, version: &str| {
        let is_of = |host| lab.instance(host, name).is_ok_and(|it| it.version.as_deref() == Some(version));
        is_of("vm1") && is_of("vm2")
    };
    let has_new_jars = |host| {
        let pid = lab.instance(host, "namesrv").ok().and_then(|it| it.pid);
        pid.and_then(|pid| fs::read_to_string(format!("/proc/{pid}/cmdline")).ok())
            .is_some_and(|it| it.contains("5.5.1"))
    };
    let agents = &lab.agents;
    let output = thread::scope(|scope| {
        let upgrade = scope.spawn(|| agents[0].run(&how));
        until(LONG, "the NameServers run the new release, and no broker does", || {
            has_new_jars("vm1") && has_new_jars("vm2") && run_by("broker-b", "V5_5_0") && run_by("broker-a", "V5_5_0")
        });
        until(LONG, "one group runs the new release, and the other the old one", || {
            run_by("broker-b", "V5_5_1") && run_by("broker-a", "V5_5_0")
        });
        drop_one_request(&agents[0].config.with_file_name("control.sock"));
        // A person ends this trial early. The others end by themselves.
        assert!(agents[1].run(&["upgrade", "--commit"]).status.success());
        upgrade.join().unwrap()
    });
    let said = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && said.matches("the new release stays").count() == 3, "{output:?}");
    assert!(run_by("broker-a", "V5_5_1") && run_by("broker-b", "V5_5_1"));
    let file = String::from_utf8(lab.agents[0].run(&["config", "show"]).stdout).unwrap();
    assert!(!file.contains("[[group]]") && file.matches("version = ").count() == 1, "{file}");
    lab.until_ready();
    lab.receive_all("Kept", "Stays", &sender.stop_all_acknowledged());
}

/// The command, a trial that ends and a person all want 4.9.4 back, which would never deliver the timer messages.
pub fn a_store_with_timer_messages_does_not_go_back_to_4_x(lab: &mut Lab) {
    lab.create_topic("Timed");
    let (agent, source) = (&lab.agents[0], zip("5.5.1").display().to_string());
    let output = thread::scope(|scope| {
        let upgrade = scope.spawn(|| agent.run(&["upgrade", "5.5.1", "--source", &source, "--yes"]));
        until(LONG, "the upgrade begins", || lab.instance("vm2", "broker-b").is_ok_and(|it| it.restart_pending));
        follow(lab, |_| {});
        lab.warm_up("Timed");
        lab.send_with("Timed", "timed", 8, "TIMER_DELAY_SEC=3600");
        assert!(agent.run(&["stop", "broker-b", "--now"]).status.success());
        upgrade.join().unwrap()
    });
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && said.contains(UNREADABLE), "{output:?}");
    assert!(run(lab, "vm1", &["start", "broker-b"]).0);
    lab.until_ready();
    for back in [["rollback", "1", "--yes"], ["upgrade", "4.9.4", "--yes"]] {
        let (ok, said) = run(lab, "vm1", &back);
        assert!(!ok && said.contains(UNREADABLE), "{said}");
    }
    // While the roll-out is paused, the file can go back and forth without a restart.
    let newer = lab.dir.join("newer.toml").display().to_string();
    fs::copy(lab.agents[0].config.with_file_name("cluster.toml"), &newer).unwrap();
    let trial = ["apply", &newer, "--confirm-within", "10s", "--yes", "-m", "again"];
    for command in [&["pause", "-m", "look"][..], &["rollback", "1", "--yes", "--leave-unread"], &trial] {
        let (ok, said) = run(lab, "vm1", command);
        assert!(ok, "{said}");
    }
    until(LONG, "the trial ends, and the release stays", || run(lab, "vm1", &["history"]).1.contains("but it stays"));
    assert_eq!(lab.report("vm1").unwrap().rocketmq.to_string(), "5.5.1");
}

/// The pause stands for the minutes between the commit and a broker's turn.
pub fn late_timer_messages_stop_the_way_back_until_they_are_given_up(lab: &mut Lab) {
    let ok = |command: &[&str]| {
        let (ok, said) = run(lab, "vm1", command);
        assert!(ok, "{said}");
    };
    let all = || ["vm1", "vm2"].into_iter().filter_map(|host| lab.report(host).ok()).flat_map(|it| it.instances);
    let has_gone_back = || all().any(|it| it.version.as_deref() == Some("V4_9_4"));
    let older = lab.dir.join("older.toml").display().to_string();
    let file = fs::read_to_string(lab.agents[0].config.with_file_name("cluster.toml")).unwrap();
    fs::write(&older, file.replace("5.5.1", "4.9.4")).unwrap();
    lab.create_topic("Timed");
    lab.warm_up("Timed");
    ok(&["pause", "-m", "look"]);
    ok(&["apply", &older, "--yes", "-m", "back"]);
    lab.send_with("Timed", "timed", 16, "TIMER_DELAY_SEC=3600");
    ok(&["resume"]);
    until(LONG, "the NameServers are back, and all brokers wait", || {
        assert!(!has_gone_back());
        let waits = all().filter_map(|it| it.rollout).map(|it| it.waits.map(|cause| cause.id == "unsafe-downgrade"));
        waits.eq([Some(true); 4])
    });
    ok(&["status"]);
    ok(&["pause", "-m", "look"]);
    ok(&["rollback", "1", "--yes"]);
    ok(&["apply", &older, "--yes", "--leave-unread", "-m", "anyway"]);
    ok(&["resume"]);
    until(LONG, "a broker goes back", has_gone_back);
}
