//! Inspects a broker's store without changing it.

use super::{checkpoint, elected, mark, offsets};
use crate::{
    host::{
        accounts::Account,
        files::{self, FileError},
        owners, unprivileged,
        untrusted::{self, Budget},
    },
    rocketmq::tables,
};
use rocketmq_agent_domain::{
    desired::launch::{Launch, StoreIdentity},
    health::recovery::{self, Recovery},
    observed::{StoreMark, StoreState},
    vocabulary::Seen,
};
use rustix::fs::FileType;
use std::{
    io::{self, Read, Seek, SeekFrom},
    path::{Path, PathBuf},
    time::Duration,
};

/// Why a store could not be inspected.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// A file has the wrong format.
    #[error("{}", text!("{path} is damaged", "{path} 已损坏", path = path.display()))]
    Damaged {
        path: PathBuf,
        /// The position and kind of the error.
        #[source]
        source: serde_json::Error,
    },
    /// A file or folder cannot be read, or the agent's note cannot be written.
    #[error(transparent)]
    File(#[from] FileError),
}

/// Time limit for inspecting a store, because the reconcile loop waits for it.
pub const DEADLINE: Duration = Duration::from_secs(10);

/// Inspects the store of a broker before the broker starts. This runs in a separate worker with the rights of
/// `account`.
///
/// # Errors
/// Part of the store cannot be read, or reading takes too long.
pub async fn observe(
    launch: &Launch,
    identity: &StoreIdentity,
    account: Option<Account>,
) -> Result<StoreState, StoreError> {
    let mark = mark::read(launch)?;
    let looked = |worker: Option<Account>| {
        let (mark, store) = (mark.clone(), identity.clone());
        unprivileged::beside(worker, vec![store.root.clone()], DEADLINE, move || look(mark, &store, account))
    };
    let failed = files::failed(files::Doing::Read, &identity.root);
    match looked(account).await.map_err(&failed)? {
        // The data belongs to another account, which `account` cannot read. Root can find out the owner by descriptor.
        Err(StoreError::File(error)) if error.is_denied() && account.is_some() => looked(None).await.map_err(failed)?,
        looked => looked,
    }
}

fn look(mark: Option<StoreMark>, identity: &StoreIdentity, account: Option<Account>) -> Result<StoreState, StoreError> {
    let topics = topics(&identity.root.join("config"), mark.is_some())?;
    let has_marked_commit_log = match &mark {
        Some(mark) => has_log_files(&mark.commit_log)?,
        None => false,
    };
    Ok(StoreState {
        mark,
        topics,
        has_commit_log: has_log_files(&identity.commit_log)?,
        has_marked_commit_log,
        logs: logs(&identity.root)?,
        identity: files::read(&identity.root.join("brokerIdentity"))?
            .map(|bytes| String::from_utf8_lossy(&bytes).into_owned()),
        has_epochs: files::read(&identity.root.join(elected::EPOCHS))?.is_some(),
        has_consume_queues: has_queues(&identity.root)?,
        strangers: match account.map(|account| owners::strangers(&identity.root, account)) {
            Some(Ok(found)) => found.map(|found| found.to_string()),
            Some(Err(error)) => return Err(files::failed(files::Doing::Read, &identity.root)(error).into()),
            None => None,
        },
    })
}

/// Returns whether a store has queues with messages. RocksDB makes its files before the first message.
fn has_queues(root: &Path) -> Result<bool, FileError> {
    let queues = root.join("consumequeue");
    match offsets::is_rocksdb(&queues) {
        true => checkpoint::shows_messages(root).map_err(files::failed(files::Doing::Read, root)),
        false => Ok(!files::entries(&queues)?.is_empty()),
    }
}

/// How much of the end of a log is read, in bytes.
const TAIL: u64 = 256 << 10;

/// Returns how far a broker has recovered a store that was not closed properly. `None` if it is not recovering, or if
/// its log does not show it.
pub fn recovery(launch: &Launch, account: Option<Account>) -> Option<Recovery> {
    unprivileged::run(account, || read_recovery(launch)).ok()?
}

fn read_recovery(launch: &Launch) -> Option<Recovery> {
    let store = launch.store.as_ref()?;
    let files: Vec<u64> = files::entries(&store.commit_log).ok()?.iter().filter_map(|name| name.parse().ok()).collect();
    let mut log = untrusted::file(launch.logs.iter().find(|log| log.ends_with("store.log"))?).ok()?;
    let length = log.metadata().ok()?.len();
    log.seek(SeekFrom::Start(length.saturating_sub(TAIL))).ok()?;
    let mut text = Vec::new();
    log.take(TAIL).read_to_end(&mut text).ok()?;
    recovery::read(&String::from_utf8_lossy(&text), &files)
}

/// Returns the topics that the broker will load. If the file is damaged or empty, the broker uses the `.bak` beside it.
/// Without a valid copy it reports this itself and ends (4.7.0-5.5.0 `ConfigManager.load`). So damage matters here only
/// if no note says which broker the store belongs to.
fn topics(config: &Path, is_marked: bool) -> Result<Option<Vec<String>>, StoreError> {
    match read_topics(&config.join("topics.json")) {
        Err(StoreError::Damaged { path, source }) => match read_topics(&config.join("topics.json.bak")) {
            Ok(Some(topics)) => Ok(Some(topics)),
            Ok(None) | Err(StoreError::Damaged { .. }) if is_marked => Ok(None),
            Ok(None) => Err(StoreError::Damaged { path, source }),
            Err(error) => Err(error),
        },
        read => read,
    }
}

/// Returns the names in a `TopicConfigSerializeWrapper` as JSON, which is the same in 4.x and 5.x.
fn read_topics(path: &Path) -> Result<Option<Vec<String>>, StoreError> {
    let failed = files::failed(files::Doing::Read, path);
    let Some(file) = untrusted::if_there(untrusted::file(path)).map_err(&failed)? else { return Ok(None) };
    if file.metadata().map_err(failed)?.len() == 0 {
        return Ok(None);
    }
    let damaged = |source| StoreError::Damaged { path: path.to_owned(), source };
    tables::names(&file, "topicConfigTable").map(Some).map_err(damaged)
}

/// Whether a folder or one of its subfolders contains a file.
///
/// # Errors
/// The folder cannot be read.
pub fn holds_files(folder: &Path) -> io::Result<bool> {
    let Some(open) = untrusted::if_there(untrusted::folder(folder))? else { return Ok(false) };
    let mut holds = false;
    let walked = untrusted::walk(open, Budget::new(DEADLINE), |entry| {
        holds = entry.kind() != FileType::Directory;
        if holds { Err(io::ErrorKind::Interrupted.into()) } else { Ok(()) }
    });
    if holds { Ok(true) } else { walked.map(|()| false) }
}

/// Returns the folders of a store that contain a commit log, with or without DLedger.
fn logs(root: &Path) -> Result<Vec<String>, StoreError> {
    let mut found = Vec::new();
    for name in files::entries(root)? {
        let folder = match name.as_str() {
            "commitlog" => root.join(&name),
            other if other.starts_with("dledger-") => root.join(other).join("data"),
            _ => continue,
        };
        if has_log_files(&folder)? {
            found.push(name);
        }
    }
    Ok(found)
}

/// Returns whether a folder has files of a commit log.
pub fn log_in(folder: &Path, account: Option<Account>) -> Seen<(), StoreError> {
    let found = unprivileged::run(account, || has_log_files(folder)).map_err(files::failed(files::Doing::Read, folder));
    found.map_err(StoreError::from).flatten().map(|has_files| has_files.then_some(())).into()
}

/// Commit log files are named after their start offset in 20 digits (`UtilAll.offset2FileName`).
fn has_log_files(folder: &Path) -> Result<bool, StoreError> {
    let is_log = |name: &String| name.len() == 20 && name.bytes().all(|b| b.is_ascii_digit());
    Ok(files::entries(folder)?.iter().any(is_log))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn a_rocksdb_store_has_queues_only_after_its_first_message() {
        let root = tempfile::tempdir().unwrap();
        fs::create_dir(root.path().join("consumequeue")).unwrap();
        fs::write(root.path().join("consumequeue/CURRENT"), "MANIFEST-000005").unwrap();
        fs::write(root.path().join("checkpoint"), [0; 4096]).unwrap();
        assert!(!has_queues(root.path()).unwrap());
        fs::write(root.path().join("checkpoint"), [1; 4096]).unwrap();
        assert!(has_queues(root.path()).unwrap());
    }

    #[test]
    fn a_torn_topics_file_is_left_for_the_copy_beside_it_as_rocketmq_does() {
        let folder = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| fs::write(folder.path().join(name), text).unwrap();
        let names = |is_marked| topics(folder.path(), is_marked);
        assert!(matches!(names(false), Ok(None)));
        write("topics.json", "{\"dataVersion\":{\"counter\":1,");
        assert!(matches!(names(false), Err(StoreError::Damaged { path, .. }) if path.ends_with("topics.json")));
        assert!(matches!(names(true), Ok(None)), "RocketMQ says it itself");
        write("topics.json.bak", "{\"topicConfigTable\":{\"broker-a\":{}}}");
        assert_eq!(names(false).unwrap(), Some(vec!["broker-a".to_owned()]));
        write("topics.json.bak", "");
        assert!(names(false).is_err());
        assert!(matches!(names(true), Ok(None)));
    }
}
