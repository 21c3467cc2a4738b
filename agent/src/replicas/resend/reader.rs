//! Reads a set-aside file, one message at a time. The file is a sequence of records as a commit log has them.

use super::ResendError;
use crate::{host::untrusted, rocketmq::remoting::StoredMessage};
use bytes::Bytes;
use rocketmq_agent_domain::{
    resend::Record,
    rocketmq::commit_log::{Frame, frame},
    vocabulary::Timestamp,
};
use std::{
    fs::File,
    io::{self, BufRead, BufReader, Read},
    path::{Path, PathBuf},
};

/// The longest message, in bytes, as in a commit log. `maxMessageSize` is 4 MiB by default.
const LONGEST: u32 = 128 << 20;

/// The messages of a file, in their order.
#[derive(Debug)]
pub struct Reader {
    path: PathBuf,
    file: BufReader<File>,
    count: u64,
}

/// A message of a file.
#[derive(Debug)]
pub struct Entry {
    /// Its place in the file, from 0.
    pub number: u64,
    pub message: StoredMessage,
    pub(super) bytes: Bytes,
}

impl Entry {
    /// Parses the bytes of one message.
    pub fn parse(number: u64, bytes: Vec<u8>) -> Option<Self> {
        let bytes = Bytes::from(bytes);
        Some(Self { number, message: StoredMessage::read(&mut bytes.clone())?, bytes })
    }

    pub fn record(&self) -> Record<'_> {
        let it = &self.message;
        Record {
            topic: &it.topic,
            queue: it.queue_id,
            queue_offset: it.queue_offset,
            sys_flag: it.sys_flag,
            born: it.born_timestamp_ms,
            stored: Timestamp(it.store_timestamp_ms.cast_unsigned()),
            retries: it.reconsume_times,
            properties: &it.properties,
            body: &it.body,
            is_whole: frame(&self.bytes, it.commit_log_offset.cast_unsigned()) != Frame::Broken,
        }
    }
}

impl Reader {
    /// Opens a file.
    ///
    /// # Errors
    /// The file cannot be opened.
    pub fn open(path: &Path) -> Result<Self, ResendError> {
        let file = untrusted::file(path).map_err(ResendError::unreadable(path))?;
        Ok(Self { path: path.to_owned(), file: BufReader::new(file), count: 0 })
    }

    /// Returns the next message; `None` at the end of the file.
    ///
    /// # Errors
    /// The file cannot be read, or holds something else.
    pub fn read(&mut self) -> Result<Option<Entry>, ResendError> {
        let failed = |error: io::Error| match error.kind() {
            io::ErrorKind::UnexpectedEof => ResendError::Truncated(self.path.clone()),
            _ => ResendError::unreadable(&self.path)(error),
        };
        if self.file.fill_buf().map_err(failed)?.is_empty() {
            return Ok(None);
        }
        let mut size = [0; 4];
        self.file.read_exact(&mut size).map_err(failed)?;
        let (length, foreign) = (u32::from_be_bytes(size), || ResendError::NoMessage(self.path.clone()));
        if !(4..=LONGEST).contains(&length) {
            return Err(foreign());
        }
        let mut bytes = size.to_vec();
        self.file.by_ref().take(u64::from(length) - 4).read_to_end(&mut bytes).map_err(failed)?;
        let entry = Entry::parse(self.count, bytes).ok_or_else(foreign)?;
        self.count += 1;
        Ok(Some(entry))
    }
}
