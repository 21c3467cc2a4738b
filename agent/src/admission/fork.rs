//! Forks of a group's log. Before a master starts, this records the branch that it begins and the rewind that its
//! consumers need. Before a slave starts, this sets the lost branch aside. See `docs/decisions/0085-branches.md`.

use super::{
    Admission, repair,
    seeker::{Attempt, Seeker, Tries},
};
use crate::{
    host::{clock, files},
    resend,
    rocketmq::remoting::Client,
    store::{
        branches,
        commit_log::{LogError, Tail},
        delivered, offsets, rewind,
    },
    sync::{LinkError, PairError, RemoteLog},
};
use rocketmq_agent_domain::{
    admission::{
        Grounds, Pending, SetAside, finding,
        offsets::{Offsets, furthest},
        rewind::Rewind,
    },
    desired::{ExpectedBroker, Instance},
    placement::timeline::{FIRST, Timeline},
    rocketmq::commit_log::Extent,
    vocabulary::{HostName, Timestamp},
};
use std::{collections::BTreeSet, io, ops::Range, path::PathBuf};
use tracing::warn;

/// Which messages of a lost branch the agent delivers again by itself.
#[derive(Debug, Clone, Copy)]
pub(super) enum Redelivery {
    All,
    /// A person gave up the messages that were stored until the promotion at this time.
    After(Option<Timestamp>),
}

impl Admission {
    /// Records the consequences of a master's start on a log that ends at `own.end`. `missed` is its promotion.
    pub(super) async fn note_fork(
        &self,
        instance: &Instance,
        (own, is_unclean): (&Extent, bool),
        missed: Option<&Timeline>,
        tries: &Tries,
        client: &Client,
    ) -> anyhow::Result<()> {
        let launch = &instance.launch;
        let unheard = tries.granted.iter().filter(|(_, grounds)| grounds.begins_branch(own.is_empty()));
        let silent: BTreeSet<HostName> = unheard.map(|(host, _)| host.clone()).collect();
        // Without a channel no agent could ever close the branch.
        let begins_branch = tries.has_channel && !silent.is_empty();
        // While it was away, consumers may have read a slave that is still on the other branch.
        let has_branch = begins_branch || branches::of(launch).is_ok_and(|all| all.is_open());
        if missed.map_or(is_unclean || has_branch, |missed| missed.lost.is_some()) {
            // A slave of another branch has that branch's offsets.
            let has_slaves = missed.is_none() && silent.is_empty() && !offsets::has_other_branch(&launch.directory);
            let of_slaves = if has_slaves { offsets::newest(client, &launch.offsets_of).await.ok() } else { None };
            self.order_rewind(instance, own.end, of_slaves.map(|(_, offsets)| offsets), is_unclean)?;
        }
        if begins_branch {
            let mut all = branches::of(launch)?;
            let timeline = instance.broker.as_ref().map_or(FIRST, ExpectedBroker::newest_timeline);
            all.begin(timeline, own.end, clock::now(), silent);
            branches::note(&launch.directory).write(&all)?;
        }
        Ok(())
    }

    /// Orders a master's consumers back to `fork`, or to their stored offsets if those lie before it.
    pub(super) fn order_rewind(
        &self,
        instance: &Instance,
        fork: u64,
        of_slaves: Option<Offsets>,
        is_unclean: bool,
    ) -> anyhow::Result<()> {
        let has_files = instance.broker.as_ref().is_none_or(|broker| !broker.has_tables_in_rocksdb());
        let store = instance.launch.store.as_ref().filter(|_| has_files);
        let own = store.and_then(|store| delivered::consumed(&store.root, self.account).ok()).unwrap_or_default();
        let may_lack_groups = is_unclean && of_slaves.is_none();
        let ceilings = furthest(&own, &of_slaves.unwrap_or_default());
        let order = Rewind { ceilings, may_lack_groups, ..Rewind::to(fork, clock::now()) };
        Ok(rewind::order(&instance.launch, order)?)
    }

    /// Cuts a slave's log at the fork `from`, and lets it follow its master. Messages that the master lacks are kept.
    pub(super) async fn leave_branch(
        &self,
        seeker: &Seeker<'_>,
        log: &RemoteLog,
        (lost, other): (Range<u64>, &Extent),
        redelivery: Redelivery,
    ) -> Result<Attempt, PairError> {
        let (name, from) = (&seeker.launch.instance, lost.start);
        if from < other.end && self.mend_before_cut(seeker, log, from).await? {
            let cause = finding::COMPARING.with(&[("host", seeker.partner)]);
            return Ok(Attempt::Waits(Pending { cause, end: Some(lost.end), lacks: false }));
        }
        let promoted_at = match redelivery {
            Redelivery::All => None,
            Redelivery::After(at) => Some(at.unwrap_or(Timestamp(u64::MAX))),
        };
        let tail = Tail::survey(&seeker.log, log, lost, promoted_at).await?;
        if promoted_at.is_some() && !tail.late.ranges.is_empty() {
            // Both members served as master, so consumers may come over with offsets of this branch.
            match log.rewind(from).await {
                Ok(()) | Err(LinkError::Older) => {}
                Err(error) => return Err(error.into()),
            }
        }
        let mut aside = None;
        for (part, is_resent) in [(&tail.late, true), (&tail.early, false)] {
            let (Some(first), Some(last)) = (part.ranges.first(), part.ranges.last()) else { continue };
            let (from, to) = (first.start, last.end);
            // Two branches may have the same offsets, but not the same time.
            let file = folder(seeker)?.join(format!("{from:020}-{to:020}-{}.messages", part.newest.0));
            let messages = seeker.log.copy_out(part.ranges.clone(), file.clone()).await?;
            warn!(instance = %name, "{name}: {messages} messages from offset {from} on are not in its master's log, \
                and are kept in {}", file.display());
            if is_resent {
                let order = file.with_extension("messages.resend");
                files::write_file(&order, b"", 0o640, None).map_err(|error| unwritten(order, error))?;
            } else {
                aside = Some(SetAside { from, bytes: to - from, messages, file });
            }
        }
        // The master takes newer offsets from its slaves at each start.
        if let Err(error) = delivered::move_back(&seeker.store.root, self.account, &tail.queues) {
            warn!(instance = %name, "{name} keeps its consumer offsets: {:#}", anyhow::Error::from(error));
        }
        repair::leave_open(seeker).await?;
        seeker.log.with(move |files| files.truncate(from)).await?;
        seeker.forget_divergence();
        let own = seeker.extent().await?;
        Ok(match (repair::slave(self, seeker, log, own, other).await?, aside) {
            (Attempt::Granted(_), Some(aside)) => Attempt::Granted(Grounds::Rejoined(aside)),
            (attempt, _) => attempt,
        })
    }
}

/// Returns the folder for lost branches, and makes it if it is missing.
fn folder(seeker: &Seeker<'_>) -> Result<PathBuf, LogError> {
    let folder = resend::folder(seeker.launch);
    files::make_directory(&folder, 0o750, None).map_err(|error| unwritten(folder.clone(), error))?;
    Ok(folder)
}

fn unwritten(path: PathBuf, error: files::FileError) -> LogError {
    LogError::Write { path, source: io::Error::other(error) }
}
