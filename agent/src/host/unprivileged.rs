//! Runs work on folders that RocketMQ's account can change.
//!
//! The work runs in its own thread, which first gives up root. A link planted in such a folder therefore leads nowhere
//! that the account itself could not go. Linux keeps ids and capabilities per thread (credentials(7)).

use super::accounts::Account;
use rustix::{
    process::{Gid, Uid},
    thread::{set_thread_groups, set_thread_res_gid, set_thread_res_uid},
};
use std::{
    collections::BTreeMap,
    io,
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError},
    thread,
    time::Duration,
};
use tokio::{
    sync::{Semaphore, oneshot},
    time,
};

/// How many pieces of work may wait for the same unresponsive folders. Further work waits for a place until its deadline.
const AT_ONCE: usize = 8;

/// Each list of folders has its own places, so a store that hangs holds up no work on another.
fn places(folders: Vec<PathBuf>) -> Arc<Semaphore> {
    static ALL: Mutex<BTreeMap<Vec<PathBuf>, Arc<Semaphore>>> = Mutex::new(BTreeMap::new());
    let mut all = ALL.lock().unwrap_or_else(PoisonError::into_inner);
    Arc::clone(all.entry(folders).or_insert_with(|| Arc::new(Semaphore::new(AT_ONCE))))
}

/// Runs `work` as `account` and waits for it. Without an account to drop to, it runs in this thread.
///
/// # Errors
/// No thread can be started, or it cannot give up root: the work has not run then. Or the work panicked.
pub fn run<T: Send>(account: Option<Account>, work: impl FnOnce() -> T + Send) -> io::Result<T> {
    let Some(account) = account else { return Ok(work()) };
    let mut result = None;
    in_thread(Box::new(|| result = Some(give_up_rights(account).map(|()| work()))))?;
    result.ok_or_else(panic_error)?
}

/// Work without its type. The code that starts a thread is large, and would be compiled for each caller.
type Work<'w> = Box<dyn FnOnce() + Send + 'w>;

fn in_thread(work: Work<'_>) -> io::Result<()> {
    thread::scope(|scope| builder().spawn_scoped(scope, work)?.join().map_err(|_| panic_error()))
}

fn builder() -> thread::Builder {
    thread::Builder::new().name("as rocketmq".to_owned())
}

fn panic_error() -> io::Error {
    io::Error::other(text!("the task that ran as RocketMQ's account panicked", "以 RocketMQ 账号运行的任务崩溃了"))
}

/// Runs `work` on `folders` as `account` in the background and waits for it, but no longer than `deadline`.
///
/// # Errors
/// As for [`run`]; or the deadline passed. The work may still end later, and its result is dropped.
pub async fn beside<T: Send + 'static>(
    account: Option<Account>,
    folders: Vec<PathBuf>,
    deadline: Duration,
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<T> {
    let late = |_| {
        io::Error::new(io::ErrorKind::TimedOut, text!("it took longer than {} s", "用时超过 {} 秒", deadline.as_secs()))
    };
    let begun = async {
        let permit = places(folders).acquire_owned().await.map_err(io::Error::other)?;
        let (done, ended) = oneshot::channel();
        // Not a thread of the runtime: the runtime would wait for it when the agent ends.
        builder().spawn::<Work<'_>, _>(Box::new(move || {
            let result = account.map_or(Ok(()), give_up_rights).map(|()| work());
            drop(permit);
            // The caller may have stopped waiting.
            drop(done.send(result));
        }))?;
        ended.await.map_err(|_| panic_error())?
    };
    time::timeout(deadline, begun).await.map_err(late)?
}

/// Gives up root in this thread alone, for good. Once no user id is root, the kernel clears the capabilities too.
fn give_up_rights(account: Account) -> io::Result<()> {
    let (uid, gid) = (Uid::from_raw(account.uid), Gid::from_raw(account.gid));
    set_thread_groups(&[])?;
    set_thread_res_gid(gid, gid, gid)?;
    set_thread_res_uid(uid, uid, uid)?;
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::host::accounts;
    use std::{
        fs,
        os::unix::fs::{MetadataExt, PermissionsExt},
    };

    #[tokio::test]
    async fn work_that_does_not_end_keeps_nobody_waiting_for_longer_than_the_deadline() {
        let (release, held) = std::sync::mpsc::channel::<()>();
        let stuck = beside(None, Vec::new(), Duration::from_millis(50), move || held.recv().is_ok()).await;
        assert_eq!(stuck.unwrap_err().kind(), io::ErrorKind::TimedOut);
        assert_eq!(beside(None, Vec::new(), Duration::from_secs(60), || 7).await.unwrap(), 7);
        drop(release);
    }

    #[tokio::test]
    async fn a_store_that_hangs_gets_few_threads_and_holds_up_no_other() {
        let short = Duration::from_millis(20);
        let (release, held) = std::sync::mpsc::channel::<()>();
        let held = Arc::new(Mutex::new(held));
        for _ in 0..2 * AT_ONCE {
            let held = Arc::clone(&held);
            let stuck = beside(None, vec!["hung".into()], short, move || held.lock().unwrap().recv().is_ok()).await;
            assert_eq!(stuck.unwrap_err().kind(), io::ErrorKind::TimedOut);
        }
        assert_eq!(Arc::strong_count(&held), 1 + AT_ONCE);
        assert_eq!(beside(None, vec!["sound".into()], Duration::from_secs(60), || 7).await.unwrap(), 7);
        drop(release);
    }

    #[test]
    fn a_worker_has_no_rights_of_root_and_the_caller_keeps_them() {
        if !accounts::is_root() {
            return;
        }
        let folder = tempfile::tempdir().unwrap();
        let secret = folder.path().join("secret");
        fs::write(&secret, "root's").unwrap();
        fs::set_permissions(&secret, fs::Permissions::from_mode(0o600)).unwrap();
        let account = Account { uid: accounts::ID, gid: accounts::ID };
        let status = run(Some(account), || fs::read_to_string("/proc/thread-self/status").unwrap()).unwrap();
        let line = |name: &str| status.lines().find_map(|line| line.strip_prefix(name)).unwrap().trim().to_owned();
        assert_eq!(line("Uid:"), "3000\t3000\t3000\t3000");
        assert_eq!(line("Gid:"), "3000\t3000\t3000\t3000");
        assert_eq!(
            (line("Groups:"), line("CapEff:"), line("CapPrm:")),
            (String::new(), "0".repeat(16), "0".repeat(16))
        );
        let denied = run(Some(account), || fs::read(&secret)).unwrap();
        assert_eq!(denied.unwrap_err().kind(), io::ErrorKind::PermissionDenied);
        assert_eq!(fs::metadata(&secret).unwrap().uid(), 0);
        assert!(fs::read(&secret).is_ok());
    }
}
