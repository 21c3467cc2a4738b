//! Keeps the members of a group equal, and gets lost messages back.
//!
//! Each room uses only those above it (`tests/layering.rs`).

pub mod resend;

pub mod rival;

pub mod scrub;

pub mod admission;
