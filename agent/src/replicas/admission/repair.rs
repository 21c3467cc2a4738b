//! Carries out the repairs of a start.

use super::seeker::Seeker;
use crate::{
    cluster::sync::RemoteLog,
    host::{files, presence},
    replicas::resend,
    rocketmq::tables::TOPICS,
    store::{
        commit_log::{self, Filled, LogError, PIECE, boundary, fill},
        copies, delivered, divergence, elected, master_tables,
    },
};
use rocketmq_agent_domain::{
    admission::{
        Member, Pending, SetAside,
        branch::Part,
        rewind::QueueForks,
        start::{Answer, Peer, Repair},
    },
    rocketmq::commit_log::Extent,
    vocabulary::{HostName, Role},
};
use std::{
    ops::Range,
    time::{Duration, Instant},
};
use tracing::{info, warn};

/// The shortest time between two reports of a repair's progress.
const TOLD_EVERY: Duration = Duration::from_secs(1);

impl Seeker<'_> {
    pub(super) async fn repair(&mut self, repair: Repair) -> anyhow::Result<Answer> {
        let (name, cluster, group) = (self.name(), &self.store.cluster, self.store.broker.as_str());
        let tail = self.tail.take();
        match repair {
            Repair::Damage => return Ok(Answer::Obstacle(self.heal().await?)),
            Repair::Scrub(host, at) => return Ok(Answer::Flag(self.scrub_at(&host, at).await)),
            Repair::BeforeCut(host, at) => return Ok(Answer::Obstacle(self.mend_before_cut(&host, at).await?)),
            Repair::Fill { peer, range, file_size } => {
                self.tail = (!self.in_store(|store| presence::known(&store.abort()))??).then_some(range.start);
                return Ok(Answer::Filled(self.fill(&peer, range, file_size).await?));
            }
            Repair::FillFromBroker { host, range, file_size, grows } => {
                if grows {
                    self.leave_open().await?;
                }
                let range = self.log.with(move |files| boundary(files, range.start)).await?..range.end;
                return Ok(Answer::Filled(fill(&self.log, &self.broker_log(&host)?, range, file_size, |_| {}).await?));
            }
            Repair::Begin(host, master) => self.begin(&host, &master).await?,
            Repair::Blank(at) => {
                info!(instance = %name, "{name}: its log is cut at {at}");
                self.leave_open().await?;
                self.log.with(move |files| files.blank(at)).await?;
                self.admission.cut_is_done(name);
            }
            Repair::CutSlave(host, at) => self.log_on(&host)?.cut(at).await?,
            Repair::Truncate(fork, queues) => self.truncate(fork, &queues).await?,
            Repair::Deliveries(host) => self.succeed(self.log_on(&host)?, tail).await,
            Repair::History(host, range) => self.fetch_history(&host, range).await?,
            Repair::Queues { host, end, is_resync } => {
                let needs_recovery = self.repair_queues(&host, end, is_resync).await.inspect_err(|error| {
                    warn!(instance = %name, "{name}: cannot compare or repair its queues: {error:#}");
                })?;
                self.tail = tail.filter(|_| !needs_recovery);
            }
            Repair::Epochs(epochs) => self.in_store(|store| elected::set_epochs(store, &epochs))??,
            Repair::Depose => self.leader().await?.depose(cluster, group).await?,
            Repair::ForgetGroup(ids) => self.leader().await?.forget(cluster, group, &ids).await?,
        }
        Ok(Answer::Done)
    }

    async fn fill(&self, peer: &Peer, range: Range<u64>, file_size: u64) -> anyhow::Result<Filled> {
        let member = Member { instance: self.name(), role: peer.own_role, partner: &peer.host };
        let (from, total, began) = (range.start, range.end - range.start, Instant::now());
        let mut told = began;
        let tell = |reached: u64| {
            if told.elapsed() >= TOLD_EVERY {
                told = Instant::now();
                let done = reached - from;
                let left = began.elapsed().as_millis() as u64 * (total - done) / done.max(1) / 1000;
                let (cause, lacks) = (member.repairing(done, total, Some(left)), member.role != Role::Slave);
                // A repair that cannot report its progress goes on all the same.
                let noted = self.admission.wait(member.instance, &Pending { cause, end: Some(from), lacks });
                noted.unwrap_or_else(|error| warn!("{error:#}"));
            }
        };
        self.leave_open().await?;
        Ok(fill(&self.log, self.log_on(&peer.host)?, range, file_size, tell).await?)
    }

    async fn begin(&self, host: &HostName, master: &Extent) -> anyhow::Result<()> {
        let (log, min, size) = (self.log_on(host)?, master.offsets().start, master.file_size);
        if !self.log.with(move |files| Ok(files.min().is_none_or(|own| own == min) || files.remove_blank()?)).await? {
            return Ok(());
        }
        self.leave_open().await?;
        self.log.with(move |files| files.begin(min, size)).await?;
        // The first message may be longer than a piece.
        let first = PIECE.max(commit_log::at(log, min).await?.len() as u64);
        fill(&self.log, log, min..master.end.min(min + first), size, |_| {}).await?;
        // The broker builds its queues by its topics' settings, and 5.x copies those only after a minute.
        self.take_tables();
        Ok(())
    }

    /// Takes the tables and positions of a stopped master with the same log. Without them, messages only come again.
    async fn succeed(&self, master: &RemoteLog, tail: Option<u64>) {
        let (name, store, account) = (self.name(), &self.store.root, self.admission.account);
        let tables = async {
            let tables = master.final_tables().await?;
            if tables.map(|it| it.replace_those_of(store, account)).transpose()? == Some(true) {
                // The copies from the running master would bring deleted entries back.
                master_tables::forget(self.launch)?;
                copies::keep_edited(self.launch, account)?;
                info!(instance = %name, "{name}: takes the topics, consumer groups and offsets of its former master");
                self.spare_recovery(master, tail).await?;
            }
            anyhow::Ok(())
        };
        if let Err(error) = tables.await {
            warn!(instance = %name, "{name} may undo the last changes of topics and consumer groups: {error:#}");
        }
        if let Err(error) = async { anyhow::Ok(master.delivered().await?.carry_to(store, account)?) }.await {
            warn!(instance = %name, "{name} may deliver the messages of the last minute again: {error:#}");
        }
    }

    /// Gives the new store of an elected member its master's tables. It may be elected before its broker has copied them.
    pub(super) async fn fetch_tables(&self, host: &HostName) -> anyhow::Result<()> {
        if self.in_store(|store| presence::known(&store.root.join(TOPICS)))?? {
            return Ok(());
        }
        match async { master_tables::renew(&self.channel(host)?.broker, self.launch).await }.await {
            Ok(()) => self.take_tables(),
            Err(error) => {
                warn!(instance = %self.name(), "{} begins without its master's tables: {error:#}", self.name())
            }
        }
        Ok(master_tables::forget(self.launch)?)
    }

    /// Gives the store the last known topics, groups and offsets of its master.
    pub(super) fn take_tables(&self) {
        if let Err(error) = master_tables::take_over(self.launch, self.admission.account) {
            let name = self.name();
            warn!(instance = %name, "{name} begins with the topics and offsets that it has: {:#}", anyhow::Error::from(error));
        }
    }

    async fn truncate(&self, fork: u64, queues: &QueueForks) -> Result<(), LogError> {
        let name = self.name();
        // The master takes newer offsets from its slaves at each start.
        if let Err(error) = delivered::move_back(&self.store.root, self.admission.account, queues) {
            warn!(instance = %name, "{name} keeps its consumer offsets: {:#}", anyhow::Error::from(error));
        }
        self.leave_open().await?;
        self.log.with(move |files| files.truncate(fork)).await?;
        self.forget_divergence();
        Ok(())
    }

    /// Forgets that its log differed from another member's, because it has given up that part.
    pub(super) fn forget_divergence(&self) {
        // If a note stays, the next comparison of the running members removes it.
        self.launch.partners.iter().for_each(|host| drop(divergence::note(self.launch, host).remove()));
    }

    /// Copies messages into a set-aside file. `is_resent`: the agent delivers them again by itself.
    pub(super) async fn copy_out(&self, part: Part, is_resent: bool) -> anyhow::Result<SetAside> {
        let (name, folder) = (self.name(), resend::folder(self.launch));
        let (from, to) = (part.ranges.first().map_or(0, |it| it.start), part.ranges.last().map_or(0, |it| it.end));
        files::make_directory(&folder, 0o750, None)?;
        // Two branches may have the same offsets, but not the same time.
        let file = folder.join(format!("{from:020}-{to:020}-{}.messages", part.newest.0));
        let messages = self.log.copy_out(part.ranges, file.clone()).await?;
        warn!(instance = %name, "{name}: its master cannot deliver {messages} messages from offset {from} on; they are kept in {}", file.display());
        if is_resent {
            files::write_file(&file.with_extension("messages.resend"), b"", 0o640, None)?;
        }
        Ok(SetAside { from, bytes: to - from, messages, file })
    }

    /// Marks the store as not closed cleanly. Only then does RocketMQ build its queues and index over repaired messages
    /// (`DefaultMessageStore.isTempFileExist`, 4.5-5.5.0). Call it before the first byte is written. If the repair is
    /// killed, the next attempt may find both logs equal, and no sign that they were not.
    pub(super) async fn leave_open(&self) -> Result<(), LogError> {
        let store = self.store.root.clone();
        self.log.with(move |_| commit_log::leave_open(&store)).await
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rustix::fs::{CWD, FileType, Mode, mknodat};
    use std::{fs, os::unix::fs::symlink};

    #[test]
    fn a_link_or_a_fifo_in_the_place_of_abort_is_an_error_at_once() {
        let dir = tempfile::tempdir().unwrap();
        let [abort, target] = ["abort", "target"].map(|name| dir.path().join(name));
        let make = |_| commit_log::leave_open(dir.path());
        make(&abort).unwrap();
        make(&abort).unwrap();
        fs::remove_file(&abort).unwrap();
        symlink(&target, &abort).unwrap();
        assert!(make(&abort).is_err() && !target.exists());
        fs::remove_file(&abort).unwrap();
        mknodat(CWD, &abort, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).unwrap();
        assert!(make(&abort).is_err());
    }
}
