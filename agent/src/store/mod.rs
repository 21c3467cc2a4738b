//! Reads and writes the stores of this host's brokers, as the brokers' account.

pub mod alone;
pub mod branches;
mod checkpoint;
pub mod commit_log;
pub mod copies;
pub mod delivered;
pub mod disk_gate;
pub mod divergence;
mod dledger_queues;
pub mod elected;
pub mod exported;
pub mod first_topics;
pub mod lost_tables;
pub mod mark;
pub mod master_tables;
pub mod notes;
pub mod offsets;
pub mod parts;
pub mod queue_reserve;
pub mod queues;
pub mod recovery;
pub mod rewind;
pub mod room;
pub mod scrub;
pub mod set_aside;
pub mod state;
pub mod timers;
