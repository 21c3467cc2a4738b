//! Answers the questions of a start.

use super::{broker_log::BrokerLog, channel::NoAnswer, seeker::Seeker};
use crate::{
    cluster::sync::{self, LinkError, ledger::Ledger},
    host::{clock, presence, quarantine::Quarantine},
    store::{
        branches,
        commit_log::{Source, boundary, compare, departure, fork, lost_branch},
        elected, mark, offsets, rewind, state,
    },
    supervise,
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    admission::{
        finding::NOT_COMPARED,
        seat::{Seat, seat},
        start::{Answer, Notes, Question},
    },
    vocabulary::{HostName, Role},
};
use std::{sync::Arc, time::Duration};
use tokio::time::timeout;

/// The time limit of [`Question::Glance`].
const GLANCE: Duration = Duration::from_secs(3);

impl Seeker<'_> {
    pub(super) async fn answer(&mut self, question: Question) -> anyhow::Result<Answer> {
        Ok(match question {
            Question::Clock => Answer::Clock((self.admission.began.elapsed(), clock::now())),
            Question::Notes => Answer::Notes(Box::new(self.notes()?)),
            Question::Log => Answer::Extent(self.log.extent().await?),
            Question::HasMessages => {
                Answer::Flag(state::log_in(&self.store.commit_log, self.admission.account).known()?.is_some())
            }
            Question::IsOccupied => Answer::Flag(supervise::occupant_of(self.launch)?.is_some()),
            Question::Lock => {
                self.lock = supervise::lock(self.launch)?;
                Answer::Flag(self.lock.is_some())
            }
            Question::MissingAddress => {
                let (state_dir, topology) = (&self.admission.settings.state_dir, &self.inventory.cluster.topology);
                let own = Quarantine::of_host(state_dir, topology, self.facts.host).ok_or(LinkError::NoAddress)?;
                Answer::Obstacle(sync::identity::check(&own, self.book.as_ref()).await)
            }
            Question::Seat => Answer::Seat(self.seat().await?),
            Question::Room(bytes) => Answer::Obstacle(self.lacks_room(bytes)),
            Question::Extent(host) => Answer::Extent(self.log_on(&host)?.extent().await?),
            Question::Glance(host) => Answer::Extent(
                timeout(GLANCE, self.log_on(&host)?.extent()).await.unwrap_or(Err(LinkError::Silent(GLANCE)))?,
            ),
            Question::Report(host) => {
                Answer::Report(self.channel(&host)?.report(self.name()).await.map_err(NoAnswer)?.map(Box::new))
            }
            Question::Broker(host) => Answer::Broker(self.channel(&host)?.view(self.facts.instance).await?),
            Question::Tails { peer, range, enough } => {
                Answer::Tails(compare(&self.pair(&peer)?, range, enough).await?.difference())
            }
            Question::UnequalFile(host, range) => Answer::Offset(self.unequal_file(&host, range).await?),
            Question::Fork { peer, forks, master, slave } => {
                Answer::Offset(fork(&self.pair(&peer)?, &forks, &master, &slave).await?)
            }
            Question::ForkOfBroker { host, forks, own, end } => {
                Answer::Offset(departure(&self.log, &self.broker_log(&host)?, &forks, &own, end).await?)
            }
            Question::BrokerHas(host, range) => {
                let last = self.log.with(move |files| boundary(files, range.start)).await?..range.end;
                Answer::Flag(self.log.bytes(last.clone()).await? == self.broker_log(&host)?.bytes(last).await?)
            }
            Question::Branch(host, range, time) => {
                Answer::Branch(lost_branch(&self.log, self.log_on(&host)?, range, time).await?)
            }
            Question::FirstAfter(time) => Answer::Offset(self.log.first_after(time).await?),
            Question::Group => Answer::Group(self.group().await?),
            Question::Epochs(host) => Answer::Epochs(self.channel(&host)?.broker.epochs().await?.0),
        })
    }

    pub(super) fn broker_log(&self, host: &HostName) -> Result<BrokerLog, LinkError> {
        Ok(BrokerLog::new(self.channel(host)?.broker.clone()))
    }

    fn notes(&self) -> anyhow::Result<Notes> {
        let (admission, name) = (self.admission, self.name());
        let (is_unclean, has_epochs, ran_until) = self.in_store(|store| {
            (presence::known(&store.abort()), elected::has_epochs(&store.root), offsets::last_saved(&store.root))
        })?;
        let (id, epochs, noted_epoch) = if self.launch.role == Role::Member {
            let (id, epochs) = self.in_store(|store| (elected::id(&store.root), elected::epochs(&store.root)))?;
            (id?, epochs?, rewind::epoch(&self.launch.directory).read().evidence())
        } else {
            Default::default()
        };
        // A note that cannot be read rules out a start on silence. The grant after a comparison replaces it.
        let lacks = admission.lacks(name).unwrap_or_else(|error| {
            Some(NOT_COMPARED.with(&[("host", &text!("the other host", "另一台主机")), ("why", &format!("{error:#}"))]))
        });
        let is_unclean = is_unclean?;
        Ok(Notes {
            is_unclean,
            ran_until,
            reached: if self.launch.role == Role::Slave { 0 } else { admission.least_end(name, is_unclean)? },
            in_sync_end: mark::in_sync_end(self.launch),
            lacks,
            branches: branches::of(self.launch)?,
            keeps_place: admission.keeps_place(name),
            cut: admission.cut_of(name),
            is_to_resync: admission.is_to_resync(name),
            is_resyncing: admission.is_resyncing(name),
            gives_up_from: admission.gives_up_from(name),
            id,
            has_epochs: has_epochs?,
            epochs,
            noted_epoch,
        })
    }

    /// Asks all config hosts at once what they hold. Without a secret or a document there is nobody to ask.
    async fn seat(&self) -> anyhow::Result<Seat> {
        let (Some(own), Some(book)) = (Ledger::newest(&self.admission.settings.state_dir)?, &self.book) else {
            return Ok(Seat::Kept);
        };
        book.hold(own.document());
        let (host, policy) = (self.facts.host, self.inventory.cluster.topology.admission);
        let held = |other: HostName| async move { (other.clone(), sync::held_by(other, Arc::clone(book)).await.ok()) };
        let mut others = own.document().config_hosts().clone();
        others.remove(host);
        let heard = join_all(others.into_iter().map(held)).await.into_iter().collect();
        Ok(seat(&own, self.facts.placement, &heard, host, self.name(), policy))
    }
}
