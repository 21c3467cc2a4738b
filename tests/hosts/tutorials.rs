//! Follows the README and the tutorials. The commands come from the pages, in their order, and none may be left over.

use crate::{
    joining::has_little_memory,
    lab::{Lab, package},
    one_file::{FILE, SECRET},
    real::{
        LONG, poll, root,
        runner::{Suite, claims},
        until, zip,
    },
    tutorials,
    vm::{self, Vm},
};
use std::{collections::VecDeque, fs};

const RELEASE: &str = "/opt/dist/rocketmq-all-5.5.0-bin-release.zip";
/// Runs a line in a terminal, as an account without rights unless it begins with sudo.
const TERMINAL: &str = r#"cd /home; case $1 in "sudo "*) set -- "${1#sudo }" ;; *) as="setpriv --reuid=65534" ;; esac
    printf '%s\n' "$0" | $as script --quiet --return --command "$1" /dev/null"#;
/// The processes of the adopted cluster on a host: instance, folder and main class.
const BY_HAND: [(&str, &str, &str); 3] = [
    ("namesrv", "server", "namesrv.NamesrvStartup"),
    ("slave", "broker-slave", "broker.BrokerStartup"),
    ("master", "broker-master", "broker.BrokerStartup"),
];

pub fn suites() -> Vec<Suite<Lab>> {
    let pair = || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]);
    let three = || Lab::new("bookworm", "5.5.0", "controller", &["vm1", "vm2", "vm3"]);
    vec![
        Suite { name: "readme", lab: pair, claims: claims![Lab: tutorials::the_readme_can_be_followed] },
        Suite { name: "two-vms", lab: pair, claims: claims![Lab: tutorials::two_vms_can_be_followed] },
        Suite { name: "three-vms", lab: three, claims: claims![Lab: tutorials::three_vms_can_be_followed] },
        Suite { name: "adopt", lab: pair, claims: claims![Lab: tutorials::an_adoption_can_be_followed] },
    ]
}

/// The commands of a page that have not been typed yet, with the lab's addresses.
struct Page {
    text: String,
    commands: VecDeque<String>,
}

impl Page {
    fn read(path: &str) -> Self {
        let text = fs::read_to_string(root().join(path)).unwrap().replace("10.0.0.", "10.77.0.").replace("\\\n", "");
        let lines = text.split("```").skip(1).step_by(2).flat_map(str::lines);
        let typed = lines.map(|line| line.split_once("$ ").map_or(line, |it| it.1).split(" # ").next().unwrap().trim());
        let is_command = |line: &&str| ["sudo ", "rocketmq-agent ", "make "].iter().any(|it| line.starts_with(it));
        Self { commands: typed.filter(is_command).map(str::to_owned).collect(), text }
    }

    /// Returns the next command, which must be about this.
    fn next(&mut self, about: &str) -> String {
        let command = self.commands.pop_front().unwrap_or_else(|| panic!("the page ends before {about}"));
        assert!(command.contains(about), "the page has {command:?} in place of {about}");
        command
    }

    /// Checks that the Makefile has the targets of the next command. `make more` has built the package.
    fn make(&mut self) {
        let makefile = fs::read_to_string(root().join("Makefile")).unwrap();
        for target in self.next("make ").split(' ').skip(1) {
            assert!(makefile.contains(&format!("\n{target}:")), "make {target}");
        }
    }

    /// Types the `join` command that `init` printed for a host. The page shows it without its token.
    fn join(shown: &str, printed: &str, vm: &Vm) {
        let mut lines = printed.lines().skip_while(|line| !line.contains(&format!("run this on {}", vm.name)));
        let line =
            format!("sudo {}", lines.nth(1).unwrap_or_else(|| panic!("{printed}")).trim().trim_start_matches("sudo "));
        assert!(line.starts_with(shown.trim_end_matches('…')), "the page shows {shown:?}");
        ok(vm, &line);
    }

    /// Checks that the page and the screen both have these words.
    fn shows(&self, screen: &str, words: &str) {
        assert!(self.text.contains(words) && screen.contains(words), "{words:?} in {screen}");
    }

    fn is_done(&self) {
        assert!(self.commands.is_empty(), "not typed: {:?}", self.commands);
    }
}

/// Types a command and an answer to its question. Returns whether it succeeded, and the screen.
fn answer(vm: &Vm, command: &str, answer: &str) -> (bool, String) {
    let output = vm.exec(&["sh", "-c", TERMINAL, answer, command]);
    (output.status.success(), vm::text(&output))
}

fn ok(vm: &Vm, command: &str) -> String {
    let (succeeded, screen) = answer(vm, command, "y");
    assert!(succeeded, "{}: {command}: {screen}", vm.name);
    screen
}

/// Looks at a command that runs until it is interrupted.
fn watch(vm: &Vm, command: &str) -> String {
    answer(vm, &format!("timeout --foreground 5 {command}"), "").1
}

/// Boots the hosts, and follows the first steps of the tutorial for two VMs. Returns the rest of it.
fn install(lab: &mut Lab) -> Page {
    let (mut page, package) = (Page::read("docs/start/two-vms.md"), package());
    page.make();
    let install = page.next("apt install");
    for vm in &mut lab.vms {
        vm.boot();
        has_little_memory(vm);
        vm.ok(&["install", "-d", "-m", "777", "/home"]);
        vm.ok(&["mkdir", "/opt/dist"]);
        vm.copy_in(&package, &format!("home/{}", package.file_name().unwrap().display()));
        ok(vm, &install);
    }
    lab.vms[0].copy_in(&zip("5.5.0"), RELEASE);
    page
}

fn init_and_join(lab: &Lab, page: &mut Page) {
    let (printed, join) = (ok(&lab.vms[0], &page.next("init")), page.next("join"));
    lab.vms[1..].iter().for_each(|vm| Page::join(&join, &printed, vm));
    lab.until_ready();
}

pub fn the_readme_can_be_followed(lab: &mut Lab) {
    let mut page = Page::read("README.md");
    install(lab);
    while page.commands.front().is_some_and(|it| it.starts_with("make ")) {
        page.make();
    }
    init_and_join(lab, &mut page);
    let table = |text: &str| text.parse::<toml::Table>().unwrap();
    let (mut shown, mut written) =
        (table(page.text.split("```toml").nth(1).unwrap().split("```").next().unwrap()), table(&lab.vms[0].read(FILE)));
    for (key, value) in [("cluster", "mode"), ("rocketmq", "source"), ("rollout", "restart")] {
        assert_eq!(shown[key][value], written[key][value]);
    }
    assert_eq!(shown.remove("host"), written.remove("host"));
    page.is_done();
}

pub fn two_vms_can_be_followed(lab: &mut Lab) {
    let mut page = install(lab);
    init_and_join(lab, &mut page);
    let (vm1, vm2) = (&lab.vms[0], &lab.vms[1]);
    let status = watch(vm1, &page.next("status"));
    page.shows(&status, "clients can send to and read from every group; a new message gets 2 copies");
    let smoke = ok(vm1, &page.next("smoke"));
    page.shows(&smoke, "10 sent, all SEND_OK, all read back");
    let (_, drill) = answer(vm1, &page.next("drill"), "DefaultCluster");
    page.shows(&drill, "no acknowledged message is lost");
    let before = lab.pids();
    vm2.write(FILE, &(vm2.read(FILE) + page.text.split("```toml").nth(1).unwrap().split("```").next().unwrap()));
    ok(vm2, &page.next("apply"));
    until(LONG, "a broker of the other host has the key", || {
        lab.wait(lab.broker("vm1", "broker-a").config()).is_ok_and(|it| it["fileReservedTime"] == "48")
    });
    assert_eq!(lab.pids(), before);
    page.is_done();
}

pub fn three_vms_can_be_followed(lab: &mut Lab) {
    let mut page = Page::read("docs/start/three-vms.md");
    install(lab);
    init_and_join(lab, &mut page);
    let master = lab.master_of("broker-a");
    let other = lab.vms.iter().map(|vm| vm.name).find(|host| *host != master).unwrap();
    lab.vm(master).power_off();
    let (status, smoke) = (page.next("status"), page.next("smoke"));
    until(LONG, "the host is unknown", || watch(lab.host(other), &status).contains("unknown"));
    let screen = poll(LONG, "another broker takes messages", || match answer(lab.host(other), &smoke, "") {
        (true, screen) => Ok(screen),
        (false, screen) => Err(screen),
    });
    page.shows(&screen, "10 sent, all SEND_OK, all read back");
    lab.vm(master).boot();
    lab.until_ready();
    assert_ne!(lab.master_of("broker-a"), master);
    page.is_done();
}

/// Returns the group of a host's master or slave.
fn group(vm: &Vm, role: &str) -> &'static str {
    if (vm.name == "vm1") == (role == "master") { "broker-a" } else { "broker-b" }
}

/// Starts what a blog post leaves on a host: three JVMs of root, below /usr/local/rocketmq.
fn start_by_hand(lab: &Lab, vm: &Vm) {
    vm.copy_in(&zip("5.5.0"), RELEASE);
    vm::run("unzip", &["-q", vm.path(RELEASE).to_str().unwrap(), "-d", vm.path("opt").to_str().unwrap()]);
    let home = "/opt/rocketmq-all-5.5.0-bin-release";
    for (role, folder, class) in BY_HAND {
        let folder = format!("/usr/local/rocketmq/{folder}");
        let (id, kind, port) = if role == "master" { (0, "SYNC_MASTER", 10911) } else { (1, "SLAVE", 11911) };
        let keys = format!(
            "brokerName={}\nbrokerId={id}\nbrokerRole={kind}\nlistenPort={port}\nbrokerIP1={address}\nbrokerIP2={address}\n\
             namesrvAddr={}\nstorePathRootDir={folder}/store\ntimerWheelEnable=false\n",
            group(vm, role),
            lab.namesrv_list(),
            address = vm.address,
        );
        vm.ok(&["mkdir", "-p", &format!("{folder}/conf")]);
        let file = format!("{folder}/conf/{}.conf", if role == "namesrv" { role } else { "broker" });
        vm.write(&file, if role == "namesrv" { "listenPort=9876\n" } else { &keys });
        let java = format!(
            "exec java -Xmx256m -XX:TieredStopAtLevel=1 --add-opens=java.base/java.nio=ALL-UNNAMED -Duser.home={folder} \
             --add-opens=java.base/sun.nio.ch=ALL-UNNAMED --add-opens=java.base/jdk.internal.ref=ALL-UNNAMED \
             -Dtls.server.mode=disabled -cp '{home}/conf:{home}/lib/*' org.apache.rocketmq.{class} -c {file}"
        );
        vm.ok(&[
            "systemd-run",
            &format!("--unit=old-{role}"),
            &format!("--setenv=ROCKETMQ_HOME={home}"),
            "sh",
            "-c",
            &java,
        ]);
    }
}

/// Hands one process over with the page's four commands, which name the slave of vm1 and its pid.
fn hand_over(lab: &Lab, vm: &Vm, role: &str, [kill, fix, start, status]: &[String; 4]) {
    let (unit, instance) = (format!("old-{role}"), if role == "namesrv" { role } else { group(vm, role) });
    ok(vm, &kill.replace("154", &vm.property(&unit, "MainPID")));
    until(LONG, "the old process is gone", || vm.property(&unit, "MainPID") == "0");
    // It fails for as long as other processes of root still use their files.
    answer(vm, fix, "y");
    ok(vm, &start.replace("broker-b", instance));
    poll(LONG, &format!("{instance} of {} is ready", vm.name), || match lab.instance(vm.name, instance)? {
        it if it.is_ready() => Ok(()),
        _ => Err(answer(vm, status, "").1),
    });
}

pub fn an_adoption_can_be_followed(lab: &mut Lab) {
    let mut page = Page::read("docs/start/adopt.md");
    install(lab);
    let (vm1, vm2) = (&lab.vms[0], &lab.vms[1]);
    lab.vms.iter().for_each(|vm| start_by_hand(lab, vm));
    let import = page.next("import");
    until(LONG, "all four brokers have registered", || {
        let namesrv = rocketmq_agent::rocketmq::remoting::NameServer::new(&lab.client, "10.77.0.1:9876", LONG);
        lab.wait(namesrv.cluster_info())
            .is_ok_and(|it| it.groups.values().map(|it| it.addresses.len()).sum::<usize>() == 4)
    });
    lab.create_topic("Kept");
    lab.warm_up("Kept");
    let bodies = lab.send_with("Kept", "old", 20, "AGE=old");
    ok(vm1, &import);
    let source = format!("[rocketmq]\nsource = \"{RELEASE}\"\n");
    let file = vm1.read("home/cluster.toml").replacen("[rocketmq]\n", &source, 1);
    let [copy, check, doctor, plan] = ["cp", "check", "doctor", "plan"].map(|about| page.next(about));
    for vm in &lab.vms {
        vm.write("home/cluster.toml", &file);
        [&copy, &check].iter().for_each(|command| drop(ok(vm, command)));
        assert!(!answer(vm, &doctor, "").0, "doctor fails on the ports");
        let plan = answer(vm, &plan, "").1;
        let is_allowed = |line: &str| !line.contains("blocked") || line.contains("to user id 0");
        assert!(plan.contains("broker-a") && plan.lines().all(is_allowed), "{plan}");
    }
    ok(vm1, &page.next("secret new"));
    // The hosts have no SSH server.
    page.next(&format!("scp -p /{SECRET} root@vm2:"));
    vm2.write_secret(SECRET, &vm1.read(SECRET));
    let (enable, status) = (page.next("enable"), page.next("status"));
    lab.vms.iter().for_each(|vm| drop(ok(vm, &enable)));
    until(LONG, "status names the old process", || answer(vm1, &status, "").1.contains("in use by pid"));
    let commands = ["kill 154", "--fix owners", "start broker-b", "status"].map(|about| page.next(about));
    BY_HAND.iter().for_each(|(role, ..)| lab.vms.iter().for_each(|vm| hand_over(lab, vm, role, &commands)));
    lab.until_ready();
    lab.receive_all("Kept", "Adopted", &bodies);
    // The suites `adopted-acl-1` and `adopted-acl-2` of tests/cluster have brokers with access control.
    page.next("--access-key");
    page.is_done();
}
