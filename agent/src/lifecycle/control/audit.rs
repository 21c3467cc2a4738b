//! The audit log: who changed what on this host. Each command that changes something writes a line of JSON when it is
//! asked for, and one with its outcome. They go to the state folder and to the log. They hold nothing of the cluster
//! file, and so no secret.

use crate::host::{clock, files::Lines};
use nix::unistd::{Uid, User, gethostname};
use rocketmq_agent_domain::{
    language::Text,
    vocabulary::{HostName, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{
    io,
    path::Path,
    sync::{Arc, Mutex, PoisonError},
};
use tracing::{info, warn};

/// Who sent a command, according to the kernel.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Who {
    pub uid: u32,
    /// The name of this user id, if it has one.
    pub user: Option<String>,
}

impl Who {
    /// Returns the user with this id.
    pub fn from_uid(uid: u32) -> Self {
        let user = User::from_uid(Uid::from_raw(uid)).ok().flatten();
        Self { uid, user: user.map(|user| user.name) }
    }

    /// Returns who gives orders on another host: root, or the agent's account there.
    pub fn on(host: &HostName) -> Self {
        Self { uid: 0, user: Some(format!("root of {host}")) }
    }
}

/// One line of the log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    /// Milliseconds since 1970.
    pub at: Timestamp,
    /// The name of the machine. Empty in lines of an older agent.
    #[serde(default)]
    pub host: String,
    pub who: Who,
    /// Who the user claims to be, such as the user behind sudo.
    pub author: String,
    pub verb: String,
    /// What was changed: an instance or a generation.
    pub what: Text,
    /// The reason, in the user's words.
    pub message: String,
    pub outcome: Text,
}

impl Line {
    /// Returns a line for a command without an outcome yet. Writing the line adds time and host.
    pub fn asked(who: Who, author: &str, verb: &str, what: impl Into<Text>, message: &str) -> Self {
        let (author, verb, message) = (author.to_owned(), verb.to_owned(), message.to_owned());
        Self {
            at: Timestamp::default(),
            host: String::new(),
            who,
            author,
            verb,
            what: what.into(),
            message,
            outcome: text!("asked for", "已请求"),
        }
    }
}

/// The audit log of a state folder.
#[derive(Debug, Clone)]
pub struct Audit {
    file: Lines,
    turn: Arc<Mutex<()>>,
}

impl Audit {
    pub fn new(state_dir: &Path) -> Self {
        Self { file: Lines::new(state_dir.join("audit.log")), turn: Arc::default() }
    }

    /// Adds a line. A full disk must not keep a person from stopping a broker, so an error is only logged.
    pub fn note(&self, line: Line) {
        let (verb, what, uid, author) = (&line.verb, &line.what, line.who.uid, &line.author);
        // A field named `message` would replace the text in `journalctl`.
        let reason = if line.message.is_empty() { String::new() } else { format!(" ({})", line.message) };
        info!(uid, %author, "{verb} {what}: {}{reason}", line.outcome);
        let _turn = self.turn.lock().unwrap_or_else(PoisonError::into_inner);
        if let Err(error) = self.append(&line) {
            warn!("{} cannot be written: {error}", self.file.path().display());
        }
    }

    /// Adds a line to the file only, for a command that makes the change itself.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn append(&self, line: &Line) -> io::Result<()> {
        let host = gethostname()?.to_string_lossy().into_owned();
        let line = Line { at: clock::now(), host, ..line.clone() };
        self.file.append(&line)
    }

    /// Returns all lines that are kept, oldest first.
    ///
    /// # Errors
    /// An existing file cannot be read.
    pub fn lines(&self) -> io::Result<Vec<Line>> {
        self.file.read()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::{fs, os::unix::fs::PermissionsExt};

    fn line(message: &str) -> Line {
        Line::asked(Who::from_uid(0), "ann", "stop", "broker-a".to_owned(), message)
    }

    #[test]
    fn lines_are_kept_for_their_owner_alone_and_their_number_is_bounded() {
        let dir = tempfile::tempdir().unwrap();
        let audit = Audit::new(dir.path());
        assert_eq!(audit.lines().unwrap(), []);
        audit.note(line("two\nlines"));
        let kept = audit.lines().unwrap();
        assert_eq!(
            (kept.len(), kept[0].message.as_str(), kept[0].who.user.as_deref()),
            (1, "two\nlines", Some("root"))
        );
        assert!(kept[0].at > Timestamp::default() && !kept[0].host.is_empty());
        assert_eq!(fs::metadata(audit.file.path()).unwrap().permissions().mode() & 0o777, 0o600);
        for _ in 0..30 {
            audit.note(line(&"x".repeat(100_000)));
        }
        let size = |path: &Path| fs::metadata(path).unwrap().len();
        assert!(
            size(audit.file.path()) < Lines::LONGEST + 101_000 && size(&audit.file.aside()) < Lines::LONGEST + 101_000
        );
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 2);
        let before =
            r#"{"at":1,"who":{"uid":0,"user":null},"author":"","verb":"","what":"","message":"","outcome":"older"}"#;
        fs::write(audit.file.path(), format!("{before}\n{{\"at\": 1, ")).unwrap();
        assert_eq!(audit.lines().unwrap().last().unwrap().outcome, "older");
        assert!(!audit.lines().unwrap().is_empty(), "the one before is still there");
    }
}
