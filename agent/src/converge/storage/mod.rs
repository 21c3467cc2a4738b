//! A running broker's commit log, queues and disk space.

pub mod agreement;
pub(super) mod census;
pub(super) mod flush;
pub mod queues;
pub(super) mod reserve;
pub(super) mod retention;
