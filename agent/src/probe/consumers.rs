//! Surveys the consumer groups of each broker once a minute. A broker whose messages are all read, and that gets no new
//! ones, is not asked at all.

use super::{
    TIMEOUT,
    clients::{ClientWatch, Post, has_clients},
    survey::Survey,
};
use crate::{
    rocketmq::{
        acl,
        remoting::{Broker, Client},
        routes::Atlas,
    },
    tasks::table::{self, Job},
};
use rocketmq_agent_domain::{
    desired::Desired,
    health::{
        consumers::{Backlog, Kind, Standing, worst},
        report::InstanceReport,
    },
    topology::Declared,
    vocabulary::InstanceName,
};
use std::{collections::BTreeMap, time::Duration};
use tracing::debug;

const EVERY: Duration = Duration::from_secs(60);

/// A broker under survey.
struct Watch {
    survey: Survey,
    /// The end of its log when every message was read.
    read_to: Option<u64>,
}

#[derive(Default)]
pub(super) struct BacklogWatch {
    watches: BTreeMap<InstanceName, Watch>,
    declared: Declared,
}

impl ClientWatch for BacklogWatch {
    const JOB: Job = table::BACKLOGS;
    const EVERY: Duration = EVERY;

    async fn pass(&mut self, Post { desired, report, client, clients }: Post<'_>) {
        let Self { watches, declared } = self;
        if desired.declared != *declared {
            declared.clone_from(&desired.declared);
            watches.values_mut().for_each(|it| it.read_to = None);
        }
        let brokers = Vec::from_iter(report.instances.iter().filter(|it| has_clients(it)));
        let is_kept = |name: &InstanceName| brokers.iter().any(|it| it.instance == *name);
        watches.retain(|name, _| is_kept(name));
        clients.send_modify(|all| all.backlogs.retain(|name, _| is_kept(name)));
        for it in &brokers {
            let new = || Watch { survey: Survey::gentle(), read_to: None };
            if let Some(found) = watches.entry(it.instance.clone()).or_insert_with(new).look(client, desired, it).await
            {
                clients.send_modify(|all| drop(all.backlogs.insert(it.instance.clone(), found)));
            }
        }
    }
}

impl Watch {
    /// Returns the broker's backlogs; `None` if they cannot have changed. A failed survey knows none.
    async fn look(&mut self, client: &Client, desired: &Desired, it: &InstanceReport) -> Option<Vec<Backlog>> {
        let address = desired.instance(&it.instance).filter(|_| it.max_offset != self.read_to)?.address;
        acl::renew(client, desired);
        if let Ok(atlas) = Atlas::of_host(client, desired).await {
            self.survey.beside(atlas.others(it.instance.as_str()));
        }
        let broker = Broker::new(client, address.to_string(), TIMEOUT);
        let found = self.survey.through(client, &desired.proxies).of(&broker, &[], &desired.declared).await;
        // Dead letters with a limit are counted again, so that their finding ends when they are deleted.
        let is_read = |it: &Backlog| match it.standing() {
            Standing::Deleted => it.lag == 0,
            standing => standing > Standing::Behind || it.kind() == Kind::DeadLetters && it.max_lag.is_none(),
        };
        self.read_to = it
            .max_offset
            .filter(|_| !self.survey.has_questions() && found.as_ref().is_ok_and(|all| all.iter().all(is_read)));
        let found = found.inspect_err(|error| debug!(instance = %it.instance, "cannot count the backlogs: {error}"));
        Some(worst(found.unwrap_or_default()))
    }
}
