//! Tests what the program refuses, with which message and exit status, and that a refusal changes nothing. The real
//! program runs in temporary folders. No JVM runs: the Java in these tests only records that it was called.
#![allow(clippy::disallowed_methods, clippy::unwrap_used, clippy::panic)]

mod at_start;
mod commands;
mod edits;
mod notify;
mod receivers;
mod running;

use test_support::{agent, world};
