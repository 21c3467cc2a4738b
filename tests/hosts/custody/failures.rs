//! Tests adoptions that meet an obstacle. A control group with Docker's name, and its file, stand in for a container.

use super::{
    blog::{self, follow, has_backlog, owners, sh},
    journey::under_load,
};
use crate::{
    lab::Lab,
    one_file::FILE,
    operations::ok,
    real::{LONG, until},
};

const ADOPT: &str = "rocketmq-agent adopt";
const BROKEN: &str = "[group.master]\njava_options = [\"-XX:+NoSuchOption\"]\n";

fn apply(lab: &Lab, edit: impl FnOnce(String) -> String) {
    let vm1 = &lab.vms[0];
    vm1.write("root/next.toml", &edit(vm1.read(FILE)));
    ok(vm1, "apply /root/next.toml --yes -m edited");
    lab.until_ready();
}

pub fn a_link_and_a_container_that_restarts_are_refused_first(lab: &mut Lab) {
    let id = "c0ffee00".repeat(8);
    blog::start(lab, &format!("docker-{id}"));
    blog::watch(lab);
    let (vm1, vm2, folder) = (&lab.vms[0], &lab.vms[1], format!("/var/lib/docker/containers/{id}"));
    let policy =
        |name| vm1.write(&format!("{folder}/hostconfig.json"), &format!(r#"{{"RestartPolicy":{{"Name":"{name}"}}}}"#));
    vm1.ok(&["mkdir", "-p", &folder]);
    policy("always");
    sh(vm2, "touch /root/private; ln /root/private /data/store/link");
    let (pids, (has_begun, screen)) = (lab.pids(), follow(lab, ADOPT));
    assert!(
        !has_begun && screen.contains("docker update --restart=no c0ffee00c0ff") && screen.contains("/data/store/link")
    );
    assert!(lab.pids() == pids && lab.report("vm2").unwrap().config.hands_off.is_some());
    policy("no");
    sh(vm2, "rm /data/store/link");
}

pub fn a_broker_that_fails_under_the_agent_gets_its_files_back(lab: &mut Lab) {
    let group = "name = \"broker-a\"\nhosts = [\"vm1\", \"vm2\"]\n";
    apply(lab, |file| file.replacen(group, &format!("{group}{BROKEN}"), 1));
    let (vm1, (is_done, screen)) = (&lab.vms[0], follow(lab, ADOPT));
    let last = screen.lines().last().unwrap();
    assert!(!is_done && last.contains("NoSuchOption") && owners(vm1) == "0");
    let script = last.split('`').find(|it| it.starts_with("sh ")).unwrap();
    blog::run_script(vm1, script);
    assert!(!vm1.exec(&["sh", "-c", script]).status.success(), "a second call starts nothing");
    lab.until_ready();
    until(LONG, "its file has no fence", || !vm1.read("opt/rocketmq/conf/master.conf").contains("brokerPermission"));
    let (has_begun, screen) = follow(lab, "rocketmq-agent group switchover broker-a");
    assert!(!has_begun && screen.contains(ADOPT), "its script would start a second master");
    has_backlog(lab, "Returned");
}

pub fn the_next_adoption_outlives_its_terminal_and_its_agents(lab: &mut Lab) {
    apply(lab, |file| file.replace(BROKEN, ""));
    under_load(lab, "resumed", || {
        let mut typed = lab.vms[0].begin_killable("adopt --yes");
        let is_stopping =
            |name| lab.vms[0].read(&format!("var/lib/rocketmq-agent/handovers/{name}.json")).contains("\"arrival\"");
        until(LONG, "a broker of vm1 stops", || is_stopping("broker-a") || is_stopping("broker-b"));
        lab.vms[0].kill_the_command();
        typed.wait().unwrap();
        lab.vms
            .iter()
            .for_each(|vm| _ = sh(vm, "systemctl kill -s KILL rocketmq-agent; systemctl restart rocketmq-agent"));
        assert!(follow(lab, ADOPT).0);
    });
    assert_eq!(Vec::from_iter(lab.vms.iter().map(owners)), ["3000"; 2]);
    has_backlog(lab, "Adopted");
}
