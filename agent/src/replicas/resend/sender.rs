//! One attempt to send what is left of a file.

use super::{
    Entry, Reader,
    journal::{self, Journal},
    master,
};
use crate::{
    host::{clock, files::FileError, untrusted},
    rocketmq::remoting::{Broker, OutgoingMessage, RemotingError, ResponseCode, SendStatus},
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    language::Text,
    resend::{Destination, Fate, Obstacle, Progress, Resend, fate},
    vocabulary::{BrokerName, chain},
};
use std::{
    collections::BTreeSet,
    fs::TryLockError,
    io,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

/// The journal is written, and the master's fence checked, after so many sends or so much time. A killed sender repeats
/// at most these sends. A file of millions of records has a large journal, and takes a thousandth of them instead.
const BATCH: u64 = 256;
const BATCH_TIME: Duration = Duration::from_secs(2);
/// So many messages and bytes are read ahead. The first of each queue are sent together, so a queue keeps its order.
const WINDOW: usize = 64;
const WINDOW_BYTES: usize = 4 << 20;
/// Answers that are about one message. Every other refusal is about the master, and may end.
const FOR_GOOD: [ResponseCode; 5] = [
    ResponseCode::MESSAGE_ILLEGAL,
    ResponseCode::TOPIC_NOT_EXIST,
    ResponseCode::SUBSCRIPTION_GROUP_NOT_EXIST,
    ResponseCode::INVALID_PARAMETER,
    ResponseCode::NOT_LEADER_FOR_QUEUE,
];

/// Why an attempt stopped before the end of the file.
#[derive(Debug, thiserror::Error)]
pub enum ResendError {
    #[error("{}", text!("cannot read {path}", "无法读取 {path}", path = path.display()))]
    Unreadable {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("{}", text!("{} ends in the middle of a message", "{} 在一条消息中间结束", _0.display()))]
    Truncated(PathBuf),
    #[error("{}", text!("{} contains data that is not a message", "{} 里有消息以外的内容", _0.display()))]
    NoMessage(PathBuf),
    #[error(transparent)]
    Journal(#[from] FileError),
    #[error("{}", text!("the agent or another command is sending this file", "agent 或另一个命令正在发送这个文件"))]
    Locked,
    #[error("{}", text!("{address} is not the master of {group}", "{address} 不是 {group} 的主节点"))]
    NoMaster { address: String, group: BrokerName },
    #[error("{}", text!("the master at {address} is fenced and takes no sends", "位于 {address} 的主节点已被禁写，不接收发送"))]
    Fenced { address: String },
    #[error("{}", text!("the master answered {_0:?} instead of SEND_OK", "主节点返回 {_0:?}，而不是 SEND_OK"))]
    Unacknowledged(SendStatus),
    #[error(transparent)]
    Remoting(#[from] RemotingError),
}

impl ResendError {
    pub(super) fn unreadable(path: &Path) -> impl Fn(io::Error) -> Self {
        |source| Self::Unreadable { path: path.to_owned(), source }
    }

    /// Returns whether the cause lies in the files, so that waiting for the master does not help.
    pub fn is_local(&self) -> bool {
        matches!(self, Self::Unreadable { .. } | Self::Truncated(_) | Self::NoMessage(_) | Self::Journal(_))
    }
}

/// A file, and where its messages go.
#[derive(Debug, Clone)]
pub struct Order {
    pub file: PathBuf,
    pub group: BrokerName,
    /// Sends ordered messages too. The journal remembers this.
    pub with_ordered: bool,
}

/// Sends the messages of a file that are not settled, and tries the kept ones again. It blocks its thread for the disk.
///
/// # Errors
/// The attempt stopped. The journal has what was sent and the cause, and the next attempt continues there.
pub async fn attempt(order: &Order, master: &Broker) -> Result<Progress, ResendError> {
    let unreadable = ResendError::unreadable(&order.file);
    let lock = untrusted::file(&order.file).map_err(&unreadable)?;
    lock.try_lock().map_err(|error| match error {
        TryLockError::WouldBlock => ResendError::Locked,
        TryLockError::Error(error) => unreadable(error),
    })?;
    let before = Journal::read(&order.file)?;
    let mut sender = Sender { order, master, journal: before.clone() };
    sender.journal.modified = journal::modified(&lock.metadata().map_err(&unreadable)?);
    sender.journal.with_ordered |= order.with_ordered;
    sender.journal.progress = Progress { sent: before.progress.sent, ..Progress::default() };
    let ended = sender.send_all().await;
    let mut journal = sender.journal;
    match &ended {
        Ok(()) => {
            let nothing_new = before.progress.done_at.filter(|_| journal.progress.sent == before.progress.sent);
            journal.progress.done_at = nothing_new.or(Some(clock::now()));
        }
        Err(error) => journal.progress.waits = Some(Text::of(&chain(error)).into()),
    }
    journal.write(&order.file)?;
    // A child process that is being started shares the lock until its exec, unless it is released here.
    let _ = lock.unlock();
    ended.map(|()| journal.progress)
}

struct Sender<'s> {
    order: &'s Order,
    master: &'s Broker,
    journal: Journal,
}

impl Sender<'_> {
    async fn send_all(&mut self) -> Result<(), ResendError> {
        let Order { file, group, .. } = self.order;
        let destination = master::destination(self.master, group).await?;
        let batch = BATCH.max(self.journal.take_in(&mut Reader::open(file)?)? / 1000);
        // Send nothing that could not be recorded.
        self.journal.write(file)?;
        let (mut recorded, mut since) = (self.journal.progress.sent, Instant::now());
        let (mut reader, mut window) = (Reader::open(file)?, Vec::new());
        loop {
            self.read_ahead(&mut reader, &destination, &mut window)?;
            let mut queues = BTreeSet::new();
            let round: Vec<_> = window.extract_if(.., |(_, to)| queues.insert((to.topic.clone(), to.queue))).collect();
            if round.is_empty() {
                return Ok(());
            }
            if self.journal.progress.sent - recorded + round.len() as u64 > batch || since.elapsed() >= BATCH_TIME {
                self.journal.write(file)?;
                master::unfenced(self.master, group).await?;
                (recorded, since) = (self.journal.progress.sent, Instant::now());
            }
            self.send_round(round).await?;
        }
    }

    /// Fills the window with the next messages to send, and notes what becomes of the records between them.
    fn read_ahead(
        &mut self,
        reader: &mut Reader,
        destination: &Destination,
        window: &mut Vec<(Entry, Resend)>,
    ) -> Result<(), ResendError> {
        while window.len() < WINDOW
            && window.iter().map(|(entry, _)| entry.bytes.len()).sum::<usize>() < WINDOW_BYTES
            && let Some(entry) = reader.read()?
        {
            if self.journal.settled.contains(entry.number) {
                continue;
            }
            match fate(&entry.record(), destination, self.journal.with_ordered, clock::now()) {
                Fate::Send(resend) => window.push((entry, resend)),
                Fate::Keep(obstacle) => self.journal.progress.keep(obstacle, entry.record().real_topic()),
                Fate::Skip => self.journal.settled.insert(entry.number),
            }
        }
        Ok(())
    }

    /// Sends messages at the same time. It notes every answer before it returns the first error.
    async fn send_round(&mut self, round: Vec<(Entry, Resend)>) -> Result<(), ResendError> {
        let sends =
            round.iter().map(|(entry, to)| send(self.master, OutgoingMessage::again(&entry.message, to.clone())));
        let mut ended = Ok(());
        for ((entry, _), answer) in round.iter().zip(join_all(sends).await) {
            match answer {
                Ok(None) => {
                    self.journal.progress.sent += 1;
                    self.journal.settled.insert(entry.number);
                }
                Ok(Some(obstacle)) => self.journal.progress.keep(obstacle, entry.record().real_topic()),
                Err(error) => ended = ended.and(Err(error)),
            }
        }
        ended
    }
}

/// Sends a message. Returns why it is kept, if it is.
pub(super) async fn send(master: &Broker, message: OutgoingMessage) -> Result<Option<Obstacle>, ResendError> {
    match master.send(message).await {
        Ok(outcome) if outcome.status == SendStatus::SendOk => Ok(None),
        Ok(outcome) => Err(ResendError::Unacknowledged(outcome.status)),
        Err(RemotingError::Unsendable { .. }) => Ok(Some(Obstacle::Refused)),
        Err(error) if error.response_code().is_some_and(|it| FOR_GOOD.contains(&it)) => Ok(Some(Obstacle::Refused)),
        Err(error) => Err(error.into()),
    }
}
