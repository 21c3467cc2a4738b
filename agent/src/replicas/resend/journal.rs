//! The journal beside a set-aside file: one line of JSON, then one bit for each record. It is replaced as a whole.

use super::{Reader, ResendError};
use crate::host::{
    files::{self, Doing, FileError},
    untrusted,
};
use ring::digest::{Context, SHA256};
use rocketmq_agent_domain::{
    language::in_both,
    resend::{Copies, Progress, Settled},
    vocabulary::{Timestamp, hex},
};
use serde::{Deserialize, Serialize};
use std::{
    fs::Metadata,
    io::{BufRead, BufReader, Read, Write},
    path::{Path, PathBuf},
};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Journal {
    pub progress: Progress,
    /// A person wants the ordered messages sent too.
    pub with_ordered: bool,
    /// When the file was last changed. A later file of the same name is not done just because this one is.
    pub modified: Option<Timestamp>,
    /// The digest of the file that `settled` belongs to.
    digest: String,
    records: Option<u64>,
    #[serde(skip)]
    pub settled: Settled,
}

fn path_of(file: &Path) -> PathBuf {
    let mut name = file.as_os_str().to_owned();
    name.push(".journal");
    name.into()
}

pub(super) fn modified(file: &Metadata) -> Option<Timestamp> {
    file.modified().ok().map(Timestamp::from)
}

impl Journal {
    /// Returns the progress of a file; `None` if it has no readable journal of its own.
    pub fn progress(file: &Path, metadata: &Metadata) -> Option<Progress> {
        let mut line = Vec::new();
        BufReader::new(untrusted::file(&path_of(file)).ok()?).read_until(b'\n', &mut line).ok()?;
        let journal: Self = serde_json::from_slice(&line).ok()?;
        (journal.modified == modified(metadata)).then_some(journal.progress)
    }

    /// Reads the journal of a file. A missing or damaged one is empty: all messages are then sent.
    pub fn read(file: &Path) -> Result<Self, FileError> {
        let path = path_of(file);
        let failed = files::failed(Doing::Read, &path);
        let Some(open) = untrusted::if_there(untrusted::file(&path)).map_err(&failed)? else {
            return Ok(Self::default());
        };
        let (mut open, mut line, mut bits) = (BufReader::new(open), Vec::new(), Vec::new());
        open.read_until(b'\n', &mut line).and_then(|_| open.read_to_end(&mut bits)).map_err(failed)?;
        Ok(serde_json::from_slice(&line).map(|journal| Self { settled: Settled(bits), ..journal }).unwrap_or_default())
    }

    /// Reads a whole file, and settles the records that later ones replace. Forgets what it knew of another file.
    pub fn take_in(&mut self, reader: &mut Reader) -> Result<u64, ResendError> {
        let (mut copies, mut replaced, mut digest) = (Copies::default(), Settled::default(), Context::new(&SHA256));
        let mut records = 0;
        while let Some(entry) = reader.read()? {
            digest.update(&entry.bytes);
            copies.take_in(entry.number, &entry.record(), &mut replaced);
            records += 1;
        }
        let digest = hex(digest.finish().as_ref());
        if digest != self.digest {
            (self.digest, self.settled, self.progress.sent) = (digest, Settled::default(), 0);
        }
        self.settled.extend(&replaced);
        self.records = Some(records);
        Ok(records)
    }

    pub fn write(&mut self, file: &Path) -> Result<(), FileError> {
        self.progress.left = self.records.map(|records| records.saturating_sub(self.settled.count()));
        files::write_with(&path_of(file), 0o640, None, |open| {
            let line = in_both(|| serde_json::to_vec(self))?;
            open.write_all(&[&line[..], b"\n", &self.settled.0].concat())
        })
    }
}
