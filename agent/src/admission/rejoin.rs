//! Decides whether a broker may start on a store of an earlier timeline: the group has had another master since. A
//! promoted slave waits until the old master has stopped, and takes back what it lacks. An old master gives up what its
//! successor does not have, and follows it.
//!
//! However long the other host is silent, such a store never starts by itself: `docs/decisions/0057-timelines.md`.

use super::{
    Admission,
    channel::Channel,
    fork::Redelivery,
    repair,
    seeker::{Attempt, Seeker, Tries},
};
use crate::{
    host::clock,
    store::{
        commit_log::{Comparison, Pair, Side, compare},
        elected, rewind,
    },
    sync::{PairError, RemoteLog},
};
use rocketmq_agent_domain::{
    admission::{Grounds, Lengths, Pending, enough, finding, rewind::Rewind},
    messages::Finding,
    placement::timeline::Timeline,
    rocketmq::commit_log::{Extent, TailState},
    vocabulary::{Role, Timestamp},
};
use std::fmt::Display;

impl Admission {
    /// Makes one attempt. If it succeeds, the store becomes part of that timeline.
    pub(super) async fn rejoin(
        &self,
        seeker: &Seeker<'_>,
        timeline: &Timeline,
        channel: &Channel,
        tries: &mut Tries,
    ) -> anyhow::Result<Attempt> {
        let is_promoted = seeker.launch.role != Role::Slave;
        if is_promoted && !timeline.may_have_more(seeker.partner) {
            return Ok(Attempt::Granted(Grounds::Promoted));
        }
        let own = tries.extent(seeker).await?;
        let waiting = if is_promoted { finding::WAITS_FOR_OLD_MASTER } else { finding::WAITS_FOR_NEW_MASTER };
        let waits = |why: Option<&dyn Display>| Ok(waits_for(&waiting, seeker, &own, why));
        let Some(log) = &channel.log else {
            return waits(Some(&text!("the hosts share no secret", "这些主机没有共同的密钥")));
        };
        let other = match log.extent().await {
            Ok(other) => other,
            // Silence is an answer only if the host is lost, and its broker is silent too.
            Err(_) if is_promoted && timeline.lost.is_some() => {
                let serves = channel.broker_extent().await.is_some_and(|it| it.role == Role::Master);
                let why =
                    text!("its agent is silent, but its broker serves", "它的 agent 没有回答，但它的 broker 仍在服务");
                return if serves { waits(Some(&why)) } else { Ok(Attempt::Granted(Grounds::Promoted)) };
            }
            Err(error) => return waits(Some(&error.in_words())),
        };
        let has_joined = other.timeline >= timeline.number;
        let done = match is_promoted {
            // The slave is already part of the timeline. This store was restored from a copy, or lost its note.
            true if has_joined => self.compare(seeker, log, own.clone(), &other, tries).await,
            true if other.running || other.newest < timeline.number => return waits(None),
            true => match seeker.departure(log, &own, &other).await? {
                // The old master began a branch before this slave heard of it. Consumers have that branch's offsets.
                Some(fork) => {
                    self.order_rewind(seeker.instance, fork, None, false)?;
                    return Ok(Attempt::Granted(Grounds::Promoted));
                }
                None => self.compare(seeker, log, own.clone(), &other, tries).await,
            },
            false if !has_joined => return waits(None),
            false => {
                let gives_up = timeline.gives_up(!seeker.forks().is_empty());
                let given_up_until = if gives_up { other.promoted_at } else { Some(Timestamp::default()) };
                self.follow(seeker, log, (own.clone(), &other), Redelivery::After(given_up_until)).await
            }
        };
        // In a conversion the master stays, and has delivered more than the other member knows.
        let stays = seeker.instance.launch.role == Role::Member || elected::has_epochs(&seeker.store.root);
        let takes_over = is_promoted && !has_joined && timeline.lost.is_none() && !stays;
        if takes_over && matches!(done, Ok(Attempt::Granted(_))) {
            self.continue_deliveries(seeker, log, &other).await?;
        }
        match done {
            Err(PairError::Other(error)) => waits(Some(&error.in_words())),
            done => Ok(done?),
        }
    }

    /// Lets a promoted slave continue where the old master stopped, with the rewind that this master owed.
    async fn continue_deliveries(&self, seeker: &Seeker<'_>, log: &RemoteLog, other: &Extent) -> anyhow::Result<()> {
        let (name, end) = (&seeker.launch.instance, seeker.extent().await?.end);
        let carry = async { anyhow::Ok(log.delivered().await?.carry_to(&seeker.store.root, self.account)?) };
        if end == other.end
            && let Err(error) = carry.await
        {
            tracing::warn!(instance = %name, "{name} may deliver the messages of the last minute again: {error:#}");
        }
        if let Some(order) = Rewind::of_heir(other, end, clock::now()) {
            rewind::order(seeker.launch, order)?;
        }
        Ok(())
    }

    /// Cuts a slave's log where it departs from its master's. The part that is cut off is kept.
    pub(super) async fn follow(
        &self,
        seeker: &Seeker<'_>,
        log: &RemoteLog,
        (own, other): (Extent, &Extent),
        redelivery: Redelivery,
    ) -> Result<Attempt, PairError> {
        let Some(from) = end_of_common(seeker, log, &own, other).await? else {
            return repair::slave(self, seeker, log, own, other).await;
        };
        self.leave_branch(seeker, log, (from..own.end, other), redelivery).await
    }
}

/// Returns where a slave's log departs from its master's, if it has whole messages beyond that point.
async fn end_of_common(
    seeker: &Seeker<'_>,
    log: &RemoteLog,
    own: &Extent,
    other: &Extent,
) -> Result<Option<u64>, PairError> {
    let Lengths::Compare(range) = seeker.member().lengths(own, other) else { return Ok(None) };
    let pair = Pair { local: &seeker.log, side: Side::Slave, remote: log };
    Ok(match compare(&pair, range, enough(Role::Master)).await? {
        Comparison::Differs(TailState::MasterLacks { from: at } | TailState::Diverged { at, .. }) => Some(at),
        _ => None,
    })
}

fn waits_for(finding: &Finding, seeker: &Seeker<'_>, own: &Extent, why: Option<&dyn Display>) -> Attempt {
    let (host, instance): (&dyn Display, &dyn Display) = (seeker.partner, &seeker.launch.instance);
    let cause = finding.with_known(&[("host", Some(host)), ("why", why), ("instance", Some(instance))]);
    Attempt::Waits(Pending { cause, end: Some(own.end), lacks: true })
}
