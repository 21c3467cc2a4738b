//! Tests a second cluster on the hosts of the first one, with its own agents, folders, units and ports. Whatever happens to
//! one of them, the JVMs and messages of the other one stay as they are.

use crate::{
    joining,
    lab::{Lab, next_package},
    real::{
        LONG, RunningCluster, Sender, poll,
        runner::{Suite, claims},
    },
    several,
    vm::Vm,
};
use std::fs;

const AGENT: &str = "rocketmq-agent@orders";
const FILE: &str = "etc/rocketmq-agent@orders/cluster.toml";
/// `init` moves every port by this much beside another cluster.
const OFFSET: u16 = 100;

pub fn suite() -> Suite<Lab> {
    Suite {
        name: "two-clusters",
        lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]),
        claims: claims![Lab:
            joining::init_and_join_bring_up_four_brokers_in_sync,
            several::a_second_cluster_comes_up_beside_the_first_one,
            several::a_third_cluster_on_taken_ports_is_refused_before_it_starts_anything,
            several::an_upgrade_restarts_both_agents_and_no_broker,
            several::a_removed_package_stops_both_agents_and_a_new_one_finds_both_again,
            several::a_booted_host_starts_the_brokers_of_both_clusters,
            several::the_first_cluster_is_removed_and_the_second_one_runs_on,
            several::a_named_cluster_is_given_up_and_leaves_only_its_stores,
        ],
    }
}

/// Returns the second cluster as its clients see it.
fn orders(lab: &Lab) -> RunningCluster {
    let dir = lab.dir.join("orders");
    fs::create_dir_all(&dir).unwrap();
    let hosts = lab.vms.iter().map(|vm| (vm.name, (vm.address, 9877 + OFFSET).into())).collect();
    let namesrvs = lab.vms.iter().map(|vm| (vm.address, 9876 + OFFSET).into()).collect();
    RunningCluster::new(lab.version, dir, hosts, namesrvs)
}

/// One command on each host. `init` finds free ports.
pub fn a_second_cluster_comes_up_beside_the_first_one(lab: &mut Lab) {
    let before = lab.pids();
    let hosts = lab.vms.iter().map(|vm| format!("--host {}={}", vm.name, vm.address)).collect::<Vec<_>>().join(" ");
    let (vm1, vm2) = (&lab.vms[0], &lab.vms[1]);
    let release = format!("--release /opt/rocketmq.zip --version {}", lab.version);
    let said = vm1.ok(&["sh", "-c", &format!("rocketmq-agent --cluster orders init {hosts} {release}")]);
    let small = |text: String, key: &str, heap| text.replacen(key, &format!("{key}heap = \"{heap}\"\n"), 1);
    let file = small(small(vm1.read(FILE), "[namesrv]\n", "128M"), "[broker]\n", "256M");
    vm1.write(FILE, &file);
    let line = said.lines().skip_while(|line| *line != "run this on vm2 within an hour:").nth(1).expect(&said);
    assert!(line.contains("rocketmq-agent --cluster orders join "), "{line}");
    vm2.ok(&["sh", "-c", line]);

    let orders = orders(lab);
    orders.until_ready();
    for vm in &lab.vms {
        let status = vm.ok(&["rocketmq-agent", "--cluster", "orders", "status"]);
        assert!(status.lines().next().unwrap().contains(": ready"), "{status}");
        assert_eq!(vm.property("rocketmq_orders-broker-a", "Slice"), "rocketmq_orders.slice");
        assert_eq!(vm.property("rocketmq-broker-a", "Slice"), "rocketmq.slice");
        let verified = vm.ok(&["systemd-analyze", "verify", "--man=no", "rocketmq-agent@orders.service"]);
        assert!(!verified.contains("rocketmq"), "{verified}");
    }
    assert_eq!((lab.pids(), orders.pids().len()), (before, 6));
    lab.until_ready();
}

/// The first cluster already has what these want.
pub fn a_third_cluster_on_taken_ports_is_refused_before_it_starts_anything(lab: &mut Lab) {
    let vm = &lab.vms[0];
    vm.ok(&["mkdir", "/etc/rocketmq-agent@copy"]);
    let file = vm.read("etc/rocketmq-agent/cluster.toml");
    vm.write("etc/rocketmq-agent@copy/cluster.toml", &file);
    let refused = |why: &str| {
        let started = vm.exec(&["systemctl", "start", "rocketmq-agent@copy"]);
        let said = vm.journal("rocketmq-agent@copy", 20);
        assert!(!started.status.success() && said.contains(why), "{said}");
    };
    refused("base_dir /var/lib/rocketmq belongs to rocketmq-agent.service, another cluster of this host");
    let moved = file.replacen("[cluster]\n", "[cluster]\nbase_dir = \"/var/lib/copy\"\n", 1);
    vm.write("etc/rocketmq-agent@copy/cluster.toml", &moved);
    refused("port 9877 of the agent belongs to the agent of rocketmq-agent.service, another cluster of this host");
    assert!(!vm.path("var/lib/copy").exists());
    vm.ok(&["rm", "-r", "/etc/rocketmq-agent@copy"]);
}

pub fn an_upgrade_restarts_both_agents_and_no_broker(lab: &mut Lab) {
    let orders = orders(lab);
    let before = (lab.pids(), orders.pids());
    for vm in &lab.vms {
        let agents = || [AGENT, "rocketmq-agent"].map(|unit| vm.property(unit, "MainPID"));
        let old = agents();
        vm.copy_in(&next_package(), "root/next.deb");
        vm.ok(&["dpkg", "-i", "/root/next.deb"]);
        let new = agents();
        assert!(old.iter().zip(&new).all(|(old, new)| old != new && new != "0"), "{old:?} {new:?}");
    }
    lab.until_ready();
    orders.until_ready();
    assert_eq!((lab.pids(), orders.pids()), before);
}

pub fn a_removed_package_stops_both_agents_and_a_new_one_finds_both_again(lab: &mut Lab) {
    let orders = orders(lab);
    let before = (lab.pids(), orders.pids());
    let vm = &lab.vms[1];
    vm.ok(&["dpkg", "--remove", "rocketmq-agent"]);
    for unit in [AGENT, "rocketmq-agent"] {
        assert_eq!(vm.property(unit, "ActiveState"), "inactive", "{unit}");
    }
    vm.ok(&["dpkg", "-i", "/root/next.deb"]);
    vm.ok(&["systemctl", "start", AGENT, "rocketmq-agent"]);
    for unit in [AGENT, "rocketmq-agent"] {
        assert_eq!(vm.property(unit, "UnitFileState"), "enabled", "{unit}");
    }
    lab.until_ready();
    orders.until_ready();
    assert_eq!((lab.pids(), orders.pids()), before);
}

/// At a boot, systemd starts the brokers of both, and each one waits for a permit of its own cluster.
pub fn a_booted_host_starts_the_brokers_of_both_clusters(lab: &mut Lab) {
    lab.vm("vm1").reboot();
    lab.until_ready();
    orders(lab).until_ready();
    let vm = &lab.vms[0];
    for agent in [AGENT, "rocketmq-agent"] {
        vm.ok(&["test", "-e", &format!("/run/{agent}/admission/broker-a.permit")]);
    }
    assert_eq!(vm.property("rocketmq-admission@orders:broker-a", "Result"), "success");
}

/// The first cluster's names are the shorter ones: whatever it takes too much would be the other one's.
pub fn the_first_cluster_is_removed_and_the_second_one_runs_on(lab: &mut Lab) {
    let orders = orders(lab);
    orders.create_topic("Kept");
    let sender = Sender::start_with_defaults(&orders, "Kept", "beside", 50);
    let before = orders.pids();
    for vm in &lab.vms {
        vm.ok(&["rocketmq-agent", "remove", "--force"]);
        is_removed(vm, "rocketmq-agent");
        assert!(!vm.path("etc/systemd/system/rocketmq-broker-a.service").exists());
        assert!(vm.path("etc/systemd/system/rocketmq_orders-broker-a.service").exists());
        assert!(vm.path("etc/systemd/system/rocketmq_orders.slice").exists());
    }
    let acknowledged = sender.stop_all_acknowledged();
    orders.until_ready();
    assert_eq!(orders.pids(), before);
    orders.receive_all("Kept", "AfterTheEnd", &acknowledged);
}

/// Each agent becomes the command that removes it, for its own cluster.
pub fn a_named_cluster_is_given_up_and_leaves_only_its_stores(lab: &mut Lab) {
    lab.vms[0].ok(&["rocketmq-agent", "--cluster", "orders", "cluster", "destroy", "--yes", "-m", "moved away"]);
    for vm in &lab.vms {
        is_removed(vm, AGENT);
        assert!(!vm.path("etc/systemd/system/rocketmq_orders-broker-a.service").exists());
        assert!(!vm.path("var/lib/rocketmq-agent@orders/ledger").exists());
        assert!(vm.path("var/lib/rocketmq-agent/ledger").exists());
        for base in ["rocketmq_orders", "rocketmq"] {
            assert!(vm.path(&format!("var/lib/{base}/broker-a/store/commitlog")).exists(), "{base}");
        }
    }
}

fn is_removed(vm: &Vm, agent: &str) {
    poll(LONG, &format!("{agent} of {} has removed itself", vm.name), || {
        let found = ["ActiveState", "UnitFileState"].map(|name| vm.property(agent, name));
        if found == ["inactive", "disabled"] { Ok(()) } else { Err(format!("{found:?}")) }
    });
}
