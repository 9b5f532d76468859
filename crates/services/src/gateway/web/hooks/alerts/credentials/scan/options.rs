//! Finds the credentials in a command line, such as `--password abc`. With `=` in place of the
//! space, an option is a field like any other.

use std::ops::Range;

use super::{
    QUOTES, Sensitivity, bare_value, generated_value, is_name_character, is_prose_word,
    quoted_value,
};

/// How the names of options start that take no value.
const SWITCH_PREFIXES: [&str; 3] = ["ask-", "no-", "skip-"];

pub(super) fn find(text: &str) -> Vec<Range<usize>> {
    // For other programs, `-u` has other meanings, as in `docker run -u 1000:1000`.
    let curl = text.find("curl").unwrap_or(text.len());

    let mut credentials = Vec::new();
    let mut searched = 0;
    for (dash, _) in text.match_indices('-') {
        if dash >= searched
            && !text[..dash].ends_with(is_name_character)
            && let Some(credential) = value_of_option(text, dash, dash > curl)
        {
            searched = credential.end;
            credentials.push(credential);
        }
    }
    credentials
}

/// The position of the value of the option that starts at `dash`, if that is a credential.
fn value_of_option(text: &str, dash: usize, follows_curl: bool) -> Option<Range<usize>> {
    let after_name = text[dash..].trim_start_matches(is_name_character);
    let option = &text[dash..text.len() - after_name.len()];
    let name = option.trim_start_matches('-');

    // The login can follow `-u` without a space.
    if let Some(login) = text[dash..].strip_prefix("-u").filter(|_| follows_curl)
        && starts_with_login(login)
    {
        let start = text.len() - login.len();
        return Some(start..start + bare_value(login).len());
    }

    let takes_login = follows_curl && is_login_option(option);
    let sensitivity = Sensitivity::of(name);
    let is_switch = SWITCH_PREFIXES.into_iter().any(|prefix| name.starts_with(prefix));
    if (sensitivity == Sensitivity::Harmless && !takes_login) || is_switch {
        return None;
    }

    // The arguments may also be the strings of a JSON array.
    let rest = after_name.strip_prefix([' ', '\t']).or_else(|| after_name.strip_prefix("\","))?;
    let rest = rest.trim_start_matches([' ', '\t']);
    let quote = QUOTES.into_iter().find(|quote| rest.starts_with(quote));
    let rest = &rest[quote.map_or(0, str::len)..];

    // The next option is no value, and an `=` makes this one a field.
    if rest.starts_with(['-', '=']) || (takes_login && !starts_with_login(rest)) {
        return None;
    }
    let value = match quote {
        _ if sensitivity == Sensitivity::Key => generated_value(rest)?,
        Some(quote) => quoted_value(rest, quote, false),
        None => bare_value(rest),
    };

    let start = text.len() - rest.len();
    (!value.is_empty() && !is_prose_word(value)).then_some(start..start + value.len())
}

/// Whether an option of curl takes `user:password`. Short options can be joined, as in `-su`.
fn is_login_option(option: &str) -> bool {
    match option.strip_prefix("--") {
        Some(name) => matches!(name, "user" | "proxy-user"),
        None => option.ends_with(['u', 'U']),
    }
}

fn starts_with_login(text: &str) -> bool {
    let is_in_user = |character: char| {
        character.is_alphanumeric() || matches!(character, '_' | '-' | '.' | '@' | '+' | '/' | '\\')
    };
    text.trim_start_matches(is_in_user).starts_with(':')
}
