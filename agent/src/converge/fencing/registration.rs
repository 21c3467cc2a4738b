//! Makes a broker register sooner than it would by itself. The first time is when the port of a starting 5.x broker opens,
//! because a round of the probe takes seconds while JVMs start. The plan has the later ones.

use super::broker::Signals;
use crate::{
    converge::{Goal, Jvm, ProcessTask, TIMEOUT},
    rocketmq::remoting::{Broker, Client, NameServer, OnlineConfig, OnlineKey, RemotingError},
    tasks::Next,
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::{ExpectedBroker, Instance},
    placement::MASTER_ID,
    rocketmq::online::PERMISSION,
};
use std::{net::SocketAddr, time::Duration};
use tokio::{
    net::TcpStream,
    sync::watch,
    time::{sleep, timeout},
};
use tracing::debug;

const PAUSE: Duration = Duration::from_millis(200);
/// After this time a broker registers by itself (5.5.0 `BrokerController.start`).
pub(in crate::converge) const BY_ITSELF: Duration = Duration::from_secs(10);

/// Waits for the port of a starting broker. The fence task then makes it register, because that sets its permission.
pub(in crate::converge) struct FirstRegistration(pub watch::Sender<Signals>);

impl ProcessTask for FirstRegistration {
    async fn pass(&mut self, jvm: &Jvm, _: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        let expected = instance.broker.as_ref().filter(|it| it.elections.is_none() && !it.is_acting());
        let Some(expected) = expected.filter(|_| instance.version.is_5()) else { return Ok(Next::Never) };
        // A broker that listens already is left alone.
        if TcpStream::connect(instance.address).await.is_ok() {
            return Ok(Next::Never);
        }
        while TcpStream::connect(instance.address).await.is_err() {
            sleep(PAUSE).await;
        }
        let goal = jvm.inputs.goal(&jvm.client);
        if timeout(BY_ITSELF, is_due(&jvm.client, expected, &goal.desired.namesrvs)).await == Ok(true) {
            self.0.send_modify(|it| it.must_register = true);
        }
        Ok(Next::Never)
    }
}

/// Returns whether a NameServer lacks a master. A slave first waits for its master, whose address comes with the answer.
async fn is_due(client: &Client, expected: &ExpectedBroker, namesrvs: &[SocketAddr]) -> bool {
    let has_master = async |namesrv: &SocketAddr| {
        let info = NameServer::new(client, namesrv.to_string(), TIMEOUT).cluster_info().await.ok()?;
        Some(info.address(expected.group.as_str(), MASTER_ID).is_some())
    };
    loop {
        let is_missing = join_all(namesrvs.iter().map(has_master)).await.contains(&Some(false));
        match expected.broker_id {
            MASTER_ID => return is_missing,
            _ if is_missing => sleep(PAUSE).await,
            _ => return true,
        }
    }
}

/// Makes a broker register at once, and returns whether it did. It does so whenever its permission is set, even to the
/// same value.
pub(in crate::converge) async fn force(broker: &Broker) -> bool {
    let set_again = async {
        let mut same = OnlineConfig::default();
        match broker.config().await?.get(PERMISSION).map(|has| same.set(OnlineKey::BrokerPermission, has)) {
            Some(Ok(())) => broker.update_config(&same).await,
            _ => Ok(()),
        }
    };
    set_again.await.inspect_err(|error: &RemotingError| debug!("a broker registers later: {error}")).is_ok()
}
