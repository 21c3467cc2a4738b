//! What the agent tells NameServers.

pub mod acting;
pub mod listing;
pub mod lost_hosts;
