//! Stores that are damaged, emptied or restored.

pub mod scrub;
pub mod stores;
pub mod unseen;
