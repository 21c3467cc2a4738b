//! Decides whether a member starts while neither the other member nor its agent answers. Pure.
//!
//! Silence is no permission: a member that knows that it lacks messages waits, however long.

use super::{Grounds, Member, Pending, SILENCE, finding};
use crate::{
    cluster_file::choices::SyncPolicy,
    rocketmq::commit_log::Extent,
    vocabulary::{Cause, Role, Size},
};
use std::{fmt::Display, time::Duration};

/// What a member knows without the other host.
#[derive(Debug, Clone)]
pub struct OwnFacts<'f> {
    pub log: &'f Extent,
    /// The store was not closed cleanly.
    pub is_unclean: bool,
    /// How far its log once reached on the disk; 0 if that is unknown.
    pub reached: u64,
    /// Why the other member is known to have other or more messages.
    pub lacks: Option<Cause>,
    pub policy: SyncPolicy,
    /// How long the other host has been silent.
    pub waited: Duration,
}

impl Member<'_> {
    /// Returns on what grounds the member starts. `why` describes the silence.
    ///
    /// # Errors
    /// What the member waits for.
    pub fn on_silence(&self, own: &OwnFacts<'_>, why: &dyn Display) -> Result<Grounds, Box<Pending>> {
        let waits = |cause, lacks| Err(Box::new(Pending { cause, end: Some(own.log.end), lacks }));
        let is_slave = self.role == Role::Slave;
        if let Some(cause) = &own.lacks {
            let ahead = cause.values.get("ahead").or_else(|| cause.values.get("total"));
            return match ahead.filter(|_| !is_slave) {
                Some(ahead) => waits(self.behind(ahead, why, None), true),
                None => waits(cause.clone(), true),
            };
        }
        let (missing, seconds) = (Size(own.reached.saturating_sub(own.log.end)), SILENCE.as_secs());
        let with = |finding: crate::messages::Finding, more: (&str, &dyn Display)| {
            finding.with(&[("host", self.partner), ("why", why), ("instance", self.instance), more])
        };
        match () {
            () if !is_slave && own.reached > 0 && own.log.is_empty() => {
                waits(with(finding::STORE_EMPTIED, ("end", &own.log.end)), false)
            }
            () if !is_slave && missing.0 > 0 => waits(with(finding::STORE_OLDER, ("size", &missing)), false),
            () if !own.is_unclean => Ok(Grounds::Clean),
            () if !is_slave && own.policy == SyncPolicy::Strict => {
                waits(with(finding::WAITS_FOR_SLAVE_STRICTLY, ("end", &own.log.end)), false)
            }
            () if own.waited >= SILENCE => Ok(Grounds::Alone),
            () if is_slave => waits(with(finding::WAITS_FOR_MASTER_HOST, ("seconds", &seconds)), false),
            () => waits(with(finding::WAITS_FOR_SLAVE, ("seconds", &seconds)), false),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn decided(role: Role, end: u64, change: impl FnOnce(&mut OwnFacts<'_>)) -> String {
        let (instance, partner) = ("broker-a".parse().unwrap(), "vm2".parse().unwrap());
        let log = Extent { min: Some(0), end, ..Extent::default() };
        let (policy, waited) = (SyncPolicy::Available, SILENCE);
        let mut own = OwnFacts { log: &log, is_unclean: true, reached: 0, lacks: None, policy, waited };
        change(&mut own);
        match (Member { instance: &instance, role, partner: &partner }).on_silence(&own, &"no answer") {
            Ok(grounds) => format!("{grounds:?}"),
            Err(pending) => pending.cause.id.to_string(),
        }
    }

    #[test]
    fn an_unclean_master_starts_alone_after_a_minute_unless_it_is_strict() {
        assert_eq!(decided(Role::Master, 700, |own| own.waited = Duration::ZERO), "waits-for-slave");
        assert_eq!(decided(Role::Master, 700, |_| {}), "Alone");
        assert_eq!(decided(Role::Master, 700, |own| own.policy = SyncPolicy::Strict), "waits-for-slave");
        assert_eq!(decided(Role::Slave, 700, |own| own.policy = SyncPolicy::Strict), "Alone");
    }

    #[test]
    fn an_emptied_or_older_store_does_not_start_as_master() {
        let clean = |reached| move |own: &mut OwnFacts<'_>| (own.is_unclean, own.reached) = (false, reached);
        assert_eq!(decided(Role::Master, 0, clean(1)), "master-empty");
        assert_eq!(decided(Role::Master, 700, clean(900)), "store-older");
        assert_eq!(decided(Role::Master, 700, clean(700)), "Clean");
        assert_eq!(decided(Role::Master, 0, clean(0)), "Clean", "its first start");
    }

    #[test]
    fn a_master_that_knows_that_it_lacks_messages_waits() {
        let ahead = crate::health::finding::SLAVE_AHEAD.with(&[("ahead", &Size(9))]);
        let knows = |own: &mut OwnFacts<'_>| (own.is_unclean, own.lacks) = (false, Some(ahead));
        assert_eq!(decided(Role::Master, 700, knows), "master-behind");
    }
}
