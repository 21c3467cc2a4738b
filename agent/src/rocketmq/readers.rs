//! Asks the members of a consumer group what they subscribe to. Their broker knows only what the last one has said.

use super::remoting::Broker;
use crate::host::clock;
use rocketmq_agent_domain::{admission::unread::Backlog, health::readers::Readers};
use std::time::Duration;
use tokio::{sync::Mutex, time::timeout};

/// The most members that are asked.
const ASKED: usize = 32;
const PATIENCE: Duration = Duration::from_secs(2);

/// Adds each member's own subscription. A silent client holds a thread of the broker for 10 s, so the first one ends this.
pub async fn ask_members(broker: &Broker, group: &str, readers: &mut Readers) {
    // The broker reaches only one of two members with the same id.
    if !readers.share_queues() || readers.twins().is_some() {
        return;
    }
    // Two questions through two brokers could take all threads of one client.
    static TURN: Mutex<()> = Mutex::const_new(());
    let _turn = TURN.lock().await;
    for member in readers.members.iter_mut().take(ASKED) {
        let Ok(answer) = timeout(PATIENCE, broker.subscription(group, &member.id)).await else { return };
        member.subscription = answer.ok().filter(|it| !it.is_empty());
    }
}

/// Leaves out the backlogs of groups that broadcast or have left the topic. A group that cannot be asked waits, and so
/// does one that has just started: it may still subscribe.
pub async fn awaited(broker: &Broker, mut backlogs: Vec<Backlog>) -> Vec<Backlog> {
    backlogs.sort_by(|one, other| one.group.cmp(&other.group));
    let mut kept = Vec::new();
    for of_group in backlogs.chunk_by(|one, other| one.group == other.group) {
        let mut readers = Readers::default();
        if let Some(group) = &of_group[0].group {
            readers = broker.readers(group).await.ok().filter(|it| it.is_settled(clock::now())).unwrap_or_default();
            if of_group.iter().any(|it| !readers.topics.contains(&it.topic)) {
                ask_members(broker, group, &mut readers).await;
            }
        }
        kept.extend(of_group.iter().filter(|it| readers.waits_for(&it.topic)).cloned());
    }
    kept
}
