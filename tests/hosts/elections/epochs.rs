//! Tests elections whose epochs a broker does not list, or the controllers do not count.

use crate::{
    aged::past::warm_up,
    commit_logs::{GROUPS, all_logs_agree},
    failover::{all_is_well, until_both_have_two_copies},
    lab::Lab,
    operations::ok,
    real::{LONG, until},
    workload::Workload,
};
use rocketmq_agent::rocketmq::remoting::Controller;
use rocketmq_agent_domain::vocabulary::Role;
use std::time::{Duration, Instant};

pub const STORE: &str = "/var/lib/rocketmq/controller/store";

/// Lets the controllers forget the elections that happen meanwhile. That stands in for the loss of a leader that had
/// counted elections twice.
fn forgetting(lab: &Lab, meanwhile: impl FnOnce()) {
    let on_all = |script: &str| lab.vms.iter().for_each(|vm| drop(vm.ok(&["sh", "-c", script])));
    on_all(&format!("rm -rf /var/tmp/older && cp -a {STORE} /var/tmp/older"));
    meanwhile();
    on_all("systemctl stop rocketmq-agent rocketmq-controller");
    on_all(&format!("rm -r {STORE}/* && cp -a /var/tmp/older/. {STORE}"));
    on_all("systemctl start --no-block rocketmq-controller rocketmq-agent");
}

pub fn leader(lab: &Lab) -> Option<Controller> {
    let all: Vec<_> = lab.vms.iter().map(|vm| (vm.address, 9879).into()).collect();
    lab.wait(Controller::leader(&lab.client, &all, Duration::from_secs(10))).ok()
}

/// Moves the masters of both groups to these hosts, as `mqadmin electMaster` does.
pub fn elect(lab: &Lab, hosts: [&str; 2]) {
    let leader = leader(lab).unwrap();
    for (group, host) in GROUPS.into_iter().zip(hosts).filter(|(group, host)| lab.master_of(group) != *host) {
        let id = lab.instance(host, group).unwrap().broker_id.unwrap();
        lab.wait(leader.elect("DefaultCluster", group, id)).unwrap();
    }
    until(LONG, "they are the masters", || GROUPS.map(|group| lab.master_of(group)) == hosts);
    until_both_have_two_copies(lab);
}

/// The former master may have delivered its first messages before it replicated them.
pub fn an_election_in_a_quiet_group_moves_consumers_back(lab: &mut Lab) {
    elect(lab, ["vm1", "vm1"]);
    GROUPS.iter().for_each(|group| drop(warm_up(lab, group)));
    elect(lab, ["vm2", "vm2"]);
    for heir in ["vm1", "vm2"] {
        let last = || lab.wait(lab.broker(heir, GROUPS[0]).epochs()).unwrap().0.pop();
        let rewinds = || lab.host(heir).journal("rocketmq-agent", 10_000).matches("back to the fork").count();
        let before = (last(), rewinds());
        elect(lab, [heir, heir]);
        until(LONG, "both groups move their consumers back", || rewinds() >= before.1 + 2);
        assert!(heir == "vm1" || last() == before.0, "the broker lists this election");
    }
}

/// One group loses its master, whose heir ignores the election. The other one's master may not drop its lost slave.
pub fn members_that_ignore_the_controllers_serve_again_without_a_person(lab: &mut Lab) {
    elect(lab, ["vm1", "vm2"]);
    forgetting(lab, || [["vm2", "vm1"], ["vm1", "vm2"]].into_iter().for_each(|hosts| elect(lab, hosts)));
    until_both_have_two_copies(lab);
    let mut clients = Workload::start(lab, "deadlock");
    let (before, began) = (GROUPS.map(|group| lab.pid("vm2", group)), Instant::now());
    lab.vm("vm1").vanish();
    for (group, pid) in GROUPS.into_iter().zip(before) {
        clients.until_acknowledged_by(group, 100);
        println!("  clients send to {group} after {:.0?}", began.elapsed());
        assert_ne!(lab.pid("vm2", group), pid, "{group} needed no restart");
    }
    lab.vm("vm1").boot();
    all_is_well(lab, clients);
    all_logs_agree(lab);
}

/// Starts a slave that must not copy its master's epochs. `start` waits with it, and says why.
pub fn slave_waits_for_its_master(lab: &Lab, host: &str, group: &str) {
    let said = crate::vm::text(&lab.host(host).exec(&["timeout", "30", "rocketmq-agent", "start", group]));
    assert!(said.contains("has seen more elections"), "{said}");
    assert_eq!(lab.instance(host, group).unwrap().pid, None);
}

/// It still takes sends, so a person chooses the time.
pub fn a_master_whose_epoch_the_controllers_lack_says_what_to_type(lab: &mut Lab) {
    let (mut clients, group) = (Workload::start(lab, "epochs"), GROUPS[0]);
    let (master, slave) = (lab.master_of(group), lab.in_role(group, Role::Slave)[0]);
    let restart = format!("restart {group} --now");
    let epoch = || lab.wait(lab.broker(master, group).epochs()).ok().and_then(|it| Some(it.0.last()?.epoch));
    ok(lab.host(slave), &format!("stop {group} --now"));
    until(LONG, "it is alone", || lab.instance(master, group).is_ok_and(|it| it.access.copies == Some(1)));
    forgetting(lab, || {
        let before = epoch();
        ok(lab.host(master), &restart);
        until(LONG, "it is elected again", || epoch() > before);
        clients.until_acknowledged_by(group, 100);
    });
    slave_waits_for_its_master(lab, slave, group);
    let says = |host, id| lab.instance(host, group).is_ok_and(|it| it.reasons.iter().any(|it| it.id.as_str() == id));
    until(LONG, "the group is stuck", || says(master, "epoch-ahead") && says(slave, "waits-for-election"));
    let advice = crate::vm::text(&lab.host(master).exec(&["rocketmq-agent", "explain"]));
    assert!(advice.lines().any(|it| it.starts_with("Next:") && it.contains(&restart)), "{advice}");
    ok(lab.host(master), &restart);
    all_is_well(lab, clients);
    all_logs_agree(lab);
}
