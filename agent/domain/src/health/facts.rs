//! What RocketMQ itself says about an instance. The probe fills in these facts; the rules beside this file judge them.

use super::{delays::DelayQueue, dispatch::DispatchLag, forecast::Filling};
use crate::vocabulary::{Cause, Fact, Line, Timestamp};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, SocketAddr},
    time::Duration,
};

/// What the probe learned about one instance.
#[derive(Debug, Clone, PartialEq)]
pub enum ServiceFacts {
    /// A NameServer that answers GET_BROKER_CLUSTER_INFO. Holds the running brokers that have not registered since it
    /// began to answer, and the facts of the controller inside it.
    Namesrv(Fact<BTreeSet<String>>, Option<Fact<ControllerFacts>>),
    Controller(Fact<ControllerFacts>),
    Proxy(ProxyFacts),
    /// A dashboard or an exporter: it answers HTTP.
    Jar(Fact<()>),
    Broker(Box<BrokerFacts>),
}

#[derive(Debug, Clone, PartialEq)]
pub struct BrokerFacts {
    /// What the broker says of itself (GET_BROKER_RUNTIME_INFO).
    pub runtime: Fact<Runtime>,
    /// The configuration that the broker runs with (GET_BROKER_CONFIG).
    pub config: Fact<BTreeMap<String, String>>,
    /// What each NameServer has under this brokerName: brokerId → address.
    pub registered: BTreeMap<SocketAddr, Fact<BTreeMap<u64, String>>>,
    /// The members that it replicates with, in the order of `ExpectedBroker::partners`.
    pub pairs: Vec<PairFacts>,
    /// The other members, in a group that elects its master.
    pub members: Option<MemberFacts>,
    /// What it answered if it does not accept this host's credential. The other facts may come from a former key.
    pub unauthorized: Option<String>,
    /// `brokerPermission`: 4 for reading, 2 for writing (`PermName`); `None` if unknown.
    pub permission: Option<u64>,
    /// For a master: topics that it lacks and the other masters have. For a slave: topics and consumer groups that it
    /// has not copied. Only known gaps are listed.
    pub missing_topics: BTreeSet<String>,
    /// The topics, consumer groups and users that it should have and has not: those of the cluster file, and the users
    /// of its master.
    pub unreached: Vec<Cause>,
    /// The address that the broker was started with, if its host has lost it and now has the one in the cluster file.
    pub lost_address: Option<IpAddr>,
    /// For a master with its write permission: the NameServers whose routes lack that permission.
    pub wiped_at: Vec<SocketAddr>,
}

impl BrokerFacts {
    /// Returns whether a connection for replication is missing, according to the kernel of the broker's host.
    pub fn lacks_connection(&self) -> bool {
        self.pairs.iter().any(|pair| pair.ha_connection == Fact::Known(HaConnection::Missing))
    }

    /// Returns whether it replicates over a settled connection with every member that it should.
    pub fn is_connected(&self) -> bool {
        self.pairs.iter().all(|pair| pair.ha_connection == Fact::Known(HaConnection::Standing))
    }
}

/// A broker and another member that it replicates with: a slave and its master, or a master and one of its slaves.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PairFacts {
    /// The other member, asked directly.
    pub partner: Fact<PartnerFacts>,
    /// The TCP connection for replication: from a slave to its master's HA port, or to a master from its slave.
    pub ha_connection: Fact<HaConnection>,
    /// How many such connections the agent saw being made in the last three minutes.
    pub ha_reconnects: usize,
    /// How long the master has had data that the slave lacks; `None` if one of the two log ends is unknown.
    pub behind_for: Option<Duration>,
    /// When it will have caught up.
    pub minutes_left: Option<u64>,
    /// What the other member answered if it does not accept this host's credential.
    pub unauthorized: Option<String>,
}

/// Facts about a group that elects its master, besides what the NameServers say.
#[derive(Debug, Clone, PartialEq)]
pub struct MemberFacts {
    /// The other members, asked directly, by their registered address. This member was asked before them.
    pub others: BTreeMap<SocketAddr, Fact<PartnerFacts>>,
    /// What the controllers' leader says of the group (CONTROLLER_GET_SYNC_STATE_DATA); `None` without controllers.
    pub sync: Option<Fact<SyncState>>,
    /// Known only of the elected member.
    pub epochs: Option<Epochs>,
    /// The last epoch that the member lists, elected or not, if the controllers have not counted it.
    pub uncounted_epoch: Option<u32>,
}

/// The number of a group's last election, as the elected member and the controllers know it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Epochs {
    pub own: u32,
    pub of_controllers: u32,
    /// The member says that it is the master.
    pub leads: bool,
    /// The controllers could elect another member.
    pub has_heir: bool,
}

impl Epochs {
    /// Returns whether the member lists an epoch that the controllers have not counted.
    pub fn are_ahead(self) -> bool {
        self.own > self.of_controllers
    }

    /// Returns whether a member without an heir ignores the controllers: it obeys only a higher number than its own.
    pub(super) fn are_stuck(self) -> bool {
        !self.has_heir && (self.are_ahead() || self.own == self.of_controllers && !self.leads)
    }
}

impl MemberFacts {
    /// Returns what the controllers say of the group, if they answered.
    pub fn state(&self) -> Option<&SyncState> {
        self.sync.as_ref()?.known()
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SyncState {
    /// Registered addresses of the members that have every acknowledged message. Only one of these can be elected.
    pub in_sync: BTreeSet<String>,
    /// The member that was elected last. It may be dead.
    pub master: Option<String>,
    /// The members whose heartbeats arrive.
    pub alive: BTreeSet<String>,
}

impl SyncState {
    /// Returns whether the controllers could elect another member than this one.
    pub fn has_heir_for(&self, member: &str) -> bool {
        self.in_sync.intersection(&self.alive).any(|it| it != member)
    }
}

/// What a controller says of itself and the others (CONTROLLER_GET_METADATA_INFO).
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ControllerFacts {
    pub is_leader: bool,
    /// The leader's address according to each controller, this one included; `None` if a controller knows no leader.
    pub leaders: BTreeMap<SocketAddr, Fact<Option<String>>>,
    /// This controller's own address.
    pub own: Option<SocketAddr>,
    /// How often this process has failed to apply its log; `None` if that is unknown.
    pub failed_applies: Option<u64>,
}

impl ControllerFacts {
    /// Returns the failures of a controller that does not lead. After each, it has applied some entries again. The
    /// brokers have believed a leader already, so its restart would only cost an election.
    pub fn recounts(&self) -> Option<u64> {
        self.failed_applies.filter(|count| *count > 0 && !self.is_leader)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProxyFacts {
    /// The answer over gRPC (QueryRoute) for a topic that every master of the cluster has.
    pub route: Fact<GrpcAnswer>,
    /// The answer that a PushConsumer of that topic gets when it starts (QueryAssignment), if there is one.
    pub assignment: Option<GrpcAnswer>,
    /// Whether the request was signed with a credential, which a working proxy accepts.
    pub signed: bool,
    /// Whether its port for the remoting protocol answers.
    pub remoting: Fact<()>,
}

/// `Status` of an answer over gRPC (service.proto of rocketmq-apis 2.0).
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GrpcAnswer {
    /// For example 20000 for OK.
    pub code: u64,
    pub message: Line,
}

/// The state of a replication connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HaConnection {
    Missing,
    /// It was made a moment ago. A slave first reports its offset after `haSendHeartbeatInterval` (5 s; `HAClient` of
    /// 4.9.4, `DefaultHAClient` of 5.3.3). Until then its master does not count it.
    Settling,
    Standing,
}

/// Figures of GET_BROKER_RUNTIME_INFO.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Runtime {
    /// `brokerVersionDesc`, for example `V5_5_0`.
    pub version: String,
    /// Lowest offset of the commit log; `None` if it has no file yet.
    pub min_offset: Option<u64>,
    /// End of the commit log.
    pub max_offset: u64,
    /// The offset at which the commit log lacks acknowledged messages. The probe looks for it only while sends are held
    /// back.
    pub gap: Option<u64>,
    /// Store time of the oldest message.
    pub earliest_message: Option<Timestamp>,
    /// Used part of the fullest disk that holds the store, 0 to 1.
    pub disk_used: Option<f64>,
    /// The kernel has stopped writing to the disk of its commit log. The broker does not notice.
    pub has_failed_disk: bool,
    /// How fast that disk fills, if it does.
    pub filling: Option<Filling>,
    /// How long the message that is being stored now has held the store's lock.
    pub page_cache_lock: Option<Duration>,
    /// How long the oldest queued send has waited for a thread.
    pub send_wait: Option<Duration>,
    /// How long the oldest queued pull has waited for a thread.
    pub pull_wait: Option<Duration>,
    /// How far the delivery of timer messages is behind the clock (5.x).
    pub timer_behind: Option<Duration>,
    /// The delay levels that have delivered a message, by their number from 1.
    pub delay_queues: BTreeMap<usize, DelayQueue>,
    /// What its queues lack; `None` if it does not say.
    pub dispatch: Option<DispatchLag>,
    /// Figures for metrics: metric name of rocketmq-exporter → value.
    pub figures: BTreeMap<String, f64>,
}

/// The other member of a group, asked directly.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PartnerFacts {
    /// Lowest offset of its commit log.
    pub min_offset: Option<u64>,
    /// End of its commit log. The agent always asks the slave first, so timing cannot make a lag negative.
    pub max_offset: u64,
}
