//! Tests new and emptied members in the mode `dledger`. `RELEASE=COMMIT` runs the claims on a released package.

use crate::{
    addresses, bring_up,
    lab::Lab,
    losses_elected,
    one_file::share_a_secret,
    operations::ok,
    real::{
        LONG, Sender,
        runner::{Suite, claims},
        until,
    },
    vm::{DATA, Vm},
    voters,
};
use rocketmq_agent::rocketmq::remoting::{Broker, NameServer};
use rocketmq_agent_domain::{admission::finding::UNKNOWN_TO_MEMBER, vocabulary::Role};
use std::fs;

const GROUP: &str = "broker-a";

fn lab() -> Lab {
    let lab = Lab::with_defaults("4.9.4", "dledger", &["vm1", "vm2", "vm3"]).of_chosen_release();
    lab.edited(|file| file.replace("\"256M\"", "\"512M\"")).with_roll_outs()
}

pub fn suites() -> Vec<Suite<Lab>> {
    vec![Suite {
        name: "losses-dledger",
        lab,
        claims: claims![Lab:
            losses_elected::the_package_and_one_file_bring_up_a_group_that_elects_its_master,
            addresses::dledger_starts_nothing_at_new_addresses_until_all_hosts_move,
            voters::a_lost_host_of_a_quiet_group_is_replaced_without_a_restart_by_hand,
            voters::an_emptied_member_elects_nobody_who_lacks_messages,
            voters::a_lost_host_is_replaced_and_its_successor_counts_once_it_replicates,
            losses_elected::a_dledger_group_whose_hosts_lose_their_power_serves_again,
            bring_up::stopping_the_hosts_leaves_no_abort_file,
        ],
    }]
}

/// Two members acknowledge messages. Then one of them is off, the other is emptied, and the third one returns.
pub fn an_emptied_member_elects_nobody_who_lacks_messages(lab: &mut Lab) {
    share_a_secret(lab);
    lab.warm_up("Kept");
    let master = lab.master_of(GROUP);
    let [behind, emptied] = lab.in_role(GROUP, Role::Slave)[..] else { panic!("two slaves") };
    ok(lab.host(behind), &format!("stop {GROUP} --now"));
    let sent = lab.send_with("Kept", "on-two", 50, "kind=plain");
    for host in [master, emptied] {
        ok(lab.host(host), &format!("stop {GROUP} --now"));
    }
    for entry in fs::read_dir(lab.host(emptied).path(&format!("{DATA}/{GROUP}/store"))).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }.unwrap();
    }
    let starts = [behind, emptied].map(|host| lab.host(host).begin(&["rocketmq-agent", "start", GROUP]));
    until(LONG, "the third one answers", || lab.instance(behind, GROUP).is_ok_and(|it| it.answers));
    lab.until_reason(emptied, GROUP, "waits-for-members");
    ok(lab.host(master), &format!("start {GROUP}"));
    lab.until_ready();
    starts.into_iter().for_each(|mut it| drop(it.wait()));
    lab.receive_all("Kept", "Whole", &sent);
}

/// Asks RocketMQ itself, because the report of the member's own agent can be older than that of the master's.
fn has_joined(lab: &Lab, host: &str) -> bool {
    let address = format!("{}:10911", lab.host(host).address);
    let lists_it = |vm: &Vm| {
        let info = lab.wait(NameServer::new(&lab.client, format!("{}:9876", vm.address), LONG).cluster_info());
        info.is_ok_and(|it| it.groups.values().any(|group| group.addresses.values().any(|it| *it == address)))
    };
    let runtime = || lab.wait(Broker::new(&lab.client, address.clone(), LONG).runtime_info());
    lab.vms.iter().filter(|vm| vm.is_on()).any(lists_it) || runtime().is_ok_and(|it| it.commit_log_max_offset > Some(0))
}

pub fn a_lost_host_is_replaced_and_its_successor_counts_once_it_replicates(lab: &mut Lab) {
    share_a_secret(lab);
    let sender = Sender::start_with_defaults(lab, "Kept", "replaced", 20);
    let lost = lab.vms[2].name;
    lab.vm(lost).power_off();
    lab.lose(lost);
    let copies = |lab: &Lab| lab.instance(lab.master_of(GROUP), GROUP).ok().and_then(|it| it.access.copies);
    until(LONG, "two members serve", || copies(lab) == Some(2) && lab.in_role(GROUP, Role::Slave).len() == 1);
    let said = ok(lab.host("vm1"), &format!("host replace {lost} vm5 --address 10.77.0.5 --yes --accept-loss"));
    println!("{said}");
    assert!(said.contains("takes no sends meanwhile"), "{said}");
    let invited = ok(lab.host("vm1"), "invite vm5");
    lab.another("vm5").ok(&["sh", "-c", invited.lines().next().unwrap()]);
    until(LONG * 2, "the new member replicates", || {
        let counts =
            ["vm1", "vm2"].iter().any(|host| lab.instance(host, GROUP).is_ok_and(|it| it.access.copies == Some(3)));
        assert!(!counts || has_joined(lab, "vm5"), "it counts too early");
        counts && lab.instance("vm5", GROUP).is_ok_and(|it| it.role != Role::Member)
    });
    lab.has_namesrv("vm5");
    lab.until_ready();
    sender.until_acknowledged(20);
    let (all, sent) = (sender.acknowledged().1, sender.stop());
    println!("  {} of {all} sends were acknowledged", sent.len());
    lab.receive_all("Kept", "AfterTheLoss", &sent);
    lab.vms.retain(|vm| vm.name != lost);
}

pub fn a_lost_host_of_a_quiet_group_is_replaced_without_a_restart_by_hand(lab: &mut Lab) {
    share_a_secret(lab);
    lab.warm_up("Kept");
    let sent = lab.send_with("Kept", "quiet", 1000, "kind=plain");
    lab.vm("vm3").power_off();
    lab.lose("vm3");
    until(LONG, "two members serve", || [Role::Master, Role::Slave].map(|it| lab.in_role(GROUP, it).len()) == [1, 1]);
    until(LONG, "both are ready", || {
        ["vm1", "vm2"].iter().all(|it| lab.instance(it, GROUP).is_ok_and(|it| it.is_ready()))
    });
    ok(lab.host("vm1"), "host replace vm3 vm4 --address 10.77.0.4 --yes --accept-loss");
    ok(lab.host("vm1"), "pause -m election");
    let invited = ok(lab.host("vm1"), "invite vm4");
    lab.another("vm4").ok(&["sh", "-c", invited.lines().next().unwrap()]);
    lab.has_namesrv("vm4");
    let slave = lab.in_role(GROUP, Role::Slave)[0];
    until(LONG, "the new member runs or waits", || {
        lab.instance("vm4", GROUP).is_ok_and(|it| it.answers || it.reasons.iter().any(|it| UNKNOWN_TO_MEMBER.is(it)))
    });
    // In a quiet group, the member that restarts first can win the election, which is the harder case.
    let has_won = (0..3).any(|_| {
        ok(lab.host(slave), &format!("restart {GROUP} --now"));
        lab.master_of(GROUP) == slave
    });
    println!("  the restarted member leads: {has_won}");
    ok(lab.host("vm1"), "resume");
    until(2 * LONG, "all three members know each other", || {
        ["vm1", "vm2", "vm4"]
            .iter()
            .all(|host| lab.instance(host, GROUP).is_ok_and(|it| it.is_ready() && !it.restart_pending))
    });
    lab.until_ready();
    lab.receive_all("Kept", "AfterTheLoss", &sent);
    lab.vms.retain(|vm| vm.name != "vm3");
}
