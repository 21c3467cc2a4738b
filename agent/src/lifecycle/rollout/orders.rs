//! Orders that people give for single instances of this host, over the control socket. The roll-out task carries them
//! out and reports progress to the waiting terminal. The domain decides whether an instance may move.

use rocketmq_agent_domain::{
    health::{
        report::{HostReport, InstanceReport, State, in_words},
        turn::{Phase, Turn, Verb},
    },
    language::Text,
    operations::finding::NOT_ADOPTED,
    rollout::{
        Record, Stop, TurnOrder, Turns,
        finding::{IN_FLIGHT, NOT_READY},
    },
    vocabulary::{Cause, HostName, InstanceName, Role, Timestamp, cause},
};
use serde::{Deserialize, Serialize};
use std::time::Duration;
use tokio::{sync::mpsc, time::Instant};

/// Within this time, every host has probed its instances again. Until then, a report may still show the last restart.
pub(super) const PROBED_AGAIN: Duration = Duration::from_secs(8);

/// What a person may order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ByHand {
    Restart,
    /// Stop it until a person starts it, or until the host boots.
    Stop,
    /// Start what a person stopped, or what failed too often to be tried again soon.
    Start,
    /// Have another member of its group elected as master. A placed master is only drained, for a promotion.
    HandOver,
    /// A restart that the agent asks for itself. No terminal can order it.
    #[serde(skip)]
    Repair,
}

impl ByHand {
    /// Returns the word that people type.
    pub fn word(self) -> &'static str {
        match self {
            ByHand::Restart | ByHand::Repair => "restart",
            ByHand::Stop => "stop",
            ByHand::Start => "start",
            ByHand::HandOver => "hand over",
        }
    }

    fn done(self, name: &InstanceName) -> Text {
        match self {
            ByHand::Restart | ByHand::Repair => text!("{name} was restarted", "{name} 已重启"),
            ByHand::Stop => text!("{name} was stopped", "{name} 已停止"),
            ByHand::Start => text!("{name} is running", "{name} 在运行"),
            ByHand::HandOver => text!("{name} has another master", "{name} 已有另一个主节点"),
        }
    }
}

/// An order for one instance.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wanted {
    pub instance: InstanceName,
    pub verb: ByHand,
    /// Skip the gate of the roll-out.
    pub now: bool,
    /// Wait while the gate is closed, instead of being refused.
    pub wait: bool,
    /// The host whose member is to be the next master. Any member in sync if that is left open.
    #[serde(default)]
    pub to: Option<HostName>,
}

/// What became of an order so far.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Progress {
    /// The current state.
    Says(Text),
    /// The current state, and why it goes no further.
    Waits(Text, Cause),
    Done(Text),
    Refused(Cause),
}

/// An order, and the terminal that waits for it. If the terminal is gone before the order starts, the order is dropped.
#[derive(Debug)]
pub struct Order {
    pub wanted: Wanted,
    /// Reports to the terminal.
    pub progress: mpsc::UnboundedSender<Progress>,
}

impl Order {
    fn tell(&self, progress: Progress) {
        // The terminal may be gone.
        let _ = self.progress.send(progress);
    }

    fn done(&self) {
        self.tell(Progress::Done(self.wanted.verb.done(&self.wanted.instance)));
    }

    fn refuse(&self, id: &str, what: Text, fix: Text) {
        self.tell(Progress::Refused(cause(id, what, fix)));
    }
}

/// An order that skips the gate.
struct AtOnce {
    order: Order,
    /// The process when the order came, or the present one for a stop; `None` if there was none.
    pid: Option<u32>,
    /// How many reports were published since. After two, the loop has seen the order.
    reports: u8,
    last_report: Timestamp,
    said: Text,
}

/// The orders being followed.
#[derive(Default)]
pub(super) struct Orders {
    gated: Option<Order>,
    /// The process when that order came.
    gated_pid: Option<u32>,
    /// When that order came.
    gated_at: Option<Instant>,
    /// What that order was told last.
    said: Text,
    at_once: Vec<AtOnce>,
}

impl Orders {
    pub fn is_empty(&self) -> bool {
        self.gated.is_none() && self.at_once.is_empty()
    }

    /// Returns the order that must pass the gate.
    pub fn wish(&self) -> Option<TurnOrder> {
        let wanted = &self.gated.as_ref()?.wanted;
        let verb = match wanted.verb {
            ByHand::Stop => Verb::Stop,
            ByHand::HandOver => Verb::HandOver,
            ByHand::Restart | ByHand::Repair | ByHand::Start => Verb::Restart,
        };
        Some(TurnOrder { instance: wanted.instance.clone(), verb, is_repair: wanted.verb == ByHand::Repair })
    }

    /// Returns the host whose member a person wants as the next master.
    pub fn to(&self) -> Option<&HostName> {
        self.gated.as_ref()?.wanted.to.as_ref()
    }

    /// Names the topics whose sends the order at the gate will fail.
    pub fn warn(&self, topics: Option<&Cause>) {
        if let Some((order, cause)) = self.gated.as_ref().zip(topics) {
            order.tell(Progress::Says(text!("warning: {}", "警告：{}", in_words(cause))));
        }
    }

    /// Takes an order, or refuses it.
    pub fn begin(&mut self, order: Order, own: &HostReport) {
        let Wanted { instance: name, verb, now, .. } = order.wanted.clone();
        let Some(instance) = own.instances.iter().find(|it| it.instance == name) else {
            let names: Vec<&str> = own.instances.iter().map(|it| it.instance.as_str()).collect();
            let what = text!(
                "{} has no instance {name}; it has {}",
                "{} 没有实例 {name}；有的是 {}",
                own.host,
                names.join(", ")
            );
            return order.refuse(
                "no-such-instance",
                what,
                text!(
                    "to name an instance on another host, write HOST/{name}",
                    "别的主机上的实例要连同主机名一起写：HOST/{name}"
                ),
            );
        };
        let is_foreign = instance.foreign && !(instance.restart_pending && verb == ByHand::Restart);
        if let Some(cause) = own.hands_off().or_else(|| is_foreign.then(|| NOT_ADOPTED.with(&[]))) {
            return order.tell(Progress::Refused(cause));
        }
        match (verb, instance.pid) {
            (ByHand::Restart | ByHand::Repair, None) => {
                let what = text!("{name} is not running", "{name} 没有运行");
                return order.refuse(
                    "not-running",
                    what,
                    text!("`rocketmq-agent start {name}` starts it", "`rocketmq-agent start {name}` 启动它"),
                );
            }
            (ByHand::HandOver, _) if instance.role != Role::Master => return order.done(),
            (ByHand::Restart | ByHand::Repair | ByHand::Stop | ByHand::HandOver, Some(_)) if !now => {
                let is_repair = |it: &Order| it.wanted.verb == ByHand::Repair && it.wanted.instance == name;
                if verb == ByHand::Restart && self.gated.as_ref().is_some_and(is_repair) {
                    // One restart serves both, and the terminal follows it.
                    (self.gated, self.said) = (Some(order), Text::default());
                    return;
                }
                if let Some(other) = &self.gated {
                    let (verb, other) = (other.wanted.verb.word(), &other.wanted.instance);
                    let what = text!(
                        "an earlier order to {verb} {other} is still in progress",
                        "已有人执行 {verb} {other}，还没有完成"
                    );
                    return order.refuse("busy", what, Text::default());
                }
                self.said = Text::default();
                (self.gated, self.gated_pid, self.gated_at) = (Some(order), instance.pid, Some(Instant::now()));
                return;
            }
            _ => {}
        }
        // A newer order for an instance replaces an older one.
        for older in self.at_once.extract_if(.., |it| it.order.wanted.instance == name) {
            let verb = verb.word();
            let what =
                text!("a newer order to {verb} {name} replaced this one", "更新的命令 {verb} {name} 取代了这一个");
            older.order.refuse("busy", what, Text::default());
        }
        self.at_once.push(AtOnce { order, pid: instance.pid, reports: 0, last_report: own.at, said: Text::default() });
    }

    /// Adds the orders that skip the gate to what the loop is told.
    pub fn add_to(&self, turns: &mut Turns) {
        for AtOnce { order, pid, reports, .. } in &self.at_once {
            let name = order.wanted.instance.clone();
            let stays = order.wanted.verb == ByHand::Stop;
            match order.wanted.verb {
                ByHand::Start if *reports < 2 => drop(turns.start.insert(name)),
                // Another master is always elected through the gate.
                ByHand::Start | ByHand::HandOver | ByHand::Repair => {}
                ByHand::Restart | ByHand::Stop => {
                    turns.stop.insert(name, Stop { pid: *pid, stays, may_go_back: !stays });
                }
            }
        }
    }

    /// Reports progress to the terminals, and forgets orders that are finished.
    pub fn look_at(&mut self, own: &HostReport) {
        // Something else has restarted it while the order waited, such as its promotion.
        let is_renewed = |it: &InstanceReport| {
            let moves = it.rollout.as_ref().is_some_and(|turn| turn.phase.is_in_flight());
            it.is_ready() && it.pid != self.gated_pid && !moves
        };
        let is_met = |Order { wanted, .. }: &mut Order| {
            matches!(wanted.verb, ByHand::Restart | ByHand::Repair)
                && own.instances.iter().any(|it| it.instance == wanted.instance && is_renewed(it))
        };
        if let Some(order) = self.gated.take_if(is_met) {
            order.done();
        }
        self.at_once.retain_mut(|it| {
            if it.last_report != own.at {
                (it.last_report, it.reports) = (own.at, it.reports.saturating_add(1));
            }
            let name = &it.order.wanted.instance;
            let Some(seen) = own.instances.iter().find(|seen| seen.instance == *name) else { return false };
            if it.order.wanted.verb == ByHand::Stop {
                // systemd may have started a process since, as it does at a boot.
                it.pid = seen.pid;
            }
            let is_over = match it.order.wanted.verb {
                ByHand::Stop => seen.is_held(),
                // Do not wait for it to be ready: a failed partner may be why the gate was skipped.
                ByHand::Restart => seen.pid.is_some() && seen.pid != it.pid && seen.answers,
                ByHand::Start => it.reports >= 2 && seen.answers,
                ByHand::HandOver | ByHand::Repair => true,
            };
            if is_over {
                it.order.done();
            } else {
                let why = seen.reasons.first().filter(|_| !matches!(seen.state, State::Ready | State::Stopping));
                say(&it.order, &mut it.said, text!("is {}", "{}", seen.state), why.cloned());
            }
            // Until the loop has seen the order, keep it even if the terminal is gone.
            !is_over && (it.reports < 2 || !it.order.progress.is_closed())
        });
    }

    /// Updates the order at the gate after a step of the roll-out. `leads` says whether an instance is the master of its
    /// group.
    pub fn stepped(
        &mut self,
        before: Option<&Record>,
        after: Option<&Record>,
        turn: Option<&Turn>,
        leads: impl Fn(&InstanceName) -> bool,
    ) {
        let Some(order) = &mut self.gated else { return };
        let name = order.wanted.instance.clone();
        let own = |record: Option<&Record>| {
            let is_ordered = |verb| matches!(verb, Verb::Restart | Verb::Stop | Verb::HandOver);
            let record = record.filter(|it| is_ordered(it.verb) && it.instance == name);
            record.map(|record| record.phase).filter(|phase| phase.is_in_flight())
        };
        let waits = turn.and_then(|turn| turn.waits.clone());
        // The agent asks for a refused repair again, but a person would have to type the order again.
        let is_fresh =
            order.wanted.verb != ByHand::Repair && self.gated_at.is_some_and(|at| at.elapsed() < PROBED_AGAIN);
        let is_over = match (own(before), own(after)) {
            (Some(Phase::Starting | Phase::Stopping), None) => {
                order.done();
                true
            }
            (Some(_), None) if order.wanted.verb == ByHand::HandOver && !leads(&name) => {
                order.done();
                true
            }
            // The gate closed during the drain. An order that has begun waits until the gate opens again.
            (Some(_), None) => {
                order.wanted.wait = true;
                order.progress.is_closed()
            }
            (_, Some(Phase::Drained)) => {
                order.tell(Progress::Done(text!("{name} is drained", "{name} 不接收写入")));
                true
            }
            (_, Some(_)) => false,
            (None, None) => match &waits {
                _ if order.progress.is_closed() => true,
                // Another instance is moving. It will soon be done and settled, so wait.
                Some(cause) if IN_FLIGHT.is(cause) => {
                    order.wanted.wait = true;
                    false
                }
                Some(cause) if is_fresh && NOT_READY.is(cause) => false,
                Some(cause) if !order.wanted.wait => {
                    order.tell(Progress::Refused(cause.clone()));
                    true
                }
                _ => false,
            },
        };
        if !is_over && let Some(turn) = turn {
            say(order, &mut self.said, turn.in_words(), waits);
        }
        if is_over {
            self.gated = None;
        }
    }
}

/// Reports the state if it has changed.
fn say(order: &Order, said: &mut Text, words: Text, why: Option<Cause>) {
    let words = text!("{} {words}", "{} {words}", order.wanted.instance);
    let all =
        text!("{words}: {}", "{words}：{}", why.as_ref().map_or_else(Default::default, |cause| cause.what.clone()));
    if *said != all {
        *said = all;
        order.tell(match why {
            Some(cause) => Progress::Waits(words, cause),
            None => Progress::Says(words),
        });
    }
}
