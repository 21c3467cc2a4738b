//! What commands do on a host beside the agent.
//!
//! Each room uses only those above it (`tests/layering.rs`).

pub mod doctor;

pub mod remove;

pub mod support;

pub mod setup;
