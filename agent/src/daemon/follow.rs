//! Follows a plain cluster file in a repository. A change of it is proposed to the other hosts, as `apply` does. What they
//! agree on is in force, so promotions, pauses and roll-backs stay what they are.

use crate::{
    cluster::sync::{Ended, Handle, Plain},
    host::clock,
    lifecycle::control::{Apply, changed},
    tasks::{Next, Task},
};
use rocketmq_agent_domain::{
    cluster_file::is_same_file,
    language::Text,
    placement::Placement,
    register::{ChangeOutcome, Entry, NotProposed},
    vocabulary::Line,
};
use std::{path::PathBuf, time::Duration};
use tokio::{sync::watch, time::sleep};
use tracing::{info, warn};

/// The author of what was found in the repository. By it, each host knows what was followed last.
const AUTHOR: &str = "sync.follow";
/// The head start that each config host gives the one before it.
const APART: Duration = Duration::from_secs(3);

/// Follows the file for as long as the agent runs. `shown` gets why it cannot.
pub(super) struct FileFollower {
    pub file: Plain,
    pub poll: Duration,
    pub handle: Handle,
    pub state_dir: PathBuf,
    pub shown: watch::Sender<Option<Line>>,
}

impl Task for FileFollower {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        let Self { file, poll, handle, state_dir, shown } = self;
        let held = handle.view.borrow().held.clone();
        let voters = held.as_ref().map(|held| held.document().config_hosts().iter());
        let place = voters.and_then(|mut voters| voters.position(|host| host == handle.book.me()));
        if let (Some(held), Some(place)) = (held, place) {
            sleep(APART * u32::try_from(place).unwrap_or_default()).await;
            let name = file.name().to_owned();
            let said = match file.read().await {
                Ok(text) => offer(handle, held, text, &name, state_dir.clone()).await.err(),
                Err(why) => Some(why),
            };
            let said = said.map(|why| text!("{name} is not followed: {why}", "没有跟随 {name}：{why}"));
            if shown.borrow().as_deref() != said.as_deref() {
                said.iter().for_each(|why| warn!("{why}"));
                shown.send_replace(said.map(Line::from));
            }
        }
        Ok(Next::After(*poll))
    }
}

/// Whether somebody changed the file since it was followed last. A roll-back by hand lasts until then.
fn is_news(history: &[Entry], held: &Entry, text: &str) -> bool {
    let is_followed = |entry: &&Entry| entry.document().change().is_some_and(|change| change.author == AUTHOR);
    let last = history.iter().rev().find(is_followed);
    let differs = |entry: &Entry| !is_same_file(entry.document().text().as_bytes(), text.as_bytes());
    differs(held) && last.is_none_or(differs)
}

async fn offer(handle: &Handle, held: Entry, text: String, name: &str, state_dir: PathBuf) -> Result<(), Text> {
    if !is_news(&handle.history().map_err(|error| Text::of(&error))?, &held, &text) {
        return Ok(());
    }
    let apply = Apply {
        base: Some(held.mark().hash),
        text,
        author: AUTHOR.to_owned(),
        message: format!("{name} at {}", clock::in_words(clock::now())),
        ..Apply::default()
    };
    let document = changed(&state_dir, handle, apply).await?;
    keeps_brokers(held.document().placement(), document.placement())?;
    let generation = document.generation();
    match handle.propose(document).await {
        Ended::Decided(ChangeOutcome::Committed { .. }) => info!("{name} has changed, and is generation {generation}"),
        // Another host was faster, or a person was. The next look tells.
        Ended::Decided(ChangeOutcome::Refused { .. }) | Ended::NotBegun(NotProposed::Stale(_)) => {}
        other => return Err(text!("the hosts did not agree: {other:?}", "各主机没有达成一致：{other:?}")),
    }
    Ok(())
}

/// A change that takes a broker away needs questions that nobody is here to answer.
fn keeps_brokers(before: &Placement, after: &Placement) -> Result<(), Text> {
    if let Some(seat) = before.brokers.iter().find(|seat| after.members(&seat.group).next().is_none()) {
        return Err(text!(
            "it has no group {0} any more, which may have unread messages: run `rocketmq-agent group remove {0}`",
            "其中不再有组 {0}，而它可能有未读的消息：请运行 `rocketmq-agent group remove {0}`",
            seat.group
        ));
    }
    match before.leaving(after).next() {
        None => Ok(()),
        Some(seat) => Err(text!(
            "it takes {0} away from {1}, which may be the only host with all its messages: run `rocketmq-agent apply` with this file",
            "它让 {1} 不再有 {0}，而那里可能是唯一有其全部消息的主机：请用这个文件运行 `rocketmq-agent apply`",
            seat.group,
            seat.host
        )),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rocketmq_agent_domain::{placement::place, topology::read};

    #[test]
    fn a_followed_file_adds_brokers_and_takes_none_away() {
        let with = |hosts: &[u8], keys: &str| {
            let host = |number: &u8| format!("[[host]]\nname = \"vm{number}\"\naddress = \"10.0.0.{number}\"\n");
            let hosts: String = hosts.iter().map(host).collect();
            read(&format!("[cluster]\nmode = \"2m-2s-sync\"\n{keys}[rocketmq]\nversion = \"5.5.0\"\n{hosts}")).unwrap()
        };
        let before = place(&with(&[1, 2, 3], "groups = 2\n"), None).unwrap();
        let said = |hosts: &[u8], keys: &str| {
            let after = place(&with(hosts, keys), Some(&before)).unwrap();
            keeps_brokers(&before, &after).map_err(|why| why.to_string()).err().unwrap_or_default()
        };
        assert_eq!(said(&[1, 2, 3, 4], ""), "");
        assert!(said(&[1, 2], "groups = 2\n").starts_with("it takes broker-b away from vm3"));
        let one = "groups = 1\n[[group]]\nname = \"broker-a\"\n";
        assert!(said(&[1, 2, 3], one).starts_with("it has no group broker-b any more"));
    }
}
