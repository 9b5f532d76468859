//! Reads the current time, and formats times in the user's time zone.
//!
//! Everything here uses this computer's clock, except [`in_days`], which asks the servers.

use std::sync::OnceLock;
use std::time::{SystemTime, UNIX_EPOCH};

use chatty_client::{Chat, ConnectError};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};

const DAY_MS: u64 = 86_400_000;

/// The time `days` from now, in Unix milliseconds. Servers enforce expiry, so this counts from
/// their clock. A time based on the local clock might already have passed.
pub async fn in_days(chat: &Chat, days: u32) -> Result<u64, ConnectError> {
    Ok(chat.clock_ms().await?.saturating_add(u64::from(days) * DAY_MS))
}

/// The local clock's time, in Unix milliseconds.
pub fn now_ms() -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(now.as_millis()).unwrap_or(u64::MAX)
}

/// How many minutes the local time zone is ahead of UTC now.
pub fn utc_offset_minutes() -> i32 {
    TimeZone::system().to_offset(Timestamp::now()).seconds() / 60
}

/// Formats a time in the local time zone (`$TZ`, else the system's): `HH:MM:SS` for today,
/// otherwise `YYYY-MM-DD HH:MM:SS`.
pub fn format_time(unix_ms: u64) -> String {
    format_time_in(local_zone(), unix_ms, now_ms())
}

/// The local time zone, or UTC if it is unknown. It is looked up only once.
pub fn local_zone() -> &'static TimeZone {
    static ZONE: OnceLock<TimeZone> = OnceLock::new();
    ZONE.get_or_init(|| TimeZone::try_system().unwrap_or(TimeZone::UTC))
}

/// Like [`format_time`], with the time zone and the current time as arguments.
fn format_time_in(zone: &TimeZone, unix_ms: u64, now_ms: u64) -> String {
    let then = in_zone(zone, unix_ms);
    let now = in_zone(zone, now_ms);
    let pattern = if then.date() == now.date() { "%H:%M:%S" } else { "%Y-%m-%d %H:%M:%S" };
    then.strftime(pattern).to_string()
}

/// Converts Unix milliseconds to a date and time in `zone`. A time that is out of range becomes the
/// latest one that can be represented.
fn in_zone(zone: &TimeZone, unix_ms: u64) -> ZonedDateTime {
    let time = i64::try_from(unix_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    time.unwrap_or(Timestamp::MAX).to_zoned_datetime(zone.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_is_local_and_includes_date_unless_today() {
        let berlin = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
        // 23:30 UTC on 30 June 2026, then noon on the next two days, and noon in the next winter.
        let night = 1_782_862_200_000;
        let next_noon = 1_782_907_200_000;
        let second_noon = 1_782_993_600_000;
        let winter = 1_797_854_400_000;
        assert_eq!(format_time_in(&berlin, night, next_noon), "01:30:00");
        assert_eq!(format_time_in(&berlin, night, second_noon), "2026-07-01 01:30:00");
        assert_eq!(format_time_in(&berlin, night, winter), "2026-07-01 01:30:00");
        assert_eq!(format_time_in(&berlin, winter, winter), "13:00:00");
        assert_eq!(format_time_in(&TimeZone::UTC, night, next_noon), "2026-06-30 23:30:00");
        // A server's clock can have any value.
        assert!(format_time_in(&berlin, u64::MAX, next_noon).starts_with("9999-12-"));
    }
}
