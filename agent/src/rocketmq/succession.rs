//! Asks a master and the member that is to succeed it what consumers would lose by that change.

use super::{
    acl,
    backlog::{self, DELAYED, RETRY, REVIVE, TIMER},
    readers::{awaited, positions},
    remoting::{Broker, RemotingError},
    spans::{Doubt, ends, queues_of, spans},
    unread::{self, TIMEOUT, counted, is_for_people},
    users::Users,
};
use crate::host::clock;
use anyhow::Context;
use rocketmq_agent_domain::{
    admission::{
        queues::are_plain,
        rewind::queues,
        unread::{Backlog, backlogs, before_heir},
    },
    health::topics::users_differ,
    language::Text,
    placement::Placement,
    register::document::intent::Move,
    rocketmq::acl::{Generation, enforced},
    topology::Topology,
    vocabulary::HostName,
};
use std::{net::SocketAddr, time::Duration};

/// The time in which a member in sync gets a message into its queue.
const DISPATCH: Duration = Duration::from_secs(2);

/// A planned or forced change of a group's master.
#[derive(Debug, Clone, Copy)]
pub struct Succession<'s> {
    pub next: &'s Move,
    pub topology: &'s Topology,
    pub placement: &'s Placement,
}

impl Succession<'_> {
    fn member(self, host: &HostName) -> anyhow::Result<Broker> {
        let group = &self.next.0;
        let seat = self.placement.members(group).find(|seat| seat.host == *host).zip(self.topology.host(host));
        let (seat, host) =
            seat.with_context(|| text!("{host} has no member of {group}", "{host} 没有 {group} 的成员"))?;
        let client = acl::client(self.topology, self.placement, TIMEOUT)?;
        Ok(Broker::new(&client, SocketAddr::new(host.address, seat.port).to_string(), TIMEOUT))
    }

    /// Returns the master, then the heir.
    async fn members(self) -> anyhow::Result<(Broker, Broker)> {
        let master = match self.placement.master(&self.next.0) {
            Some(host) => self.member(host)?,
            None => unread::master(&self.next.0, self.topology, self.placement).await?,
        };
        Ok((master, self.member(&self.next.1)?))
    }

    /// Counts the unread messages that only the master has; `None` if there are none.
    ///
    /// # Errors
    /// A member does not answer.
    pub async fn missing(self) -> anyhow::Result<Option<Text>> {
        let (master, heir) = self.members().await?;
        Ok(missing(&master, &heir, self.topology.name.as_str(), self.next.0.as_str()).await?)
    }

    /// Counts the messages between each consumer and the heir's first one. The lost master may have had them.
    ///
    /// # Errors
    /// The heir does not answer.
    pub async fn skipped(self) -> anyhow::Result<Option<Text>> {
        let heir = self.member(&self.next.1)?;
        let offsets = heir.consumer_offsets().await?;
        let all = queues(&offsets).map(|(topic, _, queue, _)| (topic.to_owned(), queue)).collect();
        let gone =
            spans(&heir, all, Doubt::Exclude).await?.into_iter().map(|(queue, span)| (queue, 0..span.start)).collect();
        Ok(in_words(backlogs(&gone, &offsets)))
    }

    /// Counts the master's pending timers; `None` if there are none.
    ///
    /// # Errors
    /// The master does not answer.
    pub async fn timers(self) -> anyhow::Result<Option<Text>> {
        let count = backlog::timers(&self.members().await?.0.runtime_info().await?);
        Ok((count > 0).then(|| Text::of(&count)))
    }

    /// Names the users that differ on the heir; `None` if there are none.
    ///
    /// # Errors
    /// A member does not answer.
    pub async fn users(self) -> anyhow::Result<Option<Text>> {
        if self.topology.acl.as_ref().is_none_or(|acl| acl.generation != Generation::Two) {
            return Ok(None);
        }
        let (master, heir) = self.members().await?;
        let version = self.topology.version_of(&self.next.0);
        // It has not restarted with `[acl]` yet, and admits everybody.
        if !enforced(&master.config().await?, version).contains(&Generation::Two) {
            return Ok(None);
        }
        let found = Users::of(&master).await?.differing(&Users::of(&heir).await?);
        Ok(users_differ(&found).and_then(|cause| Some(cause.values.get("users")?.clone().into())))
    }

    /// Returns whether the heir keeps its queues in a form that the agents repair.
    pub async fn has_plain_queues(self) -> bool {
        let Ok(heir) = self.member(&self.next.1) else { return false };
        heir.config().await.is_ok_and(|config| are_plain(&config))
    }

    /// Counts, by topic, the queues that end elsewhere on the heir; `None` if there are none.
    ///
    /// # Errors
    /// A member does not answer.
    pub async fn misnumbered(self) -> anyhow::Result<Option<Text>> {
        let (master, heir) = self.members().await?;
        let all = queues_of(&master, &master.consumer_offsets().await?).await?;
        let before = ends(&master, all.clone()).await?;
        tokio::time::sleep(DISPATCH).await;
        let mut topics = std::collections::BTreeMap::new();
        let of_heir = ends(&heir, all.clone()).await?;
        for (((topic, queue), own), before) in all.into_iter().zip(of_heir).zip(before) {
            if own < before || own > before && own > master.max_offset(&topic, queue).await? {
                *topics.entry(topic).or_default() += 1;
            }
        }
        Ok(counted(&topics))
    }
}

/// Counts the unread messages that a master has and its heir lacks; `None` if there are none.
///
/// # Errors
/// A member does not answer.
pub async fn missing(
    master: &Broker,
    heir: &Broker,
    cluster: &str,
    group: &str,
) -> Result<Option<Text>, RemotingError> {
    if heir.log_ends().await?.min_offset.unwrap_or_default()
        <= master.log_ends().await?.min_offset.unwrap_or_default().max(0)
    {
        return Ok(None);
    }
    let ((mut offsets, readers), system) = (positions(master, group).await?, master.system_topics().await?);
    offsets.insert(format!("{DELAYED}@delays"), backlog::delivered_delays(master).await?);
    if may_lack_timers(master, heir).await? {
        offsets.insert(format!("{TIMER}@timers"), [(0, 0)].into());
    }
    let mut all = spans(master, queues_of(master, &offsets).await?, Doubt::Include).await?;
    all.retain(|(topic, _), span| !span.is_empty() && !topic.starts_with(REVIVE));
    let of_heir = spans(heir, all.keys().cloned().collect(), Doubt::Exclude).await?;
    let mut found = backlogs(&before_heir(&all, &of_heir), &offsets);
    found.retain(|it| {
        it.group.is_some() || it.topic.starts_with(RETRY) || is_for_people(&it.topic, &system, cluster, group)
    });
    Ok(in_words(awaited(master, readers, found).await))
}

/// Returns the longest time for which a timer waits in one slot.
pub fn roll_window(config: &std::collections::BTreeMap<String, String>) -> Option<Duration> {
    let number = |key: &str| config.get(key)?.parse::<u64>().ok();
    Some(Duration::from_millis(number("timerRollWindowSlot")?.saturating_mul(number("timerPrecisionMs")?)))
}

/// A broker stores a pending timer again after each roll window, so only messages of that time can be pending.
async fn may_lack_timers(master: &Broker, heir: &Broker) -> Result<bool, RemotingError> {
    let (config, of_heir) = (master.config().await?, heir.runtime_info().await?);
    let number = |value: Option<&String>| value?.parse::<u64>().ok();
    let age = number(of_heir.raw.get("earliestMessageTimeStamp")).map(|first| clock::now().0.saturating_sub(first));
    let has_window = roll_window(&config).zip(age).is_some_and(|(window, age)| Duration::from_millis(age) > window);
    Ok(!has_window && backlog::timers(&master.runtime_info().await?) > 0)
}

fn in_words(found: Vec<Backlog>) -> Option<Text> {
    let named =
        |it: Backlog| (it.group.map_or_else(|| it.topic.clone(), |group| format!("{}@{group}", it.topic)), it.messages);
    counted(&found.into_iter().map(named).collect())
}

/// Returns the answer for a count that has failed. What was not counted is not known to be nothing.
pub fn unknown(error: anyhow::Error) -> Option<Text> {
    Some(text!("an unknown number ({error:#})", "数量未知（{error:#}）"))
}
