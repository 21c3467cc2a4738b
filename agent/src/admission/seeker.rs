//! An instance that seeks its permit, what is remembered between two attempts, and the result of an attempt.

use crate::{
    host::files::{self, FileError},
    store::{
        branches,
        commit_log::{LocalLog, LogError, Pair, Side, fork},
        divergence, mark,
    },
    sync::{PairError, RemoteLog},
};
use rocketmq_agent_domain::{
    admission::{Grounds, Member, Pending},
    desired::{
        ExpectedBroker, Instance,
        launch::{Launch, StoreIdentity},
        send_fence,
    },
    placement::timeline::FIRST,
    rocketmq::{commit_log::Extent, properties},
    vocabulary::{Cause, HostName, Role},
};
use std::{collections::BTreeMap, time::Instant};

/// What is remembered from one attempt to the next.
#[derive(Debug, Default)]
pub(super) struct Tries {
    /// Since when other hosts have not answered.
    pub silent: Option<Instant>,
    /// The slave was asked to cut its log.
    pub cut: bool,
    /// What was taken back from the present member so far: the first offset and the number of bytes.
    pub repaired: Option<(u64, u64)>,
    /// The members that need not be asked again, by their hosts.
    pub granted: BTreeMap<HostName, Grounds>,
    /// How far its own log reached when they were asked. Their answers do not hold for a shorter log.
    pub end: u64,
    /// The timeline of the group in which they were asked.
    pub timeline: u64,
    /// The hosts share a secret or certificates, so their agents can compare logs.
    pub has_channel: bool,
    /// The last files of its log were found whole, or repaired.
    pub is_checked: bool,
    /// When the place of a difference was last scrubbed in vain.
    pub scrubbed: Option<Instant>,
    /// It has its place on this host.
    pub is_seated: bool,
    /// The cause that was reported last.
    pub said: Option<Cause>,
}

impl Tries {
    /// Returns how far the seeker's log reaches, and remembers that a member is asked about it.
    pub async fn extent(&mut self, seeker: &Seeker<'_>) -> Result<Extent, LogError> {
        let own = seeker.extent().await?;
        self.end = self.end.max(own.end);
        Ok(own)
    }
}

/// The result of an attempt.
pub(super) enum Attempt {
    Granted(Grounds),
    Waits(Pending),
}

/// The instance that needs a permit, and one of the members that it replicates with.
pub(super) struct Seeker<'l> {
    pub instance: &'l Instance,
    pub launch: &'l Launch,
    pub store: &'l StoreIdentity,
    pub partner: &'l HostName,
    pub log: LocalLog,
    /// The timeline of its group that the store was last part of.
    pub timeline: u64,
}

impl Seeker<'_> {
    pub fn member(&self) -> Member<'_> {
        Member { instance: &self.launch.instance, role: self.launch.role, partner: self.partner }
    }

    /// Returns how far its own log reaches.
    pub async fn extent(&self) -> Result<Extent, LogError> {
        let role = self.launch.role;
        let read = self.log.with(move |files| Ok((files.min(), files.end()?, files.file_size())));
        let (min, end, file_size) = read.await?;
        let newest = self.instance.broker.as_ref().map_or(FIRST, ExpectedBroker::newest_timeline);
        let timeline = self.timeline;
        Ok(Extent { role, min, end, file_size, timeline, newest, ..Extent::default() })
    }

    /// Returns where it began branches as a master that the other member has not joined.
    pub fn forks(&self) -> Vec<u64> {
        branches::of(self.launch).unwrap_or_default().forks(self.partner)
    }

    /// Returns the fork of the other member behind which its own log has another branch.
    pub async fn departure(&self, log: &RemoteLog, own: &Extent, other: &Extent) -> Result<Option<u64>, PairError> {
        fork(&Pair { local: &self.log, side: Side::Slave, remote: log }, &other.forks, other, own).await
    }

    /// Forgets that its log differed from the other member's, because it has given up that part.
    pub fn forget_divergence(&self) {
        // If the note stays, the next comparison of the running members removes it.
        let _ = divergence::note(self.launch, self.partner).remove();
    }

    /// Returns whether its store was not closed cleanly.
    pub async fn is_unclean(&self) -> Result<bool, LogError> {
        let abort = self.store.abort();
        self.log.with(move |_| Ok(abort.exists())).await
    }
}

/// Returns whether an instance's broker.conf is written for its new role. The broker would start with whatever role is in
/// the file.
pub(super) fn is_rendered(instance: &Instance) -> Result<bool, FileError> {
    let conf = properties::parse(&files::read(&send_fence::conf(instance))?.unwrap_or_default());
    let is_slave = conf.get("brokerRole").map(|role| role == "SLAVE");
    let has_role = is_slave.is_none_or(|is_slave| is_slave == (instance.launch.role == Role::Slave));
    let is_held = mark::settles_until(instance).is_none() || send_fence::says_so(&conf);
    let has_mode = conf.contains_key("enableControllerMode") == (instance.launch.role == Role::Member);
    Ok(has_role && has_mode && is_held)
}
