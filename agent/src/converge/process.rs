//! One running JVM of this host, and what its tasks have in common.

use super::{Goal, Inputs, TIMEOUT};
use crate::{
    cluster::sync::{LinkError, PairError},
    rocketmq::{
        masters::MastersError,
        remoting::{Broker, Client, RemotingError},
    },
    supervise::restarts::Reason,
    tasks::{self, Next, Task, table::Job},
};
use rocketmq_agent_domain::{
    desired::Instance,
    health::{
        facts::{BrokerFacts, ServiceFacts},
        report::InstanceReport,
    },
    vocabulary::InstanceName,
};
use std::{future, sync::Arc, time::Duration};
use tokio::task::JoinSet;

#[derive(Clone)]
pub(super) struct Jvm {
    pub name: InstanceName,
    pub pid: u32,
    pub inputs: Inputs,
    pub client: Client,
}

impl Jvm {
    /// Reads from what the probe found of this process.
    pub fn service<T>(&self, read: impl FnOnce(&ServiceFacts) -> Option<T>) -> Option<T> {
        read(&self.inputs.services.borrow().get(&self.name).filter(|service| service.pid == self.pid)?.facts)
    }

    /// Does the same if this process is a broker.
    pub fn fact<T>(&self, read: impl FnOnce(&BrokerFacts) -> Option<T>) -> Option<T> {
        self.service(|facts| match facts {
            ServiceFacts::Broker(facts) => read(facts),
            _ => None,
        })
    }

    /// Reads from the loop's last report of this process.
    pub fn report<T>(&self, read: impl FnOnce(&InstanceReport) -> T) -> Option<T> {
        self.inputs
            .report
            .borrow()
            .iter()
            .flat_map(|host| &host.instances)
            .find(|it| it.pid == Some(self.pid))
            .map(read)
    }

    pub fn is_reported(&self, test: impl FnOnce(&InstanceReport) -> bool) -> bool {
        self.report(test).unwrap_or(false)
    }

    pub fn broker(&self, instance: &Instance, timeout: Duration) -> Broker {
        Broker::new(&self.client, instance.address.to_string(), timeout)
    }

    pub fn restart(&self, reason: Reason) {
        self.inputs.restarts.request(&self.name, Some(self.pid), reason);
    }

    /// Starts a task with its own connections: long tables must not hold up the one that sets fences.
    pub fn spawn(&self, tasks: &mut JoinSet<()>, job: Job, task: impl ProcessTask) {
        let jvm = Self { client: Client::new(TIMEOUT), ..self.clone() };
        tasks.spawn(tasks::drive(job, Some(self.name.clone()), Assignment { jvm, task }));
    }
}

/// A [`Task`] for one process. It runs only while the goal allows changes on this host.
pub(super) trait ProcessTask: Send + 'static {
    /// Returns whether such an instance needs it.
    fn applies(instance: &Instance) -> bool {
        instance.broker.is_some()
    }

    fn pass(
        &mut self,
        jvm: &Jvm,
        goal: &Goal,
        instance: &Instance,
    ) -> impl Future<Output = anyhow::Result<Next>> + Send;

    fn event(&mut self, inputs: &mut Inputs) -> impl Future<Output = Option<()>> + Send {
        inputs.round()
    }

    fn fall_back(&mut self, _: &Jvm, _: &Instance) -> impl Future<Output = ()> + Send {
        future::ready(())
    }
}

struct Assignment<T> {
    jvm: Jvm,
    task: T,
}

impl<T: ProcessTask> Assignment<T> {
    fn instance<'g>(goal: &'g Goal, name: &InstanceName) -> Option<&'g Instance> {
        goal.desired.instance(name).filter(|it| !goal.waits && T::applies(it))
    }
}

impl<T: ProcessTask> Task for Assignment<T> {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        let goal = self.jvm.inputs.goal(&self.jvm.client);
        let Some(instance) = Self::instance(&goal, &self.jvm.name) else { return Ok(Next::Dormant) };
        self.task.pass(&self.jvm, &goal, instance).await
    }

    async fn event(&mut self) -> Option<()> {
        let Jvm { name, inputs, .. } = &mut self.jvm;
        let applies = |goal: &Arc<Goal>| Self::instance(goal, name).is_some();
        if applies(&inputs.goal.borrow()) {
            return self.task.event(inputs).await;
        }
        inputs.goal.wait_for(applies).await.ok().map(drop)
    }

    fn is_silence(&self, error: &anyhow::Error) -> bool {
        is_silence(error, self.jvm.is_reported(InstanceReport::is_ready))
    }

    async fn fall_back(&mut self) {
        let goal = Arc::clone(&self.jvm.inputs.goal.borrow());
        if let Some(instance) = Self::instance(&goal, &self.jvm.name) {
            self.task.fall_back(&self.jvm, instance).await;
        }
    }
}

/// Returns whether an error only says that a process is away. If the broker `is_ready`, nothing else reports a request
/// that times out or is refused.
pub(super) fn is_silence(error: &anyhow::Error, is_ready: bool) -> bool {
    let of_jvm = |it: &RemotingError| !is_ready || matches!(it, RemotingError::Connect { .. });
    let of_agent =
        |it: &LinkError| matches!(it, LinkError::Connect(_) | LinkError::Silent(_) | LinkError::Older) || !is_ready;
    error.chain().any(|cause| match (cause.downcast_ref(), cause.downcast_ref()) {
        (Some(MastersError::NoNamesrv), _) => true,
        (Some(MastersError::Remoting(it)), _) => of_jvm(it),
        (_, Some(PairError::Other(it))) => of_agent(it),
        _ => cause.downcast_ref().is_some_and(of_jvm) || cause.downcast_ref().is_some_and(of_agent),
    })
}
