//! Tests power losses that take too long for `make test`. `make more` runs them.

use crate::{
    aged::past,
    bench::pids_of,
    commit_logs::{GROUPS, Log, all_logs_agree},
    lab::Lab,
    one_file::share_a_secret,
    power::{RATE, lose_power, lose_power_and_tail, under_load, until_back},
    real::{LONG, Sender, poll, until},
    vm::{DATA, Vm},
    watcher::Watcher,
};
use rustix::process::{Pid, Signal, kill_process};
use std::{
    collections::{HashMap, HashSet},
    fs::{self, File},
    io::Write,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    thread,
    time::{Duration, Instant},
};

/// Length of a commit log file in the lab, in bytes.
const FILE_BYTES: u64 = 1 << 20;
/// Offset of the body in a message from an IPv4 host (`MessageDecoder`), in bytes.
pub const BODY: u64 = 88;
/// The master's host, the group, and the slave's host.
const PAIRS: [(&str, &str, &str); 2] = [("vm1", GROUPS[0], "vm2"), ("vm2", GROUPS[1], "vm1")];

/// Cuts a host's power and boots it. Waits until something writes to the host's log of this group, either its repair or
/// its broker.
fn until_written_to_after_a_loss(lab: &mut Lab, host: &str, group: &str, meanwhile: impl FnOnce(&Lab)) {
    lose_power(lab, host);
    let log = Log::new(lab, host, group);
    let left = log.last_bytes().unwrap();
    meanwhile(lab);
    lab.vm(host).boot();
    // A file that is being created may be too short to read.
    until(LONG, &format!("{group} of {host} is written to"), || log.last_bytes().is_ok_and(|bytes| bytes != left));
}

/// The second power loss comes while the first one is being repaired.
pub fn a_loss_of_power_while_the_last_one_is_made_good_loses_no_message(lab: &mut Lab) {
    under_load(lab, "again", 0, |lab, sender| {
        for (host, group) in [("vm1", "broker-a"), ("vm2", "broker-b"), ("vm1", "broker-a")] {
            until_written_to_after_a_loss(lab, host, group, |_| sender.until_sent(4));
            lose_power(lab, host);
            until_back(lab, &[host]);
            all_logs_agree(lab);
        }
    });
}

/// A recovery of 4.9.4 takes the entries that it has rebuilt for flushed, if another queue has reached the end of the log.
pub fn a_rebuilt_queue_survives_the_next_loss_of_power(lab: &mut Lab) {
    share_a_secret(lab);
    past::create(lab, GROUPS[0], "Quiet");
    let sent = past::send(lab, GROUPS[0], "Quiet", "quiet", 5);
    past::warm_up(lab, GROUPS[0]);
    lab.vm("vm1").ok(&["sync", "-f", &format!("/{DATA}")]);
    lose_power(lab, "vm1");
    let queue = lab.vm("vm1").path(&format!("{DATA}/{}/store/consumequeue/Quiet/0/{:020}", GROUPS[0], 0));
    let entries = fs::read(&queue).unwrap()[..20 * sent.len()].to_vec();
    File::options().write(true).open(&queue).unwrap().write_all_at(&vec![0; entries.len()], 0).unwrap();
    until_back(lab, &["vm1"]);
    lose_power(lab, "vm1");
    assert_eq!(fs::read(&queue).unwrap().get(..entries.len()), Some(&entries[..]));
    until_back(lab, &["vm1"]);
    lab.receive_all("Quiet", "QuietReader", &sent);
}

/// Here the losses follow each other so quickly that usually nothing has been repaired in between.
pub fn losses_of_power_right_after_the_boot_lose_no_message(lab: &mut Lab) {
    under_load(lab, "booted", 0, |lab, _| {
        for host in ["vm1", "vm2"] {
            lose_power(lab, host);
            for _ in 0..2 {
                lab.vm(host).boot();
                lose_power(lab, host);
            }
            until_back(lab, &[host]);
            all_logs_agree(lab);
        }
    });
}

/// The slave first syncs what only it has: data on neither disk would be lost.
pub fn a_slave_lost_while_its_master_takes_back_its_tail_loses_no_message(lab: &mut Lab) {
    under_load(lab, "slave-lost", 0, |lab, sender| {
        for (host, group, other) in PAIRS {
            until_written_to_after_a_loss(lab, host, group, |lab| {
                sender.until_sent(4);
                let slave = lab.vms.iter().find(|vm| vm.name == other).unwrap();
                slave.ok(&["sync", "-f", &format!("/{DATA}")]);
            });
            lose_power(lab, other);
            until_back(lab, &[other]);
            all_logs_agree(lab);
        }
    });
}

/// Kills the admissions of a host that is about to boot, for 15 s from the first. It watches their control groups from
/// outside, since an admission can end before the host accepts commands. Returns how many were killed.
fn kill_admissions(control_groups: &[PathBuf]) -> usize {
    let slices =
        control_groups.iter().map(|host| host.join(r"payload/system.slice/system-rocketmq\x2dadmission.slice"));
    let files: Vec<_> = slices
        .flat_map(|slice| GROUPS.map(|group| slice.join(format!("rocketmq-admission@{group}.service/cgroup.procs"))))
        .collect();
    let (mut deadline, mut killed, mut births) = (Instant::now() + LONG, HashSet::new(), HashMap::new());
    while Instant::now() < deadline {
        for pid in files.iter().flat_map(pids_of).filter_map(|pid| Pid::from_raw(pid as i32)) {
            // Each one lives longer than the last, so that the kills fall on different steps of the work.
            let age = births.entry(pid).or_insert_with(Instant::now).elapsed();
            if age >= Duration::from_millis(15) * killed.len() as u32 && kill_process(pid, Signal::KILL).is_ok() {
                deadline = deadline.min(Instant::now() + Duration::from_secs(15));
                killed.insert(pid);
            }
        }
        thread::sleep(Duration::from_millis(5));
    }
    killed.len()
}

pub fn an_admission_that_is_killed_again_and_again_loses_no_message(lab: &mut Lab) {
    under_load(lab, "admission", 0, |lab, sender| {
        for host in ["vm1", "vm2"] {
            lose_power(lab, host);
            sender.until_sent(4);
            let began = Instant::now();
            let control_groups = lab.vm(host).control_groups();
            let killer = thread::spawn(move || kill_admissions(&control_groups));
            lab.vm(host).boot();
            let killed = killer.join().unwrap();
            println!("  its admission was killed {killed} times");
            assert!(killed > 0, "no admission was seen on {host}");
            lab.until_ready();
            println!("  ready {:.1} s after it was switched on", began.elapsed().as_secs_f64());
            all_logs_agree(lab);
        }
    });
}

/// The lost end covers more than one file of a log with many files. One second of messages fills a file.
pub fn a_lost_tail_of_several_files_comes_back(lab: &mut Lab) {
    under_load(lab, "files", 16 << 10, |lab, _| {
        for (host, group) in [("vm1", "broker-a"), ("vm2", "broker-b")] {
            let log = Log::new(lab, host, group);
            until(LONG, &format!("the log of {group} has more than three files"), || log.files().len() > 3);
            lose_power(lab, host);
            until_back(lab, &[host]);
            all_logs_agree(lab);
        }
    });
}

/// Every send waits for the master's disk.
pub fn both_hosts_that_lose_their_power_at_once_lose_nothing_that_was_flushed(lab: &mut Lab) {
    for vm in &lab.vms {
        let file = vm.read(&format!("{DATA}/broker-a/conf/broker.conf"));
        assert!(file.contains("flushDiskType=SYNC_FLUSH"), "{file}");
    }
    under_load(lab, "flushed", 0, |lab, sender| {
        for _ in 0..3 {
            thread::scope(|scope| {
                for vm in &mut lab.vms {
                    scope.spawn(|| vm.power_off());
                }
            });
            until_back(lab, &["vm1", "vm2"]);
            sender.until_acknowledged(RATE as usize);
            all_logs_agree(lab);
        }
    });
}

/// The slave has only an empty file, and its master already writes to the next file. RocketMQ sends such a slave the
/// newest file, and the slave writes it to the beginning of its empty file.
pub fn a_slave_that_lost_all_that_it_had_has_its_masters_log_again(lab: &mut Lab) {
    share_a_secret(lab);
    let (sender, watcher) = (Sender::start(lab, "Kept", "empty", RATE), Watcher::start(lab));
    lose_power(lab, "vm1");
    // These few messages have usually not reached the disk. Otherwise clear the files, as if nothing had been written.
    for (_, file) in Log::new(lab, "vm1", "broker-b").files() {
        fs::write(&file, vec![0; file.metadata().unwrap().len() as usize]).unwrap();
    }
    let master = Log::new(lab, "vm2", "broker-b");
    until(LONG, "its master has a second file that is written to", || {
        master.last_bytes().is_ok_and(|(from, bytes)| from + bytes.len() as u64 > FILE_BYTES)
    });
    until_back(lab, &["vm1"]);
    sender.until_acknowledged(RATE as usize);
    all_logs_agree(lab);
    sender.stop();
    watcher.stop();
}

/// Only whole messages count: half a message that was in transit when the master lost power is not one.
pub fn without_waiting_for_the_slave_all_that_it_had_comes_back(lab: &mut Lab) {
    share_a_secret(lab);
    let (sender, watcher) = (Sender::start(lab, "Kept", "async", RATE), Watcher::start(lab));
    for (host, group, other) in PAIRS {
        lose_power(lab, host);
        sender.until_sent(4);
        let (slave, master) = (Log::new(lab, other, group), Log::new(lab, host, group));
        let (from, mut had) = slave.last_bytes().unwrap();
        had.truncate(slave.whole_messages(from, &had));
        let lacking = had.len() as u64 - master.keeps(from, &had);
        println!("  of its slave's messages the master lacks the last {lacking} bytes");
        until_back(lab, &[host]);
        sender.until_acknowledged(RATE as usize);
        for log in [master, slave] {
            let kept = log.keeps(from, &had);
            assert_eq!(kept, had.len() as u64, "{group} on {} lost what the slave had from {}", log.host, from + kept);
        }
        all_logs_agree(lab);
    }
    sender.stop();
    watcher.stop();
}

/// The master starts without the agent's program, so with only what its disk kept, while its slave has more.
pub fn a_shorter_master_that_runs_is_stopped_and_takes_back_its_tail(lab: &mut Lab) {
    share_a_secret(lab);
    let sender = Sender::start_sized(lab, "Kept", "shorter", RATE, 0);
    sender.until_acknowledged(2 * RATE as usize);
    lose_power(lab, "vm1");
    // The master would store new messages at offsets where its slave has other messages.
    let sent = sender.stop_with_retries();
    let vm = lab.vm("vm1");
    vm.set_program("usr/bin/rocketmq-agent", false);
    vm.boot();
    until(LONG, "the slave is ended", || {
        lab.vm("vm2").journal("rocketmq-agent", 300).contains("broker-a: ended before it acknowledges")
    });
    let vm = lab.vm("vm1");
    vm.set_program("usr/bin/rocketmq-agent", true);
    vm.ok(&["systemctl", "restart", "rocketmq-agent"]);
    lab.until_ready();
    let said = lab.vm("vm1").journal("rocketmq-admission@broker-a", 100);
    assert!(said.contains("broker-a: may start (Repaired"), "{said}");
    lab.receive_all_stored_once("Kept", "shorter", &sent);
    all_logs_agree(lab);
}

/// The missing end of its log needs more space than its disk has.
pub fn a_repair_on_a_full_disk_waits_until_there_is_room(lab: &mut Lab) {
    under_load(lab, "full", 16 << 10, |lab, sender| {
        let log = Log::new(lab, "vm1", "broker-a");
        until(LONG, "the log of broker-a has more than three files", || log.files().len() > 3);
        lose_power(lab, "vm1");
        sender.until_sent(4);
        let filler = lab.vm("vm1").path(&format!("{DATA}/filler"));
        fill_disk(&filler);
        lab.vm("vm1").boot();
        let said = lab.until_reason("vm1", "broker-a", "not-compared");
        assert!(said.contains("No space left on device"), "{said}");
        fs::remove_file(filler).unwrap();
        lab.until_ready();
        all_logs_agree(lab);
    });
}

/// A byte of an old message has changed on the slave's disk. Its hashes then differ from the master's, and RocketMQ
/// considers its log to end there.
pub fn a_slave_whose_disk_changed_a_message_gives_back_what_its_master_lost(lab: &mut Lab) {
    share_a_secret(lab);
    let sender = Sender::start(lab, "Kept", "rotten", RATE);
    for (host, group, other) in PAIRS {
        sender.until_acknowledged_by(group, 2 * RATE as usize);
        lose_power_and_tail(lab, host, group, other);
        sender.until_sent(4);
        let slave = Log::new(lab, other, group);
        let change = |file: &Path| {
            let file = File::options().read(true).write(true).open(file).unwrap();
            let mut byte = [0];
            file.read_exact_at(&mut byte, BODY).unwrap();
            file.write_all_at(&[!byte[0]], BODY).unwrap();
        };
        // The last file may be empty.
        let mut files = slave.files();
        let (_, recent) = files.swap_remove(files.len().saturating_sub(3));
        change(&recent);
        lab.vm(host).boot();
        let repaired = lab.until_reason(host, group, "tail-repaired");
        println!("  {repaired}");
        // After a broker's start, its host compares the last 8 MiB of the log, and has the slave's copy scrubbed.
        lab.until_reason(other, group, "log-repaired");
        lab.until_ready();
        all_logs_agree(lab);
    }
    let sent = sender.stop_with_retries();
    lab.receive_all_stored_once("Kept", "rotten", &sent);
}

/// Writes to a file until the disk is completely full.
fn fill_disk(filler: &Path) {
    let mut file = File::create(filler).unwrap();
    // Fill the last blocks one by one.
    for length in [16 << 20, 4096] {
        let block = vec![1; length];
        while file.write_all(&block).is_ok() {}
    }
    file.sync_all().unwrap();
    assert!(file.write_all(&[1; 4096]).is_err(), "there is room still");
}

/// Lets a power loss cost a log up to half a second, so that there are long tails to repair.
pub const ASYNC_FLUSH: &str = "flushDiskType = \"ASYNC_FLUSH\"";
/// The master writes received messages to disk only after a minute.
pub const LATE_FLUSH: &str = "flushIntervalCommitLog = 60000";

/// The slave is stopped with half a message, and then the master's host loses power. Recovery removes the half message
/// from what the master takes back. If the slave kept it on disk, its log would stay longer than the master's forever.
pub fn a_slave_that_ends_in_half_a_message_is_cut_to_its_masters_end(lab: &mut Lab) {
    share_a_secret(lab);
    lab.vms.iter().for_each(Vm::hold_little_on_the_way);
    let sender = Sender::start_sized(lab, "Kept", "half", 3, 300_000);
    let watcher = Watcher::start(lab);
    let mut lacked = 0;
    for (host, group, other) in [PAIRS, PAIRS].concat() {
        sender.until_acknowledged_by(group, 2);
        let (slave, master) = (Log::new(lab, other, group), Log::new(lab, host, group));
        let pid = lab.pid(other, group);
        poll(LONG, &format!("{group} of {other} stops in half a message"), || {
            lab.vm(other).signal(pid, "STOP");
            let (from, bytes) = slave.last_bytes().map_err(|error| error.to_string())?;
            if slave.whole_messages(from, &bytes) < bytes.len() {
                return Ok(());
            }
            lab.vm(other).signal(pid, "CONT");
            Err("it has whole ones".to_owned())
        });
        lose_power(lab, host);
        lab.vm(other).signal(pid, "CONT");
        let (from, had) = slave.last_bytes().unwrap();
        let whole = slave.whole_messages(from, &had);
        let kept = master.keeps(from, &had);
        println!(
            "  {other} has {} bytes of a message, and {host} none of its last {}",
            had.len() - whole,
            had.len() as u64 - kept
        );
        lacked += usize::from(whole < had.len() && kept < whole as u64);
        until_back(lab, &[host]);
        sender.until_acknowledged_by(group, 2);
        all_logs_agree(lab);
    }
    assert!(lacked > 0, "no slave ended in half a message that its master lacked");
    let sent = sender.stop_with_retries();
    lab.receive_all_stored_once("Kept", "half", &sent);
    all_logs_agree(lab);
    watcher.stop();
}
