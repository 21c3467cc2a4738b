//! Starts a process from a launch, an account and the instance's lock, and returns its pid. The caller has already
//! checked that the instance may start.

use crate::{
    host::{accounts::Account, java},
    supervise::output::open_console,
};
use rocketmq_agent_domain::{desired::launch::Launch, observed::ended, vocabulary::Cause};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::{
    fs::File,
    io,
    os::unix::process::CommandExt,
    process::{Command, Stdio},
};

/// The limit that RocketMQ's own os.sh sets (4.5-5.5).
const OPEN_FILES: u64 = 655_350;

/// Starts the process. Its output goes directly to the console file, so it can continue after the agent ends. The lock
/// is its stdin, so the lock is held until the process ends.
///
/// # Errors
/// The cause, if the operating system cannot start it.
pub(super) fn spawn(launch: &Launch, run_as: Option<Account>, lock: File) -> Result<u32, Cause> {
    let unusable = |error: io::Error| ended::folder_unusable(&launch.console, error.to_string());
    let console = open_console(&launch.console).map_err(unusable)?;
    let second = console.try_clone().map_err(unusable)?;
    let mut command = Command::new(java::program_of(launch));
    command.args(&launch.arguments).env_clear().envs(&launch.environment).current_dir(&launch.directory);
    command.stdin(Stdio::from(lock)).stdout(console).stderr(second);
    // Ctrl-C in the agent's terminal must reach only the agent, which then stops the instances in order.
    command.process_group(0);
    if let Some(account) = run_as {
        command.uid(account.uid).gid(account.gid);
    }
    let child = command.spawn().map_err(|error| ended::program_unusable(&launch.program, error.to_string()))?;
    Ok(child.id())
}

/// Raises this process's limit of open files as far as possible; the JVMs inherit it. A broker keeps a file open for
/// each file that it maps.
pub(super) fn raise_open_files() {
    let now = getrlimit(Resource::Nofile);
    let enough = now.maximum.is_none_or(|maximum| maximum >= OPEN_FILES);
    let wanted = Rlimit { current: Some(OPEN_FILES), maximum: Some(OPEN_FILES) };
    // Only root may raise the hard limit.
    if enough || setrlimit(Resource::Nofile, wanted).is_err() {
        let limit = Rlimit { current: now.maximum, maximum: now.maximum };
        if let Err(error) = setrlimit(Resource::Nofile, limit) {
            tracing::warn!(%error, "cannot raise the limit of open files");
        }
        if !enough {
            tracing::warn!(
                limit = now.maximum,
                wanted = OPEN_FILES,
                "the hard limit of open files is low for a broker"
            );
        }
    }
}
