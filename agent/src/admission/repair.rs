//! Compares an instance's commit log with the other member's, and repairs the one that lost something. The instance may
//! then start, or waits for a cause.

use super::{
    Admission,
    resync::Renewal,
    seeker::{Attempt, Seeker, Tries},
};
use crate::{
    host::clock,
    store::{
        commit_log::{self, Comparison, Filled, PIECE, Pair, Side, compare, fill},
        mark, master_tables,
    },
    sync::{PairError, RemoteLog},
};
use rocketmq_agent_domain::{
    admission::{self, Grounds, Lengths, Pending, enough},
    rocketmq::commit_log::{Extent, TailState},
    vocabulary::{Role, Size},
};
use std::time::{Duration, Instant};

/// The most that a repair takes back, in bytes. A 5.5.0 broker builds its queues only over the last 10 GiB of a log
/// that was not closed (`conf::broker`). Older messages would be there, but nobody could read them.
pub(super) const MOST: u64 = 8 << 30;
/// The shortest time between two reports of a repair's progress.
const TOLD_EVERY: Duration = Duration::from_secs(1);

/// Repairs a master before it starts: it takes back what only its slave has.
pub(super) async fn master(
    admission: &Admission,
    seeker: &Seeker<'_>,
    log: &RemoteLog,
    own: Extent,
    other: &Extent,
    tries: &mut Tries,
) -> Result<Attempt, PairError> {
    let member = seeker.member();
    let range = match member.lengths(&own, other) {
        Lengths::Nothing => return Ok(Attempt::Granted(Grounds::Compared)),
        Lengths::Refused(cause) => {
            let lacks = cause.id == admission::finding::MASTER_EMPTY.id;
            return Ok(Attempt::Waits(Pending { cause, end: Some(own.end), lacks }));
        }
        Lengths::Compare(range) => range,
    };
    let pair = Pair { local: &seeker.log, side: Side::Master, remote: log };
    loop {
        let tails = match compare(&pair, range.clone(), enough(Role::Master)).await? {
            Comparison::Equal => break,
            Comparison::Differs(tails) => tails,
        };
        let from = match tails {
            TailState::MasterLacks { from } => from,
            // The slave has no message there, or a torn one. `cut` below restarts the slave for that.
            TailState::SlaveEnds { .. } | TailState::SlaveTorn { .. } | TailState::Same { .. } => break,
            TailState::Diverged { .. } => return Ok(diverged(seeker, tails, &own, other)),
        };
        // A file that was created the moment before has no length yet.
        let size = own.file_size.max(other.file_size);
        if range.end - from >= MOST {
            let ahead = Size(range.end - from);
            let cause = member.behind(
                &ahead,
                &text!("a repair fetches less than {}", "修复只取少于 {} 的数据", Size(MOST)),
                None,
            );
            return Ok(Attempt::Waits(Pending { cause, end: Some(own.end), lacks: true }));
        }
        let mut progress = Progress { admission, seeker, from, end: range.end, began: Instant::now(), told: None };
        progress.tell(from);
        leave_open(seeker).await?;
        match fill(&seeker.log, log, from..range.end, size, |reached| progress.tell(reached)).await? {
            Filled::To(reached) => {
                let (first, bytes) = tries.repaired.unwrap_or((from, 0));
                tries.repaired = Some((first.min(from), bytes + (reached - from)));
                // Without progress, the slave has no whole message there after all.
                if reached == from {
                    break;
                }
            }
            Filled::Diverged { at, own: master, other: slave } => {
                return Ok(diverged(seeker, TailState::Diverged { at, master, slave }, &own, other));
            }
        }
    }
    let end = seeker.extent().await?.end;
    if let Some(outcome) = cut(seeker, log, end, other, tries).await? {
        return Ok(outcome);
    }
    Ok(granted(tries.repaired))
}

/// Restarts a slave whose log ends in an incomplete message. This happens before the master starts, because the master
/// would take that end for an acknowledgement. Returns what the master waits for until it is done.
async fn cut(
    seeker: &Seeker<'_>,
    log: &RemoteLog,
    end: u64,
    other: &Extent,
    tries: &mut Tries,
) -> Result<Option<Attempt>, PairError> {
    let beyond = other.end.saturating_sub(end);
    let ends_well = !other.running || (other.serving && beyond == 0);
    if ends_well || (beyond == 0 && !tries.cut) {
        return Ok(None);
    }
    if other.serving {
        log.cut(end).await?;
        tries.cut = true;
    }
    let cause = admission::finding::SLAVE_CUT.with(&[("host", &seeker.partner), ("size", &Size(beyond))]);
    Ok(Some(Attempt::Waits(Pending { cause, end: Some(end), lacks: false })))
}

/// Checks a slave before it starts. Its log must be a prefix of its master's, except for what its own recovery cuts
/// off.
pub(super) async fn slave(
    admission: &Admission,
    seeker: &Seeker<'_>,
    log: &RemoteLog,
    own: Extent,
    other: &Extent,
) -> Result<Attempt, PairError> {
    let own = cut_off(admission, seeker, own).await?;
    match admission.begin_anew(seeker, log, &own, other).await? {
        Renewal::NotNeeded => follow(admission, seeker, log, own, other).await,
        Renewal::Waits(cause) => Ok(Attempt::Waits(Pending { cause, end: Some(own.end), lacks: false })),
        Renewal::Begun(folder) => {
            seeker.forget_divergence();
            let own = seeker.extent().await?;
            Ok(match follow(admission, seeker, log, own, other).await? {
                Attempt::Granted(_) => Attempt::Granted(Grounds::Resynced { folder }),
                waits => waits,
            })
        }
    }
}

async fn follow(
    admission: &Admission,
    seeker: &Seeker<'_>,
    log: &RemoteLog,
    own: Extent,
    other: &Extent,
) -> Result<Attempt, PairError> {
    let member = seeker.member();
    let own = begin(admission, seeker, log, own, other).await?;
    let waits = |cause| Ok(Attempt::Waits(Pending { cause, end: Some(own.end), lacks: false }));
    let range = match member.lengths(&own, other) {
        Lengths::Nothing => return Ok(Attempt::Granted(Grounds::Compared)),
        Lengths::Refused(cause) => return waits(cause),
        Lengths::Compare(range) => range,
    };
    if other.serving && own.end > other.end {
        return waits(member.longer(&Size(own.end - other.end)));
    }
    let pair = Pair { local: &seeker.log, side: Side::Slave, remote: log };
    let mut repaired: Option<(u64, u64)> = None;
    loop {
        let tails = match compare(&pair, range.clone(), enough(Role::Slave)).await? {
            Comparison::Equal => break,
            Comparison::Differs(tails) => tails,
        };
        match tails {
            TailState::SlaveEnds { .. } | TailState::Same { .. } => break,
            // A stopped master takes back what it lacks before it starts.
            TailState::MasterLacks { .. } if !other.running => break,
            TailState::MasterLacks { from } => return waits(member.longer(&Size(own.end.saturating_sub(from)))),
            TailState::Diverged { .. } => return Ok(diverged(seeker, tails, &own, other)),
            TailState::SlaveTorn { at } => {
                let mut progress =
                    Progress { admission, seeker, from: at, end: range.end, began: Instant::now(), told: None };
                leave_open(seeker).await?;
                let size = own.file_size.max(other.file_size);
                match fill(&seeker.log, log, at..range.end, size, |reached| progress.tell(reached)).await? {
                    Filled::To(reached) if reached > at => {
                        let (first, bytes) = repaired.unwrap_or((at, 0));
                        repaired = Some((first, bytes + (reached - at)));
                    }
                    Filled::To(_) => break,
                    Filled::Diverged { at, own: slave, other: master } => {
                        return Ok(diverged(seeker, TailState::Diverged { at, master, slave }, &own, other));
                    }
                }
            }
        }
    }
    Ok(granted(repaired))
}

/// Cuts a slave's log if its master's host asked for that. Returns how far the log reaches then.
async fn cut_off(admission: &Admission, seeker: &Seeker<'_>, own: Extent) -> Result<Extent, PairError> {
    let Some(at) = admission.cut_of(&seeker.launch.instance) else { return Ok(own) };
    if at < own.end {
        tracing::info!(instance = %seeker.launch.instance, "{}: its log is cut at {at}", seeker.launch.instance);
    }
    leave_open(seeker).await?;
    seeker.log.with(move |files| files.blank(at)).await?;
    admission.cut_is_done(&seeker.launch.instance);
    Ok(seeker.extent().await?)
}

/// Copies the master's first messages to an empty slave, so that it gets all that follow. Otherwise the master sends
/// only its last file (`HAConnection`, 4.5-5.5.0). A slave that has files without messages puts that into the first one
/// (seen on 5.5.0).
async fn begin(
    admission: &Admission,
    seeker: &Seeker<'_>,
    log: &RemoteLog,
    own: Extent,
    other: &Extent,
) -> Result<Extent, PairError> {
    let (Some(min), true, false) = (other.min, own.is_empty(), other.is_empty()) else { return Ok(own) };
    if own.file_size > 0 && own.file_size != other.file_size {
        return Ok(own);
    }
    let (size, is_elsewhere) = (other.file_size, own.min.is_some_and(|own| own != min));
    if is_elsewhere && !seeker.log.with(|files| files.remove_blank()).await? {
        return Ok(own);
    }
    if let Err(error) = mark::may_lack_messages(seeker.launch) {
        tracing::warn!("{:#}", anyhow::Error::from(error));
    }
    leave_open(seeker).await?;
    seeker.log.with(move |files| files.begin(min, size)).await?;
    fill(&seeker.log, log, min..other.end.min(min + PIECE), size, |_| {}).await?;
    // The broker builds its queues by its topics' settings, and 5.x copies those only after a minute.
    if let Err(error) = master_tables::take_over(seeker.launch, admission.account) {
        tracing::warn!("{:#}", anyhow::Error::from(error));
    }
    Ok(seeker.extent().await?)
}

/// Lets the instance start. `repaired` has the first offset and the number of bytes taken back, if any.
fn granted(repaired: Option<(u64, u64)>) -> Attempt {
    Attempt::Granted(repaired.map_or(Grounds::Compared, |(from, bytes)| Grounds::Repaired { from, bytes }))
}

pub(super) fn diverged(seeker: &Seeker<'_>, tails: TailState, own: &Extent, other: &Extent) -> Attempt {
    let cause = seeker.member().diverged(tails, own, other, clock::in_words);
    let cause = cause.unwrap_or_else(|| admission::finding::COMPARING.with(&[("host", &seeker.partner)]));
    let lacks = seeker.launch.role != Role::Slave;
    Attempt::Waits(Pending { cause, end: Some(own.end), lacks })
}

/// Marks the store as not closed cleanly. Only then does RocketMQ build its queues and index over repaired messages
/// (`DefaultMessageStore.isTempFileExist`, 4.5-5.5.0). Call it before the first byte is written. If the repair is
/// killed, the next attempt may find both logs equal, and no sign that they were not.
pub(super) async fn leave_open(seeker: &Seeker<'_>) -> Result<(), PairError> {
    let store = seeker.store.root.clone();
    Ok(seeker.log.with(move |_| commit_log::leave_open(&store)).await?)
}

/// Reports the progress of a repair now and then.
struct Progress<'a> {
    admission: &'a Admission,
    seeker: &'a Seeker<'a>,
    from: u64,
    end: u64,
    began: Instant,
    told: Option<Instant>,
}

impl Progress<'_> {
    fn tell(&mut self, reached: u64) {
        if self.told.is_some_and(|told| told.elapsed() < TOLD_EVERY) {
            return;
        }
        self.told = Some(Instant::now());
        let (done, total) = (reached - self.from, self.end - self.from);
        let left = self.began.elapsed().as_millis() as u64 * (total - done) / done.max(1) / 1000;
        let cause = self.seeker.member().repairing(done, total, (done > 0).then_some(left));
        let pending = Pending { cause, end: Some(self.from), lacks: self.seeker.launch.role != Role::Slave };
        // A repair that cannot report its progress goes on all the same.
        if let Err(error) = self.admission.wait(&self.seeker.launch.instance, &pending) {
            tracing::warn!("{error:#}");
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rustix::fs::{CWD, FileType, Mode, mknodat};
    use std::{fs, os::unix::fs::symlink};

    #[test]
    fn a_link_or_a_fifo_in_the_place_of_abort_is_an_error_at_once() {
        let dir = tempfile::tempdir().unwrap();
        let [abort, target] = ["abort", "target"].map(|name| dir.path().join(name));
        let make = |_| commit_log::leave_open(dir.path());
        make(&abort).unwrap();
        make(&abort).unwrap();
        fs::remove_file(&abort).unwrap();
        symlink(&target, &abort).unwrap();
        assert!(make(&abort).is_err() && !target.exists());
        fs::remove_file(&abort).unwrap();
        mknodat(CWD, &abort, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).unwrap();
        assert!(make(&abort).is_err());
    }
}
