//! The exit statuses of the program. Scripts and the unit file rely on them.

use rocketmq_agent_domain::health::verdict::Verdict;
use std::process::ExitCode;

/// The command did what was asked.
pub const OK: u8 = 0;
/// The command failed.
pub const FAILED: u8 = 1;
/// The command line is wrong. clap uses this status too.
pub const USAGE: u8 = 2;
/// Something would change (`plan`, `--dry-run`), or messages or damage are left (`unread`, `messages --resend`, `scrub`).
pub const CHANGES_PENDING: u8 = 3;
/// The configuration is wrong (`EX_CONFIG` of sysexits.h): starting again will not help.
pub const BAD_CONFIGURATION: u8 = 78;

/// Converts a status to the standard library's type.
pub fn code(status: u8) -> ExitCode {
    ExitCode::from(status)
}

/// Returns the status of `status --exit-code`: what Nagios and similar tools call OK, WARNING and CRITICAL. If the
/// agent cannot be asked, the status is [`FAILED`], which means degraded: an unknown state is not called down.
pub fn of_verdict(verdict: Verdict) -> u8 {
    match verdict {
        Verdict::Ok => 0,
        Verdict::Degraded => 1,
        Verdict::Down => 2,
    }
}
