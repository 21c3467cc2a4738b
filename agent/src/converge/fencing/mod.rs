//! Whether a running broker takes sends, and whom it waits for.

pub(super) mod acks;
pub(super) mod broker;
pub mod fences;
pub(super) mod lease;
mod lull;
pub(super) mod registration;
mod wake_up;
