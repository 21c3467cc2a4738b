//! Watches an elected master, and has the loop end it when its lease runs out: `rocketmq_agent_domain::health::lease`.
//! A round of the probe takes too long for that while hosts are silent.

use super::Jvm;
use crate::{
    rocketmq::remoting::Controller,
    supervise::sockets::{Socket, Sockets},
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::ExpectedBroker,
    health::lease::{Lease, Standing},
    vocabulary::Role,
};
use std::{
    net::SocketAddr,
    time::{Duration, Instant},
};
use tokio::time::sleep;

const EVERY: Duration = Duration::from_millis(500);
const TIMEOUT: Duration = Duration::from_millis(1500);

pub(super) async fn run(mut jvm: Jvm) {
    let (mut lease, began) = (Lease::default(), Instant::now());
    while let Some(goal) = jvm.round().await {
        let Some(instance) = goal.desired.instance(&jvm.name) else { continue };
        let Some(expected) = instance.broker.as_ref().filter(|it| it.has_controllers()) else { continue };
        if jvm.is_reported(|it| it.role == Role::Slave) {
            continue;
        }
        let mut slaves = Vec::<Socket>::new();
        loop {
            if !slaves.iter().any(|it| it.stands().unwrap_or(false)) {
                let Ok(sockets) = Sockets::read() else { break };
                // listenPort + 1, see BrokerSeat::ha_port.
                slaves = sockets.accepted(instance.address.port().saturating_add(1));
            }
            let standing = match slaves.is_empty() {
                false => Standing::Followed,
                true if lease.is_held() => ask(&jvm, &jvm.inputs.goal(&jvm.client).desired.controllers, expected).await,
                true => break,
            };
            if lease.has_run_out(standing, began.elapsed()) {
                jvm.inputs.cuts.depose(jvm.pid);
            }
            sleep(EVERY).await;
        }
    }
}

/// Asks the controllers about a member that has no slave. All but their leader refuse.
async fn ask(jvm: &Jvm, controllers: &[SocketAddr], expected: &ExpectedBroker) -> Standing {
    let (group, address) = ([expected.group.as_str()], expected.client_address.to_string());
    let all: Vec<_> = controllers.iter().map(|it| Controller::new(&jvm.client, it.to_string(), TIMEOUT)).collect();
    let said = join_all(all.iter().map(|it| it.sync_states(&group))).await;
    // A leader that is cut off too still answers for some seconds.
    let silent = said.iter().filter(|it| it.as_ref().is_err_and(|error| error.response_code().is_none()));
    if silent.count() * 2 >= all.len() {
        return Standing::CutOff;
    }
    let Some(state) = said.iter().flatten().find_map(|states| states.get(group[0])) else {
        return Standing::Replaceable;
    };
    let own =
        || state.in_sync_replicas.iter().chain(&state.not_in_sync_replicas).filter(|it| it.broker_address == address);
    match state.master_broker_id.is_some_and(|master| own().all(|it| it.broker_id != master)) {
        true if own().any(|it| it.alive) => Standing::Settled,
        true => Standing::Deposed,
        false if state.in_sync_replicas.iter().all(|it| it.broker_address == address) => Standing::Settled,
        false => Standing::Replaceable,
    }
}
