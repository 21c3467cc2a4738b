//! What a person's commands submit. The product's `preview` judges the operations; the way to the commit is a
//! model of `agent/src/cli`. Every command dies after its submit, so nothing here follows an operation.

use crate::{
    register::{Proposal, Refusal},
    terminal::Terminal,
    world::{Host, TICK, World, index},
};
use rocketmq_agent_domain::{
    admission::start::Grant,
    cluster_file::release::NamedRelease,
    health::service::Service,
    operations::{
        conversion::Shift,
        membership::Operation,
        precedence,
        preview::{Plan, Request, end_of_drain, first_edit, may_begin},
        step::Edit,
        tails,
        waiver::{Waived, lost_by_start},
    },
    placement::drained::Drained,
    register::document::{
        Document, config_hosts,
        intent::{Aim, Intent, Upgrade},
    },
    topology::Mode,
    vocabulary::{BrokerName, HostName, Version},
};
use std::{collections::BTreeSet, time::Duration};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Command {
    Drain {
        host: HostName,
        keep: bool,
    },
    Undrain(HostName),
    Switchover(BrokerName),
    Rebalance,
    Promote {
        group: BrokerName,
        accept_stale: bool,
    },
    Replace {
        host: HostName,
        by: HostName,
    },
    RemoveGroup {
        group: BrokerName,
        leave_unread: bool,
    },
    Recommission(BrokerName),
    RemoveHost(HostName),
    Upgrade {
        version: Version,
        canary: Option<BrokerName>,
    },
    /// Changes a key that needs a restart.
    Apply {
        confirm_within: Option<Duration>,
    },
    /// Goes back to the file before the last change.
    Rollback,
    Confirm,
    Convert(Mode),
    Stop,
    Start,
    Abort(String),
    /// An order for an instance of the host on which it is typed.
    Order(Order, String),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Order {
    Start,
    AcceptLoss,
    Admit,
    RestartNow,
    Rewind,
}

impl World {
    /// Types a command on a host. The operator agrees to its preview after `delay` steps. Returns whether the command was
    /// accepted so far.
    pub fn command(&mut self, at: usize, command: &Command, delay: u32) -> bool {
        let Some(own) = self.hosts[at].report.clone() else { return false };
        let terminal = Terminal { at, goal: self.hosts[at].held.clone(), report: self.cluster_report(at, &own) };
        self.note(at, format_args!("$ {command:?}"));
        let is_accepted = match command {
            Command::Order(order, name) => self.order(at, *order, name).is_some(),
            Command::Undrain(host) if !self.has_majority(at, &BTreeSet::new()) => self.undrain_alone(&terminal, host),
            _ => match self.preview(&terminal, command) {
                // An emergency checks again for signs of life just before its commit.
                Some(proposal) if matches!(&proposal.edit, Edit::Operation(it) if it.is_emergency()) => {
                    self.emergency(at, proposal, command)
                }
                Some(proposal) if delay == 0 => self.submit(at, proposal),
                Some(proposal) => {
                    self.previews.push((self.now + TICK * delay, at, proposal));
                    true
                }
                None => false,
            },
        };
        if !is_accepted {
            self.note(at, "refused");
        } else if let Command::RemoveGroup { group, .. } = command {
            // The preview announces this outage.
            self.clients.expects_no_failure &= !Service::of(&terminal.report).depends_on(group.as_str());
        } else if let Command::RemoveHost(host) = command {
            self.hosts[index(host)].has_named_tail |=
                tails::on(host, terminal.placement(), &terminal.report).next().is_some();
        }
        is_accepted
    }

    pub fn submit_previews(&mut self) {
        let now = self.now;
        for (_, at, proposal) in self.previews.extract_if(.., |(due, ..)| *due <= now).collect::<Vec<_>>() {
            self.submit(at, proposal);
        }
    }

    fn submit(&mut self, at: usize, proposal: Proposal) -> bool {
        let name = proposal.message.split(['(', ' ']).next().unwrap().to_owned();
        let outcome = self.propose(at, proposal);
        match outcome {
            Ok(()) => self.count(&format!("$ {name}")),
            Err(Refusal::Overtaken) => self.count("operator overtaken"),
            Err(_) => {}
        }
        outcome.is_ok()
    }

    /// Liveness rule 3: nothing that is under way refuses an emergency.
    fn emergency(&mut self, at: usize, proposal: Proposal, command: &Command) -> bool {
        let (is_override, before) = (!proposal.without.is_empty(), self.document().clone());
        match self.propose(at, proposal) {
            Ok(()) => {}
            Err(Refusal::Impossible(why)) if why.contains("OnTrial") => {
                self.violate(format!("a trial refuses the emergency {command:?}"));
                return false;
            }
            Err(_) => return false,
        }
        let facts = [
            (is_override, "override"),
            (before.trial().is_some(), "emergency during a trial"),
            (before.intents().next().is_some(), "emergency during an operation"),
        ];
        facts.iter().filter(|(holds, _)| *holds).for_each(|(_, what)| self.count(what));
        match command {
            Command::Promote { group, accept_stale } => {
                self.count("lost master promoted");
                if *accept_stale || self.placement().is_elected(group) {
                    self.waive_group(group.as_str(), Some(index(&self.placement().timelines[group].from)));
                }
            }
            Command::Replace { host, by } => {
                self.count(if host == by { "lost host rebuilt" } else { "lost host replaced" });
                self.waive_host(index(host));
                self.hosts[index(host)].is_given_up = true;
                if host == by {
                    self.hosts[index(host)] =
                        Host { boots: self.hosts[index(host)].boots, ..Host::new(host, self.newest()) };
                }
            }
            _ => {}
        }
        true
    }

    fn preview(&self, terminal: &Terminal, command: &Command) -> Option<Proposal> {
        let document = terminal.document();
        let amend = |edit, intents| Some(Proposal::new(document, edit, intents, ""));
        let proposal = match command {
            // The model empties the disks only of a lost host.
            Command::Replace { host, by } if host == by && terminal.answers(host) => None,
            _ if let Some(request) = self.request(terminal, command) => match self.plan(terminal, &request)? {
                Plan::Nothing => None,
                Plan::Intent(aim) => self.intend(terminal, aim.clone(), first_edit(&aim, terminal.placement(), "")),
                // A person types that the host is switched off.
                Plan::Commit { operation: Operation::Replace { lost, .. }, .. } if self.hosts[index(&lost)].is_on => {
                    None
                }
                Plan::Commit { operation, lost, .. } => self.direct(terminal, operation, lost.as_ref()),
            },
            Command::Undrain(host) => {
                self.direct(terminal, end_of_drain(host, terminal.placement(), &terminal.report)?, None)
            }
            Command::Recommission(group) => match terminal.running(&format!("remove-group-{group}")) {
                Some(intent) => abort(document, intent),
                None if terminal.running(&format!("start-{group}")).is_some() => None,
                None => self.direct(terminal, Operation::Recommission { group: group.clone() }, None),
            },
            Command::Apply { confirm_within } => {
                terminal.is_free().or(confirm_within.is_none().then_some(()))?;
                let (before, rest) = document.text().split_once("sendMessageThreadPoolNums = ")?;
                let text =
                    format!("{before}sendMessageThreadPoolNums = {}{}", 11 + document.generation() % 80, &rest[2..]);
                let edit = Edit::File(text, *confirm_within);
                let intents = precedence::intents_after(document, &edit);
                amend(edit, intents)
            }
            Command::Rollback => {
                let earlier =
                    self.history.iter().rev().map(|it| it.document().text()).find(|it| *it != document.text())?;
                let edit = Edit::File(earlier.to_owned(), None);
                let intents = precedence::intents_after(document, &edit);
                amend(edit, intents)
            }
            Command::Confirm => document.trial().and(amend(Edit::Confirm, document.content().intents)),
            Command::Abort(name) => abort(document, terminal.running(name)?),
            _ => self.aim(terminal, command).and_then(|(aim, edit)| self.intend(terminal, aim, edit)),
        };
        Some(Proposal { message: format!("{command:?}"), ..proposal? })
    }

    /// Returns the intent of a planned operation, and its first edit.
    fn aim(&self, terminal: &Terminal, command: &Command) -> Option<(Aim, Edit)> {
        let aim = match command {
            Command::Convert(mode) => {
                let witness = (self.hosts.len() < 3).then(|| ("vm3".parse().unwrap(), "10.0.0.3".parse().unwrap()));
                let begin = Operation::Convert(Shift::Begin(*mode, witness));
                terminal.after(&begin).and(self.plan(terminal, &Request::Convert(*mode)))?;
                return Some((Aim::Convert(*mode), Edit::Operation(begin)));
            }
            Command::Stop => {
                terminal.all_answer()?;
                Aim::Stop(
                    terminal
                        .report
                        .hosts
                        .iter()
                        .map(|it| (it.host.clone(), self.hosts[index(&it.host)].boot()))
                        .collect(),
                )
            }
            _ => terminal.all_answer().map(|()| Aim::Start(None))?,
        };
        Some((aim, Edit::Nothing))
    }

    fn intend(&self, terminal: &Terminal, aim: Aim, edit: Edit) -> Option<Proposal> {
        let document = terminal.document();
        may_begin(&aim, document, &terminal.agents()).ok().filter(|()| terminal.running(&aim.name()).is_none())?;
        let intent = Intent { asked: self.change(terminal.at, ""), aim, outcome: None };
        Some(Proposal::new(document, edit, document.intents().cloned().chain([intent]).collect(), ""))
    }

    /// Proposes an operation of one commit.
    fn direct(&self, terminal: &Terminal, operation: Operation, lost: Option<&HostName>) -> Option<Proposal> {
        terminal.after(&operation)?;
        let (document, has_majority) = (terminal.document(), self.has_majority(terminal.at, &BTreeSet::new()));
        let (voters, intents) =
            (document.config_hosts(), precedence::intents_after(document, &Edit::Operation(operation.clone())));
        Some(Proposal {
            without: lost.filter(|lost| !has_majority && voters.contains(*lost)).into_iter().cloned().collect(),
            with: config_hosts(&terminal.goal.topology)
                .difference(voters)
                .filter(|it| terminal.answers(it))
                .cloned()
                .collect(),
            ..Proposal::new(document, Edit::Operation(operation), intents, "")
        })
    }

    fn request(&self, terminal: &Terminal, command: &Command) -> Option<Request> {
        Some(match command.clone() {
            Command::Drain { host, keep } => {
                let boot = terminal.all_answer().filter(|()| !keep).map(|()| self.hosts[index(&host)].boot());
                Request::Drain {
                    host,
                    drained: Drained { boot, ..Drained::default() },
                    force: false,
                    accepts_outage: false,
                }
            }
            Command::Switchover(group) => Request::Switchover { group, to: None },
            Command::Rebalance => Request::Rebalance,
            Command::Promote { group, accept_stale } => {
                Request::Promote { group, to: None, waived: Waived { stale: accept_stale, ..Waived::default() } }
            }
            Command::Replace { host, by } => {
                let address = format!("10.0.0.{}", index(&by) + 1).parse().unwrap();
                Request::Replace { host, by, address, waived: Waived::default() }
            }
            Command::RemoveHost(host) => Request::RemoveHost(host),
            Command::RemoveGroup { group, leave_unread } => Request::RemoveGroup { group, leave_unread },
            Command::Upgrade { version, canary } => {
                let (release, before) =
                    (NamedRelease { version, source: None, sha512: None }, terminal.document().text().to_owned());
                Request::Upgrade(Upgrade { release, canary, observe: 20, before, failure: None })
            }
            _ => return None,
        })
    }

    fn undrain_alone(&mut self, terminal: &Terminal, host: &HostName) -> bool {
        let Some(drained) = terminal.placement().drained.get(host).filter(|_| index(host) == terminal.at) else {
            return false;
        };
        self.hosts[terminal.at].undrained = Some(drained.clone());
        self.count("undrain without a majority");
        true
    }

    fn order(&mut self, at: usize, order: Order, name: &str) -> Option<()> {
        let (now, desired) = (self.now, self.hosts[at].desired.clone());
        let instance = desired.instances.iter().find(|it| it.launch.instance.as_str() == name)?;
        let unit = self.hosts[at].units.get_mut(name)?;
        match order {
            Order::Start => unit.is_held = false,
            Order::Admit => unit.keeps_place = true,
            Order::RestartNow => unit.stop(now),
            Order::Rewind => self.rewind_by_hand(at, name)?,
            Order::AcceptLoss => {
                lost_by_start(instance.launch.role, unit.pending.as_ref()?)?;
                let (end, goal) = (unit.store.end(), self.hosts[at].applied.clone());
                let grant = Grant::by_hand(&self.start_facts(at, (&goal, &desired), name), end)?;
                self.waive_group(name, Some(at));
                self.grant(at, name, instance.launch.role, grant);
            }
        }
        self.count(&format!("$ {order:?} instance"));
        Some(())
    }
}

/// Ends an intent. An upgrade goes back first.
fn abort(document: &Document, intent: &Intent) -> Option<Proposal> {
    let why = "aborted".into();
    let amendment =
        precedence::reversal(document, intent, &why).unwrap_or_else(|| precedence::ending(document, intent, &why));
    Some(Proposal::new(document, amendment.edit, amendment.intents, ""))
}
