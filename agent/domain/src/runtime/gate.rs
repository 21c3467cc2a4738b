//! Plans the fence of a running broker: `brokerPermission` and `startAcceptSendRequestTimeStamp`.

use super::{Action, Config, Facts};
use crate::{
    desired::send_fence,
    health::{
        cut_off::CutOff,
        fence::{self, Fence, Fences, Process, Shown},
        permission::{self, FenceNote},
    },
    rocketmq::online::{FENCED, PERMISSION},
    vocabulary::Role,
};
use std::time::Duration;

/// The time that load balancers get to leave a drained host. HAProxy's default is three checks, 2 s apart.
const BALANCERS_FIRST: Duration = Duration::from_secs(10);

/// How often a broker looks at its disk, unless it has another `cleanResourceInterval`. It refuses sends until it has seen the room.
const DISK_CHECK: Duration = Duration::from_secs(10);
/// That look also deletes up to ten files, 100 ms apart.
const DELETIONS: Duration = Duration::from_secs(2);

/// What a running process adds to the fences of its broker.conf and its report.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Fencing {
    pub process: Process,
    pub shown: Shown,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Gate {
    answered_at: Option<Duration>,
    drained_at: Option<Duration>,
    cut_off: CutOff,
    /// The broker may still count its disk as full.
    was_disk_full: bool,
    /// Since when that disk has had room.
    room_at: Option<Duration>,
    /// `None` leaves the process as it is.
    wanted: Option<Fences>,
    /// The reasons in its last report, or in the file that it starts from.
    shown: Fences,
}

impl Gate {
    pub fn observe_silence(&mut self, of_file: impl FnOnce() -> Fences) {
        if self.answered_at.is_none() {
            self.shown.extend(of_file());
        }
    }

    pub fn observe(&mut self, facts: &Facts<'_>) -> Option<Fencing> {
        let (refuses, is_slave) = (send_fence::says_so(facts.config), facts.instance.launch.role == Role::Slave);
        // The loop is about to stop a process of the other role. A former master must not get its clients back.
        let has_other_role = facts.config.get("brokerRole").is_some_and(|role| (role == "SLAVE") != is_slave);
        self.wanted = None;
        // Without the end of its log, nobody knows whether that has a gap.
        if has_other_role || refuses && facts.broker.runtime.known().is_none() {
            return None;
        }
        let answers_for = facts.now.saturating_sub(*self.answered_at.get_or_insert(facts.now));
        let is_cut_off =
            self.cut_off.look(facts.now, facts.expected, facts.broker, facts.is_in_minority) || facts.is_unheard;
        let process = Process::of(facts.expected, facts.broker, answers_for, is_cut_off);
        let of_host = fence::Facts { is_disk_full: self.is_disk_full(facts), ..facts.fences };
        let wanted = self.wanted.insert(fence::reasons(facts.instance, of_host, process));
        self.drained_at = wanted.contains(&Fence::HostDrain).then(|| self.drained_at.unwrap_or(facts.now));

        let has = permission::with_reads(facts.note, facts.pid, permission_in(facts.config));
        let unfenced = permission::wanted(false, facts.note, facts.pid, has);
        let is_lifting = wanted.is_empty() && unfenced != has;
        let still_refuses = refuses && !fence::refuses(wanted);
        self.shown.retain(|fence| is_lifting || still_refuses && fence.refuses());
        self.shown.extend(&*wanted);
        let shown = Shown { fences: self.shown.clone(), is_lifting, is_by_hand: !permission::writes(unfenced) };
        Some(Fencing { process, shown })
    }

    fn is_disk_full(&mut self, facts: &Facts<'_>) -> bool {
        let own = facts.config.get("cleanResourceInterval").and_then(|it| it.parse::<u32>().ok());
        let delay = own.map_or(DISK_CHECK, |it| Duration::from_millis(it.into())) + DELETIONS;
        self.room_at = (!facts.fences.is_disk_full).then(|| self.room_at.unwrap_or(facts.now));
        self.was_disk_full = self.room_at.is_none_or(|at| self.was_disk_full && facts.now < at + delay);
        self.was_disk_full
    }

    pub fn plan(&self, facts: &Facts<'_>, config: &Config, refuses_reads: bool) -> Vec<Action> {
        let Some(fences) = &self.wanted else { return Vec::new() };
        let is_fenced = !fences.is_empty() && facts.instance.launch.role != Role::Slave;
        let waits = fences.len() == 1 && self.drained_at.is_some_and(|since| facts.now < since + BALANCERS_FIRST);
        let has = permission_in(config);
        let readable = permission::with_reads(facts.note, facts.pid, has);
        let next = (is_fenced && !waits || refuses_reads).then(|| FenceNote::of(facts.note, facts.pid, readable));
        let wanted = permission::wanted(is_fenced, next.as_ref().or(facts.note), facts.pid, readable);
        let wanted = if refuses_reads { permission::without_reads(wanted) } else { wanted };
        let permission = (wanted != has && !waits).then(|| wanted.to_owned());
        // A value that somebody else has set stays.
        let refusal = match (config.get(send_fence::KEY.name()).map(String::as_str), fence::refuses(fences)) {
            (Some("0"), true) => Some(FENCED),
            (Some(FENCED), false) => Some("0"),
            _ => None,
        };
        // The note stays until the probe has seen the permission too. Its older answer would look like a person's work.
        let is_needed = is_fenced || refuses_reads;
        let is_over = !is_needed && facts.note.is_some() && wanted == has && permission_in(facts.config) == has;
        let actions = [
            (facts.fences.is_promoted && !fences.contains(&Fence::Promoted)).then_some(Action::EndPromotion),
            next.filter(|next| facts.note != Some(next)).map(Action::NoteFence),
            (refusal.is_some() || permission.is_some()).then_some(Action::SetFence { refusal, permission }),
            is_over.then_some(Action::ReleaseFence),
        ];
        actions.into_iter().flatten().collect()
    }
}

fn permission_in(config: &Config) -> &str {
    config.get(PERMISSION).map_or("6", String::as_str)
}
