//! The checks that several commands share: a model of `agent/src/cli`, around the product's precedence and waivers.

use crate::register::Goal;
use rocketmq_agent_domain::{
    health::{cluster::ClusterReport, drained::can_stand_in, report::InstanceReport},
    operations::{
        membership::{Operation, promotions},
        precedence,
        waiver::Waived,
    },
    placement::Placement,
    register::document::{
        Document,
        intent::{Intent, Move},
    },
    vocabulary::{BrokerName, HostName},
};
use std::rc::Rc;

/// What a command reads before it decides. `None` from its methods is a refusal.
pub struct Terminal {
    pub at: usize,
    pub goal: Rc<Goal>,
    pub report: ClusterReport,
}

impl Terminal {
    pub fn document(&self) -> &Document {
        self.goal.document()
    }

    pub fn placement(&self) -> &Placement {
        self.document().placement()
    }

    pub fn answers(&self, host: &HostName) -> bool {
        self.report.of_host(host).is_some()
    }

    pub fn all_answer(&self) -> Option<()> {
        self.report.silent().next().is_none().then_some(())
    }

    pub fn is_free(&self) -> Option<()> {
        precedence::obstacle(self.document()).is_none().then_some(())
    }

    pub fn running(&self, name: &str) -> Option<&Intent> {
        self.document().intents().find(|intent| intent.aim.name() == name)
    }

    pub fn after(&self, operation: &Operation) -> Option<Placement> {
        Some(operation.carried_out(self.document().text(), &self.goal.topology, self.placement()).ok()?.1)
    }

    pub fn moves(&self, operation: &Operation) -> Option<Vec<Move>> {
        let next = self.after(operation)?;
        Some(promotions(self.placement(), &next).map(|(group, it)| (group.clone(), it.from.clone())).collect())
    }

    pub fn can_take_over(&self, moves: &[Move], stale: bool) -> Option<()> {
        let can = |(group, host): &Move| {
            let slave = self.report.instance(group.as_str(), host)?;
            let master = self.report.instance(group.as_str(), self.placement().master(group)?);
            let obstacles = Waived { stale, lost_topics: false }.obstacles(slave, self.placement().timeline(group));
            if master.is_some_and(|it| it.answers) { slave.is_ready() } else { obstacles.is_empty() }.then_some(())
        };
        moves.iter().try_for_each(can)
    }

    /// Refuses a drain that would need `--accept-outage`.
    pub fn can_spare(&self, host: &HostName) -> Option<()> {
        let drained = &self.placement().drained;
        let serves = |it: &InstanceReport| can_stand_in(self.placement(), it);
        let mut others =
            self.report.hosts.iter().filter(|view| view.host != *host && !drained.contains_key(&view.host));
        let stays = |group: &BrokerName| !self.placement().retiring.contains_key(group);
        let has_others = others.clone().any(|view| self.placement().masters_on(&view.host).any(stays));
        let are_ready =
            others.all(|view| self.report.of_host(&view.host).is_some_and(|it| it.instances.iter().all(serves)));
        (has_others && are_ready).then_some(())
    }
}
