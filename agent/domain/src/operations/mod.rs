//! New clusters, changes of a cluster's hosts, and of the masters of its groups.

pub mod balance;
pub mod import;
pub mod membership;
pub mod outline;
pub mod removal;
pub mod waiver;
