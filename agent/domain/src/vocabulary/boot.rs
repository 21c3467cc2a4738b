//! Tells one boot of a host from the next.
//!
//! The kernel's boot id alone is not enough: containers that boot their own systemd share the kernel, and so the id. In
//! a container, all processes end with the first one. A first process that is younger than the recorded one therefore
//! proves a restart.

use serde::{Deserialize, Serialize};

/// One boot of a host.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Boot {
    /// The kernel's id of this boot (`/proc/sys/kernel/random/boot_id`).
    pub id: String,
    /// Start time of the first process, in clock ticks of the kernel; `None` if this account may not read it.
    pub first_process: Option<u64>,
}

impl Boot {
    /// Returns whether a process that was recorded with this boot id and start time belongs to an earlier boot.
    /// `start_ticks`: clock ticks of the kernel, 0 if the start was not seen.
    pub fn is_after(&self, boot_id: &str, start_ticks: u64) -> bool {
        let is_older = |first| start_ticks != 0 && start_ticks < first;
        boot_id != self.id || self.first_process.is_some_and(is_older)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn now(first_process: Option<u64>) -> Boot {
        Boot { id: "now".to_owned(), first_process }
    }

    #[test]
    fn another_boot_of_the_kernel_is_a_restart_whatever_the_ticks_say() {
        assert!(now(Some(1)).is_after("before", 900));
        assert!(now(None).is_after("before", 0));
    }

    #[test]
    fn a_process_older_than_the_first_one_is_of_a_container_that_was_started_anew() {
        assert!(now(Some(901)).is_after("now", 900));
        assert!(!now(Some(901)).is_after("now", 901));
    }

    #[test]
    fn what_was_not_seen_is_no_restart() {
        assert!(!now(None).is_after("now", 900));
        assert!(!now(Some(901)).is_after("now", 0));
    }
}
