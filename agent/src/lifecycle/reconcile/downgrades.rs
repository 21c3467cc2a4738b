//! Keeps a broker that has run with 5.x from starting with 4.x unasked. `rocketmq_agent_domain::rollout::downgrade` decides.

use super::{Goal, Reconciler};
use crate::{
    host::unprivileged,
    rocketmq::downgrade::of_store,
    store::{
        notes::Note,
        state::{DEADLINE, StoreError},
    },
    supervise::Supervisor,
};
use rocketmq_agent_domain::{
    desired::{Instance, launch::Launch},
    language::Text,
    observed::{Observed, process::ProcessState},
    plan::{self, Blocked, Plan},
    rollout::{
        downgrade::{self, Facts, Step},
        finding::DOWNGRADE_BARRED,
    },
    vocabulary::{Cause, Fact, InstanceName},
};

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
            let process = observed.processes.get(name).and_then(Fact::known);
            let facts = Facts {
                has_run_5: !instance.version.is_5()
                    && (ran_5(launch).presence().may_be_present() || self.runs_5(name, process)),
                is_barred: bar(launch).presence().may_be_present(),
                is_waived,
            };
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
            Step::CheckStore => {
                // First, so that the unit waits also if the look fails.
                if !facts.is_barred {
                    set_bar(launch)?;
                }
                if let Some(what) = self.unreadable(launch).await? {
                    let (version, bar) = (&instance.version, launch.downgrade_bar());
                    let cause =
                        DOWNGRADE_BARRED.with(&[("version", version), ("what", &what), ("path", &bar.display())]);
                    return Ok(Some(cause));
                }
                lift(instance)?;
            }
            Step::Lift => lift(instance)?,
            Step::Cancel => {
                self.supervisor.stop(&launch.instance).await?;
                note_release(instance)?;
            }
        }
        Ok(None)
    }

    async fn unreadable(&self, launch: &Launch) -> anyhow::Result<Option<Text>> {
        let Some(root) = launch.store.as_ref().map(|it| it.root.clone()) else { return Ok(None) };
        Ok(unprivileged::beside(self.account, vec![root.clone()], DEADLINE, move || of_store(&root)).await??)
    }

    /// Returns whether a broker's process has said that it is of 5.x, and has not been cleared to go back. An older agent
    /// may have begun the downgrade, and left no note.
    fn runs_5(&self, name: &InstanceName, process: Option<&ProcessState>) -> bool {
        let Some(ProcessState::Running { pid, .. }) = process else { return false };
        let report = self.channels.report.borrow();
        let seen = report.iter().flat_map(|it| &it.instances).find(|it| it.instance == *name && it.pid == Some(*pid));
        seen.is_some_and(|it| it.says_5())
            && self.channels.rollout.borrow().stop.get(name).is_none_or(|it| !it.may_go_back)
    }
}
