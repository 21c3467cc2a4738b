//! The systemd unit of an instance. In: its launch and the account it runs as. Out: the unit's name and text. Pure:
//! nothing is written or looked up.
//!
//! The unit is written for systemd 247 and then fitted to the host's release: an unknown key causes a warning at every
//! reload, and an unknown value may keep the unit from starting.

mod address;
mod downgrade;
pub mod drain;
mod lock;
pub mod mount;
mod quoting;
mod release;
mod slice;
mod stop;
#[cfg(test)]
mod tests;

pub use release::SystemdRelease;
pub use slice::slice;
pub use stop::most_dirty;

use super::launch::Launch;
use crate::{
    desired::folders::Folders,
    vocabulary::{InstanceName, LocalNames, Role, Size},
};
use quoting::{raw_path, word, word_path};
use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
};

/// What a unit needs besides the launch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options<'a> {
    /// The host's systemd.
    pub systemd: SystemdRelease,
    /// What this host's units of the cluster are called.
    pub names: &'a LocalNames,
    /// User and group names of its account; systemd 252 does not start a user that has only a number. `None` means
    /// root.
    pub account: Option<(&'a str, &'a str)>,
    /// Absolute path of util-linux's `flock`.
    pub flock: &'a Path,
    /// Absolute path of the agent's program, whose `ready` command waits until the instance serves. `None`: the unit is
    /// active as soon as the process has started.
    pub agent: Option<&'a Path>,
    /// The file that the instance's process keeps locked while it lives.
    pub lock: &'a Path,
    /// The most that a stop may have to flush ([`most_dirty`]); `None` if there is nothing to flush, or if the size is
    /// unknown.
    pub dirty: Option<Size>,
}

/// Why a launch cannot have a unit.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UnitError {
    /// systemd has no syntax for this path.
    #[error(
        "{path:?} cannot stand in a unit: it has line breaks, control characters, or blanks or a backslash at an end"
    )]
    Path {
        /// The refused path.
        path: PathBuf,
    },
    /// The unit would have the name of the agent's own unit.
    #[error("an instance \"agent\" would have the agent's own unit, rocketmq-agent.service")]
    Reserved,
}

/// The environment variable with the fingerprint that a process was started with. It stays true when the unit file
/// changes later.
pub const FINGERPRINT: &str = "ROCKETMQ_AGENT_FINGERPRINT";

/// The template unit that writes start permits: `systemd/rocketmq-admission@.service`. Its parameter is the instance,
/// after the name of its cluster and a ':' if the host has a name for that.
const ADMISSION: &str = "rocketmq-admission";

/// A script for `sh -c` that becomes the program in its arguments, or succeeds if that program is missing: nobody can
/// write a permit then. systemd's prefix `-` would also ignore that the program was killed.
pub const IF_INSTALLED: &str = r#"[ ! -x "$0" ] || exec "$0" "$@""#;

/// A script for `sh -c` that becomes Java. If an update has moved that, the agent's program finds one of the same major
/// version. Without one it ends as flock does without a program.
const OR_MOVED: &str =
    r#"java=$2; [ -x "$java" ] || java=$("$0" find-java "$1") || exit 69; shift 2; exec "$java" "$@""#;

/// The first line of every unit rendered here.
pub const FIRST_LINE: &str = "# Made by rocketmq-agent; changes are overwritten. Own settings: systemctl edit UNIT.";

/// The target that starts every unit at boot.
pub const WANTED_BY: &str = "multi-user.target";

/// How long systemd waits before it restarts a crashed instance itself. A running agent restarts it or holds it back
/// much earlier.
pub const RESTART_SECONDS: u64 = 2;

/// A unit exits with this status if another process holds the instance's lock (EX_TEMPFAIL).
pub const LOCKED_STATUS: i32 = 75;

/// systemd would pass these on from its own environment (`systemctl set-environment`), and a JVM obeys them.
const NOT_INHERITED: [&str; 4] = ["JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS", "CLASSPATH"];

/// Returns the name of an instance's unit.
///
/// # Errors
/// [`UnitError::Reserved`].
pub fn name(names: &LocalNames, instance: &InstanceName) -> Result<String, UnitError> {
    let name = format!("{}-{instance}.service", names.prefix());
    if name == names.agent_unit() { Err(UnitError::Reserved) } else { Ok(name) }
}

/// Returns the name of the unit that seeks an instance's permit.
pub fn admission_name(names: &LocalNames, instance: &InstanceName) -> String {
    let cluster = names.cluster().map(|name| format!("{name}:")).unwrap_or_default();
    format!("{ADMISSION}@{cluster}{instance}.service")
}

/// Returns the text of an instance's unit.
///
/// # Errors
/// systemd has no syntax for one of the paths.
pub fn render(launch: &Launch, options: &Options<'_>) -> Result<String, UnitError> {
    let mut text = Lines(String::from(FIRST_LINE) + "\n");
    text.section("Unit");
    text.line("Description", &format!("RocketMQ {} ({})", launch.instance, launch.role));
    text.line("Wants", "network-online.target");
    text.line("After", "network-online.target");
    text.line("RequiresMountsFor", &word_path(&launch.directory)?);
    for folder in writable(launch) {
        text.line("RequiresMountsFor", &word_path(&folder)?);
    }
    let admission = admission(launch, options)?;
    if admission.is_some() {
        text.comment(
            "Writes the permit that a start waits for; beside the agent, so that it needs no agent that runs.",
        );
        text.line("Wants", &admission_name(options.names, &launch.instance));
    }
    text.comment("How often it may fail is the agent's to say; where there is no agent, it is tried again and again.");
    text.line("StartLimitIntervalSec", "0");

    text.section("Service");
    text.line("Type", "exec");
    // A slave has it too, because it may be promoted while it waits.
    let last_check = admission.as_ref().map(|wait| format!("{wait} --now"));
    let steps = [
        ("Ends when this machine has its host's address: a clone starts nothing.", address::wait(launch, options)?),
        ("Waits if the broker is to go back to 4.x, until the agent allows that.", downgrade::wait(launch)?),
        ("Ends when there is a permit: no member starts on a commit log that lacks what the other one has.", admission),
        ("After a crash: repairs the timer wheel and shortens the recovery. It may fail.", recovery(launch, options)?),
        ("Consumer offsets that the slave has newer. Its failure is none of the instance's.", carry(launch, options)?),
        ("The steps above take time, and the permit ends if the store is emptied or restored meanwhile.", last_check),
    ];
    for (why, command) in steps.into_iter().filter_map(|(why, command)| Some((why, command?))) {
        text.comment(why);
        text.line("ExecStartPre", &command);
    }
    text.comment("flock becomes java: no second process, and no second JVM of this instance while this one lives.");
    text.line("ExecStart", &command(launch, options)?);
    if let Some(ready) = ready(launch, options)? {
        text.comment(
            "Active means ready. It waits for as long as the process lives; without it, active means started.",
        );
        text.line("ExecStartPost", &ready);
        text.line("NotifyAccess", "exec");
    }
    environment(launch, options, &mut text)?;

    text.blank();
    text.comment("A JVM that was told to stop ends with 143.");
    text.line("SuccessExitStatus", "143");
    text.line("Restart", "always");
    text.line("RestartSec", &RESTART_SECONDS.to_string());
    text.comment("Checking a large store takes as long as it takes, and so does flushing one.");
    text.line("TimeoutStartSec", "infinity");
    text.line("TimeoutStopSec", &stop::seconds(launch, options.dirty).to_string());
    text.line("KillMode", "mixed");
    text.line("KillSignal", "SIGTERM");

    text.blank();
    text.line("Slice", &options.names.slice());
    text.line("LimitNOFILE", "655350");
    text.line("LimitMEMLOCK", "infinity");
    text.line("OOMScoreAdjust", "-500");
    text.limits(&launch.limits);

    text.blank();
    sandbox(launch, options.systemd, &mut text)?;

    text.section("Install");
    text.line("WantedBy", WANTED_BY);
    Ok(options.systemd.fit(&text.0))
}

/// Writes the folder, account, variables and output of the process.
fn environment(launch: &Launch, options: &Options<'_>, text: &mut Lines) -> Result<(), UnitError> {
    text.line("WorkingDirectory", &raw_path(&launch.directory)?);
    if let Some((user, group)) = options.account {
        text.line("User", user);
        text.line("Group", group);
    }
    for (key, value) in &launch.environment {
        text.line("Environment", &word(&format!("{key}={value}")));
    }
    text.line("Environment", &word(&format!("{FINGERPRINT}={}", launch.fingerprint)));
    let foreign: Vec<&str> = NOT_INHERITED.into_iter().filter(|name| !launch.environment.contains_key(*name)).collect();
    text.line("UnsetEnvironment", &foreign.join(" "));
    text.line("StandardInput", "null");
    text.comment("Opened as root: it lies in a folder that only root can change.");
    let console = raw_path(&launch.console)?;
    text.line("StandardOutput", &format!("append:{console}"));
    text.line("StandardError", &format!("append:{console}"));
    text.line("UMask", "0027");
    Ok(())
}

/// Returns the command that waits for the start permit. Only its success lets the start go on.
fn admission(launch: &Launch, options: &Options<'_>) -> Result<Option<String>, UnitError> {
    let Some(agent) = options.agent.filter(|_| launch.needs_permit()) else { return Ok(None) };
    let (script, agent) = (quoting::argument(IF_INSTALLED), quoting::argument(&path_text(agent)?));
    Ok(Some(format!("/bin/sh -c {script} {agent}{} await-permit {}", options.names.option(), launch.instance)))
}

/// Returns the command that prepares a store for its recovery while no process uses it.
fn recovery(launch: &Launch, options: &Options<'_>) -> Result<Option<String>, UnitError> {
    let (Some(agent), Some(store)) = (options.agent, &launch.store) else { return Ok(None) };
    let argument = |path| path_text(path).map(|text| quoting::argument(&text));
    let (agent, root, log) = (argument(agent)?, argument(&store.root)?, argument(&store.commit_log)?);
    Ok(Some(format!(
        "-{} {agent}{} prepare-store --store {root} --commit-log {log}",
        lock::words(launch, options)?.join(" "),
        options.names.option()
    )))
}

/// Returns the command that takes over newer consumer offsets while no process uses the store.
fn carry(launch: &Launch, options: &Options<'_>) -> Result<Option<String>, UnitError> {
    let (Some(agent), [_, ..], Some(store)) = (options.agent, &launch.offsets_of[..], &launch.store) else {
        return Ok(None);
    };
    let mut words = lock::words(launch, options)?;
    words.push(quoting::argument(&path_text(agent)?) + &options.names.option());
    let slaves = launch.offsets_of.iter().map(SocketAddr::to_string).collect::<Vec<_>>().join(",");
    words.extend(["carry-offsets".to_owned(), "--slave".to_owned(), slaves]);
    words.extend(["--store".to_owned(), quoting::argument(&path_text(&store.root)?)]);
    words.extend(["--folder".to_owned(), quoting::argument(&path_text(&launch.directory)?)]);
    words.extend(["--instance".to_owned(), launch.instance.to_string()]);
    words.extend(tls(launch));
    Ok(Some(format!("-{}", words.join(" "))))
}

fn command(launch: &Launch, options: &Options<'_>) -> Result<String, UnitError> {
    let mut words = lock::words(launch, options)?;
    if let Some((agent, release)) = options.agent.zip(launch.java_release) {
        words.extend(["/bin/sh".to_owned(), "-c".to_owned(), quoting::argument(OR_MOVED)]);
        words.extend([quoting::argument(&path_text(agent)?), release.to_string()]);
    }
    words.push(quoting::argument(&path_text(&launch.program)?));
    words.extend(launch.arguments.iter().map(|argument| quoting::argument(argument)));
    Ok(words.join(" "))
}

/// Returns the command that ends when the instance serves. If it fails, or if the agent's program is missing, the
/// instance keeps running (`-`).
fn ready(launch: &Launch, options: &Options<'_>) -> Result<Option<String>, UnitError> {
    let (Some(agent), Some(service)) = (options.agent, &launch.service) else { return Ok(None) };
    let mut words = vec![format!("-{}", quoting::argument(&path_text(agent)?)), "ready".to_owned()];
    words.extend(["--address".to_owned(), service.address.to_string()]);
    match launch.role {
        Role::Controller => words.push("--controller".to_owned()),
        Role::Proxy => words.extend(["--proxy-of".to_owned(), quoting::argument(&service.cluster)]),
        role if role.is_jar() => words.push("--http".to_owned()),
        _ => {}
    }
    if let Some(controller) = launch.controller_inside() {
        words.extend(["--controller-inside".to_owned(), controller.to_string()]);
    }
    if let Some(registered) = &service.registered {
        let namesrvs: Vec<String> = service.namesrvs.iter().map(ToString::to_string).collect();
        words.extend(["--broker".to_owned(), registered.broker.to_string()]);
        words.extend(registered.id.into_iter().flat_map(|id| ["--id".to_owned(), id.to_string()]));
        words.extend(["--registered".to_owned(), registered.address.to_string()]);
        words.extend(["--namesrv".to_owned(), namesrvs.join(",")]);
    }
    words.extend(tls(launch));
    Ok(Some(words.join(" ")))
}

/// Returns the option with the addresses that the unit's commands must reach over TLS.
fn tls(launch: &Launch) -> Option<String> {
    let over_tls = launch.service.iter().flat_map(|service| &service.over_tls);
    let addresses: Vec<String> = over_tls.map(ToString::to_string).collect();
    (!addresses.is_empty()).then(|| format!("--tls {}", addresses.join(",")))
}

fn path_text(path: &Path) -> Result<String, UnitError> {
    path.to_str().map(str::to_owned).ok_or_else(|| UnitError::Path { path: path.to_owned() })
}

/// Returns the folders that an instance writes to, including a store elsewhere. Its unit allows no other folder.
pub fn writable(launch: &Launch) -> Vec<PathBuf> {
    if !launch.written.is_empty() {
        return launch.written.clone();
    }
    let own = Folders::at(launch.directory.clone());
    let mut folders = own.written(launch.role, launch.controller_inside().is_some());
    let store = launch.store.iter().flat_map(|store| [&store.root, &store.commit_log]);
    for folder in store {
        if !folders.iter().any(|above| folder.starts_with(above)) {
            folders.push(folder.to_owned());
        }
    }
    folders
}

/// The reasons for not restricting the sandbox further.
const LEFT_OUT: [&str; 4] = [
    "Left out: MemoryDenyWriteExecute (a JVM compiles), ProcSubset (it reads /proc/meminfo and its cgroup),",
    "PrivateNetwork and IPAddressDeny (it serves clients anywhere), AF_UNIX and AF_NETLINK forbidden (jcmd; the JVM lists",
    "network cards), PrivateUsers (not every host lets namespaces of users be made), RootDirectory (Java and the release lie",
    "anywhere), a UMask of 0077 (the group reads the logs).",
];

/// Denies a broker everything that it never needs.
fn sandbox(launch: &Launch, systemd: SystemdRelease, text: &mut Lines) -> Result<(), UnitError> {
    for line in LEFT_OUT {
        text.comment(line);
    }
    text.line("ProtectSystem", "strict");
    for folder in writable(launch) {
        text.line("ReadWritePaths", &word_path(&folder)?);
    }
    if !systemd.opens_console() {
        text.line("ReadWritePaths", &word(&format!("-{}", path_text(&launch.console)?)));
    }
    let uses = |place: &str| writable(launch).into_iter().chain([launch.program.clone()]).any(|p| p.starts_with(place));
    let at_home = ["/home", "/root", "/run/user"].into_iter().any(uses);
    text.line("ProtectHome", if at_home { "read-only" } else { "yes" });
    let in_tmp = ["/tmp", "/var/tmp"].into_iter().any(uses);
    text.line("PrivateTmp", if in_tmp { "no" } else { "yes" });
    for (key, value) in [
        ("NoNewPrivileges", "yes"),
        ("CapabilityBoundingSet", ""),
        ("AmbientCapabilities", ""),
        ("PrivateDevices", "yes"),
        ("ProtectClock", "yes"),
        ("ProtectControlGroups", "yes"),
        ("ProtectHostname", "yes"),
        ("ProtectKernelLogs", "yes"),
        ("ProtectKernelModules", "yes"),
        ("ProtectKernelTunables", "yes"),
        ("ProtectProc", "invisible"),
        ("RestrictAddressFamilies", "AF_INET AF_INET6 AF_UNIX AF_NETLINK"),
        ("RestrictNamespaces", "yes"),
        ("RestrictRealtime", "yes"),
        ("RestrictSUIDSGID", "yes"),
        ("LockPersonality", "yes"),
        ("RemoveIPC", "yes"),
        ("KeyringMode", "private"),
        ("SystemCallArchitectures", "native"),
        ("SystemCallFilter", "@system-service"),
        ("SystemCallFilter", "~@privileged @resources"),
        // A JVM changes the owner of the socket that jcmd attaches to, and `coldDataScanEnable` asks for cached pages.
        ("SystemCallFilter", "@chown mincore"),
        ("SystemCallErrorNumber", "EPERM"),
    ] {
        text.line(key, value);
    }
    Ok(())
}

/// The text of a unit file under construction.
struct Lines(String);

impl Lines {
    fn section(&mut self, name: &str) {
        self.0 += &format!("\n[{name}]\n");
    }

    fn line(&mut self, key: &str, value: &str) {
        self.0 += &format!("{key}={value}\n");
    }

    fn comment(&mut self, text: &str) {
        self.0 += &format!("# {text}\n");
    }

    fn blank(&mut self) {
        self.0.push('\n');
    }
}
