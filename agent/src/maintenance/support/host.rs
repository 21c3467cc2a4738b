//! The versions on this host, and what its journal says about RocketMQ.

use crate::host::{java, procfs};
use std::process::Command;
use sysinfo::System;

/// The number of journal lines to keep, the newest ones.
const LINES: &str = "5000";

/// Returns the versions of everything that matters, one per line.
pub(super) fn versions() -> String {
    let file = |name: &str| procfs::read(name).map(|text| text.trim().to_owned()).unwrap_or_default();
    let told = |told: Option<String>| told.unwrap_or_else(|| "unknown".to_owned());
    let java = match java::find(None, |_| true) {
        Ok(java) => format!("{} ({})", java.full_version, java.home.display()),
        Err(error) => error.to_string(),
    };
    let memory = file("meminfo").lines().next().map(str::to_owned);
    let cpus = std::thread::available_parallelism().ok().map(|count| count.to_string());
    [
        format!("rocketmq-agent {}", env!("CARGO_PKG_VERSION")),
        format!("system: {}", told(System::long_os_version().ok())),
        format!("kernel: {}", told(System::kernel_version().ok())),
        format!("first process: {}", file("1/comm")),
        format!("java, the one that is preferred: {java}"),
        format!("CPUs: {}", told(cpus)),
        told(memory),
        format!("load: {}", file("loadavg")),
        format!("up: {} s", told(System::uptime().ok().map(|seconds| seconds.to_string()))),
    ]
    .join("\n")
        + "\n"
}

/// Returns the newest lines of the agent's and the instances' units, and of systemd about them. It runs journalctl, the
/// journal's own reader.
pub(super) fn journal() -> Result<String, String> {
    let mut command = Command::new("journalctl");
    command.args(["--no-pager", "--quiet", "--output=short-iso", "--lines", LINES, "--unit=rocketmq*"]);
    let output =
        command.output().map_err(|error| text!("cannot run journalctl: {error}", "无法运行 journalctl：{error}"))?;
    if output.status.success() {
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    } else {
        Err(format!("journalctl: {}", String::from_utf8_lossy(&output.stderr).trim()))
    }
}
