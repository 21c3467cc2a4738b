//! Reads the queues of every member as a consumer does, and compares them.

use crate::lab::Lab;
use rocketmq_agent::rocketmq::remoting::{Broker, RemotingError, TOOLS_CONSUMER_GROUP};
use rocketmq_agent_domain::vocabulary::Role;

const TOPICS: [&str; 6] = ["Again", "Idle", "Late", "Mixed", "Ordered", "%RETRY%Reader"];

/// Returns how the queues of a group's slaves differ from their master's. Nobody may send meanwhile.
pub fn differences(lab: &Lab, group: &str) -> Vec<String> {
    let (master, slaves) = (lab.broker(lab.master_of(group), group), lab.in_role(group, Role::Slave));
    let mut found = Vec::from_iter(slaves.is_empty().then(|| format!("{group} has no slave")));
    let Ok(topics) = lab.wait(master.topics()) else { return vec![format!("{group} does not answer")] };
    for (host, slave) in slaves.into_iter().map(|host| (host, lab.broker(host, group))) {
        for (topic, config) in topics.iter().filter(|it| TOPICS.contains(&it.0.as_str())) {
            for queue in 0..config.read_queue_nums {
                let how =
                    lab.wait(difference([&master, &slave], topic, queue)).unwrap_or_else(|it| Some(it.to_string()));
                found.extend(how.map(|how| format!("{group} on {host}, queue {queue} of {topic}: {how}")));
            }
        }
    }
    found
}

/// Returns the offset of the first message that a consumer gets. 4.x keeps the old start of a queue that has expired whole.
async fn first(member: &Broker, topic: &str, queue: u32, end: i64) -> Result<i64, RemotingError> {
    let mut at = member.min_offset(topic, queue).await?.max(0);
    while at < end {
        let pulled = member.pull(TOOLS_CONSUMER_GROUP, topic, queue, at, 1).await?;
        match pulled.messages.is_empty() {
            true if pulled.next_offset > at => at = pulled.next_offset,
            true => break,
            false => return Ok((pulled.next_offset - 1).max(at)),
        }
    }
    Ok(at)
}

async fn difference([master, slave]: [&Broker; 2], topic: &str, queue: u32) -> Result<Option<String>, RemotingError> {
    let (end, own) = (master.max_offset(topic, queue).await?, slave.max_offset(topic, queue).await?);
    if own != end {
        return Ok(Some(format!("it ends at {own}, and on the master at {end}")));
    }
    let mut at = first(master, topic, queue, end).await?.max(first(slave, topic, queue, end).await?);
    while at < end {
        let read = async |member: &Broker| member.pull(TOOLS_CONSUMER_GROUP, topic, queue, at, 32).await;
        let (one, other) = (read(master).await?.messages, read(slave).await?.messages);
        match one.len().min(other.len()) {
            count if count > 0 && one[..count] == other[..count] => at += count as i64,
            _ => return Ok(Some(format!("other messages from offset {at} on"))),
        }
    }
    Ok(None)
}
