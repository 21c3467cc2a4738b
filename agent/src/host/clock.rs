//! The time of day.

use super::procfs;
use rocketmq_agent_domain::vocabulary::Timestamp;
use std::time::SystemTime;

/// Returns the current time by this host's clock.
pub fn now() -> Timestamp {
    SystemTime::now().into()
}

/// Reads a time as a person writes it, such as `2026-12-20T08:00:00Z`. Without a zone it is UTC, as all times are shown.
///
/// # Errors
/// The text is not a time.
pub fn read(text: &str) -> Result<Timestamp, jiff::Error> {
    let in_utc = |_| text.parse::<jiff::civil::DateTime>()?.to_zoned(jiff::tz::TimeZone::UTC).map(|at| at.timestamp());
    let at = text.parse().or_else(in_utc)?;
    Ok(SystemTime::from(at).into())
}

/// Formats a time for people, in UTC.
pub fn in_words(at: Timestamp) -> String {
    httpdate::fmt_http_date(at.into())
}

/// Returns the id of the host's current boot.
///
/// # Errors
/// /proc cannot be read.
pub fn boot_id() -> std::io::Result<String> {
    Ok(procfs::read("sys/kernel/random/boot_id")?.trim().to_owned())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_time_without_a_zone_is_utc() {
        let at = read("2026-12-20T08:00:00Z").unwrap();
        assert_eq!(read("2026-12-20 08:00").unwrap(), at);
        assert_eq!(read("2026-12-20T16:00:00+08:00").unwrap(), at);
        assert!(read("yesterday").is_err());
    }
}
