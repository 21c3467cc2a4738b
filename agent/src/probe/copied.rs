//! Finds topics and consumer groups that a slave has not copied from its master. A slave copies them over another
//! connection than the messages (`SlaveSynchronize`, 4.5-5.5.0), which a firewall or an ACL can block alone. Clients
//! that read from the slave lack them, and so does the group after a promotion.

use super::TIMEOUT;
use crate::rocketmq::remoting::{Broker, Client, RemotingError, RequestCode};
use rocketmq_agent_domain::{
    desired::ExpectedBroker,
    health::topics::{is_group_of_users, is_of_users},
    vocabulary::InstanceName,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};
use tokio::join;

/// The pause between two checks, because the answers are whole lists.
const EVERY: Duration = Duration::from_secs(60);
/// While nothing is missing, long lists are read less often: each name adds this much to the pause, up to a limit.
const PER_NAME: Duration = Duration::from_millis(100);
const RARELY: Duration = Duration::from_secs(600);
/// The time after which a copy is overdue. A slave copies once a minute, first a minute after its start.
const COPIED_WITHIN: Duration = Duration::from_secs(150);

type Names = BTreeSet<String>;

struct CopyCheck {
    pid: u32,
    again: Instant,
    /// When each missing name was first found missing.
    missing: BTreeMap<String, Instant>,
}

/// The last result for each slave.
#[derive(Default)]
pub(super) struct Copied(BTreeMap<InstanceName, CopyCheck>);

impl Copied {
    /// Returns what a slave should have copied by now but lacks. Empty if that is unknown.
    pub(super) async fn look(
        &mut self,
        client: &Client,
        name: &InstanceName,
        pid: u32,
        expected: &ExpectedBroker,
    ) -> BTreeSet<String> {
        let now = Instant::now();
        let known = self.0.remove(name).filter(|looked| looked.pid == pid);
        let mut looked = known.unwrap_or(CopyCheck { pid, again: now, missing: BTreeMap::new() });
        if looked.again <= now {
            looked.again = now + EVERY;
            // A broker that does not answer is reported elsewhere.
            if let Ok((own, of_master)) = lists(client, expected).await {
                looked.missing = missing(&looked.missing, &own, of_master.as_ref(), now);
                looked.again = now + pause(of_master.map_or(0, |all| all.len()), looked.missing.len());
            }
        }
        let late = looked.missing.iter().filter(|(_, since)| now.duration_since(**since) >= COPIED_WITHIN);
        let late = late.map(|(name, _)| name.clone()).collect();
        self.0.insert(name.clone(), looked);
        late
    }
}

fn pause(names: usize, missing: usize) -> Duration {
    let names = u32::try_from(names).unwrap_or(u32::MAX);
    if missing > 0 { EVERY } else { PER_NAME.saturating_mul(names).clamp(EVERY, RARELY) }
}

/// Returns since when the slave lacks each name. It may have copied some just before its master fell silent.
fn missing(
    before: &BTreeMap<String, Instant>,
    own: &Names,
    of_master: Option<&Names>,
    now: Instant,
) -> BTreeMap<String, Instant> {
    let due: Vec<&String> = of_master.map_or_else(|| before.keys().collect(), Vec::from_iter);
    let lacking = due.into_iter().filter(|name| !own.contains(*name));
    lacking.map(|name| (name.clone(), before.get(name).copied().unwrap_or(now))).collect()
}

/// Returns the names that the slave has, and those of its master if that answers.
async fn lists(client: &Client, expected: &ExpectedBroker) -> Result<(Names, Option<Names>), RemotingError> {
    let Some(master) = expected.master() else { return Ok((Names::new(), Some(Names::new()))) };
    let (own, master) = join!(
        known(client, expected.client_address.to_string(), expected),
        known(client, master.address.to_string(), expected)
    );
    Ok((own?, master.ok()))
}

/// Returns the topics and consumer groups that users created on a broker.
async fn known(client: &Client, address: String, expected: &ExpectedBroker) -> Result<Names, RemotingError> {
    let broker = Broker::new(client, address, TIMEOUT);
    let is_users = |topic: &String| is_of_users(topic, &expected.cluster, [expected.group.as_str()].into_iter());
    let topics = broker.names(RequestCode::GetAllTopicConfig).await?.filter(is_users);
    let groups = broker.names(RequestCode::GetAllSubscriptionGroupConfig).await?;
    Ok(topics.chain(groups.filter(|group| is_group_of_users(group))).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(letters: &str) -> Names {
        letters.chars().map(String::from).collect()
    }

    #[test]
    fn beside_a_lost_master_only_what_was_never_copied_stays_missing() {
        let before = missing(&BTreeMap::new(), &set(""), Some(&set("AB")), Instant::now());
        assert_eq!(missing(&before, &set("A"), None, Instant::now()).into_keys().collect::<Names>(), set("B"));
    }

    #[test]
    fn long_lists_are_read_less_often_unless_something_is_missing() {
        let pauses =
            [(0, 0), (600, 0), (2000, 0), (7000, 0), (7000, 1)].map(|(all, lacks)| pause(all, lacks).as_secs());
        assert_eq!(pauses, [60, 60, 200, 600, 60]);
    }

    #[test]
    fn what_is_missing_still_is_so_since_it_was_first_seen() {
        let (first, later) = (Instant::now(), Instant::now() + COPIED_WITHIN);
        let before = missing(&BTreeMap::new(), &set(""), Some(&set("AB")), first);
        let after = missing(&before, &set("A"), Some(&set("ABC")), later);
        assert_eq!(after.into_iter().collect::<Vec<_>>(), [("B".to_owned(), first), ("C".to_owned(), later)]);
    }
}
