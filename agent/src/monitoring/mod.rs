//! What people and monitors learn from the agent.
//!
//! Each room uses only those above it (`tests/layering.rs`).

pub mod events;

pub mod notify;

pub mod http;
