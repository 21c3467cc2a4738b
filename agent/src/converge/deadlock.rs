//! Restarts a member that an election has left stuck. The rules are in [`deadlock`].

use super::{Goal, Jvm, ProcessTask, has_controllers};
use crate::{
    rocketmq::remoting::{Broker, Controller},
    supervise::{restarts::Reason, sockets::Sockets},
    tasks::Next,
};
use rocketmq_agent_domain::{
    admission::elected::has_strayed,
    desired::{Instance, Partner},
    health::{
        deadlock::{self, Deadlock, Tenure},
        facts::MemberFacts,
    },
    vocabulary::Fact,
};
use std::{
    collections::BTreeSet,
    iter,
    net::SocketAddr,
    time::{Duration, Instant},
};
use tracing::info;

const TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(super) struct DeadlockWatch {
    began: Option<Instant>,
    of_master: Tenure,
    of_slave: Deadlock,
    /// Which slave has been told which epoch.
    announcements: BTreeSet<(SocketAddr, u32)>,
}

impl ProcessTask for DeadlockWatch {
    fn applies(instance: &Instance) -> bool {
        has_controllers(instance)
    }

    async fn pass(&mut self, jvm: &Jvm, goal: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        let Some(reason) = self.reason(jvm, instance).await? else {
            return self.announce_epoch(jvm, goal, instance).await.map(|()| Next::Event);
        };
        let hosts = jvm.inputs.peers.others().await;
        let all = hosts.values().filter_map(Fact::known).flat_map(|host| &host.instances);
        if deadlock::may_restart(all.filter(|it| it.instance == jvm.name).map(|it| it.state)) {
            jvm.restart(reason);
            self.of_master = Tenure::default();
        }
        Ok(Next::Event)
    }
}

impl DeadlockWatch {
    /// Tells each slave of the group that lists this member's uncounted epoch. It then takes no sends after an election, even if
    /// its own agent is stopped.
    async fn announce_epoch(&mut self, jvm: &Jvm, goal: &Goal, instance: &Instance) -> anyhow::Result<()> {
        let (Some(members), Some(expected)) = (jvm.fact(|it| it.members.clone()), &instance.broker) else {
            return Ok(());
        };
        let Some(epoch) = members.uncounted_epoch else { return Ok(()) };
        let (name, hosts) = (&jvm.name, jvm.inputs.peers.others().await);
        let answers = |it: &Partner| members.others.get(&it.client_address).and_then(Fact::known).is_some();
        let has_hands_off =
            |it: &Partner| hosts.get(&it.host).and_then(Fact::known).is_some_and(|it| it.config.hands_off.is_some());
        let others = expected.others().into_iter().filter(|it| answers(it) && !has_hands_off(it));
        let others = Vec::from_iter(others.map(|it| (it.address, it.client_address)));
        let mut outcome = Ok(());
        for (address, member) in iter::once((instance.address, expected.client_address)).chain(others) {
            if self.announcements.contains(&(member, epoch)) {
                continue;
            }
            let broker = Broker::new(&jvm.client, address.to_string(), TIMEOUT);
            let announcement = async {
                let (listed, leads) = broker.epochs().await?;
                if leads || listed.last().is_none_or(|it| it.epoch != epoch) {
                    return anyhow::Ok(());
                }
                // The probe may have asked the controllers just before an ordinary election.
                let leader = Controller::leader(&jvm.client, &goal.desired.controllers, TIMEOUT).await;
                let state = leader.map_err(anyhow::Error::msg)?.sync_state(expected.group.as_str()).await?;
                let master = state.master().filter(|it| it.broker_address != member.to_string());
                if let Some(master) = master.filter(|_| state.master_epoch < Some(epoch)) {
                    broker.announce_epoch(epoch, master).await?;
                    info!(instance = %name, "{name}: {member} lists the uncounted epoch {epoch}, and restarts if it is elected");
                    self.announcements.insert((member, epoch));
                }
                Ok(())
            };
            // An election may be near when a request fails, so the other members are still told.
            outcome = outcome.and(announcement.await);
        }
        outcome
    }

    /// Finds a master that was elected before [`Self::announce_epoch`], also while no agent ran.
    async fn hides_messages(&mut self, jvm: &Jvm, instance: &Instance) -> anyhow::Result<bool> {
        let Some(listed) = self.of_master.doubtful_epoch(jvm.fact(|it| it.members.as_ref()?.epochs)) else {
            return Ok(false);
        };
        Ok(self.of_master.hides_messages(listed, jvm.broker(instance, TIMEOUT).obeyed_epoch().await?))
    }

    async fn reason(&mut self, jvm: &Jvm, instance: &Instance) -> anyhow::Result<Option<Reason>> {
        let Some(expected) = &instance.broker else { return Ok(None) };
        let (members, now) = (jvm.fact(|it| it.members.clone()), self.began.get_or_insert_with(Instant::now).elapsed());
        let (state, own) = (members.as_ref().and_then(MemberFacts::state), expected.client_address.to_string());
        let master = state.and_then(|it| deadlock::awaited_master(it, &own));
        let is_due = self.of_slave.lasts(master.is_some(), now);
        if self.of_master.has_failed(&own, members.as_ref(), now) || self.hides_messages(jvm, instance).await? {
            return Ok(Some(Reason::Deadlock));
        }
        let Some(master) = master.filter(|_| is_due) else { return Ok(None) };
        // A slave may catch up for hours, and the list of sockets is long.
        self.of_slave = Deadlock::default();
        let (master, slaves): (Vec<_>, Vec<_>) =
            expected.others().into_iter().partition(|it| it.client_address.to_string() == *master);
        let sockets = Sockets::of(jvm.pid);
        if slaves.iter().flat_map(|it| sockets.established(it.ha_address)).any(|it| it.file_of(jvm.pid).is_some()) {
            return Ok(Some(Reason::FollowsSlave));
        }
        let Some(master) = master.first() else { return Ok(None) };
        let (own, _) = jvm.broker(instance, TIMEOUT).epochs().await?;
        let (of_master, _) = Broker::new(&jvm.client, master.address.to_string(), TIMEOUT).epochs().await?;
        Ok(has_strayed(&own, &of_master).then_some(Reason::OtherEpoch))
    }
}
