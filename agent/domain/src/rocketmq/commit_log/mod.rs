//! A broker's commit log as bytes: what a whole message looks like, where two logs start to differ, and what that means
//! for a master and its slave. Pure: bytes and hashes come in.
//!
//! ```text
//! hashes of both, from the end back ─Search→ first difference ─walk→ boundary ─compare_tails→ TailState
//! ```

mod damage;
mod message;
mod search;
mod tail_state;

pub use damage::{are_messages, checksum, frame_starts, is_one_message, is_placeholder, placeholder};
pub use message::{Frame, HEADER, frame, frame_size};
pub use search::{CHUNK, Search, WINDOW, chunks, first_difference};
pub use tail_state::{Filled, TailState, compare_tails};

use crate::vocabulary::{Role, Timestamp};
use serde::{Deserialize, Serialize};

/// The extent of a member's commit log, as its host's agent reports it. Offsets are bytes since the first message of
/// the group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extent {
    pub role: Role,
    /// The start of its oldest file; `None` if it has no file.
    pub min: Option<u64>,
    /// The end of the log: the value that a serving broker reports, or the end of the last whole message in its files.
    pub end: u64,
    /// `mappedFileSizeCommitLog`, the length of its files in bytes; 0 if it has no file.
    pub file_size: u64,
    pub running: bool,
    /// The broker answers. [`Extent::end`] is then the broker's own figure, and may include half a message.
    pub serving: bool,
    /// The timeline that the store belongs to; 1 from an agent that knows no timelines.
    #[serde(default = "first")]
    pub timeline: u64,
    /// The newest timeline that its host knows.
    #[serde(default = "first")]
    pub newest: u64,
    /// Of a master: where it began timelines by itself that the asking host's slave may not follow.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub forks: Vec<u64>,
    /// Of a master: when it was promoted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub promoted_at: Option<Timestamp>,
    /// Its host's clock at this answer. Older agents do not tell it.
    #[serde(default)]
    pub clock: Option<Timestamp>,
    /// Of a master: the fork and the time of a rewind that its broker has not taken. Its successor inherits that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rewind: Option<(u64, Timestamp)>,
    /// Of a member with controllers: where the last epoch begins that has its rewind ordered. Older agents do not tell it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub noted_epoch: Option<u64>,
    /// Its store is not closed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_open: bool,
}

fn first() -> u64 {
    1
}

impl Default for Extent {
    /// Returns the extent of a stopped slave that has no file.
    fn default() -> Self {
        let (timeline, newest) = (first(), first());
        Self {
            role: Role::Slave,
            min: None,
            end: 0,
            file_size: 0,
            running: false,
            serving: false,
            timeline,
            newest,
            forks: Vec::new(),
            promoted_at: None,
            clock: None,
            rewind: None,
            noted_epoch: None,
            is_open: false,
        }
    }
}

impl Extent {
    /// Returns the offsets of its messages.
    pub fn offsets(&self) -> std::ops::Range<u64> {
        self.min.unwrap_or(self.end).min(self.end)..self.end
    }

    /// Returns the bytes of its messages.
    pub fn length(&self) -> u64 {
        self.end - self.offsets().start
    }

    /// Returns whether it holds no message.
    pub fn is_empty(&self) -> bool {
        self.min.is_none_or(|min| self.end <= min)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
