//! Tests clusters that get more broker groups, and fewer again.

use crate::{
    by_hand::run,
    lab::{Agent, LONG, Lab, Sender, is_running, poll, until},
    rollout::with_file,
};
use std::{fs, process::Stdio};

const TOPIC: &str = "Growing";
const GROUP: &str = "broker-c";

pub fn a_new_group_gets_topics_and_messages_by_itself(lab: &mut Lab) {
    lab.create_topic(TOPIC);
    let sender = Sender::start_with_defaults(lab, TOPIC, "grows", 100);
    let (ok, said) = run(lab, "vm2", &["group", "add", "--yes", "-m", "more room"]);
    assert!(ok && said.contains("groups = 3"), "{said}");
    let master = lab.broker(lab.master_of(GROUP), GROUP);
    poll(LONG, "clients send to the new group", || match lab.wait(master.max_offset(TOPIC, 0)) {
        Ok(1..) => Ok(()),
        other => Err(format!("{other:?}")),
    });
    lab.until_ready();
    lab.receive_all(TOPIC, "Grown", &sender.stop_all_acknowledged());
}

pub fn an_interrupted_removal_is_taken_back_and_the_group_serves_again(lab: &mut Lab) {
    let master = lab.broker(lab.master_of(GROUP), GROUP);
    let has = |permission: &str| lab.wait(master.config()).is_ok_and(|it| it["brokerPermission"] == permission);
    let mut removes = lab.agents[0].command(&["group", "remove", GROUP, "--yes"]).spawn().unwrap();
    until(LONG, "the master is fenced", || has("4"));
    removes.kill().and_then(|()| removes.wait()).unwrap();
    let (ok, said) = run(lab, "vm2", &["group", "recommission", GROUP, "--yes"]);
    assert!(ok, "{said}");
    until(LONG, "the master accepts messages again", || has("6"));
    lab.until_ready();
}

pub fn a_group_is_removed_after_its_messages_were_read_and_no_send_fails(lab: &mut Lab) {
    let sender = Sender::start_with_defaults(lab, TOPIC, "shrinks", 100);
    sender.until_acknowledged(500);
    let mut removal = lab.agents[0].command(&["group", "remove", GROUP, "--yes", "-m", "less room"]);
    let mut removal = removal.stdout(Stdio::piped()).spawn().unwrap();
    lab.until_reason("vm1", GROUP, "group-leaves");
    let master = lab.broker(lab.master_of(GROUP), GROUP);
    // Three topics' worth of sends go elsewhere, and nothing stops while "Grown" has not read the rest.
    sender.until_acknowledged(6000);
    lab.wait(master.runtime_info()).unwrap();
    assert_eq!(removal.try_wait().unwrap(), None);
    lab.receive_all(TOPIC, "Grown", &sender.stop_all_acknowledged());
    until(LONG, "the removal ends", || removal.try_wait().unwrap().is_some());
    let output = removal.wait_with_output().unwrap();
    let (ok, said) = (output.status.success(), String::from_utf8_lossy(&output.stdout));
    println!("    {}", said.trim_end().replace('\n', "\n    "));
    assert!(ok && said.contains("unread messages of broker-c: ") && said.contains("is out of the cluster"), "{said}");
    until(LONG, "no host has the group any more", || {
        ["vm1", "vm2"].iter().all(|host| lab.instance(host, GROUP).is_err())
    });
    lab.until_ready();
}

/// One NameServer and one group, as the Kubernetes operator begins.
pub fn one_group() -> Lab {
    let lab = Lab::new(35, "4.9.4", "2m-2s-async", 2, "[rollout]\nrestart = \"auto\"\n");
    let text = fs::read_to_string(lab.cluster_file()).unwrap().replacen("[cluster]\n", "[cluster]\ngroups = 1\n", 1);
    fs::write(lab.cluster_file(), text.replacen("[namesrv]\n", "[namesrv]\nhosts = [\"vm1\"]\n", 1)).unwrap();
    lab
}

pub fn namesrvs_and_groups_are_doubled_and_the_first_group_keeps_its_store(lab: &mut Lab) {
    lab.start();
    lab.until_ready();
    lab.create_topic(TOPIC);
    let sender = Sender::start_with_defaults(lab, TOPIC, "scales", 20);
    sender.until_acknowledged(100);
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    with_file(lab, &text.replace("groups = 1", "groups = 2").replace("hosts = [\"vm1\"]\n", ""));
    poll(LONG, "both hosts have both groups", || {
        let all = ["vm1", "vm2"].iter().flat_map(|host| ["namesrv", "broker-a", "broker-b"].map(|name| (*host, name)));
        for (host, name) in all {
            let it = lab.instance(host, name)?;
            if !it.is_ready() || it.restart_pending {
                return Err(format!("{host} {it:?}"));
            }
        }
        Ok(())
    });
    lab.receive_all(TOPIC, "Scaled", &sender.stop_all_acknowledged());
}

/// The agents end by themselves. Their files are gone, and only the stores are left.
pub fn a_cluster_is_given_up_and_its_messages_stay(lab: &mut Lab) {
    let pids = lab.pids();
    let (ok, said) = run(lab, "vm1", &["cluster", "destroy", "--delete-data", "other", "--yes"]);
    assert!(!ok && said.contains("the cluster is called DefaultCluster"), "{said}");
    let (ok, said) = run(lab, "vm1", &["cluster", "destroy", "--yes", "-m", "moved to other hosts"]);
    assert!(ok && said.contains("vm1: the agent removes itself"), "{said}");
    lab.agents.iter_mut().for_each(Agent::until_ended);
    assert!(pids.values().all(|pid| !is_running(*pid)), "a JVM runs on");
    for host in ["vm1", "vm2"] {
        let home = lab.folder(host, "broker-a");
        assert!(home.join("store/commitlog").exists() && !home.join("conf").exists(), "{}", home.display());
        assert!(!lab.dir.join(host).join("state").exists() && !lab.folder(host, "dist").exists());
    }
}

/// Three hosts with a master each become two hosts with three masters.
pub fn a_host_is_removed_and_its_groups_live_on_without_a_failed_send(lab: &mut Lab) {
    lab.create_topic(TOPIC);
    let sender = Sender::start_with_defaults(lab, TOPIC, "fewer", 50);
    sender.until_acknowledged(200);
    let (ok, said) = run(lab, "vm1", &["host", "remove", "vm3", "--yes", "-m", "one host less"]);
    assert!(ok && said.contains("vm3 is out of the cluster"), "{said}");
    lab.leaves("vm3");
    lab.until_ready();
    for group in ["broker-a", "broker-b", GROUP] {
        assert_ne!(lab.master_of(group), "vm3");
        assert!(
            ["vm1", "vm2"].iter().all(|host| lab.instance(host, group).is_ok()),
            "{group} has a master and a slave"
        );
    }
    lab.receive_all(TOPIC, "Fewer", &sender.stop_all_acknowledged());
}
