//! Gives an elected master the topics that only the master before it had. A slave copies topics every 10 s, but gets their
//! messages at once. If it is elected in between, it hides these messages, and the former master then copies the shorter
//! table from it (`SlaveSynchronize.syncTopicConfig`, 4.9.4 and 5.5.0).

use super::TIMEOUT;
use crate::{
    converge::{Inputs, process::is_silence},
    host::{accounts::Account, unprivileged, untrusted},
    rocketmq::{
        masters::{self, MastersError, Metadata},
        remoting::{Broker, Client},
        tables,
    },
    tasks::{Next, Task},
};
use anyhow::Context;
use rocketmq_agent_domain::{
    desired::{Desired, ExpectedBroker},
    placement::MASTER_ID,
    vocabulary::{InstanceName, Role},
};
use std::{
    collections::BTreeMap,
    io,
    path::Path,
    time::{Duration, SystemTime},
};
use tracing::warn;

/// A broker needs several seconds from its start to its first copy.
const EVERY: Duration = Duration::from_secs(1);

/// What a member had before it was seen as a slave.
#[derive(Default)]
struct FormerTable {
    had: Metadata,
    /// When its `topics.json` was written, as of the last reading.
    written: Option<SystemTime>,
}

pub(in crate::converge) struct FormerMasters {
    inputs: Inputs,
    client: Client,
    members: BTreeMap<InstanceName, FormerTable>,
}

impl FormerMasters {
    pub fn new(inputs: Inputs) -> Self {
        Self { inputs, client: Client::new(TIMEOUT), members: BTreeMap::new() }
    }
}

impl Task for FormerMasters {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        let (goal, now) = (self.inputs.goal(&self.client), self.inputs.report.borrow().clone());
        let mut next = Ok(Next::Dormant);
        for instance in &goal.desired.instances {
            let elected = instance.broker.as_ref().filter(|broker| broker.elections.is_some());
            let Some((expected, store)) = elected.zip(instance.launch.store.as_ref()) else { continue };
            let name = &instance.launch.instance;
            let seen = now.iter().flat_map(|now| &now.instances).find(|it| it.instance == *name);
            let (role, table) = (seen.map(|it| it.role), self.members.entry(name.clone()).or_default());
            let done = if role == Some(Role::Slave) {
                table.hand_on(&self.client, &goal.desired, expected).await.context(name.clone())
            } else {
                // A new store has no table, nor has one that keeps it in RocksDB.
                let read = table.read(&store.root, role == Some(Role::Master), self.inputs.account).await;
                untrusted::if_there(read).map(drop).context(name.clone())
            };
            next = next.and(done).map(|()| Next::After(EVERY));
        }
        next
    }

    async fn event(&mut self) -> Option<()> {
        self.inputs.goal.changed().await.ok()
    }

    fn is_silence(&self, error: &anyhow::Error) -> bool {
        is_silence(error, self.inputs.report.borrow().as_ref().is_some_and(|it| it.ready))
    }
}

impl FormerTable {
    /// Reads the member's table if it has changed. Only a master drops topics on purpose.
    async fn read(&mut self, store: &Path, is_master: bool, account: Option<Account>) -> io::Result<()> {
        let (folders, store, known) = (vec![store.to_owned()], store.to_owned(), self.written);
        let read = move || -> io::Result<_> {
            let written = untrusted::file(&store.join(tables::TOPICS))?.metadata()?.modified()?;
            if Some(written) == known {
                return Ok(None);
            }
            Ok(Some((tables::topics(&store)?, written)))
        };
        if let Some((topics, written)) = unprivileged::beside(account, folders, TIMEOUT, read).await?? {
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
        let mut hidden = Metadata::default();
        for (name, topic) in self.had.missing_on(&master, expected).await?.topics {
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
