//! The offsets of consumer groups: rewinds after a fork, and copies to slaves.

pub(super) mod numbering;
pub(super) mod offsets;
pub mod resets;
pub(super) mod rewind;
