//! The other hosts: the document that they share, and what they report.
//!
//! Each room uses only those above it (`tests/layering.rs`).

pub mod sync;

pub mod peers;
