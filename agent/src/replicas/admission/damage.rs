//! Keeps a member from starting on a damaged commit log. RocketMQ refuses a cut file, and silently drops everything
//! behind a broken message in its last files. So every start checks these files, even one that has a permit.
//!
//! A member with controllers needs a new permit after any stop, because its group may have elected another master. So
//! does a master with an open branch: consumers may have read its slave's branch meanwhile.

use super::{Admission, PERMIT, Written, seeker::Seeker};
use crate::{
    cluster::sync::PairError,
    host::{clock, hands, presence, unprivileged},
    replicas::scrub::Scrubber,
    store::{
        branches,
        commit_log::{self, Bounds, Files},
        notes::Note,
        state,
    },
    supervise,
};
use rocketmq_agent_domain::{
    admission::finding::{COMPARING, MASTER_DAMAGED},
    desired::Instance,
    rocketmq::commit_log::{Frame, frame, is_one_message},
    vocabulary::{Cause, HostName, InstanceName, Timestamp},
};
use std::{
    fs,
    path::Path,
    time::{Duration, Instant},
};
use tokio::time::sleep;

/// For this long after its grant, a permit stands for a log that was just checked.
const CHECKED: Duration = Duration::from_secs(10);
/// The time that a master gets to scrub one file.
const REPAIR: Duration = Duration::from_secs(90);

impl Admission {
    /// Returns the time of an instance's permit, if it is older than `age` and the log must be compared again.
    fn doubted(&self, name: &InstanceName, age: Duration) -> Option<Timestamp> {
        // A permit that cannot be read now must not pass unreviewed a moment later.
        let Ok(written) = Note::<Written>::at(self.path(name, PERMIT)).read().known() else {
            return Some(Timestamp(0));
        };
        let written =
            written.filter(|it| it.boot == self.boot && !it.is_voter && clock::now().since(it.permit.at) >= age)?;
        let has_branch = |home: &Path| branches::note(home).read().may_be(|all| all.is_open());
        let has_crashed =
            |abort: &Path| unprivileged::run(self.account, || presence::of(abort).may_be_present()).unwrap_or(true);
        // The admission of a member writes its epochs, so with hands off a clean restart would wait for a person.
        if written.home.as_deref().is_some_and(has_branch)
            || written.abort.is_some_and(|abort| !hands::are_off() || has_crashed(&abort))
        {
            return Some(written.permit.at);
        }
        let (log, bounds) = (written.commit_log?, Bounds { file_size: written.file_size, ..Bounds::default() });
        let flaws = unprivileged::run(self.account, || Files::open(&log)?.flaws_at_start(bounds));
        (!matches!(flaws, Ok(Ok(found)) if found.is_empty())).then_some(written.permit.at)
    }

    /// Deletes the permit of a stopped instance whose log is in doubt, so that it is repaired and compared first.
    pub fn review(&self, name: &InstanceName) {
        if self.doubted(name, CHECKED).is_some() {
            tracing::info!(instance = %name, "{name}: its commit log is compared again before it starts");
            if let Err(error) = fs::remove_file(self.path(name, PERMIT)) {
                tracing::warn!(instance = %name, "{name}: cannot delete its permit: {error}");
            }
        }
    }

    /// Does [`Self::review`], unless the instance runs.
    pub fn review_if_stopped(&self, name: &InstanceName) {
        let runs = |it: &Instance| matches!(supervise::occupant_of(&it.launch), Ok(Some(_)));
        if presence::of(&self.path(name, PERMIT)).may_be_present()
            && self.inventory().is_ok_and(|it| !it.desired.instance(name).is_some_and(runs))
        {
            self.review(name);
        }
    }

    /// Returns the time of a permit that [`Self::review`] is about to delete. The unit of a broker runs beside that
    /// check, and must not start on it.
    pub fn permit_under_review(&self, name: &InstanceName) -> Option<Timestamp> {
        // Both look at the clock at slightly different times, and this one must not doubt alone.
        self.doubted(name, CHECKED + Duration::from_secs(2))
    }
}

impl Seeker<'_> {
    fn scrubber(&self) -> Option<Scrubber> {
        Scrubber::new(self.facts.instance, &self.inventory.desired, self.book.clone(), self.admission.account)
    }

    /// Repairs the damage that a start would meet. Returns what the member waits for if some is left.
    pub(super) async fn heal(&self) -> anyhow::Result<Option<Cause>> {
        let log = state::log_in(&self.store.commit_log, self.admission.account).known()?;
        let Some(mut scrubber) = log.and(self.scrubber()) else { return Ok(None) };
        let left = scrubber.before_start().await?;
        Ok(left.first().map(|first| first.cause(self.name(), left.len() - 1)))
    }

    /// Gives damage at `offset` time to be repaired, before a slave cuts its log there and copies its master's. Returns
    /// why it must not cut: both have the same message there now, or the master's is still broken.
    pub(super) async fn mend_before_cut(&self, host: &HostName, offset: u64) -> Result<Option<Cause>, PairError> {
        let (master, mut began) = (self.log_on(host)?, None);
        loop {
            let (own, theirs) = (commit_log::at(&self.log, offset).await?, commit_log::at(master, offset).await?);
            let Some(own) = frame(&own, offset).size().and_then(|size| own.get(..size as usize)) else {
                return Ok(None);
            };
            let is_broken = frame(&theirs, offset) == Frame::Broken;
            let is_damage =
                is_broken || theirs.get(..own.len()).is_some_and(|theirs| is_one_message(offset, own, theirs));
            match began {
                _ if theirs.starts_with(own) => return Ok(began.map(|_| COMPARING.with(&[("host", host)]))),
                None if is_damage => {
                    self.scrub_at(host, offset).await;
                    began = Some(Instant::now());
                }
                Some(began) if began.elapsed() < REPAIR => sleep(Duration::from_secs(1)).await,
                _ if !is_broken => return Ok(None),
                _ => {
                    return Ok(Some(MASTER_DAMAGED.with(&[
                        ("host", host),
                        ("offset", &offset),
                        ("instance", self.name()),
                    ])));
                }
            }
        }
    }

    /// Scrubs the file in which a stopped member differs from another one, and asks that one to do the same. Returns
    /// whether this log was repaired.
    pub(super) async fn scrub_at(&self, partner: &HostName, offset: u64) -> bool {
        let scrubbed = async {
            let Some(mut scrubber) = self.scrubber() else { return Ok(false) };
            let is_repaired = !scrubber.scrub_file(offset).await?.repaired.is_empty();
            if !is_repaired {
                scrubber.tell(&[(partner.clone(), offset)]).await;
            }
            anyhow::Ok(is_repaired)
        };
        scrubbed.await.unwrap_or_else(|error| {
            tracing::warn!(instance = %self.name(), "{}: {error:#}", self.name());
            false
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::config::settings::Settings;
    use rocketmq_agent_domain::admission::branch::Branches;

    #[test]
    fn a_member_with_controllers_does_not_restart_on_its_old_permit_after_a_clean_stop() {
        let (home, name) = (tempfile::tempdir().unwrap(), "broker-a".parse().unwrap());
        let admission = Admission::embedded(&Settings { state_dir: home.path().to_owned(), ..Settings::default() });
        for (at, stays) in [(clock::now(), true), (Timestamp(1), false)] {
            let abort = home.path().join("abort");
            let permit =
                serde_json::json!({"at": at, "partner": "vm2", "on": "alone", "boot": admission.boot, "abort": abort});
            admission.write(&admission.path(&name, PERMIT), &permit).unwrap();
            admission.review(&name);
            assert_eq!(admission.permit(&name).is_some(), stays);
        }
    }

    #[test]
    fn a_master_with_an_open_branch_does_not_restart_on_its_old_permit() {
        let (home, name) = (tempfile::tempdir().unwrap(), "broker-a".parse().unwrap());
        let admission = Admission::embedded(&Settings { state_dir: home.path().to_owned(), ..Settings::default() });
        let permit =
            serde_json::json!({"at": 1, "partner": "vm2", "on": "alone", "boot": admission.boot, "home": home.path()});
        admission.write(&admission.path(&name, PERMIT), &permit).unwrap();
        admission.review(&name);
        assert!(admission.permit(&name).is_some());
        let mut all = Branches::default();
        all.begin(1, 700, Timestamp(1), ["vm2".parse().unwrap()].into());
        branches::note(home.path()).write(&all).unwrap();
        admission.review(&name);
        assert!(admission.permit(&name).is_none());
    }
}
