//! Finds the users of ACL 2.0 that differ between a slave of this host and its master.

use super::{TIMEOUT, namesrvs::Views};
use crate::rocketmq::{
    remoting::{Broker, Client},
    users::Users,
};
use rocketmq_agent_domain::{
    desired::{Desired, Instance},
    health::topics::users_differ,
    placement::MASTER_ID,
    rocketmq::acl::Generation,
    vocabulary::{Cause, Fact, InstanceName},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

/// The pauses between two comparisons: while all are equal, and while some differ.
const RARELY: Duration = Duration::from_secs(60);
const SOON: Duration = Duration::from_secs(10);

#[derive(Default)]
struct Comparison {
    at: Option<Instant>,
    /// The users that differed at the last look.
    last: BTreeSet<String>,
    /// Those that differed at the look before too. `mqadmin` changes one broker after the other.
    sure: BTreeSet<String>,
}

#[derive(Default)]
pub(super) struct UserComparisons(BTreeMap<InstanceName, Comparison>);

impl UserComparisons {
    /// Returns the finding for a broker. It stays while the master is away, for whoever promotes the slave.
    pub(super) async fn look(
        &mut self,
        client: &Client,
        instance: &Instance,
        desired: &Desired,
        views: &Views,
    ) -> Option<Cause> {
        let (name, expected) = (&instance.launch.instance, instance.broker.as_ref()?);
        let listed =
            views.values().filter_map(Fact::known).find_map(|it| it.address(expected.group.as_str(), MASTER_ID));
        let is_elected = expected.elections.is_some() && listed == Some(expected.client_address.to_string().as_str());
        if is_elected || desired.acl.as_ref().is_none_or(|acl| acl.generation != Generation::Two) {
            self.0.remove(name);
            return None;
        }
        let elected = expected.others().into_iter().find(|it| Some(it.client_address.to_string().as_str()) == listed);
        let master = if expected.elections.is_some() { elected } else { expected.master() };
        let Some(master) = master else {
            // A placed master has nobody to follow.
            self.0.retain(|other, _| other != name || expected.elections.is_some());
            return users_differ(&self.0.get(name)?.sure);
        };
        let known = self.0.entry(name.clone()).or_default();
        if known.at.is_none_or(|at| at.elapsed() >= if known.last.is_empty() { RARELY } else { SOON }) {
            known.at = Some(Instant::now());
            let [own, master] =
                [instance.address, master.address].map(|it| Broker::new(client, it.to_string(), TIMEOUT));
            if let Ok((own, master)) = tokio::try_join!(Users::of(&own), Users::of(&master)) {
                let found = master.differing(&own);
                (known.sure, known.last) = (&found & &known.last, found);
            }
        }
        users_differ(&known.sure)
    }
}
