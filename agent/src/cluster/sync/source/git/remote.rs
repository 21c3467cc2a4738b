//! A repository on a server. The agent downloads the newest commit of a branch if it is another one than last time.
//!
//! The commit is unpacked into a folder of the agent's state, read there, and deleted. Nothing is checked out, so no name
//! in the repository becomes a path on this host.

use super::{
    super::{SourceError, web::secret},
    https::Https,
};
use crate::{
    config::settings::{self, DocumentSource},
    host::{files, untrusted},
};
use rocketmq_agent_domain::language::Text;
use rocketmq_agent_git::{GitError, ObjectId, Pipe, SILENCE, Server, Ssh, Wire, too_large};
use std::{
    ffi::OsStr,
    path::{Path, PathBuf},
    thread,
};
use tokio::{
    runtime::{self, Runtime},
    sync::oneshot,
    time::timeout,
};

/// The folder in the agent's state where a commit is unpacked.
const FOLDER: &str = "fetched";

#[derive(Debug, Clone)]
pub(super) struct Remote {
    at: settings::Remote,
    /// The address, without secrets.
    address: String,
    settings: DocumentSource,
    state_dir: PathBuf,
    last: Option<Found>,
}

/// What a commit has.
#[derive(Debug, Clone)]
struct Found {
    commit: ObjectId,
    file: Option<Vec<u8>>,
    /// The download was given up. It is not tried again before there is another commit.
    is_too_large: bool,
}

/// A branch, and a path in its files.
struct Wanted {
    branch: Option<String>,
    path: String,
}

impl Remote {
    pub fn new(at: settings::Remote, address: String, settings: DocumentSource, state_dir: &Path) -> Self {
        Self { at, address, settings, state_dir: state_dir.to_owned(), last: None }
    }

    /// Returns a file in the newest commit; `None` if there is no commit or no such file.
    pub async fn file(&mut self, branch: Option<String>, path: String) -> Result<Option<Vec<u8>>, SourceError> {
        let (answer, answered) = oneshot::channel();
        let (remote, wanted) = (self.clone(), Wanted { branch, path });
        // A thread of its own: the end of the agent does not wait for it, as it would for a task that blocks.
        let look = move || drop(answer.send(remote.look(&wanted)));
        thread::Builder::new().name("git".to_owned()).spawn(look).map_err(|error| failed(&error))?;
        self.last = answered.await.map_err(|error| failed(&error))??;
        match &self.last {
            Some(found) if found.is_too_large => Err(too_large().into()),
            found => Ok(found.as_ref().and_then(|found| found.file.clone())),
        }
    }

    fn look(&self, wanted: &Wanted) -> Result<Option<Found>, SourceError> {
        let runtime = runtime::Builder::new_current_thread().enable_all().build().map_err(|error| failed(&error))?;
        let found = match &self.at {
            settings::Remote::Https(url) => self.talk(&runtime, Https::connect(url, &self.settings), wanted),
            settings::Remote::Ssh(ssh) => self.talk(&runtime, Ssh::connect(ssh, &secret(&ssh.deploy_key)?), wanted),
        };
        // It would otherwise wait for a host name that is still being looked up.
        runtime.shutdown_background();
        found
    }

    fn talk<W: Wire<Error: Into<SourceError>>>(
        &self,
        runtime: &Runtime,
        connect: impl Future<Output = Result<W, W::Error>>,
        wanted: &Wanted,
    ) -> Result<Option<Found>, SourceError> {
        let wire = runtime.block_on(async { timeout(SILENCE, connect).await });
        let wire = wire.map_err(|_| SourceError::Silent { address: self.address.clone(), patience: SILENCE })?;
        let pipe = Pipe::new(runtime, &self.address, wire.map_err(Into::into)?);
        self.newest(&pipe, wanted).map_err(|error| pipe.failure().map_or(error, Into::into))
    }

    fn newest<W: Wire>(&self, pipe: &Pipe<'_, W>, wanted: &Wanted) -> Result<Option<Found>, SourceError> {
        let mut server = Server::greet(pipe)?;
        let Some(commit) = server.newest(wanted.branch.as_deref())? else { return Ok(None) };
        if let Some(last) = self.last.as_ref().filter(|last| last.commit == commit) {
            return Ok(Some(last.clone()));
        }
        // An agent that was killed may have left something.
        self.clean()?;
        let folder = self.state_dir.join(FOLDER);
        files::make_directory(&folder, 0o700, None).map_err(|error| failed(&error))?;
        let read = server.file(commit, &wanted.path, &folder);
        self.clean()?;
        let is_too_large = pipe.is_too_large();
        Ok(Some(Found { commit, file: if is_too_large { None } else { read? }, is_too_large }))
    }

    fn clean(&self) -> Result<(), SourceError> {
        let state = untrusted::folder(&self.state_dir);
        let deleted = state.and_then(|state| untrusted::delete(&state, OsStr::new(FOLDER)));
        deleted.map_err(|source| SourceError::File { path: self.state_dir.join(FOLDER), source })
    }
}

fn failed(error: &dyn std::error::Error) -> SourceError {
    GitError::Repository(Text::of(error)).into()
}
