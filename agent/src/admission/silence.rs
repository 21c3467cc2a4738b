//! Decides while the other host's agent does not answer. Its broker and the NameServers may still answer: they show a
//! second master, and a running slave gives its master the messages that the master lost.

use super::{
    Admission,
    broker_log::BrokerLog,
    channel::Channel,
    repair,
    seeker::{Attempt, Seeker, Tries},
};
use crate::{
    store::{
        branches,
        commit_log::{Filled, Source, boundary, departure, fill},
    },
    sync::PairError,
};
use rocketmq_agent_domain::{
    admission::{Grounds, Lengths, Pending, finding, silence::OwnFacts},
    language::Text,
    rocketmq::commit_log::{Extent, TailState},
    vocabulary::{Cause, Role, Size},
};
use std::time::Instant;

/// How many bytes that both members should have are compared. Each message takes one request.
const OVERLAP: u64 = 256 << 10;

impl Admission {
    /// Makes one attempt without the other agent. `why` describes its silence.
    pub(super) async fn silence(
        &self,
        seeker: &Seeker<'_>,
        channel: &Channel,
        own: &Extent,
        why: &Text,
        tries: &mut Tries,
    ) -> anyhow::Result<Attempt> {
        let name = &seeker.launch.instance;
        let waited = tries.silent.get_or_insert_with(Instant::now).elapsed();
        let (other, listed) = tokio::join!(channel.broker_extent(), channel.listed_master(seeker.instance));
        let lacks = self.lacks(name)?;
        let is_master = seeker.launch.role == Role::Master;
        let serves = other.as_ref().filter(|it| it.role == Role::Master).map(|_| channel.broker.address().to_owned());
        if let Some(address) = serves.or(listed).filter(|_| is_master) {
            let cause = finding::SECOND_MASTER.with(&[("address", &address), ("host", seeker.partner)]);
            return Ok(waits(cause, own, false));
        }
        let log = BrokerLog::new(channel.broker.clone());
        match other {
            Some(other) if is_master => return Ok(self.take_back(seeker, &log, own, &other, why, tries).await?),
            Some(other) if other.role == Role::Master && lacks.is_none() && !own.is_empty() => {
                return Ok(check_prefix(seeker, &log, own, &other, why).await?);
            }
            _ => {}
        }
        let (is_unclean, reached) = (seeker.is_unclean().await?, self.reached(name)?);
        let facts = OwnFacts { log: own, is_unclean, reached, lacks, policy: channel.policy, waited };
        Ok(seeker.member().on_silence(&facts, why).map_or_else(|pending| Attempt::Waits(*pending), Attempt::Granted))
    }

    /// Lets a master take what only its running slave has from that broker.
    pub(super) async fn take_back(
        &self,
        seeker: &Seeker<'_>,
        log: &BrokerLog,
        own: &Extent,
        other: &Extent,
        why: &Text,
        tries: &mut Tries,
    ) -> Result<Attempt, PairError> {
        let member = seeker.member();
        let range = match member.lengths(own, other) {
            Lengths::Nothing => return Ok(Attempt::Granted(Grounds::Reported)),
            Lengths::Refused(cause) => return Ok(waits(cause, own, true)),
            Lengths::Compare(range) => range,
        };
        let forks = branches::of(seeker.launch).unwrap_or_default().forks(seeker.partner);
        if departure(&seeker.log, log, &forks, own, other.end).await?.is_some() {
            return Ok(Attempt::Granted(Grounds::Promoted));
        }
        if other.end > own.end {
            let cause = member.behind(&Size(other.end - own.end), why, None);
            if other.end - own.end >= repair::MOST {
                return Ok(waits(cause, own, true));
            }
            // The slave may go away during the copy.
            self.tell(member.instance, tries, Pending { cause, end: Some(own.end), lacks: true });
            repair::leave_open(seeker).await?;
        }
        let from = own.end.min(other.end).saturating_sub(OVERLAP).max(range.start);
        let from = seeker.log.with(move |files| boundary(files, from)).await?;
        let size = own.file_size.max(other.file_size);
        let end = match fill(&seeker.log, log, from..other.end, size, |_| {}).await? {
            Filled::To(reached) => reached.max(own.end),
            Filled::Diverged { at, own: master, other: slave } => {
                return Ok(repair::diverged(seeker, TailState::Diverged { at, master, slave }, own, other));
            }
        };
        Ok(match end - own.end {
            // Only its agent can cut off the half message that the slave ends in.
            _ if other.end > end => waits(member.behind(&Size(other.end - end), why, None), own, true),
            0 => Attempt::Granted(Grounds::Compared),
            bytes => Attempt::Granted(Grounds::Repaired { from: own.end, bytes }),
        })
    }
}

/// Lets a slave start if its running master has its last messages.
async fn check_prefix(
    seeker: &Seeker<'_>,
    log: &BrokerLog,
    own: &Extent,
    other: &Extent,
    why: &Text,
) -> Result<Attempt, PairError> {
    let from = own.end.saturating_sub(OVERLAP).max(own.min.max(other.min).unwrap_or_default());
    let last = seeker.log.with(move |files| boundary(files, from)).await?..own.end;
    let is_prefix =
        own.end <= other.end && from <= own.end && seeker.log.bytes(last.clone()).await? == log.bytes(last).await?;
    Ok(match is_prefix {
        true => Attempt::Granted(Grounds::Reported),
        false => waits(finding::NO_PREFIX.with(&[("host", seeker.partner), ("why", why)]), own, false),
    })
}

fn waits(cause: Cause, own: &Extent, lacks: bool) -> Attempt {
    Attempt::Waits(Pending { cause, end: Some(own.end), lacks })
}
