//! How fast the disk of the stores answers.

use super::{Check, Finding, Host};
use crate::host::untrusted::paths;
use rocketmq_agent_domain::language::Text;
use std::{
    fs::{self, File},
    io::{self, Write},
    os::unix::fs::MetadataExt,
    path::Path,
    time::{Duration, Instant},
};

pub(super) static CHECK: Check = Check {
    id: "disk-speed",
    what: Text::fixed(
        "The disk of the stores writes a small block within 20 ms, and its scheduler suits it.",
        "存储所在的磁盘在 20 毫秒内写好一个小块，它的调度器也合适。",
    ),
    why: Text::fixed(
        "A master that flushes synchronously answers each send only after such a write. Others hold sends back when the disk falls behind (PCBUSY).",
        "同步刷盘的主节点每次发送都要等这样一次写入；其他的在磁盘跟不上时会拒绝发送（PCBUSY）。",
    ),
    run,
    repair: None,
};

const WRITES: u32 = 20;
const BLOCK: usize = 4096;
const SLOW: Duration = Duration::from_millis(20);

fn run(host: &Host) -> Vec<Finding> {
    let there = host.in_file().and_then(|in_file| in_file.base_dir.ancestors().find(|path| path.is_dir()));
    let Some(there) = there else {
        return vec![Finding::skipped(text!("no valid cluster file", "没有可用的集群文件"))];
    };
    let measured = match latency(there) {
        Ok(latency) => judge_latency(latency, there),
        Err(error) => Finding::skipped(text!("cannot write in {}: {error}", "无法写入 {}：{error}", there.display())),
    };
    [measured].into_iter().chain(fs::metadata(there).ok().and_then(|found| judge_device(found.dev()))).collect()
}

/// Returns the median of some writes that reach the disk. The file has no name, and is gone when it is closed.
fn latency(folder: &Path) -> io::Result<Duration> {
    let mut file: File = tempfile::tempfile_in(folder)?;
    let mut times = Vec::new();
    for _ in 0..WRITES {
        let began = Instant::now();
        file.write_all(&[0; BLOCK])?;
        file.sync_data()?;
        times.push(began.elapsed());
    }
    times.sort_unstable();
    Ok(times[times.len() / 2])
}

fn judge_latency(latency: Duration, there: &Path) -> Finding {
    let (took, there) = (latency.as_secs_f64() * 1000.0, there.display());
    let said = text!("a small write in {there} takes {took:.1} ms", "在 {there} 中写一个小块要 {took:.1} 毫秒");
    match latency > SLOW {
        true => Finding::warn(
            said,
            text!(
                "use a faster disk for base_dir, or find out what else writes there (iostat -x): sends wait for this disk with SYNC_FLUSH, and while a sync master is alone",
                "为 base_dir 使用更快的磁盘，或找出还有什么在写（iostat -x）：使用 SYNC_FLUSH 时，以及同步主节点独自确认期间，发送都要等这块磁盘"
            ),
        ),
        false => Finding::ok(said),
    }
}

/// Judges the scheduler of a disk. `None` if the device has none.
fn judge_device(device: u64) -> Option<Finding> {
    let (major, minor) = (rustix::fs::major(device), rustix::fs::minor(device));
    let of_device = fs::canonicalize(format!("/sys/dev/block/{major}:{minor}")).ok()?;
    // A partition has the queue of its disk.
    let queue = of_device.ancestors().map(|path| path.join("queue")).find(|path| path.is_dir())?;
    let read = |name: &str| paths::read_to_string(queue.join(name)).ok();
    judge_scheduler(&read("scheduler")?, read("rotational")?.trim() == "1", &queue)
}

fn judge_scheduler(text: &str, is_rotational: bool, queue: &Path) -> Option<Finding> {
    let scheduler = text.split(['[', ']']).nth(1)?;
    Some(match scheduler {
        "bfq" | "cfq" if !is_rotational => Finding::warn(
            text!("the scheduler {scheduler} slows a solid-state disk down", "调度器 {scheduler} 会拖慢固态硬盘"),
            text!(
                "run `echo none > {0}/scheduler`, and keep it with a udev rule (to undo: echo {scheduler})",
                "运行 `echo none > {0}/scheduler`，并用 udev 规则保留它（撤销：echo {scheduler}）",
                queue.display()
            ),
        ),
        _ => Finding::ok(text!("the scheduler is {scheduler}", "调度器是 {scheduler}")),
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::maintenance::doctor::CheckStatus;

    #[test]
    fn slow_writes_and_a_scheduler_for_other_disks_are_warned_of() {
        let folder = tempfile::tempdir().unwrap();
        latency(folder.path()).unwrap();
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
        let verdict = |millis| judge_latency(Duration::from_millis(millis), Path::new("/d")).verdict;
        assert_eq!((verdict(20), verdict(21)), (CheckStatus::Ok, CheckStatus::Warn));
        let verdict = |text, rotational| judge_scheduler(text, rotational, Path::new("/q")).map(|it| it.verdict);
        assert_eq!(verdict("mq-deadline [bfq] none", false), Some(CheckStatus::Warn));
        assert_eq!(verdict("mq-deadline [bfq] none", true), Some(CheckStatus::Ok));
        assert_eq!(verdict("none", false), None);
    }
}
