//! The one writer of a running broker's fence: `brokerPermission` and `startAcceptSendRequestTimeStamp`.

use super::{
    Look,
    writer::{Config, Writer},
};
use crate::{
    converge::fences::{self, Fenced},
    host::clock,
    rocketmq::remoting::{Broker, OnlineConfig, OnlineKey, RemotingError},
};
use rocketmq_agent_domain::{
    desired::send_fence::{self, says_so},
    health::{
        cut_off::CutOff,
        fence::{self, Fence, Fences, Process, Shown},
        permission::{self, Taken},
    },
    rocketmq::online::{FENCED, PERMISSION},
    vocabulary::{InstanceName, Role, Timestamp},
};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};
use tokio::sync::{Mutex as Queue, OwnedMutexGuard};
use tracing::warn;

/// The time that load balancers get to leave a drained host. HAProxy's default is three checks, 2 s apart.
const BALANCERS_FIRST: Duration = Duration::from_secs(10);

/// Lets one caller at a time read and then set the permission of a broker.
#[derive(Debug, Clone, Default)]
pub struct Permissions(Arc<Mutex<BTreeMap<InstanceName, Arc<Queue<()>>>>>);

impl Permissions {
    async fn lock(&self, name: &InstanceName) -> OwnedMutexGuard<()> {
        let queue = Arc::clone(self.0.lock().unwrap_or_else(PoisonError::into_inner).entry(name.clone()).or_default());
        queue.lock_owned().await
    }

    /// Makes a broker register at once. It does so whenever its permission is set, even to the same value.
    pub(in crate::converge) async fn set_again(
        &self,
        broker: &Broker,
        name: &InstanceName,
    ) -> Result<(), RemotingError> {
        let _turn = self.lock(name).await;
        let mut same = OnlineConfig::default();
        match broker.config().await?.get(PERMISSION).map(|has| same.set(OnlineKey::BrokerPermission, has)) {
            Some(Ok(())) => broker.update_config(&same).await,
            _ => Ok(()),
        }
    }
}

/// What the task remembers about the fence of one process.
#[derive(Debug, Default)]
pub(super) struct Gate {
    /// When it first answered, by both clocks.
    answered: Option<(Duration, Timestamp)>,
    /// Since when its host has been drained.
    drained: Option<Duration>,
    cut_off: CutOff,
    wanted: Fences,
    /// The reasons in its last report, or in the file that it starts from.
    shown: Fences,
}

impl Gate {
    /// Takes in the fences of a process that does not answer. They explain what it runs with when it first does.
    pub fn starts_with(&mut self, fences: impl FnOnce() -> Fences) {
        if self.answered.is_none() {
            self.shown.extend(fences());
        }
    }

    /// Decides the fences. `None` means to leave the process as it is.
    pub fn judge(&mut self, look: &Look<'_>) -> Option<Fenced> {
        let (instance, refuses) = (look.instance, says_so(look.config));
        // The loop is about to stop a process of the other role. A former master must not get its clients back.
        let is_slave = instance.launch.role == Role::Slave;
        let has_other_role = look.config.get("brokerRole").is_some_and(|role| (role == "SLAVE") != is_slave);
        // Without the end of its log, nobody knows whether that has a gap.
        if has_other_role || refuses && look.facts.runtime.known().is_none() {
            return None;
        }
        let (since, answered_at) = *self.answered.get_or_insert_with(|| (look.now, clock::now()));
        let is_cut_off = self.cut_off.look(look.now, look.expected, look.facts, look.is_in_minority);
        let process = Process::of(look.expected, look.facts, look.now.saturating_sub(since), is_cut_off);
        self.wanted = fences::of(look.desired, instance, look.holds, process, || refuses);
        self.drained = self.wanted.contains(&Fence::HostDrain).then(|| self.drained.unwrap_or(look.now));
        if !self.wanted.contains(&Fence::Promoted) {
            fences::end_promotion(instance);
        }

        let (has, note) = (has(look.config), fences::taken(&instance.launch));
        let unfenced = permission::wanted(false, note.as_ref(), look.pid, has);
        let is_lifting = self.wanted.is_empty() && unfenced != has;
        let still_refuses = refuses && !fence::refuses(&self.wanted);
        self.shown.retain(|fence| is_lifting || still_refuses && fence.refuses());
        self.shown.extend(&self.wanted);
        let shown = Shown { fences: self.shown.clone(), is_lifting, is_by_hand: !permission::writes(unfenced) };
        Some(Fenced { pid: look.pid, answered_at, process, shown })
    }

    /// Brings the process to what [`Gate::judge`] decided. Both keys change in one request: the broker registers after
    /// it has taken them, so no route shows it writable while it refuses.
    pub async fn apply(&self, look: &Look<'_>, permissions: &Permissions, writer: &mut Writer<'_>) {
        let launch = &look.instance.launch;
        let is_fenced = !self.wanted.is_empty() && launch.role != Role::Slave;
        let waits = self.wanted.len() == 1 && self.drained.is_some_and(|since| look.now < since + BALANCERS_FIRST);
        let mut note = fences::taken(launch);
        let is_due = match is_fenced {
            true => !waits && (note.is_none() || permission::writes(has(look.config))),
            false => note.is_some(),
        };
        if !is_due && self.refusal(look.config).is_none() {
            return;
        }
        let _turn = permissions.lock(look.name()).await;
        let Some(mut config) = writer.read().await else { return };
        let has = has(&config).to_owned();
        if is_fenced && !waits {
            let next = Taken::of(note.as_ref(), look.pid, &has);
            match (note.as_ref() != Some(&next)).then(|| fences::note_taken(launch, &next)) {
                Some(Err(error)) => warn!(instance = %look.name(), "{}: {:#}", look.name(), anyhow::Error::from(error)),
                _ => note = Some(next),
            }
        }
        let wanted = permission::wanted(is_fenced, note.as_ref(), look.pid, &has);
        let permission = (wanted != has && !waits).then_some((OnlineKey::BrokerPermission, wanted));
        let refusal = self.refusal(&config).map(|value| (send_fence::KEY, value));
        writer.set(&mut config, refusal.into_iter().chain(permission)).await;
        // The note stays until the probe has seen the permission too. Its older answer would look like a person's work.
        if !is_fenced && note.is_some() && wanted == has && self::has(look.config) == has {
            fences::release(look.instance);
        }
    }

    /// Returns the value that starts or ends the refusal of sends, if that is due. Another's value stays.
    fn refusal(&self, config: &Config) -> Option<&'static str> {
        match (config.get(send_fence::KEY.name())?.as_str(), fence::refuses(&self.wanted)) {
            ("0", true) => Some(FENCED),
            (FENCED, false) => Some("0"),
            _ => None,
        }
    }
}

fn has(config: &Config) -> &str {
    config.get(PERMISSION).map_or("6", String::as_str)
}
