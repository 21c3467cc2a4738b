//! The start of a member of DLedger. An empty one votes for any candidate. With members that lack acknowledged messages
//! it could elect one of them, and the others would cut those messages off.

use super::{
    Grant, Question,
    attempt::{Attempt, Flow, heard, waits},
};
use crate::{
    admission::{
        Grounds,
        finding::{UNKNOWN_TO_MEMBER, WAITS_FOR_MEMBERS},
    },
    rocketmq::commit_log::Extent,
    vocabulary::{HostName, Role},
};

impl Attempt<'_> {
    pub(super) fn ask_voters(&mut self) -> Flow<Grant> {
        ask!(self, Question::MissingAddress, Obstacle)?.map_or(Ok(()), waits)?;
        let grant = Grant::plain(self.facts.host, Grounds::Clean);
        if ask!(self, Question::HasMessages, Flag)? || ask!(self, Question::IsOccupied, Flag)? {
            return Ok(grant);
        }
        let mut logs: Vec<(&HostName, Option<Extent>)> = Vec::new();
        for host in self.facts.instance.broker.iter().flat_map(|it| it.others()).map(|it| &it.host) {
            logs.push((host, self.log_of_voter(host)?));
        }
        let ends = || logs.iter().filter_map(|(_, log)| log.as_ref());
        // All that the group acknowledged before this store was lost lies before the master's end at any later time.
        if self.progress.longest == 0 {
            self.progress.longest = ends().filter(|it| it.role == Role::Master).map(|it| it.end).max().unwrap_or(0);
        }
        let (target, is_new) = (self.progress.longest, ends().all(|it| it.end == 0));
        let has_all = |log: &Extent| is_new || target > 0 && log.end >= target;
        let late = logs.iter().filter(|(_, log)| !log.as_ref().is_some_and(has_all)).map(|(host, _)| host.as_str());
        let (late, majority) = (Vec::from_iter(late), logs.len().div_ceil(2) + 1);
        let is_safe =
            if is_new && target == 0 { 1 + logs.len() - late.len() >= majority } else { 1 + late.len() < majority };
        if is_safe {
            return Ok(grant);
        }
        waits(
            WAITS_FOR_MEMBERS.with(&[("hosts", &late.join(", ")), ("instance", &self.facts.instance.launch.instance)]),
        )
    }

    /// Returns the log of another member. One that waits for the same reason has an empty one.
    fn log_of_voter(&mut self, host: &HostName) -> Flow<Option<Extent>> {
        let view = heard(ask!(self, Question::Broker(host.clone()), Broker))?.ok();
        if view.as_ref().is_some_and(|it| it.has_other_peers) {
            // Each election that it loses would raise its term, and it never follows a leader with a lower one.
            return waits(
                UNKNOWN_TO_MEMBER.with(&[("host", host), ("instance", &self.facts.instance.launch.instance)]),
            );
        }
        if let Some(log) = view.and_then(|it| it.log) {
            return Ok(Some(log));
        }
        let report = self.report_of(host)?;
        Ok(report.filter(|it| it.reasons.iter().any(|cause| WAITS_FOR_MEMBERS.is(cause))).map(|_| Extent::default()))
    }
}
