//! Shows the loop the processes that others have started, and hands them over in both directions.
//! `rocketmq_agent_domain::operations::adoption` decides.

mod estate;
mod process;
pub mod record;
mod starter;
mod steps;
pub mod survey;

use crate::{
    config::settings::Settings,
    converge::fencing::fences,
    host::hands,
    replicas::admission::Admission,
    supervise::{
        Supervisor,
        embedded::UNKNOWN_FINGERPRINT,
        process::Identity,
        systemd::{foreign, mounts},
        was_started,
    },
};
use anyhow::Context;
use record::Record;
use rocketmq_agent_domain::{
    desired::{Desired, Instance, launch::Launch, unit},
    health::report::{HostReport, InstanceReport},
    observed::process::ProcessState,
    operations::{
        adoption::{
            Starter, as_foreign,
            transfer::{Action, Facts, Stage, step},
        },
        finding::{AWAITS_OPERATOR, HANDOVER_FAILED},
    },
    register::document::intent::Course,
    vocabulary::{Fact, InstanceName, LocalNames},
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
        launch: &Launch,
        course: Option<Course>,
        is_expected: bool,
        seen: &mut Fact<ProcessState>,
    ) {
        let (name, before) = (&launch.instance, self.seats.remove(&launch.instance));
        self.course = course;
        let Some(own) = seen.known().cloned() else { return };
        let record = match Record::read(&self.state_dir, name) {
            Ok(record) => record,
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
                ProcessState::held(None, AWAITS_OPERATOR.with(&[("command", &it.command(&self.state_dir, name))]))
            }
            (_, Some((Stage::Arrival | Stage::Departure, it))) => ProcessState::Stopping { pid: it.identity.pid },
            _ => own.clone(),
        });
        self.seats.insert(name.clone(), Seat { record, stranger, own, is_signalled });
    }

    /// Returns whether somebody else runs an instance, or its files are changing hands.
    pub fn is_foreign(&self, name: &InstanceName) -> bool {
        let is_own =
            |it: &Seat| it.stranger.is_none() && matches!(it.stage(), None | Some(Stage::Trial | Stage::Agent));
        !self.seats.get(name).is_none_or(is_own)
    }

    /// Returns whether the next restart of an instance is its transfer.
    pub fn is_due(&self, name: &InstanceName) -> bool {
        let record = self.seats.get(name).and_then(|it| it.record.as_ref());
        record.zip(self.course).is_some_and(|(it, course)| match course.is_adoption {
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
        let Some(record) = self.seats.get(&name).and_then(|it| it.record.as_ref()) else { return };
        let is_news =
            self.course.is_none_or(|it| record.course == Some(it)) && record.course.is_some_and(|it| it.is_adoption);
        if let Some(why) = record.failure.as_ref().filter(|_| is_news && record.stage == Stage::Loan) {
            let command = record.command(&self.state_dir, &name);
            let command = report.pid.is_none().then_some(&command as _);
            report.warnings.push(HANDOVER_FAILED.with_known(&[("why", Some(why)), ("command", command)]));
        }
    }

    /// Begins the transfer of an instance whose turn it is, if it is still possible.
    ///
    /// # Errors
    /// Here and below: the step has failed, and the next pass tries again.
    pub async fn begin(&self, instance: &Instance) -> anyhow::Result<()> {
        let name = &instance.launch.instance;
        let record = match self.seats.get(name).and_then(|it| it.stranger.clone()) {
            Some(stranger) => {
                let record = self.record(stranger, instance).await?;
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
    async fn record(&self, stranger: Identity, instance: &Instance) -> anyhow::Result<Record> {
        let mut record = Record::of(stranger, instance, self.course).await?;
        let before = Record::read(&self.state_dir, &instance.launch.instance)?;
        if let Some(it) = before.filter(|it| it.stage == Stage::Loan && it.process.conf() == record.process.conf()) {
            record.conf = it.conf;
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
            let facts = Facts {
                stage: seat.stage(),
                course: self.course,
                recorded_in: seat.record.as_ref().and_then(|it| it.course),
                has_stranger: seat.stranger.is_some(),
                has_predecessor: seat.record.as_ref().is_some_and(|it| process::lives(&it.identity)),
                own: &seat.own,
                answers: seen.answers,
                is_busy: seen.rollout.is_some() || seen.foreign && fences::is_noted(&instance.launch),
            };
            Some((instance, seen, step(&facts)?))
        });
        let Some((instance, seen, action)) = due else { return Ok(false) };
        let name = &seen.instance;
        let steps = Steps { launch: &instance.launch, unit: unit::name(&self.names, name)?, supervisor, admission };
        let next = self.perform(action, instance, seen, &steps).await.with_context(|| name.to_string())?;
        let Some(next) = next else { return Ok(true) };
        next.write(&self.state_dir, name)?;
        info!(instance = %name, "{name}: its transfer is at the stage {:?}", next.stage);
        // After the record, because the supervisor would take a unit with its own name for the agent's process.
        if let (Action::GiveBack, Starter::Unit { name, is_enabled }) = (action, &next.process.starter) {
            foreign::start(name, *is_enabled).await?;
        }
        let is_returned =
            |it: &InstanceName| it == name || self.seats.get(it).and_then(Seat::stage) == Some(Stage::Operator);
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
        instance: &Instance,
        seen: &InstanceReport,
        steps: &Steps<'_, impl Supervisor>,
    ) -> anyhow::Result<Option<Record>> {
        let Some(seat) = self.seats.get_mut(&seen.instance) else { return Ok(None) };
        if let (Action::Record, Some(stranger)) = (action, seat.stranger.clone()) {
            return self.record(stranger, instance).await.map(Some);
        }
        let Some(record) = seat.record.clone() else { return Ok(None) };
        let (stage, failure) = match action {
            Action::StopPredecessor if !seat.is_signalled => {
                steps.stop_predecessor(&record).await?;
                seat.is_signalled = true;
                return Ok(None);
            }
            Action::Record | Action::StopPredecessor => return Ok(None),
            Action::StopOwn => return Ok(steps.supervisor.stop(&seen.instance).await.map(|()| None)?),
            Action::TakeOver => match steps.take_over(&record).await {
                Ok(()) => (Stage::Trial, None),
                Err(error) => (Stage::Departure, Some(text!("{error:#}", "{error:#}"))),
            },
            Action::Confirm => (Stage::Agent, None),
            Action::GiveUp => {
                (Stage::Departure, Some(seen.reasons.first().map(|it| it.what.clone().into()).unwrap_or_default()))
            }
            Action::Leave => (Stage::Departure, None),
            Action::GiveBack => steps.give_back(&record).await.map(|()| (Stage::Loan, record.failure.clone()))?,
            Action::Settle => {
                record.conf.iter().for_each(|text| estate::restore(&record.process, text));
                (Stage::Operator, None)
            }
        };
        Ok(Some(Record { stage, failure, ..record }))
    }
}
