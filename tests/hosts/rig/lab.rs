//! The hosts of a test on this machine, and the network switch between them.

use crate::real::{
    DATA_KEY, IDLE, LONG, NO_TIMERS, RunningCluster, SHORT_LIVED, poll, runner::Cluster, with_broker_options,
    with_idle_brokers, zip,
};
use crate::vm::{self, Vm, run};
use rocketmq_agent::rocketmq::remoting::Credential;
use rocketmq_agent_domain::vocabulary::Role;
use std::{
    fs,
    net::Ipv4Addr,
    ops::Deref,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    path::{Path, PathBuf},
};

/// The name of the network bridge. This machine has an address on it too.
pub const SWITCH: &str = "switch";

/// Returns an id for the control groups of this run. The pid cannot be used, because it is nearly the same in each
/// namespace.
pub fn run_id() -> String {
    std::env::var("HOSTS_RUN").unwrap_or_default()
}

/// All hosts and their cluster.
pub struct Lab {
    pub vms: Vec<Vm>,
    debian: String,
    pub mode: String,
    /// The package that the hosts get, if it is not the one of this tree.
    pub release: Option<PathBuf>,
    cluster: RunningCluster,
}

impl Deref for Lab {
    type Target = RunningCluster;

    fn deref(&self) -> &RunningCluster {
        &self.cluster
    }
}

/// Small commit log files, so that a few megabytes fill several of them.
const SMALL: &str = "[broker.config]\nmappedFileSizeCommitLog = 1048576\n[supervision]\non_hang = \"restart\"\n";

impl Lab {
    /// Creates hosts with this Debian release and these names, switched off. `mode` is the cluster's mode.
    pub fn new(debian: &str, version: &'static str, mode: &str, names: &[&'static str]) -> Self {
        let dir = PathBuf::from(format!("/var/tmp/rocketmq-agent-hosts-{}-{debian}", run_id()));
        fs::create_dir_all(&dir).unwrap();
        let mut text = format!(
            "[cluster]\nmode = \"{mode}\"\n[rocketmq]\nversion = \"{version}\"\nsource = \"/opt/rocketmq.zip\"\n\
             [namesrv]\nheap = \"128M\"\n{SHORT_LIVED}[broker]\nheap = \"256M\"\n{SHORT_LIVED}{}",
            with_idle_brokers(SMALL, version)
        );
        let mut vms = Vec::new();
        for (name, last) in names.iter().zip(1..) {
            let address = Ipv4Addr::new(10, 77, 0, last);
            text += &format!("[[host]]\nname = \"{name}\"\naddress = \"{address}\"\n");
            vms.push(Vm::new(&dir, name, address, debian));
        }
        fs::write(dir.join("cluster.toml"), text).unwrap();
        let at = |port| move |vm: &Vm| (vm.name, (vm.address, port).into());
        let hosts = vms.iter().map(at(9877)).collect();
        let namesrvs = vms.iter().map(at(9876)).map(|(_, address)| address).collect();
        let cluster = RunningCluster::new(version, dir, hosts, namesrvs);
        Self { vms, debian: debian.to_owned(), mode: mode.to_owned(), release: None, cluster }
    }

    /// Creates two hosts with the file that `init` writes. It only adds small heaps, and what makes starts cheap.
    pub fn of_the_readme(version: &'static str, mode: &str) -> Self {
        Self::with_defaults(version, mode, &["vm1", "vm2"])
    }

    /// Does the same for any hosts.
    pub fn with_defaults(version: &'static str, mode: &str, names: &[&'static str]) -> Self {
        Self::of_root("bookworm", version, mode, names)
    }

    /// Does the same for any root of `roots.sh`.
    pub fn of_root(debian: &str, version: &'static str, mode: &str, names: &[&'static str]) -> Self {
        Self::new(debian, version, mode, names).edited(|file| file.replace(&SMALL[DATA_KEY.len()..], ""))
    }

    pub fn edited(self, edit: impl FnOnce(String) -> String) -> Self {
        fs::write(self.cluster_file(), edit(fs::read_to_string(self.cluster_file()).unwrap())).unwrap();
        self
    }

    /// Installs the package of a released commit, which `make released` has built.
    pub fn of_release(mut self, commit: &str) -> Self {
        self.release = Some(released_package(commit));
        self
    }

    /// Installs this tree's package with debug assertions. The optimised program cannot be made to panic.
    pub fn of_debug_package(mut self) -> Self {
        self.release =
            Some(package_in("target/packages/debug").expect("a package is missing: run `make debug-package`"));
        self
    }

    /// Installs a released package if the variable `RELEASE` names a commit. This shows that a claim fails on that release.
    pub fn of_chosen_release(self) -> Self {
        match crate::campaign::variable("RELEASE") {
            Some(commit) => self.of_release(&commit),
            None => self,
        }
    }

    pub fn with_disks(self, gibibytes: u64) -> Self {
        self.vms.iter().for_each(|vm| vm.disk.replace(gibibytes << 30));
        self
    }

    /// Lets the brokers' JVMs use the optimising compiler.
    pub fn with_optimised_brokers(self) -> Self {
        self.edited(|file| with_broker_options(&file, &["-Dtls.server.mode=disabled"]))
    }

    /// Switches the timer wheel on. Without the optimising compiler it would take half a core for each broker.
    pub fn with_timers(self) -> Self {
        self.with_optimised_brokers().edited(|file| file.replace(NO_TIMERS, ""))
    }

    pub fn has_timers(&self) -> bool {
        self.version.starts_with("5.") && !fs::read_to_string(self.cluster_file()).unwrap().contains(NO_TIMERS)
    }

    /// Adds a key for all brokers to the cluster file.
    pub fn with_key(self, line: &str) -> Self {
        let file = fs::read_to_string(self.cluster_file()).unwrap();
        fs::write(self.cluster_file(), file.replacen(DATA_KEY, &format!("{DATA_KEY}{line}\n"), 1)).unwrap();
        self
    }

    /// Lets no master acknowledge messages without its slave.
    pub fn strict(self) -> Self {
        self.edited(|file| strict(&file))
    }

    /// Leaves out the options and keys that make tests cheap, and lets the agents roll changes out.
    pub fn without_shortcuts(self) -> Self {
        let file = fs::read_to_string(self.cluster_file()).unwrap().replace(SHORT_LIVED, "").replace(IDLE, "");
        fs::write(self.cluster_file(), file).unwrap();
        self.with_sections("[rollout]\nrestart = \"auto\"\n")
    }

    /// Lets the agents roll changes out, as the file of `init` does. The keys of `[broker]` stay together.
    pub fn with_roll_outs(self) -> Self {
        self.edited(|file| format!("[rollout]\nrestart = \"auto\"\n{file}"))
    }

    /// Lets slaves stand in for lost masters.
    pub fn with_acting_slaves(self) -> Self {
        self.with_timers().edited(|file| file.replacen("[broker]\n", "[broker]\nacting = true\n", 1))
    }

    /// Lets only the administrator use the brokers, and makes the lab's clients that user.
    pub fn with_access_control(self) -> Self {
        let (name, key) = ("rocketmq-admin", "Kq3xT9wPz7Lm2VbN8rYc");
        fs::write(self.dir.join("administrator"), format!("{name} {key}")).unwrap();
        for vm in &self.vms {
            fs::create_dir_all(vm.path("etc/rocketmq-agent")).unwrap();
            vm.write_secret("etc/rocketmq-agent/acl.key", key);
        }
        self.client.sign_as(Some(Credential::new(name, key)));
        self.with_sections(&format!("[acl]\naccess_key = \"{name}\"\n"))
    }

    /// Adds sections to the cluster file.
    pub fn with_sections(self, text: &str) -> Self {
        let file = fs::read_to_string(self.cluster_file()).unwrap();
        fs::write(self.cluster_file(), file.replacen(DATA_KEY, &format!("{text}{DATA_KEY}"), 1)).unwrap();
        self
    }

    pub fn vm(&mut self, name: &str) -> &mut Vm {
        self.vms.iter_mut().find(|vm| vm.name == name).unwrap()
    }

    pub fn host(&self, name: &str) -> &Vm {
        self.vms.iter().find(|vm| vm.name == name).unwrap()
    }

    /// Promotes a host's member of a group whose master is lost, as soon as the command accepts that.
    pub fn promote(&self, host: &str, group: &str) {
        poll(LONG, &format!("{group} of {host} is promoted"), || {
            let said = self.host(host).exec(&["rocketmq-agent", "group", "promote", group, "--yes", "--accept-loss"]);
            // Typed again after its end, the command would swap the roles back.
            let is_master = || self.instance(host, group).is_ok_and(|it| it.role == Role::Master);
            if said.status.success() || is_master() { Ok(()) } else { Err(vm::text(&said)) }
        });
    }

    /// Adds a host with the package installed. Its address ends in the number of its name.
    pub fn another(&mut self, name: &'static str) -> &mut Vm {
        let address = Ipv4Addr::new(10, 77, 0, name.trim_start_matches("vm").parse().unwrap());
        let mut vm = Vm::new(&self.cluster.dir, name, address, &self.debian);
        install(&mut vm, &package());
        self.cluster.hosts.push((name, (address, 9877).into()));
        self.vms.push(vm);
        self.vms.last_mut().unwrap()
    }

    /// Runs `work` while a host is switched off and is not expected to answer.
    pub fn without(&mut self, name: &str, work: impl FnOnce(&mut Self)) {
        let (hosts, namesrvs) = (self.cluster.hosts.clone(), self.cluster.namesrvs.clone());
        self.lose(name);
        let outcome = catch_unwind(AssertUnwindSafe(|| work(self)));
        // The next claim needs all hosts, also after a failure.
        (self.cluster.hosts, self.cluster.namesrvs) = (hosts, namesrvs);
        outcome.unwrap_or_else(|failure| resume_unwind(failure));
    }

    /// Stops expecting answers from a host that is lost for good.
    pub fn lose(&mut self, name: &str) {
        self.cluster.hosts.retain(|(host, _)| *host != name);
        self.lacks_namesrv(name);
    }

    /// Takes a host out of the list of NameServers that clients use.
    pub fn lacks_namesrv(&mut self, name: &str) {
        let address = self.vm(name).address;
        self.cluster.namesrvs.retain(|namesrv| namesrv.ip() != address);
    }

    /// Expects answers again from a host that was lost.
    pub fn is_back(&mut self, name: &'static str) {
        let address = self.vm(name).address;
        self.cluster.hosts.push((name, (address, 9877).into()));
        self.has_namesrv(name);
    }

    /// Moves a host to another address.
    pub fn moves(&mut self, name: &'static str, to: Ipv4Addr) {
        self.lose(name);
        let vm = self.vm(name);
        let (from, to) = (format!("{}/24", std::mem::replace(&mut vm.address, to)), format!("{to}/24"));
        vm.ok(&["ip", "address", "delete", &from, "dev", "eth0"]);
        // When the first address is deleted, the kernel also deletes the interface's other addresses in that network.
        vm.ok(&["ip", "address", "replace", &to, "dev", "eth0"]);
        self.is_back(name);
    }

    /// Adds a host's NameServer to the list that clients use.
    pub fn has_namesrv(&mut self, name: &str) {
        let address = self.vm(name).address;
        self.cluster.namesrvs.push((address, 9876).into());
    }

    pub fn cluster_file(&self) -> PathBuf {
        self.dir.join("cluster.toml")
    }

    /// Boots every host, and installs the package.
    pub fn install_package_everywhere(&mut self) {
        let package = self.release.clone().unwrap_or_else(package);
        self.vms.iter_mut().for_each(|vm| install(vm, &package));
    }

    /// Boots and installs every host as the README describes.
    pub fn install_everywhere(&mut self) {
        let (file, release) = (self.cluster_file(), zip(self.version));
        self.install_package_everywhere();
        for vm in &self.vms {
            vm.copy_in(&release, "opt/rocketmq.zip");
            vm.copy_in(&file, "etc/rocketmq-agent/cluster.toml");
            vm.ok(&["rocketmq-agent", "check"]);
        }
        for vm in &self.vms {
            vm.ok(&["systemctl", "enable", "--now", "rocketmq-agent"]);
        }
    }
}

/// Returns a cluster file in which no master acknowledges messages without its slave.
pub fn strict(file: &str) -> String {
    file.replacen("[broker]\n", "[broker]\nsync = \"strict\"\n", 1)
}

/// Boots a host and installs the package.
fn install(vm: &mut Vm, package: &Path) {
    vm.boot();
    vm.copy_in(package, "root/rocketmq-agent.deb");
    let said = vm.ok(&["dpkg", "-i", "/root/rocketmq-agent.deb"]);
    assert!(said.contains("systemctl enable --now rocketmq-agent"), "{said}");
    assert!(!vm.exec(&["systemctl", "is-active", "rocketmq-agent"]).status.success(), "installing started it");
}

/// Returns the Debian package that `make hosts` built.
pub fn package() -> PathBuf {
    built(false)
}

/// Returns the same package with a higher version.
pub fn next_package() -> PathBuf {
    built(true)
}

pub fn released_package(commit: &str) -> PathBuf {
    let found = package_in(&format!("target/packages/{commit}"));
    found.unwrap_or_else(|| panic!("the package of {commit} is missing: run `make released`"))
}

fn package_in(folder: &str) -> Option<PathBuf> {
    let files = fs::read_dir(crate::real::root().join(folder)).ok()?;
    files.flatten().map(|entry| entry.path()).find(|path| path.extension().is_some_and(|end| end == "deb"))
}

fn built(next: bool) -> PathBuf {
    let folder = crate::real::root().join("target/packages");
    let mut files = fs::read_dir(&folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let found = files.find(|path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        name.contains(env!("CARGO_PKG_VERSION")) && name.ends_with("_amd64.deb") && name.contains("+next") == next
    });
    found.unwrap_or_else(|| panic!("a package is missing in {}: run `make hosts`", folder.display()))
}

/// Creates the network bridge with an address for this machine.
pub fn plug_in_switch() {
    run("ip", &["link", "set", "lo", "up"]);
    run("ip", &["link", "add", SWITCH, "type", "bridge"]);
    run("ip", &["address", "add", "10.77.0.254/24", "dev", SWITCH]);
    run("ip", &["link", "set", SWITCH, "up"]);
    // A private folder for this run, so that an interrupted run leaves no namespace names behind.
    fs::create_dir_all("/run/netns").unwrap();
    run("mount", &["-t", "tmpfs", "tmpfs", "/run/netns"]);
}

impl Cluster for Lab {
    fn show_logs(&self) {
        for vm in self.vms.iter().filter(|vm| vm.is_on()) {
            println!("--- {}: units, and the agent's last lines", vm.name);
            println!("{}", vm::text(&vm.exec(&["systemctl", "--no-pager", "list-units", "rocketmq*", "--all"])));
            println!("{}{}", vm.journal("rocketmq-agent", 30), vm.journal("rocketmq-admission@*", 15));
            println!("{}", vm::text(&vm.exec(&["rocketmq-agent", "status"])));
        }
    }

    fn until_whole(&mut self) {
        self.vms.iter_mut().filter(|vm| !vm.is_on()).for_each(|vm| vm.boot());
        self.until_ready();
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        self.vms.clear();
        if std::env::var_os("KEEP").is_none() {
            let _ = fs::remove_dir_all(&self.dir);
        }
    }
}
