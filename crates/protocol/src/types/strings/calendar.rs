//! Converts Unix times to calendar dates in UTC, for texts that are written without knowing the
//! reader's time zone.

const MS_PER_MINUTE: u64 = 60_000;
const MS_PER_DAY: u64 = 24 * 60 * MS_PER_MINUTE;
/// The days in an *era*: the 400 years after which the Gregorian calendar repeats.
const DAYS_PER_ERA: u64 = 146_097;
/// The days from 0000-03-01, when the first era starts, to 1970-01-01.
const DAYS_BEFORE_1970: u64 = 719_468;

/// Converts days since 1970-01-01 to `(year, month, day)`. Months and days count from 1.
///
/// This is `civil_from_days` from Howard Hinnant's "chrono-compatible low-level date algorithms".
/// It computes with years that start on 1 March, so that a leap day is the last day of its year.
pub const fn civil(days: u64) -> (u64, u64, u64) {
    let days_since_first_era = days + DAYS_BEFORE_1970;
    let era = days_since_first_era / DAYS_PER_ERA;
    let day_of_era = days_since_first_era % DAYS_PER_ERA;

    // Without its leap days, every year has 365 days. There is a leap day every 4 years (1460
    // days), but not every 100 years (36,524 days), except on the era's last day (146,096).
    let leap_days = day_of_era / 1460 - day_of_era / 36_524 + day_of_era / 146_096;
    let year_of_era = (day_of_era - leap_days) / 365;
    let days_before_year = 365 * year_of_era + year_of_era / 4 - year_of_era / 100;
    let day_of_year = day_of_era - days_before_year;

    // From March on, the lengths 31, 30, 31, 30, 31 repeat, which makes 153 days in 5 months.
    // Adding 2 makes the divisions round at the right days.
    let months_since_march = (5 * day_of_year + 2) / 153;
    let days_before_month = (153 * months_since_march + 2) / 5;
    let day = day_of_year - days_before_month + 1;

    // Convert to years that start in January. January and February belong to the next one.
    let year = era * 400 + year_of_era;
    if months_since_march < 10 {
        (year, months_since_march + 3, day)
    } else {
        (year + 1, months_since_march - 9, day)
    }
}

/// Formats a time in Unix milliseconds to the minute, as in `2026-06-30 23:30 UTC`.
pub fn utc_minute(unix_ms: u64) -> String {
    let (year, month, day) = civil(unix_ms / MS_PER_DAY);
    let minute_of_day = (unix_ms % MS_PER_DAY) / MS_PER_MINUTE;
    let hour = minute_of_day / 60;
    let minute = minute_of_day % 60;
    format!("{year:04}-{month:02}-{day:02} {hour:02}:{minute:02} UTC")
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
