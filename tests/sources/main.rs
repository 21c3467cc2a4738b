//! Tests documents in external sources: a real etcd from Debian's package (`tests/setup.sh etcd`), an HTTP server, and Git
//! repositories on the host, behind a real sshd (`tests/setup.sh ssh`) and behind HTTPS. Real agents run on addresses of `lo`. No RocketMQ runs: each agent waits for a missing release,
//! and renders its configuration.
#![allow(clippy::disallowed_methods, clippy::unwrap_used, clippy::panic)]

mod changes;
mod etcd;
mod fleet;
mod https;
mod members;
mod places;
mod remotes;
mod ssh;
mod trust;

use test_support::{agent, hosts, world};
