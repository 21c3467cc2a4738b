//! Config sync: the I/O around the register (`rocketmq_agent_domain::register`), which makes all decisions.
//!
//! It publishes a [`View`] of the committed document and a [`Handle`] to change it. It never starts, stops or renders
//! anything. If the document is stored elsewhere, [`source`] replaces the register.
//!
//! ```text
//! other hosts ─mTLS→ server ─┐                          ┌→ ledger (fsync)
//!                            ├→ driver: the register ───┼→ links ─mTLS→ other hosts
//! pullers, control socket ───┘                          └→ View
//! ```
//!
//! Over the same connections, the hosts of a group read each other's commit logs ([`Logs`], [`RemoteLog`]). All hosts
//! read each other's reports ([`RemoteReports`]) and send orders for each other's instances ([`TakesOrders`]).
//! A host that joins gets there what it needs to become a member ([`Joins`]), and nothing else.

mod address_book;
mod client;
mod driver;
mod handle;
pub mod identity;
mod join;
pub mod ledger;
mod logs;
mod orders;
pub mod proposal;
mod puller;
pub mod readdress;
mod refusals;
mod reports;
mod server;
pub mod source;
mod state;
pub mod trust;

pub use address_book::AddressBook;
pub use client::{LinkError, held_by};
pub use driver::start;
pub use handle::{Ended, Handle};
pub use join::{Issuer, JoinError, Joins};
pub use logs::{Logs, PairError, QueueComparison, RemoteLog};
pub use orders::TakesOrders;
pub use proposal::Voters;
pub use reports::{OwnReport, RemoteReports};
pub use server::{Shown, SyncError, listen};
pub use source::{Plain, SourceView};
pub use state::{HostState, View};

use rustix::net::sockopt;
use std::time::Duration;
use tokio::net::TcpStream;

/// Longest request or answer in bytes: two documents in JSON, if every byte has to be escaped.
const LONGEST_MESSAGE: usize = 5 * 1024 * 1024;
/// Timeout for opening a connection, including TLS.
const CONNECT: Duration = Duration::from_secs(5);
/// Timeout for an answer that needs only the disk.
const ANSWER: Duration = Duration::from_secs(10);
/// How long a long poll stays open. A lost connection is detected earlier, see [`keep_alive`].
const LONG_POLL: Duration = Duration::from_secs(240);
/// The host that committed a document sends it to all hosts that wait. Hosts that received it from another host send it
/// only after this delay.
const HEAD_START: Duration = Duration::from_millis(500);
/// Pause between failed attempts. It has a random part and grows up to `LONGEST_PAUSE`.
const PAUSE: Duration = Duration::from_millis(300);
const LONGEST_PAUSE: Duration = Duration::from_secs(8);

/// Returns a random pause after this many failures, between half and all of the current maximum.
fn pause(failures: u32) -> Duration {
    let longest = PAUSE.saturating_mul(1 << failures.min(5)).min(LONGEST_PAUSE);
    let spread = random() % (longest.as_millis() as u64 / 2 + 1);
    longest / 2 + Duration::from_millis(spread)
}

/// Makes the kernel detect within a minute that the other host has lost power.
fn keep_alive(stream: &TcpStream) {
    // Without keep-alive, the timeout of the long poll detects it later.
    let _ = sockopt::set_socket_keepalive(stream, true)
        .and_then(|()| sockopt::set_tcp_keepidle(stream, Duration::from_secs(30)))
        .and_then(|()| sockopt::set_tcp_keepintvl(stream, Duration::from_secs(10)))
        .and_then(|()| sockopt::set_tcp_keepcnt(stream, 3));
}

/// Returns a random number. Without a source of randomness all hosts act at the same time, which is slow but still
/// correct.
fn random() -> u64 {
    let mut bytes = [0; 8];
    let _ = ring::rand::SecureRandom::fill(&ring::rand::SystemRandom::new(), &mut bytes);
    u64::from_le_bytes(bytes)
}

#[cfg(test)]
mod tests;
