//! Collects the facts for `rocketmq_agent_domain::health::fence`, and puts the fences into broker.conf. The task
//! [`super::broker`] puts them into running brokers. Two notes in a master's folder outlive the agent: that the agent
//! took its permission, and that it was promoted and has taken no sends since.

use crate::{
    converge::metadata::new_masters,
    host::{
        clock,
        files::{self, FileError},
        presence,
    },
    store::{
        disk_gate,
        mark::{self, promotion},
        rewind,
    },
};
use rocketmq_agent_domain::{
    admission::finding::PROMOTED,
    desired::{Desired, Instance, RenderedFile, launch::Launch, send_fence},
    health::{
        fence::{self, Facts, Fences, Process, SETTLES},
        finding::PROMOTED_ALONE,
        permission::FenceNote,
        report::InstanceReport,
        turn::Hold,
    },
    language::Text,
    observed::process::ProcessState,
    rocketmq::{online::PERMISSION, properties},
    rollout::Turns,
    runtime::Fencing,
    vocabulary::{Fact, InstanceName, Role, Timestamp},
};
use std::{borrow::Cow, collections::BTreeMap, fs, path::PathBuf};
use tracing::warn;

/// What the turns of a roll-out ask for.
pub type Holds = BTreeMap<InstanceName, Hold>;

/// The fences of the brokers that answer.
pub type Running = BTreeMap<InstanceName, BrokerFences>;

/// The fences of one process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BrokerFences {
    pub pid: u32,
    /// When this agent first heard it.
    pub answered_at: Timestamp,
    pub fencing: Fencing,
}

/// Returns the facts for a broker's fences. `refuses` says whether it refuses sends now.
pub(in crate::converge) fn facts(
    desired: &Desired,
    instance: &Instance,
    holds: &Holds,
    refuses: impl FnOnce() -> bool,
) -> Facts {
    let launch = &instance.launch;
    let is_promoted = promotion(launch).presence().may_be_present() || mark::settles_until(instance).is_some();
    Facts {
        hold: holds.get(&launch.instance).copied(),
        is_host_drained: desired.drained.is_some(),
        reboot: desired.reboot,
        is_new: new_masters::is_fenced(instance),
        is_disk_full: send_fence::is_due(instance, disk_gate::used(instance), refuses),
        is_promoted,
        is_seamless: is_promoted && mark::is_seamless(launch),
        is_unverified: rewind::is_pending(launch),
    }
}

/// Returns the fences for a broker's file.
pub(in crate::converge) fn for_file(desired: &Desired, instance: &Instance, holds: &Holds, process: Process) -> Fences {
    let refuses = || conf(instance).is_none_or(|it| send_fence::says_so(&it));
    fence::reasons(instance, facts(desired, instance, holds, refuses).for_file(), process.for_file())
}

fn conf(instance: &Instance) -> Option<BTreeMap<String, String>> {
    Some(properties::parse(&files::read(&send_fence::conf(instance)).ok()?.unwrap_or_default()))
}

/// The fences of this host's brokers in one pass of the loop.
#[derive(Debug, Default)]
pub struct HostFences(BTreeMap<InstanceName, OfBroker>);

#[derive(Debug)]
struct OfBroker {
    for_file: Fences,
    /// Its file may take the permission. A running process goes first, because a person may have taken its permission.
    is_read_only: bool,
    running: Option<BrokerFences>,
}

impl HostFences {
    pub fn new(
        desired: &Desired,
        processes: &BTreeMap<InstanceName, Fact<ProcessState>>,
        holds: &Holds,
        running: &Running,
    ) -> Self {
        let brokers = desired.instances.iter().filter(|it| it.broker.is_some()).map(|instance| {
            let name = &instance.launch.instance;
            let (pid, may_answer) = match processes.get(name) {
                Some(Fact::Known(ProcessState::Running { pid, .. })) => (Some(*pid), true),
                Some(Fact::Known(_)) => (None, false),
                Some(Fact::Unknown(_)) | None => (None, true),
            };
            let running = running.get(name).filter(|it| Some(it.pid) == pid).cloned();
            let for_file =
                for_file(desired, instance, holds, running.as_ref().map(|it| it.fencing.process).unwrap_or_default());
            let is_read_only = !for_file.is_empty()
                && instance.launch.role != Role::Slave
                && (!may_answer || taken(&instance.launch).is_some());
            (name.clone(), OfBroker { for_file, is_read_only, running })
        });
        Self(brokers.collect())
    }

    /// Returns what the host should have, with the fences in the brokers' files.
    pub fn render<'d>(&self, desired: &'d Desired) -> Cow<'d, Desired> {
        let names = |wanted: fn(&OfBroker) -> bool| {
            self.0.iter().filter(|(_, broker)| wanted(broker)).map(|(name, _)| name.clone()).collect()
        };
        let refusing = send_fence::fenced(desired, &names(|broker| fence::refuses(&broker.for_file)));
        send_fence::read_only(refusing, &names(|broker| broker.is_read_only))
    }

    /// Adds the fences of an instance to its report.
    pub fn tell(&self, instance: &Instance, report: &mut InstanceReport) {
        let Some(OfBroker { for_file, running, .. }) = self.0.get(&instance.launch.instance) else { return };
        let mut shown = running.as_ref().map(|it| it.fencing.shown.clone()).unwrap_or_default();
        shown.fences.extend(for_file);
        let promoted = || {
            let until = running.as_ref().map(|it| it.answered_at + SETTLES).or_else(|| mark::settles_until(instance));
            match until.filter(|until| clock::now() < *until && !mark::is_seamless(&instance.launch)) {
                Some(until) => PROMOTED.with(&[("time", &clock::in_words(until))]),
                None => PROMOTED_ALONE.with(&[]),
            }
        };
        fence::tell(instance, &shown, promoted, report);
    }
}

/// Notes the masters that were promoted just now. Their fence then outlasts a long recovery.
pub fn note_promotions(desired: &Desired) {
    let promoted = desired.instances.iter().filter(|it| mark::settles_until(it).is_some());
    for launch in promoted.map(|it| &it.launch).filter(|it| !promotion(it).presence().is_present()) {
        if let Err(error) = promotion(launch).write(&()) {
            warn!(instance = %launch.instance, "{}: {:#}", launch.instance, anyhow::Error::from(error));
        }
    }
}

/// Forgets a promotion whose fence has ended.
pub(in crate::converge) fn end_promotion(instance: &Instance) {
    let note = promotion(&instance.launch);
    if note.presence().is_present() && mark::settles_until(instance).is_none() {
        // If this fails, the next round tries again.
        let _ = note.remove();
    }
}

/// Earlier agents know this note, but only whether it exists.
fn taken_path(launch: &Launch) -> PathBuf {
    launch.directory.join("drained")
}

/// Returns the note that the agent fences a master, if there is one.
pub(in crate::converge) fn taken(launch: &Launch) -> Option<FenceNote> {
    let text = files::read(&taken_path(launch)).ok()??;
    Some(serde_json::from_slice(&text).unwrap_or_default())
}

pub fn is_noted(launch: &Launch) -> bool {
    presence::of(&taken_path(launch)).may_be_present()
}

/// Names the fences that would stay without the agent, and how a person lifts each.
pub fn leftovers(desired: &Desired) -> Vec<Text> {
    let mut all = Vec::new();
    for instance in desired.instances.iter().filter(|it| it.broker.is_some()) {
        let (name, address, file) = (&instance.launch.instance, instance.address, send_fence::conf(instance));
        let refuses = conf(instance).is_some_and(|it| send_fence::says_so(&it));
        let keys = [(is_noted(&instance.launch), PERMISSION, 6), (refuses, send_fence::KEY.name(), 0)];
        all.extend(keys.iter().filter(|it| it.0).map(|(_, key, value)| {
            text!(
                "{name} stays fenced. To lift that, delete {key} from {}, and run `mqadmin updateBrokerConfig -b {address} -k {key} -v {value}`",
                "{name} 仍被禁写。要解除，请从 {} 中删除 {key}，并运行 `mqadmin updateBrokerConfig -b {address} -k {key} -v {value}`",
                file.display()
            )
        }));
    }
    all
}

/// Writes that note. The usual one is empty, so that it fits on a full disk.
pub(in crate::converge) fn note_taken(launch: &Launch, note: &FenceNote) -> Result<(), FileError> {
    let text = serde_json::to_vec(note).ok().filter(|_| *note != FenceNote::default()).unwrap_or_default();
    files::write_file(&taken_path(launch), &text, 0o640, None)
}

/// Writes the usual note, unless there is one.
fn claim(launch: &Launch) -> Result<(), FileError> {
    if presence::known(&taken_path(launch))? { Ok(()) } else { note_taken(launch, &FenceNote::default()) }
}

/// Notes the fence of a turn that an earlier agent began without a note.
pub(in crate::converge) fn inherit(desired: &Desired, turns: &Turns) {
    if let Some(Err(error)) =
        turns.inherited.as_ref().and_then(|name| desired.instance(name)).map(|it| claim(&it.launch))
    {
        warn!("cannot take over the fence of a restart: {:#}", anyhow::Error::from(error));
    }
}

/// Notes the fence in a file that is about to be written. Without the note, a broker that starts from it stays read-only.
///
/// # Errors
/// The note cannot be written.
pub fn before_writing(desired: &Desired, file: &RenderedFile) -> Result<(), FileError> {
    match desired.instances.iter().find(|it| it.broker.is_some() && send_fence::conf(it) == file.path) {
        Some(instance) if send_fence::is_read_only(&properties::parse(file.text.as_bytes())) => claim(&instance.launch),
        _ => Ok(()),
    }
}

/// Deletes the note of a process that has its permission back, once its file has no fence either.
pub(in crate::converge) fn release(instance: &Instance) {
    if conf(instance).is_some_and(|conf| !send_fence::is_read_only(&conf)) {
        // If this fails, the next round tries again.
        let _ = fs::remove_file(taken_path(&instance.launch));
    }
}
