//! Shows the loop the processes that others have started, and hands them over in both directions.
//! `rocketmq_agent_domain::operations::adoption` decides.

mod bars;
mod docker;
mod estate;
mod jdk;
mod process;
pub mod record;
mod starter;
mod steps;
pub mod survey;

pub use process::resident;

use crate::{
    config::settings::Settings,
    converge::fencing::fences,
    host::hands,
    replicas::admission::Admission,
    supervise::{
        Supervisor, embedded::UNKNOWN_FINGERPRINT, occupant_of, process::Identity, systemd::mounts, was_started,
    },
};
use anyhow::Context;
use record::{Host, Record};
use rocketmq_agent_domain::{
    desired::{Desired, Instance, launch::Launch, unit},
    health::report::{HostReport, InstanceReport},
    observed::process::ProcessState,
    operations::{
        adoption::{
            Bar, BarKind, Starter, as_foreign,
            transfer::{Action, Facts, Stage, step},
        },
        finding::{AWAITS_OPERATOR, HANDOVER_FAILED},
    },
    register::document::intent::Course,
    vocabulary::{Fact, InstanceName, LocalNames, Role},
};
use std::{collections::BTreeMap, path::PathBuf};
use steps::Steps;
use tracing::info;

/// Who runs the instances of this host.
#[derive(Debug)]
pub struct Adoptions {
    state_dir: PathBuf,
    names: LocalNames,
    course: Option<Course>,
    /// What the present pass has found.
    seats: BTreeMap<InstanceName, Seat>,
}

#[derive(Debug)]
struct Seat {
    record: Option<Record>,
    stranger: Option<Identity>,
    own: ProcessState,
    /// This agent has sent the predecessor its signal.
    is_signalled: bool,
    /// It is a proxy that the operator ran inside a broker. It has that broker's record, and no steps of its own.
    is_passenger: bool,
}

impl Seat {
    fn stage(&self) -> Option<Stage> {
        self.record.as_ref().map(|it| it.stage)
    }
}

impl Adoptions {
    pub fn new(settings: &Settings) -> Self {
        Self {
            state_dir: settings.state_dir.clone(),
            names: settings.names.clone(),
            course: None,
            seats: BTreeMap::new(),
        }
    }

    /// Puts a stranger's process in the place of the supervisor's. `is_expected`: the file is one for an adoption.
    pub fn observe(
        &mut self,
        (desired, launch): (&Desired, &Launch),
        course: Option<Course>,
        is_expected: bool,
        seen: &mut Fact<ProcessState>,
    ) {
        let (name, before) = (&launch.instance, self.seats.remove(&launch.instance));
        self.course = course;
        let Some(own) = seen.known().cloned() else { return };
        let is_passenger = launch.role == Role::Proxy;
        let read = || Record::read(&self.state_dir, name).map(|it| it.map(|record| (name, record)));
        let (owner, record) = match if is_passenger { self.carrier(desired) } else { read() } {
            Ok(found) => found.map_or((name, None), |(owner, record)| (owner, Some(record))),
            Err(error) => return *seen = Fact::Unknown(text!("{error:#}", "{error:#}")),
        };
        let is_free = match &own {
            ProcessState::Running { fingerprint, .. } => fingerprint == UNKNOWN_FINGERPRINT,
            state => matches!(state, ProcessState::Stopped { .. }),
        };
        let looks = match record.as_ref().map(|it| it.stage) {
            Some(Stage::Loan | Stage::Operator) => true,
            None => is_free && (hands::are_off() || is_expected && !was_started(launch)),
            Some(stage) => is_free && hands::are_off() && stage == Stage::Agent,
        };
        let is_signalled = before.as_ref().is_some_and(|it| it.is_signalled && it.stage() == Some(Stage::Arrival));
        let known = before.and_then(|it| it.stranger).filter(process::lives);
        let stranger = looks.then(|| known.or_else(|| process::find(launch))).flatten();
        *seen = Fact::Known(match (&stranger, record.as_ref().map(|it| (it.stage, it))) {
            (Some(it), _) => {
                let (started_at, fingerprint) = (it.started_at().unwrap_or_default(), launch.fingerprint.clone());
                ProcessState::Running { pid: it.pid, started_at, fingerprint }
            }
            (_, Some((Stage::Loan | Stage::Operator, it))) => {
                ProcessState::held(None, AWAITS_OPERATOR.with(&[("command", &it.command(&self.state_dir, owner))]))
            }
            (_, Some((Stage::Arrival | Stage::Departure, it))) => ProcessState::Stopping { pid: it.identity.pid },
            _ => own.clone(),
        });
        self.seats.insert(name.clone(), Seat { record, stranger, own, is_signalled, is_passenger });
    }

    /// Returns the broker that had a proxy inside, and its record.
    fn carrier<'d>(&self, desired: &'d Desired) -> anyhow::Result<Option<(&'d InstanceName, Record)>> {
        Ok(Host::read(&self.state_dir, desired)?.records.into_iter().find(|(_, it)| it.process.proxy.is_some()))
    }

    /// Returns the proxy that goes with a broker.
    fn passenger(&self, of: &Seat) -> Option<(&InstanceName, &Seat)> {
        of.record.as_ref()?.process.proxy?;
        self.seats.iter().find(|(_, it)| it.is_passenger)
    }

    /// Returns whether somebody else runs an instance, or its files are changing hands.
    pub fn is_foreign(&self, name: &InstanceName) -> bool {
        let is_own =
            |it: &Seat| it.stranger.is_none() && matches!(it.stage(), None | Some(Stage::Trial | Stage::Agent));
        !self.seats.get(name).is_none_or(is_own)
    }

    /// Returns whether the next restart of an instance is its transfer. A NameServer is adopted after the brokers of its host:
    /// their old units may require its unit, and their containers may know it only by its container's name.
    pub fn is_due(&self, name: &InstanceName) -> bool {
        let record = self.seats.get(name).filter(|it| !it.is_passenger).and_then(|it| it.record.as_ref());
        let is_left = |(other, it): (&InstanceName, &Seat)| {
            other != name
                && !it.is_passenger
                && (it.stranger.is_some() || it.stage().is_some_and(|it| it != Stage::Agent))
        };
        record.zip(self.course).is_some_and(|(it, course)| match course.is_adoption {
            true if *name == InstanceName::namesrv() && self.seats.iter().any(is_left) => false,
            true => it.stage == Stage::Loan && it.course == self.course && it.failure.is_none(),
            false => it.stage == Stage::Agent,
        })
    }

    pub fn tell(&self, report: &mut InstanceReport) {
        let name = report.instance.clone();
        if self.is_foreign(&name) {
            as_foreign(report);
        }
        report.restart_pending =
            report.restart_pending && !report.foreign || report.pid.is_some() && self.is_due(&name);
        let seat = self.seats.get(&name).filter(|it| !it.is_passenger);
        let Some(record) = seat.and_then(|it| it.record.as_ref()) else { return };
        let is_news =
            self.course.is_none_or(|it| record.course == Some(it)) && record.course.is_some_and(|it| it.is_adoption);
        if let Some(why) = record.failure.as_ref().filter(|_| is_news && record.stage == Stage::Loan) {
            let command = record.command(&self.state_dir, &name);
            let command = (report.pid.is_none() && record.process.starter == Starter::Script).then_some(&command as _);
            report.warnings.push(HANDOVER_FAILED.with_known(&[("why", Some(why)), ("command", command)]));
        }
    }

    /// Begins the transfer of an instance whose turn it is, if it is still possible.
    ///
    /// # Errors
    /// Here and below: the step has failed, and the next pass tries again.
    pub async fn begin(&self, desired: &Desired, instance: &Instance) -> anyhow::Result<()> {
        let name = &instance.launch.instance;
        let record = match self.seats.get(name).and_then(|it| it.stranger.clone()) {
            Some(stranger) => {
                let record = self.record(stranger, desired, instance).await?;
                Record { stage: if record.failure.is_some() { Stage::Loan } else { Stage::Arrival }, ..record }
            }
            None => {
                let record = survey::way_back(&self.state_dir, instance)?;
                Record { stage: Stage::Departure, conf: estate::conf(&record.process), ..record }
            }
        };
        record.write(&self.state_dir, name)
    }

    /// Looks at a stranger anew. During a loan its file may have a fence, so the earlier copy stays.
    async fn record(&self, stranger: Identity, desired: &Desired, instance: &Instance) -> anyhow::Result<Record> {
        let mut host = Host::read(&self.state_dir, desired)?;
        let mut record = Record { course: self.course, ..Record::of(stranger, instance, &host).await? };
        let before = host.records.remove(&instance.launch.instance);
        if let Some(it) = before.filter(|it| it.stage == Stage::Loan && it.process.conf() == record.process.conf()) {
            // RocketMQ deletes its file for a moment when it notes a fence.
            if it.identity == record.identity && it.course == self.course {
                record.process.bars = it.process.bars.clone();
            }
            // The same path may lead to another file by now, and root must not write the copy there.
            // A record without a bar, as all of format 4 are, names no file. Its copy goes only where the account can write.
            let is_its_file = |now: &Bar| match it.process.bar(BarKind::Conf) {
                Some(before) => before == now,
                None => estate::may_write(&record.process, &now.path),
            };
            if record.process.bar(BarKind::Conf).is_none_or(is_its_file) {
                record.conf = it.conf;
            }
            if it.course == self.course && record.process.can_come_back() && !it.process.can_come_back() {
                let why = text!("the files that start it can no longer be set aside", "启动它的文件已经无法移开");
                record.failure = record.failure.or(Some(why)).filter(|_| self.course.is_some_and(|it| it.is_adoption));
            }
        }
        Ok(record)
    }

    /// Takes the next step of one instance. Returns whether one was due.
    pub async fn advance(
        &mut self,
        (desired, report): (&Desired, &HostReport),
        supervisor: &impl Supervisor,
        admission: &Admission,
    ) -> anyhow::Result<bool> {
        let due = report.instances.iter().find_map(|seen| {
            let (instance, seat) = desired.instance(&seen.instance).zip(self.seats.get(&seen.instance))?;
            if seat.is_passenger {
                return None;
            }
            // The old broker needs the proxy's ports too.
            let is_leaving = seat.stage() == Some(Stage::Departure);
            let passenger = self.passenger(seat).map(|(_, it)| &it.own).filter(|_| is_leaving);
            let facts = Facts {
                stage: seat.stage(),
                course: self.course,
                recorded_in: seat.record.as_ref().and_then(|it| it.course),
                has_stranger: seat.stranger.is_some(),
                has_predecessor: seat.record.as_ref().is_some_and(|it| process::lives(&it.identity)),
                own: passenger.filter(|it| !matches!(it, ProcessState::Stopped { .. })).unwrap_or(&seat.own),
                answers: seen.answers,
                is_busy: seen.rollout.is_some() || seen.foreign && fences::is_noted(&instance.launch),
            };
            Some((instance, seen, step(&facts)?))
        });
        let Some((instance, seen, action)) = due else { return Ok(false) };
        let name = &seen.instance;
        let steps = Steps { launch: &instance.launch, unit: unit::name(&self.names, name)?, supervisor, admission };
        let next = self.perform(action, (desired, instance), seen, &steps).await.with_context(|| name.to_string())?;
        let Some(next) = next else { return Ok(true) };
        next.write(&self.state_dir, name)?;
        info!(instance = %name, "{name}: its transfer is at the stage {:?}", next.stage);
        // After the record, because the supervisor would take a unit with its own name for the agent's process.
        // Another starter may have been first.
        if action == Action::GiveBack && occupant_of(&instance.launch)?.is_none() {
            steps::start(&next.process).await?;
        }
        let is_back = |it: &Seat| it.stage() == Some(Stage::Operator) || it.is_passenger && it.record.is_some();
        let is_returned = |it: &InstanceName| it == name || self.seats.get(it).is_some_and(is_back);
        if action == Action::Settle && desired.instances.iter().all(|it| is_returned(&it.launch.instance)) {
            hands::switch(Some("it runs no instance here"))?;
            for instance in &desired.instances {
                mounts::unbind(&instance.launch).await?;
            }
        }
        Ok(true)
    }

    /// Returns the next record; `None` while a process stops.
    async fn perform(
        &mut self,
        action: Action,
        (desired, instance): (&Desired, &Instance),
        seen: &InstanceReport,
        steps: &Steps<'_, impl Supervisor>,
    ) -> anyhow::Result<Option<Record>> {
        let passenger = self.seats.get(&seen.instance).and_then(|it| Some(self.passenger(it)?.0.clone()));
        let Some(seat) = self.seats.get_mut(&seen.instance) else { return Ok(None) };
        if let (Action::Record, Some(stranger)) = (action, seat.stranger.clone()) {
            return self.record(stranger, desired, instance).await.map(Some);
        }
        let Some(record) = seat.record.clone() else { return Ok(None) };
        let others = || Host::read(&self.state_dir, desired).map(|host| host.barred_beside(&seen.instance));
        let (stage, failure) = match action {
            Action::StopPredecessor if !seat.is_signalled => match steps.stop_predecessor(&record).await {
                Ok(()) => {
                    seat.is_signalled = true;
                    return Ok(None);
                }
                // It still runs, and must not stay drained.
                Err(error) => {
                    steps.unbar(&record.process, &others()?).await?;
                    (Stage::Loan, Some(text!("{error:#}", "{error:#}")))
                }
            },
            Action::Record | Action::StopPredecessor => return Ok(None),
            Action::StopOwn => {
                for name in passenger.iter().chain([&seen.instance]) {
                    steps.supervisor.stop(name).await?;
                }
                return Ok(None);
            }
            Action::TakeOver => match steps.take_over(&record).await {
                Ok(()) => (Stage::Trial, None),
                Err(error) => (Stage::Departure, Some(text!("{error:#}", "{error:#}"))),
            },
            Action::Confirm => (Stage::Agent, None),
            Action::GiveUp => {
                (Stage::Departure, Some(seen.reasons.first().map(|it| it.what.clone().into()).unwrap_or_default()))
            }
            Action::Leave => (Stage::Departure, None),
            Action::GiveBack => {
                if let Some(name) = &passenger {
                    steps.supervisor.forget(name).await?;
                }
                steps.give_back(&record, &others()?).await?;
                (Stage::Loan, record.failure.clone())
            }
            Action::Settle => {
                record.conf.iter().for_each(|text| estate::restore(&record.process, text));
                (Stage::Operator, None)
            }
        };
        Ok(Some(Record { stage, failure, ..record }))
    }
}
