//! Reads one file from the newest commit of a Git branch, on this host or on a server. It starts no program, checks
//! nothing out, and reads no Git settings. Its caller reads the secrets, and provides the folder for a download.

#[macro_use]
extern crate rocketmq_agent_domain;

mod commit;
mod error;
mod pipe;
mod server;
mod ssh;

pub use commit::committed;
pub use error::GitError;
pub use gix::{ObjectId, url};
pub use pipe::{Pipe, SILENCE, Wire, too_large};
pub use server::Server;
pub use ssh::{SSH_PORT, Ssh, SshError, SshRepository};
