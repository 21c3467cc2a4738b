//! Writes down what follows from a grant, and then the permit.

use super::{Admission, channel, seek::PAUSE, seeker::Seeker};
use crate::{
    host::{
        clock,
        files::{self, FileError},
        hands, presence,
    },
    store::{branches, commit_log::Files, delivered, elected, mark, master_tables, offsets, rewind},
};
use anyhow::{Context, ensure};
use rocketmq_agent_domain::{
    admission::{
        Grounds,
        offsets::Offsets,
        start::{Consumers, Grant, RewindOrder},
    },
    desired::{Instance, send_fence},
    rocketmq::{acl::Generation, properties},
    vocabulary::{InstanceName, Role},
};
use tokio::time::sleep;
use tracing::info;

impl Admission {
    /// Lets an instance start without what only the other member has.
    ///
    /// # Errors
    /// The instance is no member of a group of this host, or the permit cannot be written.
    pub fn accept_loss(&self, name: &InstanceName) -> anyhow::Result<()> {
        let inventory = self.inventory()?;
        let seeker = Seeker::local(self, &inventory, name)?;
        if seeker.launch.is_voter() {
            return Ok(self.grant(seeker.launch, seeker.facts.host, Grounds::Clean)?);
        }
        ensure!(
            !seeker.launch.partners.is_empty(),
            text!("{name} has no other member to lose anything to", "{name} 没有其他成员，不会因此丢失什么")
        );
        let end = seeker.in_store(|store| Files::open(&store.commit_log)?.end())??;
        let grant = Grant::by_hand(&seeker.facts, end).context(text!(
            "{name} must be compared with the other members first. If they are lost: `rocketmq-agent group promote {name}`",
            "{name} 必须先与其他成员比较。如果它们已经丢失：`rocketmq-agent group promote {name}`"
        ))?;
        seeker.record(&grant, None)?;
        Ok(self.grant(seeker.launch, &grant.partner, grant.grounds)?)
    }
}

impl Seeker<'_> {
    /// Gives the permit, unless the cluster file changes first.
    pub(super) async fn admit(&self, grant: Grant) -> anyhow::Result<()> {
        let (name, instance) = (self.name(), self.facts.instance);
        let asks = matches!(grant.consumers, Consumers::GoBack(order) if order.asks_slaves);
        let of_slaves = match asks && !offsets::has_other_branch(&self.launch.directory) {
            true => offsets::newest(&channel::client(&self.inventory.desired), &self.launch.offsets_of).await.ok(),
            false => None,
        };
        if grant.joins.is_some() {
            hands::may_write()?;
        }
        self.record(&grant, of_slaves.map(|(_, offsets)| offsets))?;
        if self.launch.role == Role::Member && grant.consumers == Consumers::FollowMaster && !hands::are_off() {
            self.fetch_tables(&grant.partner).await?;
        }
        while grant.end.is_some() && !is_rendered(instance, self.is_promoted(&grant))? {
            sleep(PAUSE).await;
            if self.admission.inventory()?.desired.instance(name) != Some(instance) {
                return Ok(());
            }
        }
        info!(instance = %name, "{name}: may start ({:?})", grant.grounds);
        Ok(self.admission.grant(self.launch, &grant.partner, grant.grounds)?)
    }

    /// Returns whether the broker starts with the fence of a promotion.
    fn is_promoted(&self, grant: &Grant) -> bool {
        grant.joins.is_some() && self.launch.role == Role::Master && mark::is_fenced_when_promoted(self.facts.instance)
    }

    fn record(&self, grant: &Grant, of_slaves: Option<Offsets>) -> anyhow::Result<()> {
        let (launch, Some(end)) = (self.launch, grant.end) else { return Ok(()) };
        let is_master = launch.role == Role::Master;
        match grant.joins {
            None => {}
            Some(_) if launch.role == Role::Member => {
                self.in_store(|store| elected::forget_id(&store.root))??;
                master_tables::forget(launch)?;
            }
            Some(_) => {
                // It may have been a member in the timeline before.
                self.in_store(|store| elected::leave(&store.root))??;
                if is_master {
                    self.take_tables();
                }
            }
        }
        match grant.consumers {
            Consumers::Stay => {}
            Consumers::GoBack(order) => self.order_rewind(order, of_slaves)?,
            Consumers::FollowMaster => {
                rewind::cancel(&launch.directory)?;
                self.ask_for_users()?;
            }
        }
        if !grant.unheard.is_empty() {
            branches::update(launch, |all| all.begin(self.facts.timeline, end, clock::now(), grant.unheard.clone()))?;
        }
        if let Some(timeline) = grant.joins {
            if self.is_promoted(grant) {
                mark::promotion(launch).write(&())?;
            }
            mark::join(launch, self.store, timeline, is_master.then(clock::now), grant.is_seamless)?;
        }
        self.admission.begins_at(self.name(), end)
    }

    /// RocketMQ replicates no users. Without those of the others, a new copy would get the declared ones anew, without
    /// what a person has disabled or denied.
    fn ask_for_users(&self) -> anyhow::Result<()> {
        let has_users = self.inventory.desired.acl.as_ref().is_some_and(|acl| acl.generation == Generation::Two);
        if has_users && !self.in_store(|store| presence::known(&store.root.join("config/users")))?? {
            files::write_file(&mark::newcomer(self.launch), b"", 0o640, None)?;
        }
        Ok(())
    }

    pub(super) fn order_rewind(&self, order: RewindOrder, of_slaves: Option<Offsets>) -> anyhow::Result<()> {
        let has_files = self.facts.instance.broker.as_ref().is_none_or(|broker| !broker.has_tables_in_rocksdb());
        let own = has_files.then(|| delivered::consumed(&self.store.root, self.admission.account).ok()).flatten();
        Ok(rewind::order(&self.launch.directory, order.with(&own.unwrap_or_default(), of_slaves, clock::now()))?)
    }
}

/// Returns whether an instance's broker.conf is written for its new role. The broker would start with whatever role is in
/// the file.
fn is_rendered(instance: &Instance, is_promoted: bool) -> Result<bool, FileError> {
    let conf = properties::parse(&files::read(&send_fence::conf(instance))?.unwrap_or_default());
    let is_slave = conf.get("brokerRole").map(|role| role == "SLAVE");
    let has_role = is_slave.is_none_or(|is_slave| is_slave == (instance.launch.role == Role::Slave));
    let is_held = !is_promoted && mark::settles_until(instance).is_none() || send_fence::says_so(&conf);
    let has_mode = conf.contains_key("enableControllerMode") == (instance.launch.role == Role::Member);
    Ok(has_role && has_mode && is_held)
}
