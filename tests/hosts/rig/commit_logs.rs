//! Compares the commit logs of a group's members by reading their files from this machine. Only the end of a log comes
//! from the agents' reports.

use crate::{lab::Lab, real::poll};
use std::{
    fs::{self, File},
    io::{self, Read, Seek, SeekFrom},
    os::unix::fs::FileExt,
    path::PathBuf,
    time::Duration,
};

/// The groups with a member on both hosts.
pub const GROUPS: [&str; 2] = ["broker-a", "broker-b"];
/// Number of bytes to read at once.
const CHUNK: u64 = 256 << 10;
/// The second field of a message (`MessageDecoder.MESSAGE_MAGIC_CODE`).
const MESSAGE_MAGIC: [u8; 4] = 0xDAA3_20A7_u32.to_be_bytes();

/// The commit log of a member.
#[derive(Clone)]
pub struct Log {
    pub host: &'static str,
    folder: PathBuf,
}

impl Log {
    /// Returns the log of a group's member on a host.
    pub fn new(lab: &Lab, host: &str, group: &str) -> Self {
        let vm = lab.vms.iter().find(|vm| vm.name == host).unwrap();
        Self { host: vm.name, folder: vm.disk.in_host.join(group).join("store/commitlog") }
    }

    /// Returns its files with their start offsets, oldest first.
    pub fn files(&self) -> Vec<(u64, PathBuf)> {
        let files = fs::read_dir(&self.folder).into_iter().flatten().flatten().map(|entry| entry.path());
        let start = |file: &PathBuf| file.file_name()?.to_str()?.parse().ok();
        let mut files: Vec<(u64, PathBuf)> = files.filter_map(|file| Some((start(&file)?, file))).collect();
        files.sort();
        files
    }

    /// Returns its start offset.
    pub fn start(&self) -> Option<u64> {
        self.files().first().map(|(start, _)| *start)
    }

    /// Returns the offset after its last byte that is not zero. This is usually the end of the last message.
    fn end(&self) -> io::Result<u64> {
        for (start, file) in self.files().iter().rev() {
            if let Some(last) = fs::read(file)?.iter().rposition(|byte| *byte != 0) {
                return Ok(start + last as u64 + 1);
            }
        }
        Ok(0)
    }

    /// Returns the content of its last two files with data, and the start offset of this content.
    pub fn last_bytes(&self) -> io::Result<(u64, Vec<u8>)> {
        let end = self.end()?;
        let files = self.files();
        let behind = files.iter().filter(|(start, _)| *start < end).map(|(start, _)| *start);
        let from = behind.rev().nth(1).or(self.start()).unwrap_or_default();
        Ok((from, self.read(from, end)?))
    }

    /// Returns how many of these bytes it has at that offset, up to the first difference.
    pub fn keeps(&self, from: u64, bytes: &[u8]) -> u64 {
        let has = |to| self.read(from, to).is_ok_and(|read| bytes.starts_with(&read));
        // If a file was lost, fewer bytes can be read.
        let to = from + bytes.len() as u64;
        let (mut kept, mut lost) = (from, to + 1);
        while kept + 1 < lost {
            let middle = kept + (lost - kept) / 2;
            if has(middle) { kept = middle } else { lost = middle }
        }
        kept - from
    }

    /// Returns how many of these bytes are whole messages. They must start at the beginning of a file.
    pub fn whole_messages(&self, from: u64, bytes: &[u8]) -> usize {
        let ends: Vec<u64> = self.files().iter().map(|(start, _)| *start).collect();
        let mut at = 0;
        while let Some([size, magic]) = bytes
            .get(at..at + 8)
            .map(|head| [&head[..4], &head[4..]].map(|four| u32::from_be_bytes(four.try_into().unwrap())))
        {
            // A filler, which extends to the end of the file.
            let next = match magic {
                0xCBD4_3194 => {
                    ends.iter().find(|start| **start > from + at as u64).map(|start| (start - from) as usize)
                }
                _ => Some(at + size as usize),
            };
            match next {
                Some(next) if next > at && next <= bytes.len() => at = next,
                _ => break,
            }
        }
        at
    }

    /// Returns the offset of the first of its last `count` messages. It reads no more of a file than its messages.
    pub fn start_of_last(&self, count: usize) -> u64 {
        let mut starts = Vec::new();
        for (start, file) in self.files() {
            let (file, mut at, mut head) = (File::open(file).unwrap(), 0, [0; 8]);
            while file.read_exact_at(&mut head, at).is_ok() && head[4..] == MESSAGE_MAGIC {
                starts.push(start + at);
                at += u64::from(u32::from_be_bytes(head[..4].try_into().unwrap()));
            }
        }
        starts[starts.len().saturating_sub(count)]
    }

    /// Clears everything from this offset on, as if it had not reached the disk. The host must be off.
    pub fn cut(&self, from: u64) {
        for (start, file) in self.files() {
            let file = File::options().write(true).open(file).unwrap();
            let length = file.metadata().unwrap().len();
            file.set_len(from.saturating_sub(start).min(length)).unwrap();
            file.set_len(length).unwrap();
            file.sync_all().unwrap();
        }
    }

    /// Returns its bytes between two offsets.
    pub fn read(&self, from: u64, to: u64) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        for (start, file) in self.files() {
            let mut file = File::open(file)?;
            let end = start + file.metadata()?.len();
            let (first, last) = (from.max(start), to.min(end));
            if first < last {
                file.seek(SeekFrom::Start(first - start))?;
                file.take(last - first).read_to_end(&mut bytes)?;
            }
        }
        if bytes.len() as u64 == to - from { Ok(bytes) } else { Err(io::ErrorKind::UnexpectedEof.into()) }
    }
}

/// Returns the logs of both members of a group.
pub fn members(lab: &Lab, group: &str) -> [Log; 2] {
    ["vm1", "vm2"].map(|host| Log::new(lab, host, group))
}

/// Returns the first offset in a range where two logs differ. Returns an error if a log does not have the whole range.
pub fn first_difference([one, other]: [&Log; 2], from: u64, to: u64) -> io::Result<Option<u64>> {
    let mut at = from;
    while at < to {
        let end = to.min(at + CHUNK);
        let (left, right) = (one.read(at, end)?, other.read(at, end)?);
        if let Some(index) = left.iter().zip(&right).position(|(left, right)| left != right) {
            return Ok(Some(at + index as u64));
        }
        at = end;
    }
    Ok(None)
}

/// Checks that the members of a group on two hosts have the same bytes wherever both have data.
pub fn logs_agree(lab: &Lab, group: &str, hosts: [&str; 2]) {
    let [one, other] = hosts.map(|host| Log::new(lab, host, group));
    let end = |log: &Log| lab.instance(log.host, group)?.max_offset.ok_or(format!("{} knows no end", log.host));
    // An end may be reported late, and files change while they are read. Only a real difference persists.
    poll(Duration::from_secs(20), &format!("the commit logs of {group} are equal"), || {
        let from = one.start().max(other.start()).ok_or("there is none")?;
        let (ends, to) = (format!("{}, {}", end(&one)?, end(&other)?), end(&one)?.min(end(&other)?));
        if to <= from {
            return Err(format!("they have nothing in common: {from} to {to}"));
        }
        match first_difference([&one, &other], from, to) {
            Ok(None) => Ok(()),
            Ok(Some(at)) => Err(format!("they differ at {at}; they begin at {from} and end at {ends}")),
            Err(error) => Err(format!("{from} to {to}: {error}")),
        }
    });
}

/// Checks all groups on the first two hosts.
pub fn all_logs_agree(lab: &Lab) {
    GROUPS.iter().for_each(|group| logs_agree(lab, group, ["vm1", "vm2"]));
}
