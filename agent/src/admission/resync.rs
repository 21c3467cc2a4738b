//! Resyncs a slave: its old store is moved into a subfolder, and it copies every message from its master. This happens
//! by itself if the slave's log ends before its master's begins, because RocketMQ would wait for ever. Otherwise a
//! person orders it.

use super::{Admission, channel::Channel, elected, read, seeker::Seeker};
use crate::{
    host::{
        clock,
        files::{self, FileError},
    },
    resend,
    store::{
        commit_log::{Comparison, LocalLog, Log, LogError, Pair, Side, compare},
        divergence, mark,
        set_aside::set_aside,
    },
    supervise,
    sync::{PairError, RemoteLog},
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    admission::{
        Lengths, enough,
        finding::{NO_ROOM_FOR_RESYNC, RESYNC_WOULD_LOSE, SLAVE_TOO_SHORT},
    },
    desired::launch::StoreFormat,
    rocketmq::commit_log::{Extent, TailState},
    vocabulary::{Cause, HostName, InstanceName, Role, Size},
};
use std::{
    fs::{self, File, TryLockError},
    io,
    ops::Range,
    path::{Path, PathBuf},
};
use tracing::warn;

/// The suffix of the note that a resync has begun. The note holds the folder's name, so that an attempt after a kill
/// uses the same folder.
const RESYNC: &str = ".resync";
/// The suffix of a person's order. It counts only while its operation or command keeps it locked.
const ORDER: &str = ".resync-order";
/// Queues and the index need room beside the messages: a tenth of their size.
const SHARE_OF_QUEUES: u64 = 10;

/// What a resync of a slave takes.
#[derive(Debug)]
pub struct Resync {
    /// Its master's host.
    pub master: HostName,
    /// The size of the master's messages.
    pub size: Size,
    /// The store, in which the old one is kept.
    pub store: PathBuf,
    /// Whether the slave runs.
    pub runs: bool,
    /// Its master serves, and the slave differs from it or is out of the in-sync set. It is not ready before the resync.
    pub is_dispensable: bool,
    /// What the slave has and the master lacks.
    pub surplus: Surplus,
    log: LocalLog,
    /// The folder of the slave's set-aside files; `None` if its disk has no room for the surplus.
    set_aside: Option<PathBuf>,
}

/// The parts of a slave's log that its master does not have.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Surplus {
    /// Bytes before the start of the master's log.
    pub older: u64,
    /// From where the logs differ to the end of the slave's.
    pub tail: Range<u64>,
}

impl Surplus {
    pub fn size(&self) -> Size {
        Size(self.older + (self.tail.end - self.tail.start))
    }

    /// Compares a slave's log with its master's. `own` must be older than `other`, so that a slave in sync is not longer.
    async fn of<R, E>(pair: &Pair<'_, R>, own: &Extent, other: &Extent) -> Result<Self, E>
    where
        R: Log<Error = E> + Sync,
        E: From<LogError>,
    {
        let Some(min) = own.min.filter(|_| !own.is_empty()) else { return Ok(Self::default()) };
        let Some(theirs) = other.min.filter(|_| !other.is_empty() && other.file_size == own.file_size) else {
            return Ok(Self { older: 0, tail: min..own.end });
        };
        let common = theirs.clamp(min, own.end)..own.end;
        let from = match compare(pair, common.clone(), enough(Role::Master)).await? {
            Comparison::Differs(TailState::MasterLacks { from: at } | TailState::Diverged { at, .. }) => at,
            _ => other.end.max(common.start),
        };
        Ok(Self { older: common.start - min, tail: from.min(own.end)..own.end })
    }
}

impl Resync {
    /// Copies the messages of the surplus's tail into a set-aside file, which waits for a person. Returns the file;
    /// `None` if there is no tail or no room.
    ///
    /// # Errors
    /// The log cannot be read, or the file cannot be written.
    pub async fn copy_tail(&self) -> anyhow::Result<Option<PathBuf>> {
        let tail = self.surplus.tail.clone();
        let Some(folder) = self.set_aside.as_ref().filter(|_| !tail.is_empty()) else { return Ok(None) };
        files::make_directory(folder, 0o750, None)?;
        // Two branches may have the same offsets.
        let file = folder.join(format!("{:020}-{:020}-{}.messages", tail.start, tail.end, clock::now().0));
        self.log.copy_out(vec![tail], file.clone()).await?;
        Ok(Some(file))
    }
}

/// A person's order to resync a slave at its next start. It ends with this value, and with its process.
#[derive(Debug)]
pub struct ResyncOrder(File);

impl Drop for ResyncOrder {
    fn drop(&mut self) {
        // Closing the file releases the lock too.
        let _ = self.0.unlock();
    }
}

/// Whether a slave is resynced.
pub(super) enum Renewal {
    NotNeeded,
    Waits(Cause),
    /// The old store is in this folder.
    Begun(PathBuf),
}

impl Admission {
    /// Checks whether a slave can be resynced from its master. Changes nothing.
    ///
    /// # Errors
    /// The instance is no slave of a master, its master cannot be asked, or the disk has no room for a second copy.
    pub async fn can_resync(&self, name: &InstanceName) -> anyhow::Result<Resync> {
        let inventory = self.inventory()?;
        let host = &inventory.desired.host;
        let instance = inventory
            .desired
            .instance(name)
            .with_context(|| text!("{host} has no instance {name}", "{host} 没有实例 {name}"))?;
        let launch = &instance.launch;
        let (master, counts) = match (&launch.store, launch.role) {
            (_, Role::Slave) => (launch.partners.first().cloned(), true),
            (Some(store), Role::Member) if store.format == StoreFormat::Epochs => {
                elected::other_master(&inventory.desired, instance, store).await?
            }
            _ => (None, true),
        };
        let (Some(master), Some(store)) = (&master, &launch.store) else {
            bail!(text!(
                "{name} is not a slave on this host: only a slave can copy its messages again",
                "{name} 在这里不是从节点：只有从节点能重新复制它的消息"
            ));
        };
        let is_in_rocksdb = instance.broker.as_ref().and_then(|broker| broker.config.get("storeType"));
        if is_in_rocksdb.is_some_and(|kind| kind.contains("RocksDB")) {
            bail!(text!(
                "the agent cannot copy the store format of {name}: move the store aside by hand",
                "agent 不能复制 {name} 的存储格式：请手动把它的存储移到一边"
            ));
        }
        let channel = Channel::open(self, &inventory.cluster.topology, &inventory.desired, master, &store.broker)?;
        let log = channel.log.context(text!(
            "the hosts share no secret: create one with `rocketmq-agent secret new`",
            "各主机没有共同的密钥：`rocketmq-agent secret new` 会生成一个"
        ))?;
        let local = LocalLog::new(store.commit_log.clone(), self.account);
        let (min, end, file_size) = local.with(|files| Ok((files.min(), files.end()?, files.file_size()))).await?;
        let extent = log.extent().await.with_context(|| {
            text!("cannot ask the agent on {master} about its messages", "无法向 {master} 上的 agent 询问它的消息")
        })?;
        if let Some(cause) = lacks_room(&store.root, &extent) {
            bail!("{}; {}", cause.what, cause.fix);
        }
        let size = length(&extent);
        let runs = supervise::occupant_of(launch)?.is_some();
        let pair = Pair { local: &local, side: Side::Slave, remote: &log };
        let own = Extent { min, end, file_size, ..extent.clone() };
        let mut surplus = Surplus::of::<_, PairError>(&pair, &own, &extent).await?;
        // The comparison looks only at the end of the logs, and a known difference may lie far before it.
        if let Some(known) = divergence::note(launch, master).read()? {
            surplus.tail.start = surplus.tail.start.min(known.offset.max(min.unwrap_or_default()));
        }
        let with_tail = Extent { end: extent.end + (surplus.tail.end - surplus.tail.start), ..extent };
        let set_aside = lacks_room(&launch.directory, &with_tail).is_none().then(|| resend::folder(launch));
        let is_dispensable = !counts || extent.serving && divergence::note(launch, master).exists();
        Ok(Resync {
            master: master.clone(),
            size,
            store: store.root.clone(),
            runs,
            is_dispensable,
            surplus,
            log: local,
            set_aside,
        })
    }

    /// Has a slave resynced if it starts while the order lasts. Of the messages that its master lacks then, only those
    /// from `gives_up_from` on may be set aside.
    ///
    /// # Errors
    /// The note cannot be written.
    pub fn resync(&self, name: &InstanceName, gives_up_from: Option<u64>) -> Result<ResyncOrder, FileError> {
        let path = self.path(name, ORDER);
        self.write(&path, &gives_up_from)?;
        let locked = File::open(&path).and_then(|file| file.lock().map(|()| ResyncOrder(file)));
        locked.map_err(files::failed(files::Doing::Write, &path))
    }

    /// Cancels a resync, so that the slave starts on what it has.
    pub(super) fn keep_store(&self, name: &InstanceName) {
        // A missing note means that nothing was ordered.
        let _ = fs::remove_file(self.path(name, ORDER));
        let _ = fs::remove_file(self.path(name, RESYNC));
    }

    /// Returns whether a slave is to be resynced at its next start. Until then it has no permit.
    pub(super) fn is_to_resync(&self, name: &InstanceName) -> bool {
        let is_locked = |order: File| matches!(order.try_lock_shared(), Err(TryLockError::WouldBlock));
        self.path(name, RESYNC).exists() || File::open(self.path(name, ORDER)).is_ok_and(is_locked)
    }

    /// Moves a slave's store aside, if that was ordered or if its log cannot be continued.
    pub(super) async fn begin_anew(
        &self,
        seeker: &Seeker<'_>,
        log: &RemoteLog,
        own: &Extent,
        other: &Extent,
    ) -> Result<Renewal, PairError> {
        let (name, store) = (&seeker.launch.instance, seeker.store.clone());
        let root = store.root.clone();
        let has_gap =
            matches!(seeker.member().lengths(own, other), Lengths::Refused(cause) if SLAVE_TOO_SHORT.is(&cause));
        if !has_gap && !self.is_to_resync(name) {
            return Ok(Renewal::NotNeeded);
        }
        if let Some(cause) = lacks_room(store.commit_log.parent().unwrap_or(&root), other) {
            return Ok(Renewal::Waits(cause));
        }
        if !self.path(name, RESYNC).exists() {
            if !has_gap {
                let pair = Pair { local: &seeker.log, side: Side::Slave, remote: log };
                let tail = Surplus::of::<_, PairError>(&pair, own, other).await?.tail;
                if !tail.is_empty() && read(&self.path(name, ORDER)).is_none_or(|from: u64| tail.start < from) {
                    let size = Size(tail.end - tail.start);
                    return Ok(Renewal::Waits(RESYNC_WOULD_LOSE.with(&[("size", &size), ("instance", name)])));
                }
            }
            self.write(&self.path(name, RESYNC), &format!("set-aside-{}", clock::now().0))
                .map_err(|error| LogError::Write { path: root.clone(), source: io::Error::other(error) })?;
        }
        let folder: String = read(&self.path(name, RESYNC)).unwrap_or_else(|| "set-aside".to_owned());
        let there = root.join(&folder);
        warn!(instance = %name, "{name}: its store was moved to {}, and it copies all messages again", there.display());
        seeker
            .log
            .with(move |_| set_aside(&store, &folder).map_err(|source| LogError::Write { path: root, source }))
            .await?;
        let noted = mark::resync(seeker.launch).write(&clock::now());
        noted.map_err(|error| LogError::Write { path: there.clone(), source: io::Error::other(error) })?;
        self.keep_store(name);
        Ok(Renewal::Begun(there))
    }
}

/// Returns the size of a log's messages.
fn length(log: &Extent) -> Size {
    Size(log.end - log.min.unwrap_or(log.end))
}

/// Returns the cause if a disk has no room for the master's messages beside its present content.
fn lacks_room(store: &Path, master: &Extent) -> Option<Cause> {
    let space = rustix::fs::statvfs(store).ok()?;
    let Size(size) = length(master);
    let (free, needed) = (space.f_bavail * space.f_frsize, size + size / SHARE_OF_QUEUES);
    (free < needed).then(|| NO_ROOM_FOR_RESYNC.with(&[("free", &Size(free)), ("needed", &Size(needed))]))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::config::settings::Settings;

    const FILE: u64 = 4096;

    /// Returns a log with one message of 100 bytes for each letter.
    fn log(folder: &Path, letters: &str) -> (LocalLog, Extent) {
        let mut bytes = Vec::new();
        for letter in letters.bytes() {
            let (mut message, body) = (vec![0; 100], [letter; 9]);
            message[..8].copy_from_slice(&[0, 0, 0, 100, 0xda, 0xa3, 0x20, 0xa7]);
            message[8..12].copy_from_slice(&(crc32fast::hash(&body) & 0x7fff_ffff).to_be_bytes());
            message[28..36].copy_from_slice(&(bytes.len() as u64).to_be_bytes());
            message[87] = 9;
            message[88..97].copy_from_slice(&body);
            bytes.extend(message);
        }
        let end = bytes.len() as u64;
        bytes.resize(FILE as usize, 0);
        fs::write(folder.join(format!("{:020}", 0)), bytes).unwrap();
        let extent =
            format!(r#"{{"role":"slave","min":0,"end":{end},"file_size":{FILE},"running":false,"serving":false}}"#);
        (LocalLog::new(folder.to_owned(), None), serde_json::from_str(&extent).unwrap())
    }

    #[tokio::test]
    async fn a_resync_gives_up_what_the_master_does_not_have() {
        let cases =
            [("ab", "ab", 0), ("ab", "abc", 0), ("", "a", 0), ("abc", "a", 200), ("abc", "axyz", 200), ("ab", "", 200)];
        for (slave, master, size) in cases {
            let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
            let ((local, own), (remote, other)) = (log(folders[0].path(), slave), log(folders[1].path(), master));
            let pair = Pair { local: &local, side: Side::Slave, remote: &remote };
            let surplus = Surplus::of(&pair, &own, &other).await.unwrap();
            assert_eq!(surplus.size(), Size(size), "{slave} beside {master}");
            let later = Extent { min: Some(FILE), end: FILE + 100, ..other };
            assert_eq!(Surplus::of(&pair, &own, &later).await.unwrap().older, own.end);
        }
    }

    #[test]
    fn an_order_ends_with_its_command() {
        let folder = tempfile::tempdir().unwrap();
        let admission = Admission::embedded(&Settings { state_dir: folder.path().to_owned(), ..Settings::default() });
        let name = "broker-a".parse().unwrap();
        let order = admission.resync(&name, None).unwrap();
        assert!(admission.is_to_resync(&name));
        drop(order);
        assert!(admission.path(&name, ORDER).exists() && !admission.is_to_resync(&name));
    }
}
