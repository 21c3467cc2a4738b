//! Carries out the steps of one instance's transfer.

use super::{
    estate::{self, ROCKETMQ, account},
    record::Record,
};
use crate::{
    converge::fencing::fences,
    host::owners,
    replicas::admission::Admission,
    supervise::{self, Supervisor, systemd::foreign},
};
use anyhow::bail;
use rocketmq_agent_domain::{
    desired::launch::Launch, operations::adoption::Starter, rocketmq::online::PERMISSION, vocabulary::Role,
};

/// One instance, and what runs it for the agent.
pub(super) struct Steps<'s, S> {
    pub launch: &'s Launch,
    /// The name of the agent's unit for it.
    pub unit: String,
    pub supervisor: &'s S,
    pub admission: &'s Admission,
}

impl<S: Supervisor> Steps<'_, S> {
    pub async fn stop_predecessor(&self, record: &Record) -> anyhow::Result<()> {
        if self.launch.role == Role::Namesrv {
            estate::copy_keys(&record.process, self.launch)?;
        }
        if let Starter::Unit { name, .. } = &record.process.starter {
            foreign::silence(name).await?;
        }
        Ok(supervise::terminate(record.identity.clone())?)
    }

    pub async fn take_over(&self, record: &Record) -> anyhow::Result<()> {
        if let Starter::Unit { name, .. } = &record.process.starter {
            foreign::release(name).await?;
        }
        if let Some(occupant) = supervise::occupant_of(self.launch)? {
            bail!(text!("{occupant} works in its store", "{occupant} 在它的存储中工作"));
        }
        record.conf.iter().for_each(|text| estate::restore(&record.process, text));
        foreign::make_room(&self.unit)?;
        self.supervisor.forget(&self.launch.instance).await?;
        self.admission.revoke(&self.launch.instance)?;
        Ok(record.trees.iter().try_for_each(|tree| owners::transfer(tree, account(&record.process), ROCKETMQ))?)
    }

    /// A master starts with its fence, or it would get sends before its slave is back.
    pub async fn give_back(&self, record: &Record) -> anyhow::Result<()> {
        self.supervisor.forget(&self.launch.instance).await?;
        record.trees.iter().try_for_each(|tree| owners::transfer(tree, ROCKETMQ, account(&record.process)))?;
        if let Some(text) = record.conf.as_ref().filter(|_| fences::is_noted(self.launch)) {
            estate::restore(&record.process, &[text, format!("\n{PERMISSION}=4\n").as_bytes()].concat());
        }
        foreign::put_back(&self.unit)
    }
}
