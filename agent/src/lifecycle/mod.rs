//! Starts, restarts and moves instances, as the document and people order.
//!
//! Each room uses only those above it (`tests/layering.rs`).

pub mod adoption;

pub mod rollout;

pub mod reconcile;

pub mod control;

pub mod operations;
