//! The agent: all I/O, around one reconcile loop. `rocketmq-agent-domain` makes the decisions.
//!
//! The modules are listed in the order of their dependencies: each uses only those above it (`tests/layering.rs`).

// Tests may use the methods that clippy.toml forbids: nobody else works in their folders.
#![cfg_attr(test, allow(clippy::disallowed_methods))]

#[macro_use]
extern crate rocketmq_agent_domain;

pub mod host;

pub mod tasks;

pub mod events;

pub mod config;

pub mod rocketmq;

pub mod store;

pub mod resend;

pub mod supervise;

pub mod sync;

pub mod peers;

pub mod scrub;

pub mod admission;

pub mod probe;

pub mod converge;

pub mod handover;

pub mod rollout;

pub mod notify;

pub mod reconcile;

pub mod control;

pub mod operations;

pub mod http;

pub mod doctor;

pub mod remove;

pub mod support;

pub mod setup;

pub mod daemon;

pub mod cli;
