//! Tests that the agent does not take a store or a queue that it cannot see for an empty one.

use crate::{
    aged::past::{GROUP, create, delete, delivers, is_acknowledged, queue, send, until_members_agree},
    bring_up, clones,
    commit_logs::{Log, logs_agree},
    drains, joining,
    lab::Lab,
    members::member,
    operations::{self, ok},
    patching::witness,
    real::{
        LONG,
        runner::{Suite, claims},
        until,
    },
    released, stores,
    two_faults::suite,
    unseen,
    vm::{DATA, Vm},
};

fn readme() -> Lab {
    Lab::of_the_readme("5.5.0", "2m-2s-sync").of_chosen_release()
}

pub fn suites() -> Vec<Suite<Lab>> {
    vec![
        suite!(
            "late-disk",
            readme(),
            stores::a_master_that_fills_no_queues_after_a_full_disk_says_what_to_type,
            unseen::a_tail_on_a_disk_that_mounts_late_is_delivered_again,
            operations::an_added_host_serves_although_its_join_is_killed_and_a_host_is_lost
        ),
        suite!(
            "unseen-witness",
            readme().with_roll_outs(),
            witness::a_host_joins_that_only_votes,
            drains::a_host_whose_agent_is_stopped_is_not_released_while_its_master_serves,
            clones::the_commands_of_clones_leave_the_originals_whole,
            unseen::a_tail_on_a_disk_that_mounts_late_is_delivered_again,
            clones::behind_nat_the_host_commits_and_its_clone_stops,
            witness::explain_names_the_way_to_go_on_without_a_majority,
        ),
        suite!(
            "lost-queue",
            readme(),
            unseen::a_deletion_before_a_restart_of_the_master_costs_no_question,
            unseen::a_lost_and_refilled_queue_costs_one_question_and_no_message,
            unseen::a_slave_keeps_a_queue_whose_folder_its_master_has_lost,
        ),
        suite!("mixed-pair", readme().of_release("eee5e6c2"), released::a_mixed_pair_commits_and_survives_a_power_loss),
    ]
}

pub fn a_tail_on_a_disk_that_mounts_late_is_delivered_again(lab: &mut Lab) {
    delivers_a_late_tail(lab, Vm::delay_disk, Vm::attach_disk);
}

pub fn a_tail_on_a_disk_that_fstab_lacks_is_delivered_again(lab: &mut Lab) {
    let detach = |vm: &mut Vm| vm.disk.move_to(vm.path("srv/disk"));
    delivers_a_late_tail(lab, detach, |vm| drop(vm.ok(&["mount", "--bind", "/srv/disk", &format!("/{DATA}")])));
}

fn delivers_a_late_tail(lab: &mut Lab, detach: fn(&mut Vm), attach: fn(&Vm)) {
    let sync = |vm: &Vm| drop(vm.ok(&["sync", "-f", &format!("/{DATA}")]));
    create(lab, GROUP, "Tail");
    let early = send(lab, GROUP, "Tail", "early", 20);
    sync(lab.host("vm1"));
    // The agent must not note how far the log has reached, or its master would wait for the tail.
    lab.host("vm1").ok(&["systemctl", "stop", "rocketmq-agent"]);
    let (master, tail) = (member(lab, "vm1", GROUP), Vec::from_iter((0..20).map(|number| format!("tail-{number}"))));
    tail.iter().for_each(|body| assert!(is_acknowledged(lab, &master, "Tail", body.clone()), "{body}"));
    sync(lab.host("vm2"));
    lab.vms[..2].iter_mut().for_each(Vm::power_off);
    Log::new(lab, "vm1", GROUP).cut(Log::new(lab, "vm2", GROUP).start_of_last(tail.len()));
    detach(lab.vm("vm2"));
    lab.vm("vm2").boot();
    until(LONG, "the agent answers without its disk", || lab.report("vm2").is_ok());
    lab.vm("vm1").boot();
    until(2 * LONG, "the master serves alone", || is_acknowledged(lab, &master, "Warm", "up".to_owned()));
    assert_eq!(lab.wait(master.max_offset("Tail", 0)).unwrap(), 20, "the master has lost the tail");
    let later = send(lab, GROUP, "Tail", "later", 30);
    attach(lab.host("vm2"));
    until(2 * LONG, "the tail is sent again", || {
        let reasons = lab.instance("vm2", GROUP).map(|it| it.reasons).unwrap_or_default();
        assert!(reasons.iter().all(|it| it.id != "diverged"), "{reasons:?}");
        lab.wait(master.max_offset("Tail", 0)).is_ok_and(|end| end >= 70)
    });
    lab.until_ready();
    lab.receive_all("Tail", "TailReader", &[early, tail, later].concat());
    logs_agree(lab, GROUP, ["vm1", "vm2"]);
}

fn stop(lab: &Lab, host: &str) {
    ok(lab.host(host), &format!("stop {GROUP} --now"));
    until(LONG, "the member has stopped", || lab.instance(host, GROUP).is_ok_and(|it| it.pid.is_none()));
}

fn has_doubt(lab: &Lab) -> bool {
    let members = ["vm1", "vm2"].into_iter().filter_map(|host| lab.instance(host, GROUP).ok());
    members.flat_map(|it| [it.reasons, it.warnings]).flatten().any(|it| it.id == "queues-in-doubt")
}

pub fn a_deletion_before_a_restart_of_the_master_costs_no_question(lab: &mut Lab) {
    let census = lab.host("vm1").path(&format!("{DATA}/{GROUP}/notes/census.json"));
    let is_counted = || {
        let census: serde_json::Value = serde_json::from_slice(&std::fs::read(&census).unwrap()).unwrap();
        census["topics"].get("Again").is_some()
    };
    create(lab, GROUP, "Again");
    send(lab, GROUP, "Again", "deleted", 20);
    // RocketMQ would rebuild a queue whose messages are the last ones of the log.
    send(lab, GROUP, "Warm", "later", 5);
    until(LONG, "the master's agent has counted the queue", is_counted);
    until_members_agree(lab, "Again");
    stop(lab, "vm2");
    delete(lab, "Again");
    create(lab, GROUP, "Again");
    until(LONG, "the master's agent has seen the deletion", || !is_counted());
    stop(lab, "vm1");
    ok(lab.host("vm1"), &format!("start {GROUP}"));
    ok(lab.host("vm2"), &format!("start {GROUP}"));
    until(2 * LONG, "the slave has dropped the queue", || {
        assert!(!has_doubt(lab), "the agent asks about a deletion that it has seen");
        queue(lab, "vm2", "Again").is_ok_and(|it| it.is_empty())
    });
    lab.until_ready();
    delivers(lab, "Again", "AgainReader", &send(lab, GROUP, "Again", "new", 5));
    until_members_agree(lab, "Again");
}

/// Lets a stopped master lose a queue, which its slave must keep. Returns its messages.
fn lose_queue(lab: &Lab, topic: &str) -> Vec<String> {
    create(lab, GROUP, topic);
    let (unread, vm1, slave) = (send(lab, GROUP, topic, "unread", 20), lab.host("vm1"), member(lab, "vm2", GROUP));
    // RocketMQ would rebuild a queue whose messages are the last ones of the log.
    send(lab, GROUP, "Warm", "later", 5);
    let kept = || lab.wait(slave.max_offset(topic, 0)).ok();
    until(LONG, "the slave has the queue", || kept() == Some(20));
    stop(lab, "vm1");
    vm1.ok(&["rm", "-r", &format!("/{DATA}/{GROUP}/store/consumequeue/{topic}")]);
    ok(vm1, &format!("start {GROUP}"));
    until(2 * LONG, "the agent doubts the queue", || {
        assert!(kept().is_none_or(|end| end == 20), "the slave's queue was deleted");
        has_doubt(lab)
    });
    unread
}

pub fn a_slave_keeps_a_queue_whose_folder_its_master_has_lost(lab: &mut Lab) {
    let (unread, vm1) = (lose_queue(lab, "Unread"), lab.host("vm1"));
    let advice = crate::vm::text(&vm1.exec(&["rocketmq-agent", "explain"]));
    assert!(advice.contains("switchover"), "{advice}");
    ok(vm1, &format!("group switchover {GROUP} --yes"));
    lab.until_ready();
    delivers(lab, "Unread", "UnreadReader", &unread);
}

pub fn a_lost_and_refilled_queue_costs_one_question_and_no_message(lab: &mut Lab) {
    let (lost, refill) = (lose_queue(lab, "Refilled"), send(lab, GROUP, "Refilled", "refill", 5));
    delivers(lab, "Refilled", "RefilledReader", &refill);
    until_members_agree(lab, "Refilled");
    lab.until_ready();
    let warnings = lab.instance("vm2", GROUP).unwrap().warnings;
    let questions =
        Vec::from_iter(warnings.iter().filter(|it| it.id == "messages-set-aside" || it.id == "queues-in-doubt"));
    let [question] = questions[..] else { panic!("{warnings:?}") };
    assert_eq!(queue(lab, "vm1", "Refilled").unwrap().len(), refill.len(), "nothing comes back unasked");
    lab.host("vm2").ok(&["sh", "-c", question.fix.split('`').nth(1).unwrap()]);
    lab.receive_all("Refilled", "RefilledReader", &lost);
    delivers(lab, "Refilled", "LateReader", &[refill, lost].concat());
}
