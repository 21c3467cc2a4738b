//! Lets the two hosts of a group compare and copy their commit logs. Requests use the mutual TLS of config sync, and
//! only the host with the other member of the group may ask.
//!
//! | path | answers |
//! |---|---|
//! | `GET /log/GROUP` | [`Extent`] |
//! | `GET /log/GROUP/hashes?from=…&to=…` | SHA-256 of each chunk, 32 bytes each |
//! | `GET /log/GROUP/bytes?from=…&to=…` | the bytes |
//! | `GET /log/GROUP/delivered` | [`Delivered`] |
//! | `GET /log/GROUP/tables` | [`FinalTables`], or `null` |
//! | `POST /log/GROUP/queues` | what the body asks about its queues |
//! | `POST /log/GROUP/cut?at=…` | restarts the slave, which cuts off an incomplete message that begins there |
//! | `POST /log/GROUP/rejoin` | restarts the slave, which is compared first |
//! | `POST /log/GROUP/rewind?at=…` | moves the master's consumers back to a fork |
//! | `POST /log/GROUP/suspect?at=…` | has the agent scrub the file with that offset |

mod queues;
mod remote;

pub use queues::QueueComparison;
pub use remote::{PairError, RemoteLog};

use crate::{
    host::{accounts::Account, clock, hands, presence, web::Refusal},
    rocketmq::{
        acl,
        dispatch::Dispatch,
        remoting::{Broker, Client},
    },
    store::{
        binds, branches,
        commit_log::{LocalLog, Log, LogError, PIECE, Source},
        delivered::Delivered,
        final_tables::FinalTables,
        lost_tables, mark, rewind, scrub,
    },
    supervise::{
        has_open_store,
        restarts::{Reason, Restarts},
    },
};
use axum::http::StatusCode;
use bytes::Bytes;
use rocketmq_agent_domain::{
    admission::{elected::Epoch, rewind::Rewind},
    desired::{Desired, ExpectedBroker, Instance, launch::StoreIdentity},
    language::Text,
    placement::timeline::FIRST,
    rocketmq::commit_log::{Extent, WINDOW, frame},
    vocabulary::{HostName, InstanceName, Role, chain},
};
use serde::Deserialize;
use std::{
    collections::BTreeMap,
    ops::Range,
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{
    sync::{Mutex as Turn, watch},
    time::sleep,
};

/// Timeout for requests to this host's own broker.
const OWN_BROKER: Duration = Duration::from_secs(2);
/// Limit on reading a log for other hosts, in bytes per second. The brokers of this host need the rest of the disk.
const A_SECOND: u64 = 128 << 20;

/// Answers requests from other hosts about this host's commit logs.
#[derive(Debug, Clone)]
pub struct Logs {
    desired: watch::Receiver<Arc<Desired>>,
    pids: watch::Receiver<BTreeMap<InstanceName, u32>>,
    account: Option<Account>,
    restarts: Arc<Restarts>,
    state_dir: PathBuf,
    /// Allows only one request at a time to read from disk.
    turn: Arc<Turn<()>>,
    dispatches: Arc<Turn<BTreeMap<InstanceName, Dispatch>>>,
}

/// The offset at which a log must be cut, or has forked.
#[derive(Deserialize)]
pub(super) struct Cut {
    pub at: u64,
}

/// The requested range of a log, in bytes.
#[derive(Deserialize)]
pub(super) struct Asked {
    from: u64,
    to: u64,
    /// A scrub reads it, so it should not stay in the page cache.
    #[serde(default)]
    uncached: bool,
}

impl Logs {
    /// Creates it from the desired state of this host and the pids of its running instances.
    pub fn new(
        desired: watch::Receiver<Arc<Desired>>,
        pids: watch::Receiver<BTreeMap<InstanceName, u32>>,
        account: Option<Account>,
        restarts: Arc<Restarts>,
        state_dir: PathBuf,
    ) -> Self {
        Self { desired, pids, account, restarts, state_dir, turn: Arc::default(), dispatches: Arc::default() }
    }

    /// Returns this host's member of a group, if it replicates with the one on the host that asks.
    fn member(&self, group: &str, from: &HostName) -> Result<Instance, Refusal> {
        let desired = self.desired.borrow();
        let is_it = |it: &&Instance| {
            let store = it.launch.store.as_ref();
            store.is_some_and(|store| store.broker.as_str() == group) && it.launch.partners.contains(from)
        };
        let found = desired.instances.iter().find(is_it).cloned();
        found.iter().try_for_each(|it| binds::require(&it.launch, &self.state_dir)).map_err(failed)?;
        found.ok_or_else(|| {
            Refusal(
                StatusCode::CONFLICT,
                text!(
                    "this host has no member of {group} whose other member is on {from}",
                    "这台主机没有 {group} 的成员，其另一个成员在 {from} 上"
                ),
            )
        })
    }

    fn log(&self, member: &Instance) -> Option<LocalLog> {
        Some(LocalLog::new(member.launch.store.as_ref()?.commit_log.clone(), self.account))
    }

    pub(super) async fn extent(&self, group: &str, from: &HostName) -> Result<Extent, Refusal> {
        let member = self.member(group, from)?;
        let Some(log) = self.log(&member) else { return Err(failed(text!("it has no store", "它没有存储"))) };
        let timeline = mark::timeline(&member.launch).map_err(|error| failed(chain(&error)))?;
        let newest = member.broker.as_ref().map_or(FIRST, ExpectedBroker::newest_timeline);
        // The successor of a master must wait for its last write, which comes seconds after the order to stop.
        let running = self.pids.borrow().contains_key(&member.launch.instance)
            || timeline < newest
                && has_open_store(&member.launch, self.account).map_err(|error| failed(chain(&error)))?;
        let serving = if running { self.end_of_broker(&member).await } else { None };
        let _turn = self.turn.lock().await;
        let abort = member.launch.store.as_ref().map(StoreIdentity::abort);
        let read = log.with(move |files| {
            let end = serving.map_or_else(|| files.end(), Ok)?;
            Ok((files.min(), end, files.file_size(), abort.is_some_and(|it| presence::of(&it).may_be_present())))
        });
        let (min, end, file_size, is_open) = read.await.map_err(|error| failed(chain(&error)))?;
        let forks = branches::of(&member.launch).map_err(|error| failed(chain(&error)))?.forks(from);
        let (role, serving) = (member.launch.role, serving.is_some());
        // The epoch is written after its order, so it is read first.
        let epoch = || rewind::epoch(&member.launch.directory).read().evidence().unwrap_or(Epoch::OPEN);
        let noted_epoch = (role == Role::Member).then(|| epoch().start_offset);
        Ok(Extent {
            role,
            min,
            end,
            file_size,
            running,
            serving,
            timeline,
            newest,
            forks,
            promoted_at: mark::promoted_at(&member.launch),
            clock: Some(clock::now()),
            rewind: rewind::read(&member.launch.directory)
                .map_err(|error| failed(chain(&error)))?
                .and_then(|order| order.debt()),
            noted_epoch,
            is_open,
        })
    }

    async fn end_of_broker(&self, member: &Instance) -> Option<u64> {
        self.broker(member).log_ends().await.ok()?.max_offset?.try_into().ok()
    }

    fn broker(&self, member: &Instance) -> Broker {
        let client = Client::new(OWN_BROKER);
        acl::renew(&client, &self.desired.borrow());
        Broker::new(&client, member.address.to_string(), OWN_BROKER)
    }

    pub(super) async fn hashes(&self, group: &str, from: &HostName, asked: Asked) -> Result<Bytes, Refusal> {
        self.read(group, from, (asked, WINDOW), |log, range| async move { Ok(log.hashes(range).await?.concat()) }).await
    }

    pub(super) async fn bytes(&self, group: &str, from: &HostName, asked: Asked) -> Result<Bytes, Refusal> {
        self.read(group, from, (asked, PIECE), |log, range| async move { log.bytes(range).await }).await
    }

    pub(super) async fn delivered(&self, group: &str, from: &HostName) -> Result<Delivered, Refusal> {
        let Some(store) = self.member(group, from)?.launch.store else { return Ok(Delivered::default()) };
        let _turn = self.turn.lock().await;
        Delivered::read(&store.root, self.account).map_err(|error| failed(chain(&error)))
    }

    /// Tables in RocksDB are in no such files, and tables with a loss must not replace good ones.
    pub(super) async fn tables(&self, group: &str, from: &HostName) -> Result<Option<FinalTables>, Refusal> {
        let Instance { launch, broker, .. } = self.member(group, from)?;
        let are_sound = broker.is_some_and(|it| !it.has_tables_in_rocksdb()) && !lost_tables::has_loss(&launch);
        let Some(store) = launch.store.filter(|_| are_sound) else { return Ok(None) };
        let _turn = self.turn.lock().await;
        FinalTables::read(&store.root, self.account).map_err(|error| failed(chain(&error)))
    }

    /// Reads for one request at a time, and not faster than the limit.
    async fn read<F>(
        &self,
        group: &str,
        from: &HostName,
        (asked, most): (Asked, u64),
        read: impl FnOnce(LocalLog, Range<u64>) -> F,
    ) -> Result<Bytes, Refusal>
    where
        F: Future<Output = Result<Vec<u8>, LogError>>,
    {
        let range = within(&asked, most)?;
        let log = self.log(&self.member(group, from)?).ok_or_else(|| failed(text!("it has no store", "它没有存储")))?;
        let log = if asked.uncached { log.uncached() } else { log };
        let _turn = self.turn.lock().await;
        let (began, length) = (Instant::now(), range.end - range.start);
        let read = read(log, range).await.map_err(|error| failed(chain(&error)))?;
        let least = Duration::from_millis(length * 1000 / A_SECOND);
        sleep(least.saturating_sub(began.elapsed())).await;
        Ok(read.into())
    }

    pub(super) async fn cut(&self, group: &str, from: &HostName, at: u64) -> Result<(), Refusal> {
        let conflict = |why: Text| Refusal(StatusCode::CONFLICT, why);
        let member = self.member_as(Role::Slave, group, from)?;
        let end = self
            .end_of_broker(&member)
            .await
            .ok_or_else(|| failed(text!("its broker does not answer", "它的 broker 没有回答")))?;
        let log = self.log(&member).ok_or_else(|| failed(text!("it has no store", "它没有存储")))?;
        let begins = log.with(move |files| files.at(at)).await.map_err(|error| failed(chain(&error)))?;
        // Never cut off data that the broker has acknowledged.
        if at >= end || frame(&begins, at).size().is_some_and(|size| at + size <= end) {
            return Err(conflict(text!(
                "the log of {group} has a complete message at {at}, or nothing",
                "{group} 的日志在 {at} 处有完整的消息，或什么也没有"
            )));
        }
        self.restarts.request(&member.launch.instance, None, Reason::TornMessage(at));
        Ok(())
    }

    pub(super) fn rejoin(&self, group: &str, from: &HostName) -> Result<(), Refusal> {
        self.restarts.request(&self.member_as(Role::Slave, group, from)?.launch.instance, None, Reason::OtherBranch);
        Ok(())
    }

    pub(super) fn rewind(&self, group: &str, from: &HostName, fork: u64) -> Result<(), Refusal> {
        let launch = self.member_as(Role::Master, group, from)?.launch;
        let at = mark::promoted_at(&launch).unwrap_or_else(clock::now);
        rewind::order(&launch.directory, Rewind::of_new_master(fork, at)).map_err(|error| failed(chain(&error)))
    }

    pub(super) fn suspect(&self, group: &str, from: &HostName, at: u64) -> Result<(), Refusal> {
        scrub::suspect(&self.member(group, from)?.launch).write(&at).map_err(|error| failed(chain(&error)))
    }

    fn member_as(&self, role: Role, group: &str, from: &HostName) -> Result<Instance, Refusal> {
        let member = self.member(group, from)?;
        hands::may_write().map_err(failed)?;
        let is = member.launch.role;
        let why = || text!("this host's member of {group} is its {is}", "这台主机上 {group} 的成员是它的 {is}");
        if is == role { Ok(member) } else { Err(Refusal(StatusCode::CONFLICT, why())) }
    }
}

fn within(asked: &Asked, most: u64) -> Result<Range<u64>, Refusal> {
    let Asked { from, to, .. } = *asked;
    match to.checked_sub(from) {
        Some(length) if length <= most => Ok(from..to),
        _ => Err(Refusal(StatusCode::BAD_REQUEST, text!("a range has at most {most} bytes", "一段最多 {most} 字节"))),
    }
}

fn failed(why: Text) -> Refusal {
    Refusal(StatusCode::SERVICE_UNAVAILABLE, why)
}
