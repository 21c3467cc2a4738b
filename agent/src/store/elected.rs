//! Syncs files to disk that a broker in controller mode needs to start. RocketMQ writes them once and never syncs them
//! (`MixAll.string2File`, 5.1.1-5.5.0). A power loss within half a minute would leave them empty.

use crate::host::{accounts::Account, unprivileged, untrusted};
use rocketmq_agent_domain::desired::{Desired, launch::StoreFormat};
use std::{
    collections::BTreeMap,
    io,
    path::PathBuf,
    sync::Arc,
    time::{Duration, SystemTime},
};
use tokio::{sync::watch, time};

/// The broker's identity among the controllers, and the offset at which each master began (`BrokerMetadata`,
/// `EpochFileCache`).
const FILES: [&str; 2] = ["brokerIdentity", "epochFileCheckpoint"];
/// Pause between two checks.
const LOOK: Duration = Duration::from_secs(1);
/// Longest wait for a slow disk.
const LONGEST: Duration = Duration::from_secs(30);

/// The modification time of each file that is already on disk.
type Written = BTreeMap<PathBuf, SystemTime>;

/// Starts to sync these files of all brokers on this host, for as long as the agent runs.
pub fn spawn(mut desired: watch::Receiver<Arc<Desired>>, account: Option<Account>) {
    tokio::spawn(async move {
        let mut written = Written::new();
        loop {
            let goal = Arc::clone(&desired.borrow_and_update());
            let stores = goal.instances.iter().filter_map(|instance| instance.launch.store.as_ref());
            let elected = stores.filter(|store| store.format == StoreFormat::Epochs).map(|store| store.root.clone());
            let roots: Vec<PathBuf> = elected.collect();
            if roots.is_empty() && desired.changed().await.is_err() {
                return;
            }
            if !roots.is_empty() {
                let before = written.clone();
                match unprivileged::beside(account, LONGEST, move || sync(&roots, before)).await.and_then(|now| now) {
                    Ok(now) => written = now,
                    Err(error) => {
                        tracing::debug!(%error, "the files of a broker in controller mode are not on the disk yet")
                    }
                }
            }
            time::sleep(LOOK).await;
        }
    });
}

/// Syncs the files that have changed since the last call, and their folders.
fn sync(roots: &[PathBuf], mut written: Written) -> io::Result<Written> {
    for root in roots {
        let mut is_new = false;
        for path in FILES.map(|name| root.join(name)) {
            let file = match untrusted::file(&path) {
                Ok(file) => file,
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                Err(error) => return Err(error),
            };
            let at = file.metadata()?.modified()?;
            if written.get(&path) != Some(&at) {
                file.sync_all()?;
                written.insert(path, at);
                is_new = true;
            }
        }
        if is_new {
            std::fs::File::open(root)?.sync_all()?;
        }
    }
    Ok(written)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn each_file_is_synced_once_for_each_time_that_it_was_written() {
        let root = tempfile::tempdir().unwrap();
        let roots = [root.path().to_owned()];
        assert!(sync(&roots, Written::new()).unwrap().is_empty(), "there is none yet");
        std::fs::write(root.path().join("brokerIdentity"), "C#broker-a#1").unwrap();
        let first = sync(&roots, Written::new()).unwrap();
        assert_eq!((first.len(), sync(&roots, first.clone()).unwrap()), (1, first.clone()));
        std::fs::write(root.path().join("epochFileCheckpoint"), "1\n0\n1-0\n").unwrap();
        assert_eq!(sync(&roots, first).unwrap().len(), 2);
    }
}
