//! What a start asks of its host, and the answers. Each request names the kind of [`Answer`] that it expects; the others
//! get [`Answer::Done`].

use super::RewindOrder;
use crate::{
    admission::{
        Pending, SetAside,
        branch::{Branches, LostBranch, Part},
        elected::{Epoch, Known},
        rewind::{QueueForks, Rewind},
        seat::Seat,
    },
    health::report::InstanceReport,
    language::Text,
    rocketmq::commit_log::{Extent, Filled, TailState},
    vocabulary::{Cause, HostName, Role, Timestamp},
};
use std::{ops::Range, path::PathBuf, time::Duration};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Request {
    Ask(Question),
    Repair(Repair),
    SetAside(Removal),
    Note(Note),
}

/// Another member of the group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Peer {
    pub host: HostName,
    /// What the starting member is to it: master or slave.
    pub own_role: Role,
}

/// A question changes nothing that outlasts the attempt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Question {
    /// `Clock`.
    Clock,
    /// `Notes`.
    Notes,
    /// `Extent` of the member's own files.
    Log,
    /// `Flag`: its log has a file.
    HasMessages,
    /// `Flag`: a process runs on the store.
    IsOccupied,
    /// `Flag`: the attempt holds the lock that keeps anything else from starting on the store.
    Lock,
    /// `Obstacle`: this machine lacks its address in the cluster file.
    MissingAddress,
    /// `Seat`.
    Seat,
    /// `Obstacle`: the disk has no room for so many bytes of messages.
    Room(u64),
    /// `Extent`, from the agent of that host.
    Extent(HostName),
    /// The same, with a short time limit.
    Glance(HostName),
    /// `Report`: what that agent shows everybody.
    Report(HostName),
    /// `Broker`.
    Broker(HostName),
    /// `Tails`: the first difference in a range. The search ends after `enough` equal bytes.
    Tails { peer: Peer, range: Range<u64>, enough: u64 },
    /// `Offset` of the first file in a range of full files that differs from the one on this host.
    UnequalFile(HostName, Range<u64>),
    /// `Offset` behind which the slave has another branch than the master with these forks.
    Fork { peer: Peer, forks: Vec<u64>, master: Box<Extent>, slave: Box<Extent> },
    /// The same for a slave with this `end`, read through its broker.
    ForkOfBroker { host: HostName, forks: Vec<u64>, own: Box<Extent>, end: u64 },
    /// `Flag`: the broker on that host has the same messages in this range.
    BrokerHas(HostName, Range<u64>),
    /// `Branch`: the messages in a range that the other member lacks. Those up to the time are early.
    Branch(HostName, Range<u64>, Option<Timestamp>),
    /// `Offset` of the first own message that was stored after this time.
    FirstAfter(Timestamp),
    /// `Group`, from the controllers.
    Group,
    /// `Epochs` of the broker on that host.
    Epochs(HostName),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Repair {
    /// Repairs the damage that RocketMQ's recovery would meet. `Obstacle`: some is left.
    Damage,
    /// Scrubs the file with this offset, and has the other host do the same. `Flag`: the own log was repaired.
    Scrub(HostName, u64),
    /// Gives damage at this offset time to be repaired. `Obstacle`: why the log must not be cut there.
    BeforeCut(HostName, u64),
    /// Copies the whole messages of a range that the log lacks. `Filled`.
    Fill {
        peer: Peer,
        range: Range<u64>,
        file_size: u64,
    },
    /// The same through the broker. `grows`: the range reaches beyond the own log.
    FillFromBroker {
        host: HostName,
        range: Range<u64>,
        file_size: u64,
        grows: bool,
    },
    /// Gives an empty log the first messages of this master, and its tables.
    Begin(HostName, Box<Extent>),
    /// Fetches these files, which lie before the first own one, from the master on this host.
    History(HostName, Range<u64>),
    /// Cuts off the incomplete message at this offset, as the master's host has asked.
    Blank(u64),
    /// Asks that of the slave on this host.
    CutSlave(HostName, u64),
    /// Ends the log at a fork, and moves the stored consumer offsets back to it.
    Truncate(u64, QueueForks),
    /// Makes the queues agree with those of the master on this host. The log ends at `end`. A resync also replaces
    /// those in doubt.
    Queues {
        host: HostName,
        end: u64,
        is_resync: bool,
    },
    /// Takes over how far the stopped master on this host had delivered.
    Deliveries(HostName),
    Epochs(Vec<Epoch>),
    /// Has the controllers end the time of this member as master.
    Depose,
    /// Has the controllers forget the members with these ids.
    ForgetGroup(Vec<u64>),
}

/// What leaves a store, and is kept.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Removal {
    /// Copies messages into a file. `File`.
    Messages { part: Part, is_resent: bool },
    /// Moves the whole store into a folder. `Folder`.
    Store,
    /// Moves only the files of the log from this offset on. `Folder`.
    Files(u64),
}

/// What must be on disk before the attempt goes on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Note {
    /// The slave is no longer known to have been in sync.
    MayLackMessages,
    Wait(Pending),
    /// A resync has begun, and outlasts its order.
    Resync,
    Rewind(RewindOrder),
    /// The rewind that the old master owed.
    InheritedRewind(Rewind),
    /// The master on this host must move its consumers back to this fork.
    RewindOfMaster(HostName, u64),
}

#[derive(Debug, Clone)]
pub enum Answer {
    Done,
    /// The time by a clock that never jumps, and the time of day.
    Clock((Duration, Timestamp)),
    Notes(Box<Notes>),
    Extent(Extent),
    Flag(bool),
    Obstacle(Option<Cause>),
    Seat(Seat),
    Report(Option<Box<InstanceReport>>),
    Broker(BrokerView),
    Tails(Option<TailState>),
    Offset(Option<u64>),
    Branch(LostBranch),
    Group(Group),
    Epochs(Vec<Epoch>),
    Filled(Filled),
    File(SetAside),
    Folder(PathBuf),
}

/// Why a request has no answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Failure {
    /// This host cannot read or write.
    Own(Text),
    /// The other side does not answer, or refuses.
    Silence(Text),
    /// The other agent does not know the request.
    Older,
}

impl Failure {
    pub(super) fn why(&self) -> Text {
        match self {
            Self::Own(why) | Self::Silence(why) => why.clone(),
            Self::Older => text!("the agent there is older", "那边的 agent 版本较旧"),
        }
    }
}

/// What the agent and RocketMQ have noted about a store.
#[derive(Debug, Clone, Default)]
pub struct Notes {
    /// The store was not closed cleanly.
    pub is_unclean: bool,
    /// When its broker last ran, if the store tells.
    pub ran_until: Option<Timestamp>,
    /// How far its log once reached on the disk as a master's; 0 if that is unknown.
    pub reached: u64,
    /// Where its log ended when it was last in sync as a slave's.
    pub in_sync_end: Option<u64>,
    /// Why the other member is known to have other or more messages.
    pub lacks: Option<Cause>,
    pub branches: Branches,
    /// A person has said that no other host has its place.
    pub keeps_place: bool,
    /// Where its master's host has asked to cut it.
    pub cut: Option<u64>,
    pub is_to_resync: bool,
    /// An earlier attempt has begun that resync.
    pub is_resyncing: bool,
    /// For that resync, a person has given up what the master lacks from this offset on.
    pub gives_up_from: Option<u64>,
    /// Its id among the controllers.
    pub id: Option<u64>,
    pub has_epochs: bool,
    /// The epochs that it lists, oldest first.
    pub epochs: Vec<Epoch>,
    /// The last epoch that needs no rewind.
    pub noted_epoch: Option<Epoch>,
}

/// What RocketMQ itself says while the other host's agent is silent.
#[derive(Debug, Clone, Default)]
pub struct BrokerView {
    /// The log of the broker on that host, if it answers.
    pub log: Option<Extent>,
    /// The address of another broker that serves as the group's master, or is listed as that.
    pub master: Option<String>,
    /// That broker is a member of DLedger, and was started without this one among its peers.
    pub has_other_peers: bool,
}

/// What the controllers know of a group.
#[derive(Debug, Clone, Default)]
pub struct Group {
    /// The members that they may elect.
    pub in_sync: Vec<Known>,
    pub ids: Vec<u64>,
    pub master: Option<u64>,
    /// They still get that master's heartbeats.
    pub hears_master: bool,
    /// How many elections they count; `None` if they do not know the group.
    pub epoch: Option<u32>,
}

macro_rules! requests {
    ($($kind:ident => $variant:ident),*) => {
        $(impl From<$kind> for Request {
            fn from(request: $kind) -> Self {
                Self::$variant(request)
            }
        })*
    };
}
requests!(Question => Ask, Repair => Repair, Removal => SetAside, Note => Note);
