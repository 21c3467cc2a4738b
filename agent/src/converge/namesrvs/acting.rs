//! Lets this host's NameServer name slaves in the place of lost masters, without a restart. It does so when the cluster
//! file sets `broker.acting`, and leaves the setting when the file no longer does: without the brokers' own, it has no
//! effect.

use crate::{
    converge::{Jvm, TIMEOUT},
    rocketmq::remoting::NameServer,
};
use tracing::{debug, info};

pub(in crate::converge) async fn run(mut jvm: Jvm) {
    while let Some(goal) = jvm.round().await {
        let Some(instance) = goal.desired.instance(&jvm.name).filter(|_| goal.desired.acting) else { continue };
        match NameServer::new(&jvm.client, instance.address.to_string(), TIMEOUT).support_acting_masters().await {
            Ok(true) => return info!("namesrv: names slaves in the place of lost masters"),
            // One of another release waits for its restart.
            Ok(false) => {}
            Err(error) => debug!("namesrv: cannot be told to name slaves in the place of lost masters yet: {error}"),
        }
    }
}
