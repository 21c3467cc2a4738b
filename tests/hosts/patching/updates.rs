//! Tests what updates of the system do to running JVMs.

use crate::{
    lab::Lab,
    members::{never, runs_as_master},
    one_file::{FILE, apply},
    real::{LONG, poll, until},
    vm::Vm,
};
use std::time::Duration;

const GROUP: &str = "broker-a";
const JDK: &str = "/usr/lib/jvm/java-17-openjdk-amd64";

/// Moves the JDK as an update of an rpm does.
fn move_jdk(vm: &Vm, from: &str, to: &str) {
    vm.ok(&["sh", "-c", &format!("cp -a {from} {to} && rm -r {from} && ln -sfn {to}/bin/java /usr/bin/java")]);
}

pub fn a_broker_finds_a_moved_jdk_after_a_crash_and_after_a_boot(lab: &mut Lab) {
    let (moved, pid) = (format!("{JDK}.1"), lab.pid("vm1", GROUP));
    move_jdk(lab.host("vm1"), JDK, &moved);
    lab.host("vm1").signal(pid, "KILL");
    until(LONG, "the master is back", || lab.instance("vm1", GROUP).is_ok_and(|it| it.answers && it.pid != Some(pid)));
    println!("{}", lab.until_reason("vm1", "namesrv", "java-replaced"));
    lab.until_ready();
    assert!(lab.instance("vm1", GROUP).unwrap().warnings.iter().all(|it| it.id != "java-replaced"));

    lab.host("vm1").ok(&["systemctl", "disable", "--now", "rocketmq-agent"]);
    lab.vm("vm1").reboot();
    until(LONG, "the master starts without its agent", || runs_as_master(lab, "vm1", GROUP));

    let vm = lab.host("vm1");
    vm.write(&format!("{moved}/release"), &vm.read(&format!("{moved}/release")).replace("=\"17.", "=\"21."));
    vm.exec(&["systemctl", "restart", "--no-block", "rocketmq-namesrv"]);
    until(LONG, "no other major version starts", || vm.property("rocketmq-namesrv", "ExecMainStatus") == "69");
    vm.write(&format!("{moved}/release"), &vm.read(&format!("{moved}/release")).replace("=\"21.", "=\"17."));
    vm.ok(&["sh", "-c", &format!("cp -a {moved} {JDK} && ln -sfn {JDK}/bin/java /usr/bin/java")]);
    vm.ok(&["systemctl", "enable", "--now", "rocketmq-agent"]);
    lab.until_ready();
}

fn replace_libc(vm: &Vm) {
    vm.ok(&["sh", "-c", "cd /usr/lib/x86_64-linux-gnu && cp -a libc.so.6 new && mv new libc.so.6"]);
}

pub fn a_replaced_libc_is_named_and_restarts_instances_only_with_the_key(lab: &mut Lab) {
    let (vm, before) = (lab.host("vm2"), lab.pids());
    replace_libc(vm);
    assert!(lab.until_reason("vm2", GROUP, "java-replaced").contains("libc.so.6"));
    never(Duration::from_secs(130), "an instance restarts", || lab.pids() != before);
    apply(vm, &vm.read(FILE).replace("[rollout]\n", "[rollout]\nafter_updates = true\n"));
    poll(3 * LONG, "only the instances of vm2 have restarted", || {
        let now = lab.pids();
        let is_right =
            |(name, pid): (&String, &u32)| now.get(name).is_some_and(|it| (it == pid) == name.starts_with("vm1"));
        before.iter().all(is_right).then_some(()).ok_or(format!("{now:?}"))
    });
    lab.until_ready();
    assert!(lab.instance("vm2", GROUP).unwrap().warnings.iter().all(|it| it.id != "java-replaced"));
}

/// Unattended upgrades run it with `-r a`. Without the package's rule, it restarts every instance at once.
pub fn needrestart_restarts_no_instance_after_an_update_of_libc(lab: &mut Lab) {
    let vm = lab.host("vm1");
    let pids = || ["namesrv", "broker-a", "broker-b"].map(|it| vm.property(&format!("rocketmq-{it}"), "MainPID"));
    let before = pids();
    let survivors = || {
        vm.ok(&["needrestart", "-l", "-r", "a"]);
        pids().iter().filter(|it| before.contains(it)).count()
    };
    replace_libc(vm);
    assert_eq!(survivors(), 3);
    vm.ok(&["rm", "/etc/needrestart/conf.d/rocketmq-agent.conf"]);
    assert_eq!(survivors(), 0);
    lab.until_ready();
}
