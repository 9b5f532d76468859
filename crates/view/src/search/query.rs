//! Parses a search query: separates the filters `in:`, `from:`, `after:` and `before:` from the
//! words and "quoted phrases" to search for.
//!
//! For example, `winch in:#deck from:@cook after:2024-03-01` searches for "winch" in the room deck,
//! among the messages that cook has sent since the start of 1 March 2024. `in:@cook` means the
//! direct conversation with cook. Other words with a colon, such as `12:30`, are searched for.

use std::str::SplitWhitespace;

use chatty_protocol::features::timeline::search::{QUERY_BYTES_MAX, Search};
use chatty_protocol::session::Target;

use crate::tr;

const MINUTE_MS: i64 = 60_000;
const DAY_MS: i64 = 86_400_000;

/// Parses a query into a request, or returns an error message in the user's language.
///
/// Dates are in the time zone that is `utc_offset_minutes` ahead of UTC. `after:` includes its day,
/// and `before:` does not.
pub(super) fn parse(query: &str, utc_offset_minutes: i32) -> Result<Search, String> {
    let mut search = Search::new(String::new());
    let mut words = Vec::new();
    let mut is_in_phrase = false;

    // Phones type curly quotes.
    let query = query.replace(['“', '”', '„'], "\"");
    let mut remaining = query.split_whitespace();
    while let Some(word) = remaining.next() {
        // Both parts are empty if the word can't be a filter.
        let (filter, value) = match word.split_once(':') {
            Some(parts) if !is_in_phrase => parts,
            _ => ("", ""),
        };

        let takes_name = filter.eq_ignore_ascii_case("in") || filter.eq_ignore_ascii_case("from");
        let name = if takes_name { read_name(value, &mut remaining) } else { String::new() };

        match filter.to_lowercase().as_str() {
            "in" | "from" if name.is_empty() => {
                return Err(tr!(
                    "view-search-name-missing",
                    "Write a name right after {filter}:, without a space.",
                    filter
                ));
            }
            "in" if value.starts_with('@') => search.within = Some(Target::Nick(name)),
            "in" => search.within = Some(Target::Room(name)),
            // These are filters in Slack. An error is more helpful than searching for them as text.
            "has" | "is" | "on" | "during" | "to" | "with" | "hasmy" if !value.is_empty() => {
                return Err(tr!(
                    "view-search-unknown-filter",
                    "There is no filter {filter}:. Use in:, from:, before: or after:, or put the text in quotation marks.",
                    filter
                ));
            }
            "from" => search.from = Some(name),
            "after" => search.since_ms = Some(midnight_ms(filter, value, utc_offset_minutes)?),
            "before" => search.until_ms = Some(midnight_ms(filter, value, utc_offset_minutes)?),
            _ => {
                // An odd number of quotes opens or closes a phrase, inside which nothing is a
                // filter.
                if word.matches('"').count() % 2 == 1 {
                    is_in_phrase = !is_in_phrase;
                }
                words.push(word);
            }
        }
    }

    search.query = words.join(" ");
    if search.query.len() > QUERY_BYTES_MAX {
        return Err(tr!("view-search-too-long", "That search is too long. Use fewer words."));
    }
    Ok(search)
}

/// The name of the room or user in a filter's `value`, without its `#` or `@` and its quotes.
///
/// A name with spaces is in quotes, as in `from:"Ann Lee"`. Its further words are then taken from
/// `remaining`, up to the closing quote.
fn read_name(value: &str, remaining: &mut SplitWhitespace<'_>) -> String {
    let mut name = value.trim_start_matches(['#', '@']).to_owned();
    if !name.starts_with('"') {
        return name;
    }

    // While the name has only one quote, the closing one is still to come.
    while name.matches('"').count() == 1 {
        let Some(word) = remaining.next() else { break };
        name = format!("{name} {word}");
    }
    name.trim_matches(['"', '@']).to_owned()
}

/// The Unix millisecond at which `date` starts in the user's time zone. `filter` is the name of the
/// filter that has the date, for the error message.
fn midnight_ms(filter: &str, date: &str, utc_offset_minutes: i32) -> Result<u64, String> {
    let Some(days) = days_since_epoch(date) else {
        return Err(tr!(
            "view-search-date-invalid",
            "Write the date as {filter}:YYYY-MM-DD.",
            filter
        ));
    };

    let ms = days * DAY_MS - i64::from(utc_offset_minutes) * MINUTE_MS;
    // East of UTC, 1970-01-01 starts before the epoch.
    Ok(u64::try_from(ms).unwrap_or(0))
}

/// The number of days from 1970-01-01 to a date, or `None` if it is not a valid `YYYY-MM-DD`.
fn days_since_epoch(date: &str) -> Option<i64> {
    let mut parts = date.splitn(3, '-').map(|part| part.parse::<i64>().ok());
    // The first `?` fails if a part is missing, and the second if it is not a number.
    let year = parts.next()??;
    let month = parts.next()??;
    let day = parts.next()??;

    let is_valid = (1970..=9999).contains(&year)
        && (1..=12).contains(&month)
        && (1..=days_in_month(year, month)).contains(&day);
    if !is_valid {
        return None;
    }

    let days_in_earlier_years: i64 = (1970..year).map(|year| 365 + i64::from(is_leap(year))).sum();
    let days_in_earlier_months: i64 = (1..month).map(|month| days_in_month(year, month)).sum();
    Some(days_in_earlier_years + days_in_earlier_months + day - 1)
}

fn days_in_month(year: i64, month: i64) -> i64 {
    match month {
        2 => 28 + i64::from(is_leap(year)),
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}

fn is_leap(year: i64) -> bool {
    year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filters_are_taken_out_except_inside_phrases() {
        let query =
            "winch IN:#deck “a from:b c” from:@cook after:2024-03-01 before:2024-03-02 12:30";
        let search = parse(query, 60).unwrap();
        assert_eq!(search.query, "winch \"a from:b c\" 12:30");
        assert_eq!(search.within, Some(Target::Room("deck".into())));
        assert_eq!(search.from.as_deref(), Some("cook"));
        assert_eq!(search.since_ms, Some(1_709_247_600_000));
        assert_eq!(search.until_ms, Some(1_709_334_000_000));
        assert_eq!(parse("in:@cook", 0).unwrap().within, Some(Target::Nick("cook".into())));
    }

    #[test]
    fn bad_filters_are_explained() {
        for date in ["2023-02-29", "2024-13-01", "yesterday", "", "99999999999999-01-01"] {
            let problem = parse(&format!("after:{date}"), 0).unwrap_err();
            assert_eq!(problem, "Write the date as after:YYYY-MM-DD.");
        }
        assert!(parse("from: cook", 0).unwrap_err().contains("without a space"));
    }
}
