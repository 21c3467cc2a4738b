//! Budgets what the agent adds to a disk. Every broker on a file system deletes unexpired messages once too much of it is
//! used, whoever has filled it (`CleanCommitLogService`, 4.7.0-5.5.0). Pure.

use super::finding::NO_ROOM_FOR_RESYNC;
use crate::{
    desired::{Desired, Instance},
    vocabulary::{Cause, Size},
};

const KEY: &str = "diskSpaceCleanForciblyRatio";
/// Its default, in percent.
const DELETES: u64 = 85;
/// Queues and the index need room beside the messages: a tenth of their size.
const SHARE_OF_QUEUES: u64 = 10;

/// A file system, in bytes.
#[derive(Debug, Clone, Copy)]
pub struct Disk {
    pub used: u64,
    /// What an account without privileges can still write.
    pub available: u64,
}

/// Returns the lowest percentage at which a broker of this host deletes unexpired messages.
pub fn limit(desired: &Desired) -> u64 {
    let option = format!("-Drocketmq.broker.{KEY}=");
    let of = |it: &Instance| {
        let fraction = it.launch.arguments.iter().rev().find_map(|it| it.strip_prefix(&option)?.parse::<f64>().ok());
        fraction.map(|it| (it * 100.0).round() as u64).or_else(|| it.broker.as_ref()?.config.get(KEY)?.parse().ok())
    };
    desired.instances.iter().filter_map(of).fold(DELETES, u64::min)
}

impl Disk {
    /// Returns how many bytes fit below a limit. RocketMQ rounds the used part up to a whole percent.
    pub fn room(self, limit: u64) -> u64 {
        ((self.used + self.available) / 100 * limit.saturating_sub(1)).saturating_sub(self.used)
    }

    /// Returns why so many bytes of messages do not fit.
    pub fn lacks_room(self, messages: u64, limit: u64) -> Option<Cause> {
        let (free, needed) = (self.room(limit), messages + messages / SHARE_OF_QUEUES);
        (free < needed)
            .then(|| NO_ROOM_FOR_RESYNC.with(&[("free", &Size(free)), ("needed", &Size(needed)), ("limit", &limit)]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_must_leave_the_disk_below_the_limit() {
        let fits = |messages, limit| Disk { used: 7100, available: 2900 }.lacks_room(messages, limit).is_none();
        assert_eq!([fits(1100, 85), fits(1500, 85), fits(100, 70)], [true, false, false]);
    }
}
