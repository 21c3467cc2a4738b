//! One cluster file on all hosts.

pub mod majority;
pub mod one_file;
pub mod refusals;
