//! Reports and logs instances that hang, and finds those to end. The judgement is
//! `rocketmq_agent_domain::health::hang`.

use crate::probe::Service;
use rocketmq_agent_domain::{
    cluster_file::choices::Policy,
    desired::Instance,
    health::{
        finding::NOT_ANSWERING,
        hang::{self, HangAction},
        report::{InstanceReport, State},
    },
    vocabulary::{Cause, InstanceName},
};
use std::{collections::BTreeMap, time::Instant};
use tracing::{info, warn};

/// What is remembered about hangs.
#[derive(Debug, Default)]
pub struct Hangs {
    /// The process that was ended for a hang, and when.
    ended: BTreeMap<InstanceName, (u32, Instant)>,
    /// Hanging processes that were already logged.
    logged: BTreeMap<InstanceName, u32>,
}

impl Hangs {
    /// Adds a silence to the report of its instance. Returns the cause if the instance is to be ended now.
    pub fn take_in(
        &mut self,
        policy: Policy,
        instance: &Instance,
        service: Option<&Service>,
        report: &mut InstanceReport,
    ) -> Option<Cause> {
        let name = &instance.launch.instance;
        let heard = service.and_then(|service| Some((service.pid, service.silence.as_ref()?)));
        let Some((pid, silence)) = heard else {
            if let Some(pid) = self.logged.remove(name)
                && service.is_some_and(|service| service.pid == pid)
            {
                info!(instance = %name, pid, "{name} answers again");
            }
            return None;
        };
        let ended = self.ended.get(name);
        let verdict = match hang::judge_silence(policy, silence, ended.map(|(_, at)| at.elapsed())) {
            // This process was already told to end.
            HangAction::NotNow(_) if ended.is_some_and(|(ended, _)| *ended == pid) => HangAction::End,
            verdict => verdict,
        };
        // An instance that has served, or that hangs, is no longer starting.
        if silence.has_answered || verdict != HangAction::Patience {
            report.state = State::NotReady;
        }
        if verdict == HangAction::Patience {
            return None;
        }
        let port = instance.address.port();
        let cause = hang::cause(&verdict, silence, port, pid);
        if self.logged.insert(name.clone(), pid) != Some(pid) {
            warn!(instance = %name, pid, cause = %cause.id, "{name}: {}; {}", cause.what, cause.fix);
        }
        report.reasons.retain(|reason| !NOT_ANSWERING.is(reason));
        report.reasons.insert(0, cause);
        if verdict != HangAction::End || ended.is_some_and(|(ended, _)| *ended == pid) {
            return None;
        }
        self.ended.insert(name.clone(), (pid, Instant::now()));
        Some(hang::ended(silence, port, pid))
    }
}
