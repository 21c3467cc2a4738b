//! Groups that elect their master.

pub mod conversion;
pub mod failover;
pub mod voters;
