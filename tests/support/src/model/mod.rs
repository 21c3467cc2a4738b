//! The pure parts of the fault campaign: schedules, histories, the checker, and what is written about a run.
//! `tests/hosts/campaign` carries them out on booted hosts.

pub mod advice;
pub mod delivery;
pub mod excuses;
pub mod history;
pub mod masters;
pub mod page;
mod replays;
mod routine;
pub mod schedule;
pub mod service;
pub mod table;

use delivery::{Delivery, Promise};
use excuses::Excuses;
use history::{History, Millis};
use masters::Masters;
use std::fmt;

/// What the checker demands of a history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rule {
    NothingLost,
    NothingSkipped,
    NothingInvented,
    DuplicatesEnd,
    ReplayIsBounded,
    RetriesArrive,
    OrderHolds,
    OneMaster,
    NoEmptyMaster,
    ForksHeal,
    QueuesAgree,
    RightsHold,
    SendsReturn,
    BecomesWhole,
    NotOkWhileClientsFail,
    DownWhileNobodySends,
    AdviceHelps,
}

/// A broken rule, at its first instance. Lost and skipped messages make one for each episode.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    pub rule: Rule,
    pub at: Millis,
    pub what: String,
}

impl fmt::Display for Finding {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(to, "{:?}: {}", self.rule, self.what)
    }
}

/// The checker's result.
pub struct Judgement {
    pub delivery: Delivery,
    pub masters: Masters,
    pub excuses: Excuses,
    /// In the order of their times.
    pub findings: Vec<Finding>,
}

pub fn judge(history: &History, promise: Promise) -> Judgement {
    let mut excuses = Excuses::default();
    let (delivery, masters) = (Delivery::of(history, promise, &mut excuses), Masters::of(history, &mut excuses));
    let mut findings = delivery.findings(history, promise, &mut excuses);
    findings.extend(masters.finding.clone());
    findings.extend(replays::findings(history, &mut excuses));
    findings.extend(history.flaws.iter().map(|(at, rule, what)| Finding {
        rule: *rule,
        at: *at,
        what: (*what).to_owned(),
    }));
    findings.extend(service::findings(history, &mut excuses));
    findings.sort_by_key(|it| it.at);
    Judgement { delivery, masters, excuses, findings }
}
