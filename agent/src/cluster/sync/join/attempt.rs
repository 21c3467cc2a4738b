//! The new host's side of a lost answer. In: a token. Out: a number that nobody else knows, the same one for as long as this
//! host tries that token.

use crate::{
    cluster::sync::trust::Invitation,
    host::files::{self, FileError},
};
use ring::rand::{SecureRandom, SystemRandom};
use rocketmq_agent_domain::vocabulary::hex;
use std::{io, path::Path};

const NAME: &str = "join-attempt";

/// Returns this host's attempt, and makes a new one where it has none for this token.
///
/// # Errors
/// The state folder cannot be used, or the system has no random numbers.
pub(super) fn of(state_dir: &Path, invitation: &Invitation) -> Result<String, FileError> {
    let (path, id) = (state_dir.join(NAME), invitation.id());
    let kept = files::read(&path)?.and_then(|bytes| String::from_utf8(bytes).ok());
    if let Some((token, attempt)) = kept.as_deref().and_then(|text| text.trim().split_once(' '))
        && token == id
    {
        return Ok(attempt.to_owned());
    }
    let mut bytes = [0_u8; 16];
    let random = SystemRandom::new().fill(&mut bytes);
    random.map_err(|_| {
        files::failed(files::Doing::Write, &path)(io::Error::other(text!(
            "the system has no random numbers",
            "系统没有可用的随机数"
        )))
    })?;
    let attempt = hex(&bytes);
    files::make_directory(state_dir, 0o755, None)?;
    files::write_file(&path, format!("{id} {attempt}\n").as_bytes(), 0o600, None)?;
    Ok(attempt)
}
