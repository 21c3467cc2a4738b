//! Which tokens were used, by whom. In: invitations and the attempts that use them. Out: a file in the state folder that
//! outlives the agent.

use crate::cluster::sync::trust::Invitation;
use crate::host::{
    clock,
    files::{self, FileError},
};
use rocketmq_agent_domain::{
    language::Text,
    vocabulary::{HostName, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{
    io,
    net::IpAddr,
    path::{Path, PathBuf},
    sync::{Mutex, PoisonError},
    time::Duration,
};

const NAME: &str = "joins.json";
/// How long the use of a token is remembered after its expiry: this host's clock may be set back by a day.
const KEPT: Duration = Duration::from_secs(24 * 3600);

/// The use of a token.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Use {
    token: String,
    host: HostName,
    attempt: String,
    from: IpAddr,
    at: Timestamp,
    expires: Timestamp,
}

impl Use {
    pub fn in_words(&self) -> Text {
        text!(
            "the token was used from {} on {}. If you did not do that, replace the cluster's secret",
            "令牌已于 {1} 被 {0} 使用。如果那不是你做的，请更换集群的密钥",
            self.from,
            clock::in_words(self.at)
        )
    }
}

pub(super) struct Used {
    path: PathBuf,
    /// Held from the look to the note, so that of two attempts at once one wins.
    turn: Mutex<()>,
}

impl Used {
    pub fn new(state_dir: &Path) -> Self {
        Self { path: state_dir.join(NAME), turn: Mutex::default() }
    }

    /// Returns the use of a token by another attempt than this one.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn by_another(&self, invitation: &Invitation, attempt: &str) -> Result<Option<Use>, FileError> {
        Ok(other(&self.read()?, &invitation.id(), attempt))
    }

    /// Notes the use of a token. Where another attempt was first, returns that one and notes nothing.
    ///
    /// # Errors
    /// The file cannot be read or written: the token must not be accepted.
    pub fn note(&self, invitation: &Invitation, attempt: &str, from: IpAddr) -> Result<Option<Use>, FileError> {
        let _turn = self.turn.lock().unwrap_or_else(PoisonError::into_inner);
        let (id, now, mut uses) = (invitation.id(), clock::now(), self.read()?);
        if let Some(other) = other(&uses, &id, attempt) {
            return Ok(Some(other));
        }
        uses.retain(|it| it.expires + KEPT > now && it.token != id);
        let (host, expires) = (invitation.host.clone(), invitation.expires());
        uses.push(Use { token: id, host, attempt: attempt.to_owned(), from, at: now, expires });
        let text = serde_json::to_vec_pretty(&uses)
            .map_err(|error| files::failed(files::Doing::Write, &self.path)(error.into()))?;
        files::write_file(&self.path, &text, 0o600, None)?;
        Ok(None)
    }

    fn read(&self) -> Result<Vec<Use>, FileError> {
        let damaged = |error| files::failed(files::Doing::Read, &self.path)(io::Error::from(error));
        files::read(&self.path)?.map_or(Ok(Vec::new()), |bytes| serde_json::from_slice(&bytes).map_err(damaged))
    }
}

fn other(uses: &[Use], token: &str, attempt: &str) -> Option<Use> {
    uses.iter().find(|it| it.token == token && it.attempt != attempt).cloned()
}
