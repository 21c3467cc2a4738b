//! The rule that one host acknowledges on each timeline of a group, and with controllers in each epoch.

use super::{
    Finding, Rule,
    excuses::{Excuse, Excuses},
    history::{Epochs, History, Send},
    schedule::Action,
};
use std::collections::HashMap;

/// A part of a group's log that has one master.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Term {
    Timeline(u64),
    /// Controllers count from 1 again after a promotion or a conversion.
    Epoch {
        number: u32,
        timeline: u64,
        conversions: usize,
    },
}

/// What the rule has looked at, and its first breach.
#[derive(Debug, Default)]
pub struct Masters {
    pub sends: usize,
    pub epochs: usize,
    pub timelines: usize,
    pub finding: Option<Finding>,
}

impl Masters {
    pub(super) fn of(history: &History, excuses: &mut Excuses) -> Self {
        let (mut all, mut firsts) = (Self::default(), HashMap::new());
        for send in &history.sends {
            let Some((host, group)) = history.host_of(send).zip(send.group) else { continue };
            let lists = history.epochs.get(&(host, group)).map_or(&[][..], Vec::as_slice);
            let Some(term) = term(history, send, lists, excuses) else { continue };
            let first = *firsts.entry((group, term)).or_insert(host);
            all.sends += 1;
            if first != host && all.finding.is_none() {
                let what = match term {
                    Term::Timeline(number) => {
                        format!("{first} and {host} acknowledged on timeline {number} of {group}")
                    }
                    Term::Epoch { number, .. } => {
                        format!("{first} and {host} acknowledged in epoch {number} of {group}")
                    }
                };
                all.finding = Some(Finding { rule: Rule::OneMaster, at: send.at, what });
            }
        }
        let epochs = firsts.keys().filter(|it| matches!(it.1, Term::Epoch { .. })).count();
        Self { epochs, timelines: firsts.len() - epochs, ..all }
    }
}

/// Returns the term of a send, if the answers before and after it agree. A deposed master takes over its successor's
/// list of epochs, so the later answer alone would not do.
fn term<'h>(history: &History<'h>, send: &Send<'h>, lists: &[Epochs], excuses: &mut Excuses) -> Option<Term> {
    let next = lists.partition_point(|it| it.at <= send.at);
    // The clients warm up before the first answer, and before any fault.
    let [before, after] = [lists.get(next.saturating_sub(1)), lists.get(next)]
        .map(|list| list?.starts.iter().rfind(|it| Some(it.1) <= send.offset).map(|it| it.0));
    let samples = history.samples_around(send, 0);
    if before != after {
        excuses.add(Excuse::EpochUnknown, 1);
        return None;
    }
    let Some(number) = before else {
        let [before, after] = samples else { return None };
        return before.timeline.filter(|it| after.timeline == Some(*it)).map(Term::Timeline);
    };
    let conversions = history.spans().filter(|it| it.action == Action::Convert && it.from <= send.at).count();
    Some(Term::Epoch { number, timeline: samples.first().and_then(|it| it.timeline).unwrap_or(1), conversions })
}
