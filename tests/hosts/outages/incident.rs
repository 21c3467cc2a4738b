//! Tests what an operator needs in an incident, with the rights that systemd gives the agent.

use crate::{
    lab::Lab,
    one_file::share_a_secret,
    real::{
        LONG, poll, root,
        runner::{Suite, claims},
        until,
    },
    vm::{self, Vm},
};
use std::fs;

pub fn suites() -> Vec<Suite<Lab>> {
    use crate::{bring_up, incident};
    vec![Suite {
        name: "incident",
        lab: one_group,
        claims: claims![Lab:
            incident::a_master_and_its_slave_come_up,
            incident::the_documented_program_moves_an_address_with_its_master,
            incident::the_archive_of_all_hosts_has_a_thread_dump_of_a_broker_that_hangs,
            bring_up::stopping_the_hosts_leaves_no_abort_file,
        ],
    }]
}

fn one_group() -> Lab {
    let lab = Lab::of_the_readme("5.5.0", "2m-2s-async");
    let file = fs::read_to_string(lab.cluster_file()).unwrap().replace("[rocketmq]", "groups = 1\n[rocketmq]");
    fs::write(lab.cluster_file(), file.replace("[namesrv]\n", "[namesrv]\nhosts = [\"vm1\"]\n")).unwrap();
    lab
}

pub fn a_master_and_its_slave_come_up(lab: &mut Lab) {
    lab.vms.iter_mut().for_each(Vm::own_network);
    lab.install_everywhere();
    share_a_secret(lab);
}

/// Returns a block of the manual's section about moving an address.
fn documented(language: &str) -> String {
    let page = fs::read_to_string(root().join("docs/operate/notify.md")).unwrap();
    let section = page.split_once("### Move an address").unwrap().1;
    let block = section.split_once(&format!("```{language}\n")).unwrap().1.split_once("```").unwrap().0;
    block.lines().map(|line| format!("{}\n", line.trim_start())).collect()
}

/// Stands in for arping, which the hosts lack. It opens the same kind of socket, and notes that it could.
const ARPING: &str = "#!/usr/bin/perl\nsocket(my $s, 17, 2, 0) or die $!; open(my $f, '>', '/var/tmp/announced');\n";

fn until_only_on(lab: &Lab, host: &str) {
    poll(LONG, &format!("only {host} has the address, and has announced it"), || {
        let has = lab.vms.iter().filter(|vm| vm.ok(&["ip", "address", "show", "eth0"]).contains("192.0.2.10/24"));
        let has: Vec<&str> = has.map(|vm| vm.name).collect();
        if has == [host] && lab.host(host).path("var/tmp/announced").exists() {
            Ok(())
        } else {
            Err(format!("{has:?}"))
        }
    });
}

pub fn the_documented_program_moves_an_address_with_its_master(lab: &mut Lab) {
    for vm in &lab.vms {
        vm.write_program("usr/local/bin/move-address", &documented("sh"));
        vm.write_program("usr/bin/arping", ARPING);
        vm.write_secret("etc/rocketmq-agent/notify.toml", &documented("toml"));
        let refused = vm.exec(&["rocketmq-agent", "notify"]);
        assert!(!refused.status.success() && vm::text(&refused).contains("lacks CAP_NET_ADMIN"), "{refused:?}");
        fs::create_dir_all(vm.path("etc/systemd/system/rocketmq-agent.service.d")).unwrap();
        vm.write("etc/systemd/system/rocketmq-agent.service.d/override.conf", &documented("ini"));
        vm.ok(&["systemctl", "daemon-reload"]);
        vm.ok(&["systemctl", "restart", "rocketmq-agent"]);
    }
    lab.until_ready();
    for vm in &lab.vms {
        assert_eq!(vm.ok(&["rocketmq-agent", "notify"]), "receiver 1 accepted the message\n");
    }
    until_only_on(lab, "vm1");
    lab.vms[0].ok(&["rocketmq-agent", "group", "switchover", "broker-a", "--yes"]);
    until_only_on(lab, "vm2");
    lab.until_ready();
}

/// A broker without file descriptors runs on, and answers on no new connection.
pub fn the_archive_of_all_hosts_has_a_thread_dump_of_a_broker_that_hangs(lab: &mut Lab) {
    let (vm1, vm2, pid) = (&lab.vms[0], &lab.vms[1], lab.pid("vm2", "broker-a"));
    let prlimit = |words: &str| {
        vm2.ok(&["sh", "-c", &format!("setpriv --reuid 3000 --regid 3000 --clear-groups prlimit --pid {pid} {words}")])
    };
    let before = prlimit("--nofile --noheadings --output SOFT");
    prlimit("--nofile=3:");
    vm2.ok(&["systemctl", "restart", "rocketmq-agent"]);
    until(LONG, "the broker does not answer", || {
        let broker = lab.cluster("vm1").ok().and_then(|it| it.instance("broker-a", &"vm2".parse().ok()?).cloned());
        broker.is_some_and(|it| it.reasons.iter().any(|cause| cause.id == "not-answering" || cause.id == "hangs"))
    });
    vm1.ok(&["rocketmq-agent", "support", "--all-hosts", "--output", "/root/all.tar.gz"]);
    prlimit(&format!("--nofile={}:", before.trim()));
    let names = vm1.ok(&["tar", "tzf", "/root/all.tar.gz"]);
    let dumps: Vec<&str> = names.lines().filter(|name| name.ends_with("thread-dump.txt")).collect();
    assert!(matches!(dumps[..], [name] if name.contains("/hosts/vm2/") && name.contains("/broker-a/")), "{names}");
    let dump = vm1.ok(&["tar", "xzf", "/root/all.tar.gz", "--to-stdout", dumps[0]]);
    assert!(dump.contains("Full thread dump") && dump.contains("org.apache.rocketmq.store"), "{dump}");
    lab.until_ready();
    assert_eq!(lab.pid("vm2", "broker-a"), pid);
}
