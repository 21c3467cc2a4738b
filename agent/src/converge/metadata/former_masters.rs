//! Gives an elected master the topics that only the master before it had. A slave copies topics every 10 s, but gets their
//! messages at once. If it is elected in between, it hides these messages, and the former master then copies the shorter
//! table from it (`SlaveSynchronize.syncTopicConfig`, 4.9.4 and 5.5.0).

use super::TIMEOUT;
use crate::{
    converge::{Goal, Inputs},
    host::{accounts::Account, unprivileged, untrusted},
    rocketmq::{
        masters::{self, MastersError, Metadata},
        remoting::{Broker, Client, topics_of},
        tables::LONGEST,
    },
};
use rocketmq_agent_domain::{
    desired::{Desired, ExpectedBroker},
    health::topics::is_of_users,
    placement::MASTER_ID,
    vocabulary::{InstanceName, Role},
};
use std::{
    collections::BTreeMap,
    io,
    path::Path,
    sync::Arc,
    time::{Duration, SystemTime},
};
use tokio::time::sleep;
use tracing::{debug, warn};

/// A broker needs several seconds from its start to its first copy.
const EVERY: Duration = Duration::from_secs(1);

/// What a member had before it was seen as a slave.
#[derive(Default)]
struct FormerTable {
    had: Metadata,
    /// When its `topics.json` was written, as of the last reading.
    written: Option<SystemTime>,
}

pub(in crate::converge) async fn run(mut inputs: Inputs) {
    let (client, mut members) = (Client::new(TIMEOUT), BTreeMap::<InstanceName, FormerTable>::new());
    let elects =
        |goal: &Arc<Goal>| goal.desired.instances.iter().flat_map(|it| &it.broker).any(|it| it.elections.is_some());
    while inputs.goal.wait_for(elects).await.is_ok() {
        let (goal, now) = (inputs.goal(&client), inputs.report.borrow().clone());
        for instance in &goal.desired.instances {
            let elected = instance.broker.as_ref().filter(|broker| broker.elections.is_some());
            let Some((expected, store)) = elected.zip(instance.launch.store.as_ref()) else { continue };
            let name = &instance.launch.instance;
            let seen = now.iter().flat_map(|now| &now.instances).find(|it| it.instance == *name);
            let (role, table) = (seen.map(|it| it.role), members.entry(name.clone()).or_default());
            let done = match role {
                Some(Role::Slave) => table.hand_on(&client, &goal.desired, expected).await.map_err(anyhow::Error::from),
                _ => table.read(&store.root, role == Some(Role::Master), inputs.account).await.map_err(Into::into),
            };
            if let Err(error) = done {
                // Other parts of the agent report damaged tables and silent masters.
                debug!(instance = %name, "{name}: its topics are not compared with those of its master: {error:#}");
            }
        }
        sleep(EVERY).await;
    }
}

impl FormerTable {
    /// Reads the member's table if it has changed. Only a master drops topics on purpose.
    async fn read(&mut self, store: &Path, is_master: bool, account: Option<Account>) -> io::Result<()> {
        let (path, known) = (store.join("config/topics.json"), self.written);
        let read = move || -> io::Result<_> {
            let written = untrusted::file(&path)?.metadata()?.modified()?;
            if Some(written) == known {
                return Ok(None);
            }
            Ok(Some((topics_of(&untrusted::read(&path, LONGEST)?)?, written)))
        };
        if let Some((topics, written)) = unprivileged::beside(account, TIMEOUT, read).await?? {
            if is_master {
                self.had.topics.clear();
            }
            self.had.topics.extend(topics);
            self.written = Some(written);
        }
        Ok(())
    }

    /// Creates the topics that the master lacks although it has their messages. A deleted topic has lost its queues too.
    async fn hand_on(
        &mut self,
        client: &Client,
        goal: &Desired,
        expected: &ExpectedBroker,
    ) -> Result<(), MastersError> {
        if self.had.is_empty() {
            return Ok(());
        }
        let (group, info) = (expected.group.as_str(), masters::view(client, &goal.namesrvs).await?);
        let leads = |address: String| info.address(group, MASTER_ID) == Some(&address);
        let Some(master) = expected.others().into_iter().find(|it| leads(it.client_address.to_string())) else {
            return Ok(());
        };
        let master = Broker::new(client, master.address.to_string(), TIMEOUT);
        let (missing, mut hidden) = (self.had.clone().missing_in(&Metadata::of(&master).await?), Metadata::default());
        for (name, topic) in
            missing.topics.into_iter().filter(|(name, _)| is_of_users(name, &expected.cluster, [group].into_iter()))
        {
            for queue in 0..topic.write_queue_nums {
                if master.max_offset(&name, queue).await? > 0 {
                    hidden.topics.insert(name, topic);
                    break;
                }
            }
        }
        if !hidden.is_empty() {
            hidden.create_on(&master).await?;
            let count = hidden.topics.len();
            warn!(group, "{group}: created {count} topics on its master, which was elected before it had copied them");
        }
        *self = Self::default();
        Ok(())
    }
}
