//! Follows the README and the tutorials. The commands come from the pages, in their order, and none may be left over.

use crate::{
    adoption,
    campaign::make_bare,
    joining::has_little_memory,
    lab::{Lab, package},
    neighbours,
    one_file::FILE,
    real::{
        LONG, poll, root,
        runner::{Suite, claims},
        until, zip,
    },
    task_pages, tutorials,
    vm::{self, Vm},
};
use std::{collections::VecDeque, fs};

pub const RELEASE: &str = "/opt/dist/rocketmq-all-5.5.0-bin-release.zip";
/// Runs a line in a terminal, as an account without rights unless it begins with sudo.
const TERMINAL: &str = r#"cd /home; case $1 in "sudo "*) set -- "${1#sudo }" ;; *) as="setpriv --reuid=65534" ;; esac
    printf '%s\n' "$0" | $as script --quiet --return --command "$1" /dev/null"#;

pub fn suites() -> Vec<Suite<Lab>> {
    let pair = || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]);
    let three = || Lab::new("bookworm", "5.5.0", "controller", &["vm1", "vm2", "vm3"]);
    vec![
        Suite {
            name: "readme",
            lab: pair,
            claims: claims![Lab:
                tutorials::the_readme_can_be_followed,
                neighbours::a_spring_boot_application_outlives_a_reboot_and_a_switchover,
            ],
        },
        Suite {
            name: "two-vms",
            lab: pair,
            claims: claims![Lab:
                tutorials::two_vms_can_be_followed,
                task_pages::the_pages_applications_send_and_receive,
                task_pages::the_secret_is_rotated_without_a_restart,
                task_pages::the_agent_is_upgraded_without_a_restart,
                task_pages::a_copy_of_a_slaves_store_has_its_messages,
                task_pages::a_planned_power_cut_loses_no_message,
            ],
        },
        Suite { name: "three-vms", lab: three, claims: claims![Lab: tutorials::three_vms_can_be_followed] },
        Suite {
            name: "adopt-controller",
            lab: three,
            claims: claims![Lab: adoption::a_cluster_with_controllers_is_adopted],
        },
        Suite {
            name: "adopt-by-hand",
            lab: || Lab::new("bookworm", "4.9.4", "2m-2s-sync", &["vm1", "vm2"]),
            claims: claims![Lab:
                adoption::an_adoption_can_be_followed,
                adoption::the_adopted_cluster_is_upgraded_and_converted_and_has_its_first_message,
            ],
        },
    ]
}

/// The commands of a page that have not been typed yet, with the lab's addresses.
pub struct Page {
    text: String,
    commands: VecDeque<String>,
}

impl Page {
    pub fn read(path: &str) -> Self {
        let text = fs::read_to_string(root().join(path)).unwrap().replace("10.0.0.", "10.77.0.").replace("\\\n", "");
        let lines = text.split("```").skip(1).step_by(2).flat_map(str::lines);
        let typed = lines.map(|line| line.split_once("$ ").map_or(line, |it| it.1).split(" # ").next().unwrap().trim());
        let is_command = |line: &&str| ["sudo ", "rocketmq-agent ", "make "].iter().any(|it| line.starts_with(it));
        Self { commands: typed.filter(is_command).map(str::to_owned).collect(), text }
    }

    /// Returns the next command, which must be about this.
    pub fn next(&mut self, about: &str) -> String {
        let command = self.commands.pop_front().unwrap_or_else(|| panic!("the page ends before {about}"));
        assert!(command.contains(about), "the page has {command:?} in place of {about}");
        command
    }

    /// Returns the page's code blocks in a language.
    pub fn blocks(&self, language: &str) -> Vec<&str> {
        self.text.split("```").skip(1).step_by(2).filter_map(|it| it.strip_prefix(language)).collect()
    }

    /// Checks that the Makefile has the targets of the next command. `make more` has built the package.
    fn make(&mut self) {
        let makefile = fs::read_to_string(root().join("Makefile")).unwrap();
        for target in self.next("make ").split(' ').skip(1) {
            assert!(makefile.contains(&format!("\n{target}:")), "make {target}");
        }
    }

    /// Types the `join` command that `init` printed for a host. The page shows it without its token.
    pub fn join(shown: &str, printed: &str, vm: &Vm) {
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

    pub fn is_done(&self) {
        assert!(self.commands.is_empty(), "not typed: {:?}", self.commands);
    }
}

/// Types a command and an answer to its question. Returns whether it succeeded, and the screen.
pub fn answer(vm: &Vm, command: &str, answer: &str) -> (bool, String) {
    let output = vm.exec(&["sh", "-c", TERMINAL, answer, command]);
    (output.status.success(), vm::text(&output))
}

pub fn ok(vm: &Vm, command: &str) -> String {
    let (succeeded, screen) = answer(vm, command, "y");
    assert!(succeeded, "{}: {command}: {screen}", vm.name);
    screen
}

/// Looks at a command that runs until it is interrupted.
fn watch(vm: &Vm, command: &str) -> String {
    answer(vm, &format!("timeout --foreground 5 {command}"), "").1
}

/// Boots the hosts, and follows the first steps of the tutorial for two VMs. Returns the rest of it.
pub fn install(lab: &mut Lab) -> Page {
    let (mut page, package) = (Page::read("docs/start/two-vms.md"), lab.release.clone().unwrap_or_else(package));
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

/// Returns the page's `join` command.
pub fn init_and_join(lab: &Lab, page: &mut Page) -> String {
    let (printed, join) = (ok(&lab.vms[0], &page.next("init")), page.next("join"));
    lab.vms[1..].iter().for_each(|vm| Page::join(&join, &printed, vm));
    lab.until_ready();
    join
}

/// Puts the program on a host as `cargo install` does, and types the page's `init`.
fn the_program_alone_says_what_it_lacks(vm: &mut Vm, page: &Page) {
    vm.boot();
    vm.copy_in(&package(), "root/package.deb");
    vm.ok(&["sh", "-c", "dpkg-deb -x /root/package.deb /root/files && mv /root/files/usr/bin/* /usr/local/bin"]);
    let (succeeded, screen) = answer(vm, page.commands.iter().find(|it| it.contains(" init ")).unwrap(), "");
    assert!(!succeeded && screen.contains("has no rocketmq-agent.service") && !vm.path(FILE).exists(), "{screen}");
    vm.ok(&["rm", "/usr/local/bin/rocketmq-agent"]);
    vm.shut_down();
}

pub fn the_readme_can_be_followed(lab: &mut Lab) {
    let mut page = Page::read("README.md");
    the_program_alone_says_what_it_lacks(&mut lab.vms[0], &page);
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
    let join = init_and_join(lab, &mut page);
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
    lab.vms.iter_mut().for_each(make_bare);
    let printed = ok(&lab.vms[0], &page.next("--witness"));
    lab.vms[1..].iter().for_each(|vm| Page::join(&join, &printed, vm));
    lab.until_ready();
    assert!(lab.instance("vm3", "controller").is_ok() && lab.instance("vm3", "broker-a").is_err());
    page.shows(&ok(&lab.vms[0], &smoke), "10 sent, all SEND_OK, all read back");
    page.is_done();
}
