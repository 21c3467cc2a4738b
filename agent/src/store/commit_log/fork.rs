//! Finds out whether a slave's log holds another branch than its master's. The rules are in
//! `rocketmq_agent_domain::admission::branch`.

use super::{Comparison, LocalLog, Log, LogError, Pair, Source, compare};
use rocketmq_agent_domain::{
    admission::{
        branch::{Tail, tail},
        enough,
    },
    rocketmq::commit_log::{Extent, TailState},
    vocabulary::Role,
};

/// Returns the first of a master's `forks` behind which its slave has another branch. Either log may be the local one.
///
/// # Errors
/// One of the logs cannot be read.
pub async fn departure<R, E>(
    local: &LocalLog,
    remote: &R,
    forks: &[u64],
    master: &Extent,
    slave_end: u64,
) -> Result<Option<u64>, E>
where
    R: Source<Error = E>,
    E: From<LogError>,
{
    for fork in forks {
        let differs = match tail(*fork, master, slave_end) {
            Tail::Harmless => false,
            Tail::OtherBranch => true,
            Tail::Compare(range) => {
                // A broker gives out only whole messages.
                let (own, theirs) = (local.bytes(range.clone()).await?, remote.bytes(range).await?);
                theirs.is_empty() || !own.starts_with(&theirs)
            }
        };
        if differs {
            return Ok(Some(*fork));
        }
    }
    Ok(None)
}

/// Does the same, and also looks before the first fork: the master may have kept a last message with a blank page.
///
/// # Errors
/// One of the logs cannot be read.
pub async fn fork<R, E>(pair: &Pair<'_, R>, forks: &[u64], master: &Extent, slave: &Extent) -> Result<Option<u64>, E>
where
    R: Log<Error = E> + Sync,
    E: From<LogError>,
{
    let Some(first) = forks.first() else { return Ok(None) };
    let before = master.min.max(slave.min).unwrap_or_default()..slave.end.min(master.end).min(*first);
    // A stopped master that has stored nothing since can still repair that message.
    if !before.is_empty()
        && (master.running || master.end > *first)
        && let Comparison::Differs(TailState::MasterLacks { from: at } | TailState::Diverged { at, .. }) =
            compare(pair, before, enough(Role::Slave)).await?
    {
        return Ok(Some(at));
    }
    departure(pair.local, pair.remote, forks, master, slave.end).await
}
