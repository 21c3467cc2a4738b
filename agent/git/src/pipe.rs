//! Lets gix talk to a Git server. gix reads and writes one after the other and waits meanwhile, as if the server were a
//! program beside it. The limits are here: for each silence, for the whole conversation, and for what is downloaded.

use crate::GitError;
use bytes::Bytes;
use std::{
    cell::RefCell,
    io::{self, Read, Write},
    rc::Rc,
    time::{Duration, Instant},
};
use tokio::{runtime::Runtime, time::timeout};

/// The longest wait for the next part of an answer. Servers report progress more often.
pub const SILENCE: Duration = Duration::from_secs(10);
/// The longest conversation.
const LONGEST: Duration = Duration::from_secs(60);
/// The most that one conversation may download.
const LARGEST: usize = 64 << 20;

/// A connection to `git-upload-pack` on a server.
pub trait Wire {
    type Error: From<GitError>;

    /// Sends a part of a request.
    fn send(&mut self, part: &[u8]) -> impl Future<Output = Result<(), Self::Error>>;

    /// Returns the next part of the answer, or None at its end.
    fn receive(&mut self) -> impl Future<Output = Result<Option<Bytes>, Self::Error>>;
}

/// Both ends of a conversation, as gix wants them. A clone is the same conversation.
pub struct Pipe<'r, W: Wire>(Rc<RefCell<Conversation<'r, W>>>);

struct Conversation<'r, W: Wire> {
    runtime: &'r Runtime,
    address: &'r str,
    wire: W,
    until: Instant,
    /// What has arrived and was not read yet.
    rest: Bytes,
    downloaded: usize,
    failure: Option<W::Error>,
}

impl<W: Wire> Clone for Pipe<'_, W> {
    fn clone(&self) -> Self {
        Self(Rc::clone(&self.0))
    }
}

impl<'r, W: Wire> Pipe<'r, W> {
    pub fn new(runtime: &'r Runtime, address: &'r str, wire: W) -> Self {
        let until = Instant::now() + LONGEST;
        let (rest, downloaded, failure) = (Bytes::new(), 0, None);
        Self(Rc::new(RefCell::new(Conversation { runtime, address, wire, until, rest, downloaded, failure })))
    }

    /// Returns why the conversation failed, if the connection is the cause. gix reports it without our words.
    pub fn failure(&self) -> Option<W::Error> {
        self.0.borrow_mut().failure.take()
    }

    /// Whether the download was given up at its limit.
    pub fn is_too_large(&self) -> bool {
        self.0.borrow().downloaded > LARGEST
    }
}

pub fn too_large() -> GitError {
    GitError::TooLarge(LARGEST >> 20)
}

impl<W: Wire> Conversation<'_, W> {
    /// Runs one step of the connection within the limits.
    fn step<T>(&mut self, step: impl AsyncFnOnce(&mut W) -> Result<T, W::Error>) -> io::Result<T> {
        let left = self.until.saturating_duration_since(Instant::now());
        let done = self.runtime.block_on(async { timeout(left.min(SILENCE), step(&mut self.wire)).await });
        let patience = if left > SILENCE { SILENCE } else { LONGEST };
        done.unwrap_or_else(|_| Err(GitError::Silent { address: self.address.to_owned(), patience }.into()))
            .map_err(|error| self.fail(error))
    }

    fn fail(&mut self, error: W::Error) -> io::Error {
        self.failure = Some(error);
        io::ErrorKind::ConnectionAborted.into()
    }

    fn fill(&mut self) -> io::Result<()> {
        while self.rest.is_empty() {
            let Some(part) = self.step(async |wire| wire.receive().await)? else { return Ok(()) };
            self.downloaded += part.len();
            if self.downloaded > LARGEST {
                return Err(self.fail(too_large().into()));
            }
            self.rest = part;
        }
        Ok(())
    }
}

impl<W: Wire> Read for Pipe<'_, W> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let mut conversation = self.0.borrow_mut();
        conversation.fill()?;
        let count = conversation.rest.len().min(into.len());
        into[..count].copy_from_slice(&conversation.rest.split_to(count));
        Ok(count)
    }
}

impl<W: Wire> Write for Pipe<'_, W> {
    fn write(&mut self, part: &[u8]) -> io::Result<usize> {
        self.0.borrow_mut().step(async |wire| wire.send(part).await)?;
        Ok(part.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// Says the same again and again, in parts of 1 MiB.
    struct Endless(Bytes);

    impl Wire for Endless {
        type Error = GitError;

        async fn send(&mut self, _: &[u8]) -> Result<(), GitError> {
            Err(GitError::Repository("closed".into()))
        }

        async fn receive(&mut self) -> Result<Option<Bytes>, GitError> {
            Ok(Some(self.0.clone()))
        }
    }

    #[test]
    fn a_download_ends_at_its_limit_and_the_cause_is_kept() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let mut pipe = Pipe::new(&runtime, "git.example.com", Endless(vec![7; 1 << 20].into()));
        let copied = io::copy(&mut pipe.clone(), &mut io::sink());
        assert_eq!(copied.unwrap_err().kind(), io::ErrorKind::ConnectionAborted);
        let why = pipe.failure().unwrap().to_string();
        assert!(why.contains("larger than 64 MiB"), "{why}");
        pipe.write_all(b"0000").unwrap_err();
        assert!(matches!(pipe.failure(), Some(GitError::Repository(_))));
        assert!(pipe.failure().is_none());
    }
}
