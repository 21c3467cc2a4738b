//! Gives an elected master the topics that only the master before it had. A slave copies topics every 10 s, but gets their
//! messages at once. If it is elected in between, it hides these messages, and the former master then copies the shorter
//! table from it (`SlaveSynchronize.syncTopicConfig`, 4.9.4 and 5.5.0).

use crate::{
    host::{accounts::Account, unprivileged, untrusted},
    rocketmq::{
        acl,
        masters::{self, MastersError},
        remoting::{Broker, Client, TopicConfig, topics_of},
        tables::LONGEST,
    },
};
use rocketmq_agent_domain::{
    desired::{Desired, ExpectedBroker},
    health::{report::HostReport, topics::is_of_users},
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
use tokio::{sync::watch, time::sleep};
use tracing::{debug, warn};

/// A broker needs several seconds from its start to its first copy.
const EVERY: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(5);

type Topics = BTreeMap<String, TopicConfig>;

/// What a member had before it was seen as a slave.
#[derive(Default)]
struct Before {
    topics: Topics,
    /// When its `topics.json` was written, as of the last reading.
    written: Option<SystemTime>,
}

/// Starts the task.
pub fn spawn(
    mut desired: watch::Receiver<Arc<Desired>>,
    report: watch::Receiver<Option<Arc<HostReport>>>,
    account: Option<Account>,
) {
    tokio::spawn(async move {
        let (client, mut members) = (Client::new(TIMEOUT), BTreeMap::<InstanceName, Before>::new());
        let elects =
            |goal: &Arc<Desired>| goal.instances.iter().flat_map(|it| &it.broker).any(|it| it.elections.is_some());
        while desired.wait_for(elects).await.is_ok() {
            let (goal, now) = (Arc::clone(&desired.borrow()), report.borrow().clone());
            for instance in &goal.instances {
                let elected = instance.broker.as_ref().filter(|broker| broker.elections.is_some());
                let Some((expected, store)) = elected.zip(instance.launch.store.as_ref()) else { continue };
                let name = &instance.launch.instance;
                let seen = now.iter().flat_map(|now| &now.instances).find(|it| it.instance == *name);
                let (role, before) = (seen.map(|it| it.role), members.entry(name.clone()).or_default());
                let done = match role {
                    Some(Role::Slave) => before.hand_on(&client, &goal, expected).await.map_err(anyhow::Error::from),
                    _ => before.read(&store.root, role == Some(Role::Master), account).await.map_err(Into::into),
                };
                if let Err(error) = done {
                    // Other parts of the agent report damaged tables and silent masters.
                    debug!(instance = %name, "{name}: its topics are not compared with those of its master: {error:#}");
                }
            }
            sleep(EVERY).await;
        }
    });
}

impl Before {
    /// Reads the member's table if it has changed. Only a master drops topics on purpose.
    async fn read(&mut self, store: &Path, is_master: bool, account: Option<Account>) -> io::Result<()> {
        let (path, known) = (store.join("config/topics.json"), self.written);
        let read = move || -> io::Result<Option<(Topics, SystemTime)>> {
            let written = untrusted::file(&path)?.metadata()?.modified()?;
            if Some(written) == known {
                return Ok(None);
            }
            Ok(Some((topics_of(&untrusted::read(&path, LONGEST)?)?, written)))
        };
        if let Some((topics, written)) = unprivileged::beside(account, TIMEOUT, read).await?? {
            if is_master {
                self.topics.clear();
            }
            self.topics.extend(topics);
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
        if self.topics.is_empty() {
            return Ok(());
        }
        acl::renew(client, goal.acl.as_ref(), &goal.over_tls);
        let (group, info) = (expected.group.as_str(), masters::view(client, &goal.namesrvs).await?);
        let leads = |address: String| info.address(group, MASTER_ID) == Some(&address);
        let Some(master) = expected.others().into_iter().find(|it| leads(it.client_address.to_string())) else {
            return Ok(());
        };
        let master = Broker::new(client, master.address.to_string(), TIMEOUT);
        let (has, mut hidden) = (master.topics().await?, Vec::new());
        let lacks = |name: &str| !has.contains_key(name) && is_of_users(name, &expected.cluster, [group].into_iter());
        for topic in self.topics.values().filter(|topic| lacks(&topic.topic_name)) {
            for queue in 0..topic.write_queue_nums {
                if master.max_offset(&topic.topic_name, queue).await? > 0 {
                    hidden.push(topic);
                    break;
                }
            }
        }
        if !hidden.is_empty() {
            masters::create(&master, &hidden, &[]).await?;
            warn!(
                group,
                "{group}: created {} topics on its master, which was elected before it had copied them",
                hidden.len()
            );
        }
        *self = Self::default();
        Ok(())
    }
}
