//! The state kept for one address: its connection, and whether the next connection should switch between TLS and plain
//! text.

use super::{connection::Connection, throttle::Throttle};
use std::{mem, time::Duration};
use tokio::time::Instant;

/// Shortest time between two attempts in the other mode. If neither mode works, most attempts use the expected one.
const OTHERWISE_EVERY: Duration = Duration::from_secs(30);

#[derive(Debug, Default)]
pub(super) struct Kept {
    pub(super) connection: Option<Connection>,
    pub(super) throttle: Throttle,
    otherwise: bool,
    /// The other mode failed; do not try it again before this time.
    again: Option<Instant>,
}

impl Kept {
    /// Whether the connection being opened now should use the other mode. The next one uses the expected mode again.
    pub(super) fn take_turn(&mut self) -> bool {
        mem::take(&mut self.otherwise)
    }

    /// Records that a connection failed in its TLS handshake, or that the peer closed it without an answer.
    /// `as_expected`: it used the expected mode.
    pub(super) fn shut_out(&mut self, as_expected: bool) {
        let now = Instant::now();
        self.otherwise = as_expected && self.again.is_none_or(|again| again <= now);
        if !as_expected {
            self.again = Some(now + OTHERWISE_EVERY);
        }
    }
}
