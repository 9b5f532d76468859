//! Wall clock time in the form used on the wire and in files.

use std::time::{SystemTime, UNIX_EPOCH};

/// Converts a time to unix milliseconds, or 0 if it is before the epoch.
pub fn unix_ms(at: SystemTime) -> u64 {
    let since = at.duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}
