//! Finds the instances that only a restart can make ready. A restart that waited for them would wait for ever.

use super::{Facts, InstanceRef, gate::instance_of};
use crate::{
    admission::finding::UNKNOWN_TO_MEMBER,
    health::{
        finding::{MEMBER_NOT_REGISTERED, NO_ROUTE, SYNC_LOWERED, TOPICS_NOT_COPIED, UNAUTHORIZED},
        report::InstanceReport,
        turn::Verb,
    },
    vocabulary::{Cause, Role},
};

/// Returns whether a restarted instance is as ready as it can be before the later turns.
pub(super) fn is_back(it: &InstanceReport) -> bool {
    let is_other_key = |cause: &Cause| TOPICS_NOT_COPIED.is(cause) || it.role == Role::Proxy && UNAUTHORIZED.is(cause);
    it.is_ready() || it.answers && !it.reasons.is_empty() && it.reasons.iter().all(is_other_key)
}

/// The instance whose turn is judged.
pub(super) struct Candidate<'c> {
    pub verb: Verb,
    pub report: &'c InstanceReport,
    pub facts: &'c Facts<'c>,
}

impl Candidate<'_> {
    /// Returns whether the turn may begin although an instance, or the candidate itself, is not ready.
    pub fn excuses(&self, seat: &InstanceRef, other: &InstanceReport) -> bool {
        let leaves_alone = self.report.rollout.as_ref().is_some_and(|turn| turn.leaves_master_alone);
        let is_excused = |cause: &Cause| match seat.role {
            // A proxy signs with the key of its start. One that serves does not leave for one that does not.
            Role::Proxy => {
                (UNAUTHORIZED.is(cause) || NO_ROUTE.is(cause) && other.restart_pending)
                    && (self.report.role != Role::Proxy || !self.report.is_ready())
            }
            _ if SYNC_LOWERED.is(cause) => seat.instance == self.report.instance && leaves_alone,
            // A slave asks with the key and protocol of its own start, which its master may not accept.
            _ => TOPICS_NOT_COPIED.is(cause) || self.is_about_it(cause),
        };
        let restarts = matches!(self.verb, Verb::Renew | Verb::Restart | Verb::Lend);
        let has_excuses = !other.reasons.is_empty() && other.reasons.iter().all(is_excused);
        let awaits_restarts = self.report.restart_pending && other.reasons.iter().any(|it| UNKNOWN_TO_MEMBER.is(it));
        restarts && (awaits_restarts || other.answers && (has_excuses || self.is_stranger(seat, other)))
    }

    /// Returns whether a finding is about the candidate, a NameServer that runs with an outdated configuration.
    pub fn is_about_it(&self, cause: &Cause) -> bool {
        let Self { verb, report, .. } = self;
        (report.role, report.restart_pending) == (Role::Namesrv, true)
            && *verb != Verb::Stop
            && cause.values.get("namesrv") == Some(&report.address)
    }

    /// Returns whether the others of its kind wait for the candidate, so that it cannot wait for their turns.
    pub fn is_awaited<'r>(&self, others: impl Iterator<Item = &'r InstanceReport>) -> bool {
        let mut causes = others.flat_map(|it| it.reasons.iter().chain(&it.warnings));
        self.report.role == Role::Proxy && !self.report.is_ready() || causes.any(|cause| self.is_about_it(cause))
    }

    /// Returns whether a member of DLedger runs at a new address. The others learn of it only at their restart, and
    /// the one that has restarted first may lead by then.
    fn is_stranger(&self, seat: &InstanceRef, other: &InstanceReport) -> bool {
        let Facts { own, order, hosts, .. } = self.facts;
        let report =
            |it: &InstanceRef| instance_of(hosts.iter().find(|view| view.host == it.host)?.report.as_ref()?, it);
        let mut group = order.iter().filter(|it| it.instance == seat.instance).filter_map(report);
        own.mode.is_raft()
            && self.report.restart_pending
            && !other.restart_pending
            && other.reasons.iter().any(|cause| MEMBER_NOT_REGISTERED.is(cause))
            && group.any(|it| it.restart_pending)
    }
}
