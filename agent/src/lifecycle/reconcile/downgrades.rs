//! Keeps a broker that has run with 5.x from starting with 4.x unasked. `rocketmq_agent_domain::rollout::downgrade` decides.

use super::{Goal, Reconciler};
use crate::{
    host::{files::FileError, presence, unprivileged},
    rocketmq::backlog::TIMER,
    store::{
        notes::Note,
        state::{DEADLINE, StoreError},
    },
    supervise::Supervisor,
};
use rocketmq_agent_domain::{
    desired::{Instance, launch::Launch},
    observed::Observed,
    plan::{self, Blocked, Plan},
    rollout::{
        downgrade::{self, Facts, Step},
        finding::DOWNGRADE_BARRED,
    },
    vocabulary::{Cause, Fact},
};
use std::path::Path;

fn ran_5(launch: &Launch) -> Note<()> {
    Note::new(&launch.directory, "ran-5")
}

fn bar(launch: &Launch) -> Note<()> {
    Note::at(launch.downgrade_bar())
}

fn set_bar(launch: &Launch) -> Result<(), StoreError> {
    bar(launch).write(&()).and_then(|()| ran_5(launch).remove())
}

/// Notes that a broker's unit has 5.x.
pub(super) fn note_release(instance: &Instance) -> Result<(), StoreError> {
    let launch = &instance.launch;
    if launch.store.is_none() || !instance.version.is_5() {
        return Ok(());
    }
    if !ran_5(launch).presence().is_present() {
        ran_5(launch).write(&())?;
    }
    if bar(launch).presence().may_be_present() { bar(launch).remove() } else { Ok(()) }
}

/// Lets a broker start with 4.x, if that is what it should run.
pub(super) fn lift(instance: &Instance) -> Result<(), StoreError> {
    if instance.version.is_5() {
        return Ok(());
    }
    ran_5(&instance.launch).remove().and_then(|()| bar(&instance.launch).remove())
}

impl<S: Supervisor> Reconciler<S> {
    /// Sets and lifts the bars, and blocks the brokers that must not start.
    pub(super) async fn guard_downgrades(&self, goal: &Goal, observed: &Observed, plan: &mut Plan) {
        let is_waived = goal.held.as_ref().is_some_and(|it| it.document().leaves_unread());
        for instance in goal.desired.instances.iter().filter(|it| it.launch.store.is_some()) {
            let (launch, name) = (&instance.launch, &instance.launch.instance);
            let facts = Facts {
                has_run_5: !instance.version.is_5() && ran_5(launch).presence().may_be_present(),
                is_barred: bar(launch).presence().may_be_present(),
                is_waived,
            };
            let process = observed.processes.get(name).and_then(Fact::known);
            let Some(step) = downgrade::step(instance, process, facts) else { continue };
            let obstacle = self.take(step, instance, facts).await.unwrap_or_else(|error| {
                let (step, why) = (text!("check the downgrade", "检查降级"), text!("{error:#}", "{error:#}"));
                Some(plan::finding::STEP_FAILED.with(&[("step", &step), ("why", &why)]))
            });
            if let Some(cause) = obstacle {
                plan.steps.retain(|it| !matches!(it, plan::Step::Start { instance } if instance == name));
                plan.blocked.push(Blocked { instance: Some(name.clone()), cause });
            }
        }
    }

    /// Returns why the broker must not start.
    async fn take(&self, step: Step, instance: &Instance, facts: Facts) -> anyhow::Result<Option<Cause>> {
        let launch = &instance.launch;
        match step {
            Step::Bar => set_bar(launch)?,
            Step::CheckStore if self.may_have_timers(launch).await? => {
                if !facts.is_barred {
                    set_bar(launch)?;
                }
                let path = launch.downgrade_bar();
                return Ok(Some(DOWNGRADE_BARRED.with(&[("version", &instance.version), ("path", &path.display())])));
            }
            Step::CheckStore | Step::Lift => lift(instance)?,
            Step::Cancel => {
                self.supervisor.stop(&launch.instance).await?;
                note_release(instance)?;
            }
        }
        Ok(None)
    }

    async fn may_have_timers(&self, launch: &Launch) -> anyhow::Result<bool> {
        let Some(root) = launch.store.as_ref().map(|it| it.root.clone()) else { return Ok(false) };
        Ok(unprivileged::beside(self.account, DEADLINE, move || may_have_timers(&root)).await??)
    }
}

/// Only a running broker could tell whether its timer messages have all been delivered. A store without its tables may
/// lie on a disk that is not mounted yet.
fn may_have_timers(store: &Path) -> Result<bool, FileError> {
    Ok(!presence::known(&store.join("config"))? || presence::known(&store.join("consumequeue").join(TIMER))?)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn only_a_store_that_is_there_proves_that_it_has_had_no_timer() {
        let store = tempfile::tempdir().unwrap();
        let found = ["", "config", "consumequeue/Orders", "consumequeue/rmq_sys_wheel_timer"].map(|folder| {
            std::fs::create_dir_all(store.path().join(folder)).unwrap();
            may_have_timers(store.path()).unwrap()
        });
        assert_eq!(found, [true, false, false, true]);
    }
}
