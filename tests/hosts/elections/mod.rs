//! Groups that elect their master.

pub mod conversion;
pub mod epochs;
pub mod failover;
pub mod recounts;
pub mod voters;
