//! Separates the filters of a search from its words and phrases.

use chatty_protocol::features::timeline::search::{QUERY_BYTES_MAX, Search};
use chatty_protocol::session::Target;

use crate::tr;

const DAY_MS: i64 = 86_400_000;

/// Parses a query. Dates are in a time zone that is this many minutes ahead of UTC. `after:` includes its day, and
/// `before:` does not.
pub(super) fn parse(query: &str, utc_offset_minutes: i32) -> Result<Search, String> {
    let mut search = Search::new(String::new());
    let mut words = Vec::new();
    let mut is_quoted = false;

    // Phones type curly quotes.
    let query = query.replace(['“', '”', '„'], "\"");
    let mut all = query.split_whitespace();
    while let Some(word) = all.next() {
        let filter = word.split_once(':').filter(|_| !is_quoted);
        let (name, value) = filter.unwrap_or_default();
        let midnight = || {
            let problem = || {
                tr!(
                    "view-search-date-invalid",
                    "Write the date as {filter}:YYYY-MM-DD.",
                    filter = name
                )
            };
            let ms =
                days(value).ok_or_else(problem)? * DAY_MS - i64::from(utc_offset_minutes) * 60_000;
            Ok::<_, String>(Some(u64::try_from(ms).unwrap_or(0)))
        };
        let mut bare = value.trim_start_matches(['#', '@']).to_owned();

        // A full name is in quotes.
        if ["in", "from"].iter().any(|operator| operator.eq_ignore_ascii_case(name))
            && bare.starts_with('"')
        {
            while bare.matches('"').count() == 1
                && let Some(next) = all.next()
            {
                bare = format!("{bare} {next}");
            }
            bare = bare.trim_matches(['"', '@']).to_owned();
        }

        match name.to_lowercase().as_str() {
            "in" | "from" if bare.is_empty() => {
                return Err(tr!(
                    "view-search-name-missing",
                    "Write a name right after {filter}:, without a space.",
                    filter = name
                ));
            }
            "in" if value.starts_with('@') => search.within = Some(Target::Nick(bare)),
            "in" => search.within = Some(Target::Room(bare)),
            "has" | "is" | "on" | "during" | "to" | "with" | "hasmy" if !value.is_empty() => {
                return Err(tr!(
                    "view-search-unknown-filter",
                    "There is no filter {filter}:. Use in:, from:, before: or after:, or put the text in quotation marks.",
                    filter = name
                ));
            }
            "from" => search.from = Some(bare),
            "after" => search.since_ms = midnight()?,
            "before" => search.until_ms = midnight()?,
            _ => {
                is_quoted ^= word.matches('"').count() % 2 == 1;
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

/// The number of days from 1970-01-01 to a date.
fn days(date: &str) -> Option<i64> {
    let mut parts = date.splitn(3, '-').map(|part| part.parse::<i64>().ok());
    let year = parts.next()??;
    let month = parts.next()??;
    let day = parts.next()??;
    let is_leap = |year: i64| year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    let length = |month: i64| match month {
        2 => 28 + i64::from(is_leap(year)),
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    };

    let is_valid = (1970..=9999).contains(&year)
        && (1..=12).contains(&month)
        && (1..=length(month)).contains(&day);
    is_valid.then(|| {
        let years: i64 = (1970..year).map(|year| 365 + i64::from(is_leap(year))).sum();
        years + (1..month).map(length).sum::<i64>() + day - 1
    })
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
