//! Tests slaves that stand in for lost masters (`broker.acting`).

use crate::{
    lab::Lab,
    one_file::{apply, share_a_secret},
    power::RATE,
    real::{LONG, NO_TIMERS, Sender, poll},
};
use rocketmq_agent::rocketmq::remoting::NameServer;
use std::{fs, time::Duration, time::Instant};

const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the cluster file with acting slaves.
fn acting(lab: &Lab) -> String {
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    let text = text.replacen("[broker]\n", "[broker]\nacting = true\n", 1);
    text.replace(NO_TIMERS, "") + "[rollout]\nrestart = \"auto\"\n"
}

/// A NameServer takes its part of the change without a restart.
pub fn acting_slaves_are_rolled_out_and_no_send_fails(lab: &mut Lab) {
    share_a_secret(lab);
    let before = lab.pids();
    let sender = Sender::start(lab, "Kept", "acting", RATE);
    sender.until_acknowledged(RATE as usize);
    apply(&lab.vms[0], &acting(lab));
    poll(LONG * 3, "all brokers run with acting slaves", || {
        let now = lab.pids();
        let stayed: Vec<_> = before.iter().filter(|(name, pid)| now.get(*name) == Some(pid)).map(|it| it.0).collect();
        if stayed.iter().all(|name| name.ends_with("namesrv")) { Ok(()) } else { Err(format!("{stayed:?}")) }
    });
    lab.until_ready();
    let sent = sender.stop_all_acknowledged();
    lab.receive_all("Kept", "Acting", &sent);
    let namesrvs = |pids: std::collections::BTreeMap<String, u32>| -> Vec<_> {
        pids.into_iter().filter(|(name, _)| name.ends_with("namesrv")).collect()
    };
    assert_eq!(namesrvs(lab.pids()), namesrvs(before));
}

pub fn a_slave_stands_in_for_a_lost_master_until_it_is_back(lab: &mut Lab) {
    let group = "broker-b";
    let (master, slave) = ("vm2", lab.vm("vm1").address.to_string());
    assert_eq!(lab.master_of(group), master);
    let sender = Sender::start_with_defaults(lab, "Kept", "lost-acting", RATE);
    sender.until_acknowledged(2 * RATE as usize);
    let began = Instant::now();
    lab.vm(master).power_off();
    let namesrv = NameServer::new(&lab.client, format!("{slave}:9876"), TIMEOUT);
    poll(LONG, "the route names the slave as the master", || {
        let route = lab.wait(namesrv.route_info("Kept")).map_err(|error| error.to_string())?.unwrap_or_default();
        let at = route.groups.iter().find(|it| it.broker_name == group).and_then(|it| it.addresses.get(&0)).cloned();
        let perm = route.queues.iter().find(|it| it.broker_name == group).map(|it| it.perm);
        if at.as_ref().is_some_and(|at| at.starts_with(&slave)) && perm.is_some_and(|perm| !perm.is_writeable()) {
            Ok(())
        } else {
            Err(format!("{at:?} {perm:?}"))
        }
    });
    println!("  the slave stood in after {:.1} s", began.elapsed().as_secs_f64());
    // The master on the other host has no slave either, and goes on alone.
    sender.until_acknowledged(20 * RATE as usize);
    let (acknowledged, all) = sender.acknowledged();
    println!("  {} of {all} sends failed", all - acknowledged.len());
    lab.vm(master).boot();
    lab.until_ready();
    assert_eq!(lab.master_of(group), master);
    sender.until_acknowledged_by(group, RATE as usize);
    let sent = sender.stop();
    lab.receive_all("Kept", "LostActing", &sent);
}

pub fn a_killed_master_with_an_acting_slave_registers_again(lab: &mut Lab) {
    for (host, group) in [("vm1", "broker-a"), ("vm2", "broker-b")] {
        let pid = lab.pid(host, group);
        lab.vm(host).signal(pid, "KILL");
        poll(LONG, "another process runs", || {
            if lab.pid(host, group) == pid { Err("not yet".to_owned()) } else { Ok(()) }
        });
    }
    lab.until_ready();
}
