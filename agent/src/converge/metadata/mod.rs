//! Creates the topics, consumer groups and users that this host's brokers lack. It never deletes any.

pub mod declared;
mod former_masters;
pub mod new_masters;

use super::namesrvs::acting;
use crate::{
    host::accounts::Account,
    probe::Changed,
    rocketmq::{acl, remoting::Client},
};
use rocketmq_agent_domain::{desired::Desired, health::report::HostReport};
use std::{sync::Arc, time::Duration};
use tokio::{sync::watch, time::sleep};

const EVERY: Duration = Duration::from_secs(5);
const TIMEOUT: Duration = Duration::from_secs(5);

pub(super) fn spawn(
    desired: watch::Receiver<Arc<Desired>>,
    report: watch::Receiver<Option<Arc<HostReport>>>,
    changed: Changed,
    account: Option<Account>,
) {
    former_masters::spawn(desired.clone(), report.clone(), account);
    tokio::spawn(async move {
        let (client, mut looks, mut told) = (Client::new(TIMEOUT), declared::Looks::new(), None);
        loop {
            let (goal, now) = (Arc::clone(&desired.borrow()), report.borrow().clone());
            if let Some(now) = now {
                acl::renew(&client, goal.acl.as_ref(), &goal.over_tls);
                acting::converge(&client, &goal, &now, &mut told).await;
                declared::converge(&client, &goal, &now, &mut looks).await;
                new_masters::converge(&client, &goal, &now, &changed).await;
            }
            sleep(EVERY).await;
        }
    });
}
