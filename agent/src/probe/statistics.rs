//! Keeps the statistics of calm brokers between two costly requests. The ends of the logs, and that a broker answers, are
//! asked for in every round. The rules are in `rocketmq_agent_domain::health::statistics`.

use super::{
    TIMEOUT,
    answers::{self, unauthorized},
    figures,
};
use crate::{
    rocketmq::remoting::{Broker, Client, LogEnds, RemotingError},
    store::disk_gate,
};
use rocketmq_agent_domain::{
    desired::Instance,
    health::{
        facts::Runtime,
        statistics::{KEPT, start_kept},
    },
    vocabulary::Fact,
};
use std::{
    collections::BTreeMap,
    net::SocketAddr,
    sync::{Mutex, MutexGuard, PoisonError},
    time::{Instant, SystemTime},
};

/// What changes with a broker's figures, and costs nothing: when its log last gained or lost a file, and the used
/// percent of its disk.
type Signs = (Option<SystemTime>, Option<u64>);

fn signs(instance: &Instance) -> Signs {
    let changed = instance.launch.store.as_ref().and_then(|it| it.commit_log.metadata().ok()?.modified().ok());
    (changed, disk_gate::used(instance).map(|used| (used * 100.0) as u64))
}

/// The last statistics of one process.
pub(super) struct Statistics {
    pid: u32,
    at: Instant,
    signs: Signs,
    runtime: Runtime,
}

impl Statistics {
    pub fn new(instance: &Instance, pid: u32, runtime: Runtime) -> Self {
        Self { pid, at: Instant::now(), signs: signs(instance), runtime }
    }

    /// Returns whether they are of this process, and its store shows no change that they would tell.
    pub fn fit(&self, instance: &Instance, pid: u32) -> bool {
        self.pid == pid && self.signs.0.is_some() && self.signs == signs(instance)
    }
}

/// What a broker says of itself.
pub(super) struct OwnAnswer {
    pub runtime: Fact<Runtime>,
    /// It has answered, if only with a refusal.
    pub answered: bool,
    pub unauthorized: Option<String>,
    /// All figures but the end of the log are those of an earlier round.
    pub is_kept: bool,
}

pub(super) async fn ask(broker: &Broker, kept: Option<&Statistics>) -> OwnAnswer {
    let mut silence = None;
    if let Some(kept) = kept.filter(|it| it.at.elapsed() < KEPT) {
        match broker.log_end_of_5().await.map(u64::try_from) {
            Ok(Ok(max_offset)) => {
                let mut runtime = Runtime { max_offset, ..kept.runtime.clone() };
                runtime.figures.insert(figures::LOG_END.to_owned(), max_offset as f64);
                return OwnAnswer { runtime: Fact::Known(runtime), answered: true, unauthorized: None, is_kept: true };
            }
            Err(error) if !error.is_answer() => silence = Some(error),
            _ => {}
        }
    }
    let answer = match silence {
        Some(error) => Err(error),
        None => broker.runtime_info().await,
    };
    let unauthorized = unauthorized(&answer);
    let (runtime, answered) = answers::own(answer);
    OwnAnswer { runtime, answered, unauthorized, is_kept: false }
}

/// Where the logs of other members of 5.x begin, and when they said so.
#[derive(Default)]
pub(super) struct LogStarts(Mutex<BTreeMap<SocketAddr, (Instant, LogEnds)>>);

/// Asks the other members of a group.
#[derive(Clone, Copy)]
pub(super) struct Partners<'p> {
    pub client: &'p Client,
    pub starts: &'p LogStarts,
    /// This member's statistics, if the group was in sync in the last round.
    pub calm: Option<&'p Statistics>,
}

impl Partners<'_> {
    fn starts(&self) -> MutexGuard<'_, BTreeMap<SocketAddr, (Instant, LogEnds)>> {
        self.starts.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub async fn log_ends(self, address: SocketAddr) -> Result<LogEnds, RemotingError> {
        let broker = Broker::new(self.client, address.to_string(), TIMEOUT);
        let known = self.starts().remove(&address).filter(|(at, ends)| {
            let start = ends.min_offset.and_then(|it| it.try_into().ok());
            self.calm.is_some_and(|own| at.elapsed() < start_kept(own.runtime.min_offset, start))
        });
        let cheap = match known {
            Some((at, ends)) => match broker.log_end_of_5().await {
                Err(error) if !error.is_answer() => return Err(error),
                end => end.ok().map(|end| (at, LogEnds { max_offset: Some(end), ..ends })),
            },
            None => None,
        };
        let (at, ends) = match cheap {
            Some(found) => found,
            None => (Instant::now(), broker.log_ends().await?),
        };
        if ends.is_5 {
            self.starts().insert(address, (at, ends));
        }
        Ok(ends)
    }
}
