//! An instance during one attempt: its store, its lock, and its channels to the other members.

use super::{
    Admission,
    channel::{Channel, NoAnswer},
};
use crate::{
    cluster::sync::{AddressBook, LinkError, PairError, RemoteLog},
    config::inventory::Inventory,
    host::{clock, hands, unprivileged},
    rocketmq::remoting::RemotingError,
    store::{
        binds,
        commit_log::{Bounds, LocalLog, Pair, Side},
        mark, rewind,
    },
};
use anyhow::Context;
use rocketmq_agent_domain::{
    admission::start::{Answer, Facts, Failure, Note, Peer, Question, Removal, Repair, Request},
    desired::launch::{Launch, StoreIdentity},
    rocketmq::commit_log::Filled,
    vocabulary::{HostName, InstanceName, Role},
};
use std::{collections::BTreeMap, fs::File, io, sync::Arc};

pub(super) struct Seeker<'s> {
    pub admission: &'s Admission,
    pub inventory: &'s Inventory,
    pub facts: Facts<'s>,
    pub launch: &'s Launch,
    pub store: &'s StoreIdentity,
    pub log: LocalLog,
    /// `None` without a secret or certificates.
    pub book: Option<Arc<AddressBook>>,
    pub lock: Option<File>,
    /// Where the fetched messages begin, while only they need the broker's recovery.
    pub tail: Option<u64>,
    channels: BTreeMap<HostName, Channel>,
}

impl<'s> Seeker<'s> {
    /// Returns one that can ask other hosts.
    pub fn new(admission: &'s Admission, inventory: &'s Inventory, name: &InstanceName) -> anyhow::Result<Self> {
        let (mut seeker, Inventory { cluster, desired, .. }) = (Self::local(admission, inventory, name)?, inventory);
        seeker.book = AddressBook::find(desired.host.clone(), &cluster.topology, &admission.settings)?;
        seeker.facts.has_channel = seeker.book.is_some();
        for host in seeker.facts.instance.broker.iter().flat_map(|it| it.others()).map(|it| &it.host) {
            let channel = Channel::open(seeker.book.clone(), &cluster.topology, desired, host, &seeker.store.broker)?;
            seeker.channels.insert(host.clone(), channel);
        }
        Ok(seeker)
    }

    /// Returns one that needs no secret.
    pub fn local(admission: &'s Admission, inventory: &'s Inventory, name: &InstanceName) -> anyhow::Result<Self> {
        let (host, cluster) = (&inventory.desired.host, &inventory.cluster);
        let found = inventory.desired.instance(name).and_then(|it| Some((it, it.launch.store.as_ref()?)));
        let (instance, store) =
            found.with_context(|| text!("{host} has no broker {name}", "{host} 没有 broker {name}"))?;
        let (launch, placement, policy) = (&instance.launch, &cluster.placement, cluster.topology.sync);
        binds::require(launch, &admission.settings.state_dir)?;
        let timeline = mark::timeline(launch)?;
        let facts =
            Facts { host, instance, placement, policy, timeline, has_channel: false, in_words: clock::in_words };
        let log = LocalLog::new(store.commit_log.clone(), admission.account);
        let channels = BTreeMap::new();
        Ok(Self { admission, inventory, facts, launch, store, log, book: None, lock: None, tail: None, channels })
    }

    pub fn name(&self) -> &'s InstanceName {
        &self.launch.instance
    }

    pub fn channel(&self, host: &HostName) -> Result<&Channel, LinkError> {
        self.channels.get(host).ok_or(LinkError::NoAddress)
    }

    pub fn log_on(&self, host: &HostName) -> Result<&RemoteLog, LinkError> {
        self.channel(host)?.log.as_ref().ok_or(LinkError::NoAddress)
    }

    pub fn pair(&self, peer: &Peer) -> Result<Pair<'_, RemoteLog>, LinkError> {
        let side = if peer.own_role == Role::Slave { Side::Slave } else { Side::Master };
        Ok(Pair { local: &self.log, side, remote: self.log_on(&peer.host)? })
    }

    /// Works in the store as its account.
    pub fn in_store<T: Send>(&self, work: impl FnOnce(&StoreIdentity) -> T + Send) -> io::Result<T> {
        unprivileged::run(self.admission.account, || work(self.store))
    }

    pub async fn perform(&mut self, request: Request) -> Result<Answer, Failure> {
        let answer = match request {
            Request::Ask(question) => self.answer(question).await,
            Request::Repair(_) | Request::SetAside(_) if let Err(why) = hands::may_write() => {
                self.without_writing(request).await.and_then(|answer| answer.context(why))
            }
            Request::Repair(repair) => self.repair(repair).await,
            Request::SetAside(Removal::Messages { part, is_resent }) => {
                self.copy_out(part, is_resent).await.map(Answer::File)
            }
            Request::SetAside(Removal::Store) => self.set_aside(None).await.map(Answer::Folder),
            Request::SetAside(Removal::Files(from)) => self.set_aside(Some(from)).await.map(Answer::Folder),
            Request::Note(note) => self.note(note).await.map(|()| Answer::Done),
        };
        answer.map_err(failure)
    }

    /// Answers a request for a repair if nothing needs one.
    async fn without_writing(&mut self, request: Request) -> anyhow::Result<Option<Answer>> {
        Ok(match request {
            Request::Repair(Repair::Damage) => {
                let flaws = self.log.with(|files| files.flaws_at_start(Bounds::default())).await?;
                flaws.is_empty().then_some(Answer::Obstacle(None))
            }
            Request::Repair(Repair::FillFromBroker { host, range, grows: false, .. }) => {
                let is_same =
                    matches!(self.answer(Question::BrokerHas(host, range.clone())).await?, Answer::Flag(true));
                is_same.then_some(Answer::Filled(Filled::To(range.end)))
            }
            _ => None,
        })
    }

    async fn note(&self, note: Note) -> anyhow::Result<()> {
        match note {
            Note::MayLackMessages => mark::may_lack_messages(self.launch)?,
            Note::Wait(pending) => self.admission.wait(self.name(), &pending)?,
            Note::Resync => drop(self.begin_resync()?),
            Note::Rewind(order) => self.order_rewind(order, None)?,
            Note::InheritedRewind(order) => rewind::order(&self.launch.directory, order)?,
            Note::RewindOfMaster(host, fork) => self.log_on(&host)?.rewind(fork).await?,
        }
        Ok(())
    }
}

fn failure(error: anyhow::Error) -> Failure {
    let link = match error.downcast_ref() {
        Some(PairError::Other(link)) => Some(link),
        _ => error.downcast_ref::<LinkError>(),
    };
    let why = text!("{error:#}", "{error:#}");
    match link {
        Some(LinkError::Older) => Failure::Older,
        Some(LinkError::Quarantine(_)) => Failure::Own(why),
        Some(link) => Failure::Silence(link.in_words()),
        None if error.is::<RemotingError>() || error.is::<NoAnswer>() => Failure::Silence(why),
        None => Failure::Own(why),
    }
}
