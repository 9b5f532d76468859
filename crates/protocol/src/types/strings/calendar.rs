//! Calendar dates in UTC, for texts that a server writes without knowing the reader's time zone.

/// Converts days since 1970-01-01 to year, month and day (Howard Hinnant, "chrono-compatible low-level date
/// algorithms", `civil_from_days`).
pub const fn civil(days: u64) -> (u64, u64, u64) {
    let z = days + 719_468;
    let era = z / 146_097;
    let day_of_era = z % 146_097;
    let year_of_era =
        (day_of_era - day_of_era / 1460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let mp = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * mp + 2) / 5 + 1;
    let month = if mp < 10 { mp + 3 } else { mp - 9 };
    let year = year_of_era + era * 400 + if month <= 2 { 1 } else { 0 };
    (year, month, day)
}

/// Formats a moment as `2026-06-30 23:30 UTC`.
pub fn utc_minute(unix_ms: u64) -> String {
    let (year, month, day) = civil(unix_ms / 86_400_000);
    let minutes = unix_ms / 60_000 % 1440;
    format!("{year:04}-{month:02}-{day:02} {:02}:{:02} UTC", minutes / 60, minutes % 60)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moment_is_formatted_to_the_minute() {
        assert_eq!(utc_minute(1_782_862_259_999), "2026-06-30 23:30 UTC");
        assert_eq!(utc_minute(951_786_060_000), "2000-02-29 01:01 UTC");
    }
}
