//! Clusters that an earlier package has set up.

pub mod released;
pub mod upgraded;
