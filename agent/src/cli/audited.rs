//! Records what a command changes without the agent, in the same audit log as what is ordered of the agent.

use super::{apply::author, language::complain};
use crate::{
    config::settings::Settings,
    lifecycle::control::audit::{Audit, Line, Who},
};
use rocketmq_agent_domain::language::Text;

/// A change that has begun, and is already in the log.
#[derive(Debug)]
pub(super) struct Audited {
    audit: Audit,
    line: Line,
}

impl Audited {
    /// Records that a change begins. Call it when a person has agreed, and before anything is changed. `why` may be
    /// empty.
    pub(super) fn begins(settings: &Settings, verb: &str, what: impl Into<Text>, why: &str) -> Self {
        let who = Who::from_uid(rustix::process::getuid().as_raw());
        let audited =
            Self { audit: Audit::new(&settings.state_dir), line: Line::asked(who, &author(), verb, what, why) };
        audited.write(&audited.line);
        audited
    }

    /// Records how the change ended: with `words`, or with an error.
    pub(super) fn ended(&self, words: Text, result: &anyhow::Result<()>) {
        let outcome = result.as_ref().map_or_else(|error| Text::of(&format_args!("{error:#}")), |()| words);
        self.write(&Line { outcome, ..self.line.clone() });
    }

    /// Writes a line. A full disk must not keep a person from repairing a broker, so an error is only shown.
    fn write(&self, line: &Line) {
        if let Err(error) = self.audit.append(line) {
            complain(text!("cannot write to the audit log: {error}", "这件事没有记入审计日志：{error}"));
        }
    }
}
