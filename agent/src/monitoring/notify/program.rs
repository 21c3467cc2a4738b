//! Programs of this host, for what no chat can do: to move an address or a load balancer's entry with the master.

use super::Failure;
use crate::{
    config::notify::{CAPABILITIES, Program},
    host::accounts,
};
use nix::unistd::User;
use rocketmq_agent_domain::{
    language::Text,
    vocabulary::{Line, blanked},
};
use rustix::{
    io::ioctl_fionbio,
    process::{Gid, Pid, Signal, Uid, kill_process_group},
    thread::{self as rights, CapabilitySet, CapabilitySets},
};
use serde_json::Value;
use std::{
    io::{self, Read, Write},
    os::unix::process::CommandExt,
    process::{Child, Command, ExitStatus, Stdio},
    thread,
    time::{Duration, Instant},
};
use tokio::sync::oneshot;

/// A program that takes longer is killed.
pub(super) const PATIENCE: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_millis(50);
/// How much of the end of its standard error is kept, in bytes.
const KEPT: usize = 4096;
/// What a pipe holds, in bytes.
const PIPE: u64 = 64 << 10;

/// Runs the program with the message as JSON on its standard input.
pub(super) async fn run(program: &Program, body: &Value, patience: Duration) -> Result<(), Failure> {
    let (program, body, (done, ended)) = (program.clone(), body.clone(), oneshot::channel());
    // Not a thread of the runtime: the runtime would wait for it when the agent ends.
    let started = thread::Builder::new().spawn(move || drop(done.send(run_now(&program, &body, patience))));
    started.map_err(|error| Text::of(&error))?;
    ended.await.map_err(|error| Text::of(&error))?
}

fn run_now(program: &Program, body: &Value, patience: Duration) -> Result<(), Failure> {
    let Some((name, arguments)) = program.command.split_first() else { return Ok(()) };
    let failed = |error: io::Error| text!("cannot run {name}: {error}", "无法运行 {name}：{error}");
    let mut command = Command::new(name);
    command.args(arguments).env_clear().env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin").current_dir("/");
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).process_group(0);
    if let Some(masters) = body["current_masters"].as_object() {
        let here = masters.iter().filter(|(_, host)| **host == body["seen_from"]).map(|(group, _)| group.as_str());
        command.env("ROCKETMQ_MASTERS_HERE", here.collect::<Vec<_>>().join(" "));
    }
    let user = accounts::is_root().then(|| account(program.user.as_deref())).transpose()?;
    if let Some(user) = &user {
        command.env("HOME", &user.dir).env("USER", &user.name);
    }
    has(program.capabilities)?;
    // A child gets the rights of the thread that starts it, and Linux keeps them per thread (credentials(7)).
    let start = || take_rights(user.as_ref(), program.capabilities).and_then(|()| command.spawn());
    let started = thread::scope(|scope| {
        thread::Builder::new().spawn_scoped(scope, start)?.join().unwrap_or_else(|_| Err(io::ErrorKind::Other.into()))
    });
    let (mut child, mut said) = (started.map_err(failed)?, Vec::new());
    let ended = converse(&mut child, body.to_string().as_bytes(), &mut said, patience);
    if !matches!(ended, Ok(Some(_))) {
        // It may have ended just now.
        let _ = kill_process_group(Pid::from_child(&child), Signal::KILL);
        let _ = child.kill();
        let _ = child.wait();
    }
    let why = match ended.map_err(failed)? {
        Some(status) if status.success() => return Ok(()),
        Some(status) => text!("{name}: {status}", "{name}：{status}"),
        None => text!("{name} was killed: it took longer than {patience:?}", "{name} 用时超过 {patience:?}，已被结束"),
    };
    let said = blanked(&String::from_utf8_lossy(&said));
    let last = said.lines().rfind(|line| !line.trim().is_empty());
    Err(Failure { detail: last.map(|line| Text::of(&Line::excerpt(line))), ..why.into() })
}

/// Feeds the program, and keeps the end of what it says. Returns how it ended; `None` if it has not in time.
fn converse(
    child: &mut Child,
    mut input: &[u8],
    said: &mut Vec<u8>,
    patience: Duration,
) -> io::Result<Option<ExitStatus>> {
    let (Some(stdin), Some(stderr)) = (child.stdin.take(), child.stderr.take()) else {
        return Err(io::ErrorKind::BrokenPipe.into());
    };
    ioctl_fionbio(&stdin, true)?;
    ioctl_fionbio(&stderr, true)?;
    let (mut stdin, mut stderr, began) = (Some(stdin), stderr.take(0), Instant::now());
    loop {
        // A program may end without reading, and both pipes may be full or empty for now.
        input = &input[stdin.as_mut().and_then(|stdin| stdin.write(input).ok()).unwrap_or(0)..];
        stdin.take_if(|_| input.is_empty());
        let status = child.try_wait()?;
        stderr.set_limit(PIPE);
        let _ = stderr.read_to_end(said);
        said.drain(..said.len().saturating_sub(KEPT));
        if status.is_some() || began.elapsed() > patience {
            return Ok(status);
        }
        thread::sleep(PAUSE);
    }
}

/// Checks that the agent has the capabilities that it should pass on.
fn has(wanted: CapabilitySet) -> Result<(), Text> {
    let lacks = wanted - rights::capabilities(None).map_err(|error| Text::of(&error))?.permitted;
    let names: Vec<&str> = CAPABILITIES.iter().filter(|(_, it)| lacks.contains(*it)).map(|(name, _)| *name).collect();
    match names.join(" ") {
        names if names.is_empty() => Ok(()),
        names => Err(text!(
            "the agent itself lacks {names}. Add `CapabilityBoundingSet={names}` to its unit with `systemctl edit`, and restart it",
            "agent 自己没有 {names}。请用 `systemctl edit` 给它的单元加上 `CapabilityBoundingSet={names}`，然后重启它"
        )),
    }
}

/// Makes this thread that user for good, with these capabilities and no others.
fn take_rights(user: Option<&User>, capabilities: CapabilitySet) -> io::Result<()> {
    if let Some(user) = user {
        let (uid, gid) = (Uid::from_raw(user.uid.as_raw()), Gid::from_raw(user.gid.as_raw()));
        rights::set_keep_capabilities(!capabilities.is_empty())?;
        rights::set_thread_groups(&[])?;
        rights::set_thread_res_gid(gid, gid, gid)?;
        rights::set_thread_res_uid(uid, uid, uid)?;
    }
    if !capabilities.is_empty() {
        let sets = CapabilitySets { effective: capabilities, permitted: capabilities, inheritable: capabilities };
        rights::set_capabilities(None, sets)?;
        // Only ambient capabilities outlast an exec.
        capabilities.iter().try_for_each(|it| rights::configure_capability_in_ambient_set(it, true))?;
    }
    Ok(())
}

/// Returns the account of a program. A broker that was taken over must not get hold of what the program may do, so it is
/// never the brokers' account.
fn account(name: Option<&str>) -> Result<User, Text> {
    let name = name.ok_or_else(|| {
        text!(
            "set user: the agent is root and runs programs as somebody else",
            "请设置 user：agent 是 root，它以其他用户运行程序"
        )
    })?;
    match User::from_name(name).map_err(|error| Text::of(&error))? {
        None => Err(text!("there is no user {name}", "没有用户 {name}")),
        Some(user) if user.uid.as_raw() == accounts::ID => Err(text!(
            "{name} is the account of the brokers: choose another user",
            "{name} 是 broker 的账号：请换一个用户"
        )),
        Some(user) => Ok(user),
    }
}
