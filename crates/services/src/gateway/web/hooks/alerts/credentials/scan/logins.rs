//! Finds the `user:password` in an address.

use std::ops::Range;

use super::ends_word;

pub(super) fn in_urls(text: &str) -> Vec<Range<usize>> {
    let mut logins = Vec::new();
    let mut start = 0;
    for piece in text.split("://") {
        // The first piece follows no scheme.
        if start > 0
            && let Some(length) = login_length(piece)
        {
            logins.push(start..start + length);
        }
        start += piece.len() + "://".len();
    }
    logins
}

/// The length of the login at the start of what follows a URL's scheme, if there is one.
fn login_length(after_scheme: &str) -> Option<usize> {
    let url = after_scheme.split(ends_word).next()?;
    let authority = url.split(['/', '?', '#']).next()?;
    if let Some(length) = authority.rfind('@') {
        return Some(length);
    }

    // A password with an unencoded slash leaves something that is no port after the colon.
    let (_, port) = authority.rsplit_once(':')?;
    let is_host = authority.starts_with('[') || port.parse::<u16>().is_ok();
    if is_host { None } else { url.rfind('@') }
}
