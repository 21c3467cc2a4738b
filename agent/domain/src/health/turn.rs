//! The progress of an instance's restart or stop, as its report shows it.

use crate::{
    language::Text,
    vocabulary::{Cause, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::fmt;

/// Why the agent restarts, stops or drains an instance.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verb {
    /// It runs with an older configuration than the rendered one.
    #[default]
    Renew,
    /// An operator asked for a restart.
    Restart,
    /// An operator asked for a stop.
    Stop,
    /// An operator asked for another master of its group. An agent that does not know this word cannot read the report,
    /// and lets nothing of its own move meanwhile.
    HandOver,
    /// It is a master whose slave restarts. Sends to it would wait for the slave, so other masters take them meanwhile.
    Lend,
}

/// The phases of a restart or stop.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Phase {
    Waits,
    /// Its agent has announced it as next and checks with the other agents.
    Announced,
    /// A master that is read-only in the route until no client sends to it.
    Draining,
    /// A slave that waits until its master is drained, or goes on alone.
    MasterDrains,
    /// A master that stays drained while its slave is away, or until its slave is promoted.
    Drained,
    /// A master whose group gets another master from the controllers; it waits until all members are in sync again.
    HandingOver,
    Stopping,
    Starting,
    /// It gets its write permission back, because it is not stopped after all.
    Restoring,
}

impl Phase {
    /// Returns whether the cluster may already have lost something to this restart.
    pub fn is_in_flight(self) -> bool {
        !matches!(self, Phase::Waits | Phase::Announced)
    }
}

impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&match self {
            Phase::Waits => Text::fixed("waits for its turn", "等待轮到它"),
            Phase::Announced => Text::fixed("is next", "就是下一个"),
            Phase::Draining => Text::fixed("is being drained", "正在停止接收写入"),
            Phase::MasterDrains => Text::fixed("waits until its master is drained", "等待没有谁再向它的主节点发送"),
            Phase::Drained => Text::fixed("is drained", "不接收写入"),
            Phase::HandingOver => Text::fixed("hands its group over to another member", "正在把组交给另一个成员"),
            Phase::Stopping => Text::fixed("is being stopped", "正在停止"),
            Phase::Starting => Text::fixed("is starting again", "正在重新启动"),
            Phase::Restoring => Text::fixed("gets its write permission back", "正在取回写权限"),
        })
    }
}

/// How long a turn needs its master to take no sends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Hold {
    /// For the whole phase.
    Throughout,
    /// Until the new process could acknowledge. Before that, each send would outlast its client's timeout.
    UntilAble,
}

/// The restart or stop of one instance, as its report shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Turn {
    #[serde(default)]
    pub verb: Verb,
    pub phase: Phase,
    /// When this phase began.
    pub since: Timestamp,
    pub waits: Option<Cause>,
    /// It is a slave whose master goes on alone, and is not drained.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub leaves_master_alone: bool,
}

impl Turn {
    /// Returns what happens to the instance, without what it waits for.
    pub fn in_words(&self) -> Text {
        let phase = &self.phase;
        match (phase, self.verb) {
            (Phase::Announced, Verb::Lend) => {
                text!("will be drained while its slave restarts", "将要停止接收写入（它的从节点要重启）")
            }
            (Phase::MasterDrains, _) if self.leaves_master_alone => {
                text!("waits until its master goes on alone", "等待它的主节点独自继续")
            }
            (Phase::Restoring, Verb::Lend) => Text::of(phase),
            (_, Verb::Lend) => text!("{phase} while its slave restarts", "{phase}（它的从节点要重启）"),
            (Phase::Waits, Verb::Renew) => {
                text!("runs with an older configuration and {phase}", "用旧配置运行，{phase}重启")
            }
            (Phase::Waits, Verb::Restart) => text!("was ordered to restart and {phase}", "有人要重启它，{phase}"),
            (Phase::Waits, Verb::Stop) => text!("was ordered to stop and {phase}", "有人要停止它，{phase}"),
            (Phase::Waits, Verb::HandOver) => {
                text!("was ordered to hand over and {phase}", "有人要把它的组交给另一个成员，{phase}")
            }
            _ => Text::of(phase),
        }
    }
}
