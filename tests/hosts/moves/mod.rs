//! An operator's changes of masters and hosts.

pub mod drains;
pub mod growth;
pub mod one_master;
pub mod operations;
pub mod planned;
pub mod promoted;
pub mod replaced;
pub mod switchover;
