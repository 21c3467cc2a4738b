//! Keeps the statistics of calm brokers between two costly requests. The ends of the logs, and that a broker answers, are
//! asked for in every round. The rules are in `rocketmq_agent_domain::health::statistics`.

use super::{
    TIMEOUT,
    answers::{self, is_answer, unauthorized},
    figures,
    spares::{Costly, Spares},
};
use crate::{
    host::untrusted,
    rocketmq::remoting::{Broker, Client, LogEnds, RemotingError},
    store::disk_gate,
};
use rocketmq_agent_domain::{
    desired::Instance,
    health::{
        facts::Runtime,
        statistics::{KEPT, KEPT_AT_REST, has_no_waiting_pull, start_kept},
    },
    vocabulary::{Fact, Role},
};
use std::{
    net::SocketAddr,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    time::{Duration, Instant, SystemTime},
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
    /// The log of its queues, if it is a slave. That of an acting group must also tell of its timer.
    watermark: Option<PathBuf>,
}

/// Returns the last lines of a log that is still being written.
fn last_lines(log: &Path) -> Option<String> {
    let file = untrusted::file(log).ok()?;
    let found =
        file.metadata().ok().filter(|it| it.modified().is_ok_and(|at| at.elapsed().is_ok_and(|it| it < TIMEOUT)))?;
    let mut bytes = vec![0; found.len().min(2048) as usize];
    let from = found.len() - bytes.len() as u64;
    file.read_exact_at(&mut bytes, from).ok()?;
    Some(String::from_utf8_lossy(&bytes).into_owned())
}

impl Statistics {
    pub fn new(instance: &Instance, pid: u32, runtime: Runtime) -> Self {
        let follows = instance.launch.role == Role::Slave && instance.broker.as_ref().is_some_and(|it| !it.is_acting());
        let watermark = instance.launch.logs.first().filter(|_| follows).map(|it| it.with_file_name("watermark.log"));
        Self { pid, at: Instant::now(), signs: signs(instance), runtime, watermark }
    }

    /// Returns whether they will do for a log that has not grown.
    fn may_rest(&self) -> bool {
        self.at.elapsed() < KEPT_AT_REST
            && self.watermark.as_deref().and_then(last_lines).is_some_and(|it| has_no_waiting_pull(&it))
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

/// Unknown if the broker did not say where its log ends.
impl Costly for Fact<Runtime> {
    const OLDEST: Duration = KEPT.saturating_add(Duration::from_secs(30));

    fn is_of_5(&self) -> bool {
        self.known().is_some_and(|it| it.version.starts_with("V5"))
    }

    fn with_end(mut self, end: u64) -> Self {
        if let Fact::Known(runtime) = &mut self {
            runtime.max_offset = end;
            runtime.figures.insert(figures::LOG_END.to_owned(), end as f64);
        }
        self
    }
}

/// The last statistics of this host's brokers, calm or not, by pid.
pub(super) type LastStatistics = Spares<u32, Fact<Runtime>>;

/// Asks a broker of this host.
#[derive(Clone, Copy)]
pub(super) struct Own<'o> {
    pub broker: &'o Broker,
    pub kept: Option<&'o Statistics>,
    /// With its pid. `None` if only fresh statistics will do.
    pub last: Option<(&'o LastStatistics, u32)>,
}

impl Own<'_> {
    pub async fn ask(self) -> OwnAnswer {
        let answer = self.runtime().await;
        let (answered, unauthorized) = (is_answer(&answer), unauthorized(&answer));
        let (runtime, is_kept) = answer.unwrap_or_else(|error| (Fact::from(Err(error)), false));
        OwnAnswer { runtime, answered, unauthorized, is_kept }
    }

    async fn runtime(self) -> Result<(Fact<Runtime>, bool), RemotingError> {
        let is_young = self.kept.is_some_and(|it| it.at.elapsed() < KEPT);
        if let Some(kept) = self.kept.filter(|it| is_young || it.may_rest()) {
            match end_of(self.broker).await {
                Ok(Some(end)) if is_young || end == kept.runtime.max_offset => {
                    return Ok((Fact::Known(kept.runtime.clone()).with_end(end), true));
                }
                Err(error) if !error.is_answer() => return Err(error),
                _ => {}
            }
        }
        let costly = async { self.broker.runtime_info().await.map(answers::own) };
        match self.last {
            Some((last, pid)) => last.ask(pid, |_| Duration::ZERO, costly, || end_of(self.broker)).await,
            None => Ok((costly.await?, false)),
        }
    }
}

async fn end_of(broker: &Broker) -> Result<Option<u64>, RemotingError> {
    Ok(broker.log_end_of_5().await?.try_into().ok())
}

impl Costly for LogEnds {
    const OLDEST: Duration = Duration::from_secs(1200);

    fn is_of_5(&self) -> bool {
        self.is_5
    }

    fn with_end(self, end: u64) -> Self {
        Self { max_offset: end.try_into().ok(), ..self }
    }
}

/// Where the logs of other members of 5.x begin.
pub(super) type LogStarts = Spares<SocketAddr, LogEnds>;

/// Asks the other members of a group.
#[derive(Clone, Copy)]
pub(super) struct Partners<'p> {
    pub client: &'p Client,
    pub starts: &'p LogStarts,
    /// This member's statistics, if the group was in sync in the last round.
    pub calm: Option<&'p Statistics>,
}

impl Partners<'_> {
    pub async fn log_ends(self, address: SocketAddr) -> Result<LogEnds, RemotingError> {
        let broker = Broker::new(self.client, address.to_string(), TIMEOUT);
        let kept = |ends: &LogEnds| {
            let start = ends.min_offset.and_then(|it| it.try_into().ok());
            self.calm.map_or(Duration::ZERO, |own| start_kept(own.runtime.min_offset, start))
        };
        Ok(self.starts.ask(address, kept, broker.log_ends(), || end_of(&broker)).await?.0)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::fs::{self, File};

    #[test]
    fn statistics_rest_only_on_the_word_of_a_log_that_is_being_written() {
        let folder = tempfile::tempdir().unwrap();
        let (log, runtime) = (folder.path().join("watermark.log"), Runtime::default());
        let kept =
            Statistics { pid: 7, at: Instant::now(), signs: (None, None), runtime, watermark: Some(log.clone()) };
        let missing = kept.may_rest();
        let [waiting, calm] = [6000, 0].map(|wait| {
            fs::write(&log, format!("[WATERMARK] Pull Queue Size: 1 SlowTimeMills: {wait}\n").repeat(100)).unwrap();
            kept.may_rest()
        });
        File::open(&log).unwrap().set_modified(SystemTime::now() - KEPT).unwrap();
        assert_eq!([missing, waiting, calm, kept.may_rest()], [false, false, true, false]);
    }
}
