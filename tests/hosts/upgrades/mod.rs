//! Clusters that an earlier package has set up.

pub mod downgrades;
pub mod released;
pub mod upgraded;
