//! The cluster that a blog post leaves: root runs Java 8 from scripts, with `nohup` on vm1 and from hand-written units on vm2.
//!
//! `BIN=FOLDER` uses the `bin` of an Apache release in place of the two small scripts here.

use crate::{
    adoption::{first_messages, group, unpack},
    aged::past,
    lab::Lab,
    real::{LONG, poll, root, until},
    tutorials::{Page, install, ok},
    vm::{self, Vm},
};
use rocketmq_agent::rocketmq::remoting::{Broker, Credential, TopicConfig};
use std::{collections::BTreeSet, fs, time::Instant};

pub const HOME: &str = "/opt/rocketmq";
pub const ADMINISTRATOR: [&str; 2] = ["rocketmq-admin", "Kq3xT9wPz7Lm2VbN8rYc"];
pub const SHOP: [&str; 2] = ["shop-backend", "Wd5hJ2nBv8Rt4XcL"];
/// The role of each process, and its unit on vm2. One has the name of the agent's unit.
pub const ROLES: [(&str, &str); 3] = [("namesrv", "rocketmq-namesrv"), ("slave", "mq-slave"), ("master", "mq-master")];
const VARIABLES: &str = "JAVA_HOME=/usr/local/jdk8 \"JAVA_OPT_EXT=-Xms256m -Xmx256m -Xmn64m -XX:TieredStopAtLevel=1\"";
/// A script like RocketMQ's, which waits for its JVM, and outlives it for a moment.
const SCRIPT: &str = r#"export ROCKETMQ_HOME=/opt/rocketmq
$JAVA_HOME/bin/java -server -Xmx8g -XX:MaxDirectMemorySize=15g $JAVA_OPT_EXT -cp "$ROCKETMQ_HOME/lib/*" org.apache.rocketmq.CLASS "$@"
sleep 2
"#;

pub fn sh(vm: &Vm, line: &str) -> String {
    vm.ok(&["sh", "-c", line])
}

/// Makes the clients that start from now on this user.
pub fn sign_in(lab: &Lab, user: [&str; 2]) {
    fs::write(lab.dir.join("administrator"), user.join(" ")).unwrap();
}

fn accounts() -> String {
    let [admin, shop] = [ADMINISTRATOR, SHOP].map(|[name, key]| format!("- accessKey: {name}\n  secretKey: {key}\n"));
    format!(
        "globalWhiteRemoteAddresses:\n- 10.77.0.1\n- 10.77.0.2\naccounts:\n{admin}  admin: true\n{shop}  whiteRemoteAddress:\n  \
         defaultTopicPerm: DENY\n  defaultGroupPerm: SUB\n  topicPerms:\n  - Orders=PUB|SUB\n  - Kept=SUB\n"
    )
}

fn write_files(lab: &Lab, vm: &Vm) {
    unpack(lab, vm);
    sh(
        vm,
        &format!("mv /opt/rocketmq-all-* {HOME}; chmod 700 /root; printf 'sh {HOME}/bin/mqnamesrv &' >/etc/rc.local"),
    );
    vm::run(
        "cp",
        &["-r", root().join("target/tools/java8").to_str().unwrap(), vm.path("usr/local/jdk8").to_str().unwrap()],
    );
    for (name, class) in [("mqnamesrv", "namesrv.NamesrvStartup"), ("mqbroker", "broker.BrokerStartup")] {
        vm.write(&format!("{HOME}/bin/{name}"), &SCRIPT.replace("CLASS", class));
    }
    if let Some(bin) = crate::campaign::variable("BIN") {
        vm::run("cp", &["-r", &bin, vm.path(HOME).to_str().unwrap()]);
    }
    vm.write(&format!("{HOME}/conf/plain_acl.yml"), &accounts());
    vm.write_secret("home/admin.key", ADMINISTRATOR[1]);
    let hours = Vec::from_iter((0..24).map(|hour| format!("{hour:02}"))).join(";");
    let of_release = if lab.version == "4.9.4" { "aclEnable=true" } else { "timerWheelEnable=false" };
    let slave =
        "brokerId=1\nbrokerRole=SLAVE\nlistenPort=11911\nstorePathRootDir=/data/store\nstorePathCommitLog=/data/log";
    for (role, own) in [("master", "brokerId=0\nbrokerRole=SYNC_MASTER"), ("slave", slave)] {
        let (group, address, namesrvs) = (group(vm, role), vm.address, lab.namesrv_list());
        let keys = format!(
            "# By hand.\nbrokerName={group}\n{own}\nbrokerIP1={address}\nbrokerIP2={address}\nnamesrvAddr={namesrvs}\n\
             mappedFileSizeCommitLog=8388608\nfileReservedTime=168\ndeleteWhen={hours}\n{of_release}\n"
        );
        vm.write(&format!("{HOME}/conf/{role}.conf"), &keys);
    }
}

pub fn start(lab: &mut Lab) {
    install(lab);
    lab.vms.iter().for_each(|vm| write_files(lab, vm));
    sign_in(lab, ADMINISTRATOR);
    lab.client.sign_as(Some(Credential::new(ADMINISTRATOR[0], ADMINISTRATOR[1])));
    for (role, unit) in ROLES {
        let (script, needs) = match role {
            "namesrv" => ("bin/mqnamesrv".to_owned(), ""),
            _ => (format!("bin/mqbroker -c conf/{role}.conf"), "Requires=rocketmq-namesrv.service"),
        };
        let line = format!("systemd-run --scope --unit={role} env {VARIABLES} nohup bash {script}");
        sh(&lab.vms[0], &format!("cd {HOME}; setsid {line} </dev/null >/dev/null 2>&1 &"));
        let text = format!(
            "[Unit]\n{needs}\n[Service]\nEnvironment={VARIABLES}\nWorkingDirectory={HOME}\nExecStart=/bin/bash {script}\n\
             ExecStop=/bin/touch /root/stop-script-ran\nRestart=always\nLimitNOFILE=65535\n[Install]\nWantedBy=multi-user.target\n"
        );
        lab.vms[1].write(&format!("etc/systemd/system/{unit}.service"), &text);
        lab.vms[1].ok(&["systemctl", "enable", "--now", unit]);
    }
    if lab.version == "4.9.4" {
        age(lab);
    }
    first_messages(lab, 4);
}

/// Lets retention delete the beginning of every log.
fn age(lab: &Lab) {
    for vm in &lab.vms {
        let master = Broker::new(&lab.client, format!("{}:10911", vm.address), LONG);
        until(LONG, "the master answers", || lab.wait(master.create_topic(&TopicConfig::new("Ballast", 1))).is_ok());
        for size in [1].into_iter().chain([256 << 10; 70]) {
            until(LONG, "it acknowledges", || past::is_acknowledged(lab, &master, "Ballast", "x".repeat(size)));
        }
    }
    let first = ["/root/store/commitlog", "/data/log"].map(|log| format!("{log}/{:020}", 0));
    lab.vms.iter().for_each(|vm| _ = vm.ok(&["touch", "-c", "-d", "30 days ago", &first[0], &first[1]]));
    until(LONG, "retention has run", || lab.vms.iter().all(|vm| first.iter().all(|it| !vm.path(it).exists())));
}

/// Types the tutorial's first commands.
pub fn watch(lab: &Lab) -> Page {
    let mut page = Page::read("docs/start/adopt.md");
    let noun = if lab.release.is_some() { " " } else { " adoption " };
    let printed = ok(&lab.vms[0], &page.next("watch").replace("4.9.4", lab.version).replace(" adoption ", noun));
    printed.lines().filter(|it| !it.contains("--token")).for_each(|line| println!("  {line}"));
    Page::join(&page.next("join"), &printed, &lab.vms[1]);
    lab.until_ready();
    print!("{}", ok(&lab.vms[0], &page.next("status")));
    page
}

/// Types a command on vm1, and runs each script that it waits for. Returns whether it succeeded, and its screen.
pub fn follow(lab: &Lab, command: &str) -> (bool, String) {
    let (vm1, began, mut lines, mut scripts) = (&lab.vms[0], Instant::now(), 0, BTreeSet::new());
    vm1.write("root/screen", "");
    let mut typed =
        vm1.begin(&["sh", "-c", &format!("{} --yes >/root/screen 2>&1", command.trim_start_matches("sudo "))]);
    poll(5 * LONG, command, || {
        let (ended, screen) = (typed.try_wait().unwrap(), vm1.read("root/screen"));
        for line in screen.split_inclusive('\n').skip(lines).filter(|line| line.ends_with('\n')) {
            lines += 1;
            print!("  {:3} s  {line}", began.elapsed().as_secs());
            let script = line.split('`').nth(1).filter(|it| line.starts_with("waiting") && it.starts_with("sh "));
            let vm = lab.vms.iter().find(|vm| line.contains(&format!(" on {}", vm.name))).unwrap_or(vm1);
            script.into_iter().filter(|it| scripts.insert((vm.name, it.to_string()))).for_each(|it| run_script(vm, it));
        }
        ended.map(|it| (it.success(), screen)).ok_or_else(|| "it runs".to_owned())
    })
}

/// Runs it in a control group of its own, as a login has one. After a boot, the old starter may have been first.
pub fn run_script(vm: &Vm, command: &str) {
    let said = vm.exec(&["sh", "-c", &format!("systemd-run --scope {command}")]);
    assert!(said.status.success() || vm::text(&said).contains("it runs already"), "{said:?}");
}

/// Returns the owners of the files in a host's stores.
pub fn owners(vm: &Vm) -> String {
    sh(vm, "find /root/store /data/store /data/log -ignore_readdir_race -printf '%U\\n' | sort -u | xargs")
        .trim()
        .to_owned()
}

/// Returns the operator's own files, the rights of root's home, and where the stores are.
pub fn belongings(vm: &Vm) -> String {
    sh(
        vm,
        &format!(
            "cd {HOME}/conf; own=$(find *.conf* -maxdepth 0 -type f ! -name '*.bak'); md5sum $own *.yml; stat -c '%n %u %a' . $own /root; stat -c %i /root/store/lock /data/store/lock"
        ),
    )
}

/// Checks that a new group reads the messages from before the agent.
pub fn has_backlog(lab: &Lab, reader: &str) {
    lab.receive_all("Kept", reader, &Vec::from_iter((0..20).map(|number| format!("old-{number}"))));
}
