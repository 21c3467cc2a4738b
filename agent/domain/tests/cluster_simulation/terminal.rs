//! What a command reads, and the answers that the product's `preview` asks for.

use crate::{
    register::Goal,
    world::{World, index},
};
use rocketmq_agent_domain::{
    health::cluster::ClusterReport,
    operations::{
        membership::Operation,
        preview::{self, Answers, Count, Facts, Halt, LifeSigns, Plan, Request},
    },
    placement::Placement,
    register::{
        document::{
            Document,
            intent::{Intent, Move},
        },
        protocol::Protocol,
    },
    vocabulary::HostName,
};
use std::{collections::BTreeMap, rc::Rc, time::Duration};

/// The NameServers list the master of a lost host for so long.
const LISTED: Duration = Duration::from_secs(12);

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
        preview::is_free(self.document()).ok()
    }

    pub fn running(&self, name: &str) -> Option<&Intent> {
        self.document().intents().find(|intent| intent.aim.name() == name)
    }

    pub fn after(&self, operation: &Operation) -> Option<Placement> {
        Some(operation.carried_out(self.document().text(), &self.goal.topology, self.placement()).ok()?.1)
    }

    pub fn agents(&self) -> BTreeMap<HostName, Protocol> {
        self.report
            .hosts
            .iter()
            .filter(|it| self.answers(&it.host))
            .map(|it| (it.host.clone(), Protocol::OWN))
            .collect()
    }
}

impl World {
    /// Returns the plan for a request; `None` if the product refuses it.
    pub fn plan(&self, terminal: &Terminal, request: &Request) -> Option<Plan> {
        let (document, topology, report) = (terminal.document(), &*terminal.goal.topology, &terminal.report);
        let (agents, mut answers) = (&terminal.agents(), Answers::default());
        loop {
            let facts = Facts {
                document,
                topology,
                report,
                agents,
                answers: &answers,
                agreed: &[],
                in_words: |_| String::new(),
            };
            match preview::preview(request, facts).outcome {
                Err(Halt::Count(count, next)) => {
                    let found = self.unread(terminal.at, &next.0, Some(&next.1)).filter(|_| count == Count::Missing);
                    answers.counts.insert((count, next), found);
                }
                Err(Halt::Signs(next)) => drop(answers.signs.insert(next.clone(), self.signs(terminal, &next))),
                outcome => return outcome.ok(),
            }
        }
    }

    fn signs(&self, terminal: &Terminal, (group, heir): &Move) -> LifeSigns {
        let Some(master) = terminal.placement().master(group).map(index) else { return LifeSigns::default() };
        LifeSigns {
            answers_at: self.ask(terminal.at, master, group.as_str()).map(|it| it.address.clone()),
            feeds_slave: self.follower(master, group.as_str()) == Some(index(heir)),
            listed_by: (self.now < self.hosts[master].lost_at + LISTED).then(String::new),
        }
    }
}
