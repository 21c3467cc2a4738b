//! What several test programs share. It reaches the agent only as a program.
#![allow(clippy::disallowed_methods, clippy::unwrap_used, clippy::panic, clippy::new_without_default)]

pub mod agent;
pub mod hosts;
pub mod model;
pub mod pki;
pub mod real;
pub mod world;
