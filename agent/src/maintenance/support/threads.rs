//! What the threads of a JVM are doing. On SIGQUIT, HotSpot writes a thread dump to its console and runs on. That needs
//! no JDK, and works inside the unit's sandbox.

use super::Archive;
use crate::{
    host::{
        accounts::Account,
        procfs::{self, field},
        unprivileged, untrusted,
    },
    supervise::{self, process},
};
use rocketmq_agent_domain::{
    desired::launch::Launch,
    health::{hang::Activity, report::HostReport},
    language::Text,
    vocabulary::InstanceName,
};
use rustix::{
    io::Errno,
    process::{Pid, PidfdFlags, Signal, kill_process, pidfd_open, pidfd_send_signal},
};
use std::{
    collections::BTreeSet,
    io::{self, Read, Seek, SeekFrom},
    path::Path,
    thread,
    time::{Duration, Instant},
};

const PATIENCE: Duration = Duration::from_secs(15);
const PAUSE: Duration = Duration::from_millis(200);
/// The longest dump, in bytes.
const LONGEST: u64 = 8 << 20;
/// HotSpot writes this after the last thread: "JNI global references" in Java 8, "JNI global refs" later.
const END: &str = "JNI global ref";

/// The instances that get a thread dump.
#[derive(Debug)]
pub enum Dumped {
    All,
    These(BTreeSet<InstanceName>),
}

impl Dumped {
    /// Returns the instances that run and do not answer, by their agent's report.
    pub fn silent_in(report: Option<&HostReport>) -> Self {
        let silent = report.into_iter().flat_map(|it| &it.instances).filter(|it| it.pid.is_some() && !it.answers);
        Self::These(silent.map(|it| it.instance.clone()).collect())
    }

    pub(super) fn contains(&self, instance: &InstanceName) -> bool {
        match self {
            Self::All => true,
            Self::These(these) => these.contains(instance),
        }
    }
}

/// Adds the kernel's view of an instance's threads, and its thread dump. A JVM that cannot run still has the first.
pub(super) fn add(archive: &mut Archive, folder: &str, launch: &Launch, account: Option<Account>) -> io::Result<()> {
    let name = format!("{folder}/thread-dump.txt");
    let Some(pid) = supervise::occupant_of(launch).ok().flatten().and_then(|it| it.pid) else {
        archive.lacks(&name, text!("its JVM does not run", "它的 JVM 没有运行"));
        return Ok(());
    };
    archive.add(&format!("{folder}/thread-states.txt"), &states(pid))?;
    match dump(pid, &launch.console, account) {
        Ok(text) => archive.add(&name, &text)?,
        Err(error) => archive.lacks(&name, Text::of(&error)),
    }
    Ok(())
}

/// Returns id, state, waiting place in the kernel and name of each thread.
fn states(pid: u32) -> String {
    let tasks = procfs::threads(pid).into_iter().flatten();
    let line = |task: u32| {
        let read = |name| procfs::read(format!("{pid}/task/{task}/{name}")).unwrap_or_default();
        let status = read("status");
        let [state, name] = ["State:", "Name:"].map(|key| field(&status, key).unwrap_or_default());
        format!("{task}\t{state}\t{}\t{name}\n", read("wchan"))
    };
    tasks.map(line).collect()
}

fn dump(pid: u32, console: &Path, account: Option<Account>) -> io::Result<String> {
    let refused = |why: Text| Err(io::Error::other(why));
    let process = i32::try_from(pid).ok().and_then(Pid::from_raw).ok_or(io::ErrorKind::NotFound)?;
    // Kernels before 5.3 have no pidfd. The signal is sent as the account, so a reused pid can only be another of its JVMs.
    let pidfd = match pidfd_open(process, PidfdFlags::empty()) {
        Err(Errno::NOSYS) => None,
        opened => Some(opened?),
    };
    let status = procfs::read(format!("{pid}/status"))?;
    let caught = field(&status, "SigCgt:").and_then(|mask| u64::from_str_radix(mask, 16).ok()).unwrap_or_default();
    // The signal would end a JVM that has just started or has -Xrs, and many other programs.
    if field(&status, "Name:") != Some("java") || caught & (1 << (Signal::QUIT.as_raw() - 1)) == 0 {
        return refused(text!("pid {pid} is no JVM that takes SIGQUIT", "pid {pid} 不是能处理 SIGQUIT 的 JVM"));
    }
    if matches!(process::activity(pid)?, Activity::Stopped | Activity::Traced) {
        return refused(text!("pid {pid} is stopped by a signal or a debugger", "pid {pid} 被信号或调试器暂停了"));
    }
    let mut console = untrusted::file(console)?;
    console.seek(SeekFrom::End(0))?;
    // As its account, so that the signal can reach no process of another one.
    unprivileged::run(account, || match &pidfd {
        Some(pidfd) => pidfd_send_signal(pidfd, Signal::QUIT),
        None => kill_process(process, Signal::QUIT),
    })??;
    let (mut console, mut bytes, began) = (console.take(LONGEST), Vec::new(), Instant::now());
    loop {
        thread::sleep(PAUSE);
        let is_quiet = console.read_to_end(&mut bytes)? == 0;
        let text = String::from_utf8_lossy(&bytes);
        // Deadlocks follow the threads.
        match (is_quiet && text.contains(END)) || began.elapsed() > PATIENCE {
            true if text.is_empty() => {
                return refused(text!(
                    "pid {pid} wrote none within {PATIENCE:?}",
                    "pid {pid} 在 {PATIENCE:?} 内没有写出"
                ));
            }
            true => return Ok(text.into_owned()),
            false => {}
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::process::{Command, Stdio};

    /// Asks a shell of this name for a dump, and checks that it runs on.
    fn dump_of(name: &str, script: &str) -> io::Result<String> {
        let dir = tempfile::tempdir().unwrap();
        let (program, console) = (dir.path().join(name), dir.path().join("console.log"));
        std::os::unix::fs::symlink("/bin/sh", &program).unwrap();
        // A shell cannot catch a signal that its parent ignores, as that of a job in the background does.
        let mut command = Command::new("env");
        command.arg("--default-signal=QUIT").arg(program);
        command.args(["-c", &format!("{script}; echo started; read line; read line")]).stdin(Stdio::piped());
        let mut child = command.stdout(std::fs::File::create(&console).unwrap()).spawn().unwrap();
        let began = Instant::now();
        while std::fs::read(&console).unwrap().is_empty() {
            assert!(began.elapsed() < Duration::from_secs(60), "it does not start");
            thread::yield_now();
        }
        assert!(states(child.id()).ends_with(&format!("\t{name}\n")));
        let dumped = dump(child.id(), &console, None);
        assert!(child.try_wait().unwrap().is_none(), "it has ended");
        child.kill().unwrap();
        child.wait().unwrap();
        dumped
    }

    #[test]
    fn only_a_jvm_that_takes_the_signal_gets_it() {
        let takes = "trap 'echo Full thread dump; echo JNI global refs: 1' QUIT";
        assert_eq!(dump_of("java", takes).unwrap(), "Full thread dump\nJNI global refs: 1\n");
        for (name, script) in [("java", "true"), ("backup", takes)] {
            assert!(dump_of(name, script).unwrap_err().to_string().contains("is no JVM that takes SIGQUIT"));
        }
    }
}
