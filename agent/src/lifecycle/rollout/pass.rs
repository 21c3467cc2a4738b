//! When the roll-out takes its next step.

use super::{Goal, LOOK, PAUSE, Task};
use crate::tasks::{self, Next};
use rocketmq_agent_domain::health::report::HostReport;
use std::{collections::BTreeMap, sync::Arc};
use tokio::sync::watch;

pub(super) struct Rollout {
    pub task: Task,
    pub goals: watch::Receiver<Arc<Goal>>,
    pub report: watch::Receiver<Option<Arc<HostReport>>>,
    /// The report with which the last pass had nothing to do. Only then does a new order wake it.
    pub idle_with: Option<Arc<HostReport>>,
}

impl tasks::Task for Rollout {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        let Self { task, goals, report, idle_with } = self;
        if goals.has_changed().unwrap_or(false) {
            task.peers.set(goals.borrow().agents.clone());
            task.slaves.set(goals.borrow().hosts_of_slaves.clone());
        }
        let (goal, own) = (Arc::clone(&goals.borrow_and_update()), report.borrow_and_update().clone());
        *idle_with = None;
        let Some(own) = own.filter(|own| task.is_shown(own, &goal)) else { return Ok(Next::Event) };
        while let Ok(order) = task.orders.0.try_recv() {
            task.orders.1.begin(order, &own);
        }
        task.orders.1.look_at(&own);
        let is_pending = own.instances.iter().any(|it| it.restart_pending);
        let is_asked = task.record.is_none() && task.is_asked(&goal).await;
        if task.record.is_some() || !task.orders.1.is_empty() || is_pending || is_asked {
            let before = task.record.as_ref().map(|it| it.phase);
            task.step(&goal, &own, is_asked).await;
            // A new phase waits only until the report shows it.
            let is_new = task.record.as_ref().is_some_and(|it| Some(it.phase) != before);
            return Ok(if is_new { Next::Now } else { Next::After(PAUSE) });
        }
        task.publish(&goal, BTreeMap::new());
        *idle_with = Some(own);
        let rest = LOOK.saturating_sub(task.looked.elapsed());
        Ok(if goal.hosts_of_slaves.is_empty() { Next::Event } else { Next::Within(rest) })
    }

    async fn event(&mut self) -> Option<()> {
        let Some(own) = &self.idle_with else { return self.report.changed().await.ok() };
        tokio::select! {
            changed = self.report.changed() => changed.ok()?,
            Some(order) = self.task.orders.0.recv() => self.task.orders.1.begin(order, own),
        }
        Some(())
    }
}
