//! A host with its own systemd, root, network, disks and processes. It can boot, reboot and lose power.

use crate::{
    disk::Disk,
    real::{LONG, poll},
};
use rustix::process::{Pid, Signal, kill_process};
use std::{
    fs::{self, File},
    net::Ipv4Addr,
    os::unix::fs::{PermissionsExt, symlink},
    path::{Path, PathBuf},
    process::{Child, Command, Output, Stdio},
};

/// The mount point of the data disk, which contains RocketMQ's folder.
pub const DATA: &str = "var/lib/rocketmq";

/// Runs a program on this machine and panics if it fails.
pub fn run(program: &str, arguments: &[&str]) {
    let output = Command::new(program).args(arguments).output().unwrap();
    assert!(output.status.success(), "{program} {arguments:?}: {}", text(&output));
}

/// Returns the program's stdout and stderr.
pub fn text(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr)
}

pub struct Vm {
    pub name: &'static str,
    pub address: Ipv4Addr,
    pub folder: PathBuf,
    pub disk: Disk,
    /// A second data disk.
    pub spare: Option<Disk>,
    nspawn: Option<Child>,
    /// The old host that it imitates.
    age: Option<Age>,
    owns_network: bool,
    has_docker: bool,
}

/// What an old host has.
#[derive(Clone, Copy)]
pub struct Age {
    /// The release that the agent writes units for.
    pub systemd: u16,
    /// The number of the last system call of its kernel.
    pub last_call: u16,
}

/// The variable that makes the agent write units for an older systemd.
const OLDER: &str = "ROCKETMQ_AGENT_SYSTEMD";

impl Vm {
    /// Creates a host with a root of this Debian release, without booting it.
    pub fn new(folder: &Path, name: &'static str, address: Ipv4Addr, debian: &str) -> Self {
        let base = crate::real::root().join("target/hosts/roots").join(debian);
        assert!(base.with_extension("made").exists(), "{} is missing: run `make hosts`", base.display());
        let folder = folder.join(name);
        for part in ["upper", "work", "root"] {
            fs::create_dir_all(folder.join(part)).unwrap();
        }
        let [upper, work, root] = ["upper", "work", "root"].map(|part| folder.join(part).display().to_string());
        let layers = format!("lowerdir={},upperdir={upper},workdir={work}", base.display());
        run("mount", &["-t", "overlay", "overlay", "-o", &layers, &root]);
        let disk = Disk::new(&folder, &folder.join("root").join(DATA));
        let vm = Self {
            name,
            address,
            folder,
            disk,
            spare: None,
            nspawn: None,
            age: None,
            owns_network: false,
            has_docker: false,
        };
        vm.write("etc/hostname", &format!("{name}\n"));
        vm.write("etc/hosts", &format!("127.0.0.1 localhost\n{address} {name}\n"));
        vm.plug_in();
        vm
    }

    /// Lets its programs change its addresses. It must be off.
    pub fn own_network(&mut self) {
        // It would start then, and the agent's unit would wait two minutes for a link that it does not manage.
        for unit in ["systemd-networkd.service", "systemd-networkd.socket", "systemd-networkd-wait-online.service"] {
            symlink("/dev/null", self.path(&format!("etc/systemd/system/{unit}"))).unwrap();
        }
        self.owns_network = true;
    }

    /// Lets the Docker Engine of its root run. It must be off.
    pub fn run_containers(&mut self) {
        self.own_network();
        fs::create_dir_all(self.path("etc/docker")).unwrap();
        // Its root is an overlay already. Docker's own proxy publishes the ports.
        self.write("etc/docker/daemon.json", r#"{"iptables": false, "storage-driver": "vfs", "ip-forward": false}"#);
        self.has_docker = true;
    }

    /// Makes it an old host. It must be off.
    pub fn make_old(&mut self, age: Age) {
        self.write("etc/systemd/system.conf", &format!("[Manager]\nDefaultEnvironment={OLDER}={}\n", age.systemd));
        self.age = Some(age);
    }

    /// Returns a command of this machine that has only the system calls of the host's kernel.
    fn with_its_kernel(&self, program: &str) -> Command {
        let Some(age) = self.age else { return Command::new(program) };
        let mut command = Command::new("/usr/bin/python3");
        command.arg("-SI").arg(crate::real::root().join("tests/hosts/old_kernel.py"));
        command.args([&age.last_call.to_string(), program]);
        command
    }

    /// Returns the path of its root on this machine.
    fn root(&self) -> PathBuf {
        self.folder.join("root")
    }

    /// Returns the path of one of its files on this machine.
    pub fn path(&self, path: &str) -> PathBuf {
        let path = Path::new(path.trim_start_matches('/'));
        match path.strip_prefix(DATA) {
            // This machine does not see what the host mounts itself.
            Ok(rest) if self.disk.in_host.ends_with("srv/disk") => self.disk.in_host.join(rest),
            _ => self.root().join(path),
        }
    }

    pub fn write(&self, path: &str, text: &str) {
        fs::write(self.path(path), text).unwrap();
    }

    /// Writes a file that only root can read.
    pub fn write_secret(&self, path: &str, text: &str) {
        self.write(path, text);
        fs::set_permissions(self.path(path), fs::Permissions::from_mode(0o600)).unwrap();
    }

    pub fn write_program(&self, path: &str, text: &str) {
        self.write(path, text);
        fs::set_permissions(self.path(path), fs::Permissions::from_mode(0o755)).unwrap();
    }

    pub fn read(&self, path: &str) -> String {
        fs::read_to_string(self.path(path)).unwrap_or_default()
    }

    pub fn copy_in(&self, from: &Path, to: &str) {
        fs::copy(from, self.path(to)).unwrap();
    }

    /// Makes the data disk read-only (`ro`), as the kernel does when a disk fails, or writeable again (`rw`).
    pub fn remount_data(&self, mode: &str) {
        self.disk.remount(mode);
    }

    /// Switches the host on and waits until its systemd accepts commands.
    pub fn boot(&mut self) {
        assert!(self.nspawn.is_none(), "{} is on already", self.name);
        run("ip", &["link", "set", &self.cable(), "up"]);
        let console = File::options().create(true).append(true).open(self.folder.join("console")).unwrap();
        let namespace = format!("--network-namespace-path=/run/netns/{}", self.namespace());
        let root = self.root().display().to_string();
        // First enter the host's own control group in every hierarchy that systemd manages. Then unmount the other
        // hosts' mounts. nspawn would keep them below its root and hold their disks as long as this host is on.
        let script = r#"for group in $GROUPS_OF_HOST; do mkdir -p $group; echo $$ > $group/cgroup.procs; done
            exec unshare --mount sh -c '
                while read -r _ place _; do
                    case $place in "$OWN"/*) ;; "$ALL"/*) umount -l "$place" ;; esac
                done < /proc/self/mounts
                exec "$@"' "$@""#;
        let groups: Vec<String> = self.control_groups().iter().map(|group| group.display().to_string()).collect();
        let nspawn = self
            .with_its_kernel("sh")
            .env("GROUPS_OF_HOST", groups.join(" "))
            .env("OWN", &self.folder)
            .env("ALL", self.folder.parent().unwrap())
            .args(["-c", script, "sh", "sh", "systemd-nspawn", "--quiet", "--boot", "--register=no", "--keep-unit"])
            .args(["--console=pipe", "-M", self.name, "-D", &root, &namespace])
            .args(self.owns_network.then_some("--capability=CAP_NET_ADMIN"))
            .args(["--system-call-filter=bpf", "--system-call-filter=@keyring"].iter().filter(|_| self.has_docker))
            .envs(self.has_docker.then_some(("SYSTEMD_NSPAWN_UNIFIED_HIERARCHY", "1")))
            .stdin(Stdio::null())
            .stdout(console.try_clone().unwrap())
            .stderr(console)
            .spawn()
            .unwrap();
        self.nspawn = Some(nspawn);
        self.until_up();
    }

    /// Waits until its systemd accepts commands.
    pub fn until_up(&self) {
        poll(LONG, &format!("{} boots", self.name), || {
            self.init().ok_or_else(|| self.console())?;
            let said = self.exec(&["systemctl", "is-active", "basic.target", "dbus.socket"]);
            if said.status.success() { Ok(()) } else { Err(text(&said)) }
        });
    }

    fn console(&self) -> String {
        let all = fs::read(self.folder.join("console")).unwrap_or_default();
        let all = String::from_utf8_lossy(&all);
        all.lines().rev().take(20).collect::<Vec<_>>().into_iter().rev().collect::<Vec<_>>().join("\n")
    }

    /// Returns the pid of its first process on this machine.
    pub fn init(&self) -> Option<u32> {
        let nspawn = self.nspawn.as_ref()?.id();
        let children = fs::read_to_string(format!("/proc/{nspawn}/task/{nspawn}/children")).ok()?;
        let pid: u32 = children.split_whitespace().next()?.parse().ok()?;
        // Before this, the process is nspawn itself, which is still preparing the host.
        let name = fs::read_to_string(format!("/proc/{pid}/comm")).ok()?;
        (name.trim() == "systemd").then_some(pid)
    }

    /// Cuts the power: every process ends at once, and the data disk keeps only what had been written to it.
    ///
    /// The root disk loses nothing. It contains the agent's own state, which the agent always syncs before it relies on
    /// it.
    pub fn power_off(&mut self) {
        self.kill_all();
        self.lose_what_was_not_written();
    }

    /// Kills every process at once. The disks lose nothing.
    pub fn kill_all(&mut self) {
        // A host that is shutting down may end by itself.
        if let Some(init) = self.init().and_then(|pid| Pid::from_raw(pid as i32)) {
            let _ = kill_process(init, Signal::KILL);
        }
        self.until_off();
    }

    /// Drops unwritten data. This is the second half of [`Self::power_off`], for a host whose processes have ended.
    pub fn lose_what_was_not_written(&self) {
        assert!(!self.is_on(), "{} is on", self.name);
        self.disk.lose_what_was_not_written();
    }

    /// Waits until none of its processes is running.
    pub fn until_off(&mut self) {
        let mut nspawn = self.nspawn.take().expect("it is on");
        poll(LONG, &format!("{} is off", self.name), || nspawn.try_wait().unwrap().ok_or(self.console()));
    }

    pub fn is_on(&self) -> bool {
        self.nspawn.is_some()
    }

    /// Shuts the host down cleanly.
    pub fn shut_down(&mut self) {
        let _ = self.exec(&["systemctl", "poweroff"]);
        self.until_off();
    }

    /// Reboots the host with systemctl.
    pub fn reboot(&mut self) {
        let _ = self.exec(&["systemctl", "reboot"]);
        // nspawn ends with the reboot, so start it again.
        self.until_off();
        self.boot();
    }

    /// Runs a command as root on the host.
    pub fn exec(&self, command: &[&str]) -> Output {
        self.command(command).output().unwrap()
    }

    /// Starts a command as root on the host.
    pub fn begin(&self, command: &[&str]) -> Child {
        self.command(command).stdout(Stdio::null()).stderr(Stdio::inherit()).spawn().unwrap()
    }

    /// Starts a command of the agent, for [`Self::kill_the_command`].
    pub fn begin_killable(&self, words: &str) -> Child {
        self.begin(&["sh", "-c", &format!("echo $$ >/root/command.pid; exec rocketmq-agent {words}")])
    }

    /// Kills that command, unless it has ended.
    pub fn kill_the_command(&self) {
        self.exec(&["kill", "-s", "KILL", self.read("root/command.pid").trim()]);
    }

    fn command(&self, command: &[&str]) -> Command {
        self.command_if_up(command).unwrap_or_else(|| panic!("{} is off", self.name))
    }

    /// Returns a command that runs as root on the host; `None` if its systemd does not run.
    pub fn command_if_up(&self, command: &[&str]) -> Option<Command> {
        let init = self.init()?.to_string();
        let mut enter = self.with_its_kernel("nsenter");
        enter.args(["-t", &init, "-m", "-u", "-i", "-n", "-p", "-C", "-r", "-w", "--"]).args(command);
        enter.env_clear().env("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin").env("LANG", "C");
        enter.envs(self.age.map(|age| (OLDER, age.systemd.to_string())));
        Some(enter)
    }

    /// Runs a command that must succeed, and returns its output.
    pub fn ok(&self, command: &[&str]) -> String {
        let output = self.exec(command);
        assert!(output.status.success(), "{} {command:?}: {:?} {}", self.name, output.status, text(&output));
        text(&output)
    }

    /// Sends a signal to one of its processes. The pid is the host's own number for the process.
    pub fn signal(&self, pid: u32, signal: &str) {
        self.ok(&["kill", "-s", signal, &pid.to_string()]);
    }

    /// Returns a property of a unit.
    pub fn property(&self, unit: &str, property: &str) -> String {
        // systemd 219 has no --value.
        self.ok(&["systemctl", "show", unit, "-p", property]).trim().replacen(&format!("{property}="), "", 1)
    }

    /// Returns the last lines of a unit's journal.
    pub fn journal(&self, unit: &str, lines: u32) -> String {
        text(&self.exec(&["journalctl", "--no-pager", "-o", "cat", "-n", &lines.to_string(), "-u", unit]))
    }

    /// Returns its control groups: one on a current system, two on an older one.
    pub fn control_groups(&self) -> Vec<PathBuf> {
        let top = Path::new("/sys/fs/cgroup");
        let hierarchies = [top.to_owned(), top.join("systemd"), top.join("unified")];
        let name = format!("rocketmq-agent-hosts-{}-{}", super::lab::run_id(), self.name);
        hierarchies
            .into_iter()
            .filter(|place| place.join("cgroup.procs").exists())
            .map(|place| place.join(&name))
            .collect()
    }

    /// Removes one of its programs, or restores it.
    pub fn set_program(&self, path: &str, there: bool) {
        let (shown, hidden) = (self.path(path), self.path(path).with_extension("hidden"));
        let (from, to) = if there { (hidden, shown) } else { (shown, hidden) };
        fs::rename(from, to).unwrap();
    }
}

impl Drop for Vm {
    fn drop(&mut self) {
        if self.init().is_some() {
            self.kill_all();
        }
        let _ = Command::new("umount").args(["-R", "-l"]).arg(self.root()).output();
        self.disk.abandon();
        self.spare.iter().for_each(Disk::abandon);
        // The link would disappear with the network namespace too, but only after some time.
        let _ = Command::new("ip").args(["link", "delete", &self.cable()]).output();
        let _ = Command::new("ip").args(["netns", "delete", &self.namespace()]).output();
        for group in self.control_groups() {
            remove_groups(&group);
        }
    }
}

fn remove_groups(group: &Path) {
    for entry in fs::read_dir(group).into_iter().flatten().flatten() {
        if entry.path().is_dir() {
            remove_groups(&entry.path());
        }
    }
    let _ = fs::remove_dir(group);
}
