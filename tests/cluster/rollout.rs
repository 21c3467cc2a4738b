//! Tests the roll-out of a changed cluster file under load: one instance at a time, in order, without losing
//! acknowledged messages.

use crate::lab::{LONG, Lab, Sender, kill_9, poll, until};
use rocketmq_agent::rocketmq::remoting::{Broker, OutgoingMessage};
use rocketmq_agent_domain::{
    health::{
        report::{HostReport, InstanceReport},
        turn::{Phase, Verb},
    },
    rocketmq::online::PERMISSION,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    time::{Duration, Instant},
};

/// Time limit for six turns. A broker's turn includes draining, restarting and getting its group back in sync.
const ROLL_OUT: Duration = Duration::from_secs(15 * 60);
/// The release after that of the lab.
pub const NEXT: &str = "5.5.1";

pub const ORDER: [&str; 6] =
    ["vm1/namesrv", "vm2/namesrv", "vm2/broker-a", "vm1/broker-a", "vm1/broker-b", "vm2/broker-b"];

/// Replaces the cluster file of all hosts at the same time.
pub fn with_file(lab: &Lab, text: &str) {
    let next = lab.cluster_file().with_extension("next");
    fs::write(&next, text).unwrap();
    let before = lab.report("vm1").unwrap().cluster_file;
    fs::rename(next, lab.cluster_file()).unwrap();
    until(LONG, "all agents have the new file", || {
        let digests = reports(lab).unwrap_or_default().into_iter().map(|it| it.cluster_file).collect::<BTreeSet<_>>();
        digests.len() == 1 && !digests.contains(&before)
    });
}

fn reports(lab: &Lab) -> Option<Vec<HostReport>> {
    lab.hosts.iter().map(|(host, _)| lab.report(host).ok()).collect()
}

/// Follows a roll-out until all hosts are ready and no restart is pending. Returns the instances in the order in which
/// their processes changed. Calls `seen` with the reports of each poll.
pub fn follow(lab: &Lab, mut seen: impl FnMut(&[HostReport])) -> Vec<String> {
    let began = Instant::now();
    let (mut pids, mut moved): (BTreeMap<String, u32>, Vec<String>) = Default::default();
    poll(ROLL_OUT, "the roll-out ends", || {
        let hosts = reports(lab).ok_or("an agent does not answer")?;
        let all = || hosts.iter().flat_map(|host| host.instances.iter().map(move |it| (&host.host, it)));
        for (host, it) in all() {
            let (name, Some(pid)) = (format!("{host}/{}", it.instance), it.pid) else { continue };
            if pids.insert(name.clone(), pid).is_some_and(|before| before != pid) {
                println!("  {:>3} s: {name} was restarted", began.elapsed().as_secs());
                moved.push(name);
            }
        }
        let down: BTreeSet<String> = all()
            .filter(|(_, it)| it.pid.is_none() || is_moving(it))
            .map(|(host, it)| format!("{host}/{}", it.instance))
            .collect();
        assert!(down.len() <= 1, "two at once: {down:?}");
        seen(&hosts);
        if all().all(|(_, it)| !it.restart_pending && it.rollout.is_none()) && hosts.iter().all(|host| host.ready) {
            return Ok(moved.clone());
        }
        Err(format!("so far {moved:?}: {:?}", waits(&hosts)))
    })
}

/// Whether the instance is in its own turn. A master that is only drained for its slave is not.
pub fn is_moving(it: &InstanceReport) -> bool {
    it.rollout.as_ref().is_some_and(|turn| turn.verb != Verb::Lend && turn.phase.is_in_flight())
}

fn waits(hosts: &[HostReport]) -> Vec<String> {
    let all = hosts.iter().flat_map(|host| host.instances.iter().map(move |it| (host, it)));
    all.filter_map(|(host, it)| Some(format!("{}/{}: {:?}", host.host, it.instance, it.rollout.as_ref()?))).collect()
}

/// Returns the phase of an instance's own turn, or of what it does for its slave.
fn phase(lab: &Lab, host: &str, name: &str, verb: Verb) -> Option<Phase> {
    Some(lab.instance(host, name).ok()?.rollout.filter(|turn| turn.verb == verb)?.phase)
}

fn permission(lab: &Lab, broker: &Broker) -> String {
    lab.wait(broker.config()).ok().and_then(|mut config| config.remove(PERMISSION)).unwrap_or_default()
}

pub fn hosts_with_different_files_move_nothing_and_say_why(lab: &mut Lab) {
    let text = fs::read_to_string(lab.cluster_file()).unwrap().replace("\"128M\"", "\"136M\"");
    let other = lab.dir.join("other.toml");
    fs::write(&other, fs::read_to_string(lab.cluster_file()).unwrap()).unwrap();
    let before = lab.pids();
    // vm2 keeps the old file.
    let config = lab.agent("vm2").config.clone();
    let settings = fs::read_to_string(&config).unwrap();
    let own = lab.cluster_file().display().to_string();
    fs::write(&config, settings.replace(&own, &other.display().to_string())).unwrap();
    let agent = lab.agent("vm2");
    agent.kill_9();
    agent.start();
    lab.until_ready();
    fs::write(lab.cluster_file(), format!("[rollout]\nrestart = \"auto\"\n{text}")).unwrap();
    let said = poll(LONG, "it says what it waits for", || {
        let turn = lab.instance("vm1", "namesrv")?.rollout.ok_or("no turn")?;
        turn.waits.filter(|it| it.id == "other-file").map(|it| it.what).ok_or("something else".to_owned())
    });
    assert_eq!(said, "vm2 has a different cluster.toml");
    let status = String::from_utf8(lab.agents[0].run(&["status"]).stdout).unwrap();
    assert!(status.contains("waits for its turn") && status.contains(said.as_str()), "{status}");
    assert_eq!(lab.pids(), before);
    // Give vm2 the same file again.
    fs::write(&config, settings).unwrap();
    let agent = lab.agent("vm2");
    agent.kill_9();
    agent.start();
    assert_eq!(follow(lab, |_| {}), ORDER[..2]);
}

/// Returns a cluster file with which the agents restart instances themselves.
pub fn in_turn(text: &str) -> String {
    let rollout = if text.contains("[rollout]") { "" } else { "[rollout]\nrestart = \"auto\"\n" };
    format!("{rollout}{text}")
}

/// Two turns in place of six, for `make test`.
pub fn a_change_of_one_group_restarts_slave_then_master_and_fails_no_send(lab: &mut Lab) {
    const KEY: &str = "sendMessageThreadPoolNums";
    lab.create_topic("Turns");
    let sender = Sender::start_with_defaults(lab, "Turns", "turns", 20);
    let groups = format!(
        "[[group]]\nname = 'broker-a'\nhosts = ['vm1', 'vm2']\nconfig = {{ {KEY} = 5 }}\n\
         [[group]]\nname = 'broker-b'\nhosts = ['vm2', 'vm1']\n"
    );
    with_file(lab, &(in_turn(&fs::read_to_string(lab.cluster_file()).unwrap()) + &groups));
    assert_eq!(follow(lab, |_| {}), ORDER[2..4]);
    for host in ["vm1", "vm2"] {
        let config = lab.wait(lab.broker(host, "broker-a").config()).unwrap();
        assert_eq!([&config[KEY], &config[PERMISSION]], ["5", "6"], "{host}");
    }
    sender.until_acknowledged(20);
    lab.receive_all("Turns", "TurnReader", &sender.stop_all_acknowledged());
}

/// The release changes too, in the same restarts.
pub fn a_changed_file_is_rolled_out_in_order_under_load_and_nothing_is_lost(lab: &mut Lab) {
    lab.create_topic("Rolled");
    let sender = Sender::start_with_defaults(lab, "Rolled", "rolled", 50);
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    let text = ["128M", "136M"].iter().fold(text, |text, heap| text.replace(&format!("\"{heap}\""), "\"144M\""));
    let text = text.replace("\"256M\"", "\"264M\"").replace(lab.version, NEXT);
    let text = in_turn(&text);
    // Change a key in broker.conf too. The difference to the running broker must not block its turn.
    with_file(lab, &text.replace("[broker.config]\n", "[broker.config]\nsendMessageThreadPoolNums = 3\n"));
    let mut lent = BTreeSet::new();
    let moved = follow(lab, |hosts| {
        for (host, it) in hosts.iter().flat_map(|host| host.instances.iter().map(move |it| (&host.host, it))) {
            assert_ne!(it.sync_lowered, Some(true), "a slave that restarts in its turn is not gone");
            if it.rollout.as_ref().is_some_and(|turn| (turn.verb, turn.phase) == (Verb::Lend, Phase::Drained)) {
                assert!(it.reasons.iter().all(|cause| cause.id != "read-only"), "{it:?}");
                lent.insert(format!("{host}/{}", it.instance));
            }
        }
    });
    assert_eq!(moved, ORDER);
    for host in ["vm1", "vm2"] {
        let report = lab.report(host).unwrap();
        assert!(report.instances.iter().all(|it| !it.role.is_broker() || it.version.as_deref() == Some("V5_5_1")));
    }
    assert_eq!(lent.iter().map(String::as_str).collect::<Vec<_>>(), ["vm1/broker-a", "vm2/broker-b"]);
    sender.until_acknowledged(20);
    let lines = fs::read_to_string(lab.dir.join("rolled.log")).unwrap();
    let mut kinds: BTreeMap<&str, usize> = BTreeMap::new();
    for line in lines.lines() {
        *kinds.entry(line.split(' ').next().unwrap_or_default()).or_default() += 1;
    }
    println!("  sends during the roll-out: {kinds:?}");
    let acknowledged = sender.stop_all_acknowledged();
    lab.receive_all("Rolled", "GR", &acknowledged);
    for (host, name) in [("vm1", "broker-a"), ("vm2", "broker-b")] {
        assert_eq!(permission(lab, &lab.broker(host, name)), "6");
    }
}

pub fn a_lost_partner_ends_a_drain_and_a_restarted_agent_resumes_it(lab: &mut Lab) {
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    let (a, b) = (lab.broker("vm1", "broker-a"), lab.broker("vm2", "broker-b"));
    let masters = |lab: &Lab| [lab.pid("vm1", "broker-a"), lab.pid("vm2", "broker-b")];
    let before = masters(lab);
    lab.create_topic("Late");
    with_file(lab, &in_turn(&text).replace("\"256M\"", "\"272M\""));
    let restart_agent = |lab: &mut Lab, host: &str| {
        let agent = lab.agent(host);
        agent.kill_9();
        agent.start();
    };
    let lends = |lab: &Lab, host: &str, name: &str| {
        until(ROLL_OUT, "it is drained for its slave", || phase(lab, host, name, Verb::Lend) == Some(Phase::Drained));
    };
    lends(lab, "vm1", "broker-a");
    restart_agent(lab, "vm1");
    let drains = |lab: &Lab, host: &str, name: &str, broker: &Broker| {
        until(ROLL_OUT, "it drains", || {
            // Without a client that ignores the routes, the master's own drain would end at once.
            let _ = lab.wait(broker.send(OutgoingMessage::new("Late", 0, "late")));
            phase(lab, host, name, Verb::Renew) == Some(Phase::Draining)
        });
        until(LONG, "its permission is taken", || permission(lab, broker) == "4");
    };
    drains(lab, "vm1", "broker-a", &a);
    assert!(lab.instance("vm1", "broker-a").unwrap().is_ready(), "that it drains is no fault");
    kill_9(lab.pid("vm2", "broker-a"));
    until(LONG, "it has its permission back", || permission(lab, &a) == "6");
    let said = poll(LONG, "it says who it waits for", || {
        let turn = lab.instance("vm1", "broker-a")?.rollout.ok_or("no turn")?;
        turn.waits.filter(|it| it.id == "not-ready").map(|it| it.what).ok_or("something else".to_owned())
    });
    println!("  {said}");
    assert!(masters(lab) == before, "no master was stopped");
    until(ROLL_OUT, "the next slave waits for its master", || {
        phase(lab, "vm1", "broker-b", Verb::Renew) == Some(Phase::MasterDrains)
    });
    restart_agent(lab, "vm1");
    lends(lab, "vm2", "broker-b");
    drains(lab, "vm2", "broker-b", &b);
    restart_agent(lab, "vm2");
    follow(lab, |_| {});
    assert!(masters(lab).iter().all(|pid| !before.contains(pid)), "both masters have restarted in the end");
    for broker in [a, b] {
        assert_eq!(permission(lab, &broker), "6");
    }
    assert!(!lab.dir.join("vm2/state/rollout.json").exists());
}
