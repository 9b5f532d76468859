//! The HTTP headers of file downloads.
//!
//! [`select`] decides which bytes a request gets, according to its conditional and range headers
//! (RFC 9110, sections 13 and 14). Those headers refer to a file's contents by their *entity tag*,
//! which is the value of the response's `ETag` header.
//!
//! [`content_disposition`] writes the header that tells the browser a file's name (RFC 6266).

use std::ops::Range;

use hyper::HeaderMap;
use hyper::header::{IF_NONE_MATCH, IF_RANGE, RANGE};

/// What a request gets of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Selection {
    /// Nothing, because the browser has a current copy.
    NotModified,
    /// The whole file.
    Whole,
    /// These bytes, of which there is at least one.
    Range(Range<u64>),
    /// Nothing, because the range is outside the file.
    Unsatisfiable,
}

/// Evaluates a request's headers for a file with this entity tag and size. `tag` includes its
/// quotes.
pub(super) fn select(headers: &HeaderMap, tag: &str, size: u64) -> Selection {
    let lists = headers.get_all(IF_NONE_MATCH).iter().filter_map(|value| value.to_str().ok());
    let mut cached_tags = lists.flat_map(|list| list.split(',')).map(str::trim);
    // Proxies that compress a response make its tag weak, which adds the prefix `W/`.
    if cached_tags.any(|cached| cached == "*" || cached.trim_start_matches("W/") == tag) {
        return Selection::NotModified;
    }

    // With `If-Range`, the browser wants the range only if the file still has that tag.
    if headers.get(IF_RANGE).is_some_and(|expected| expected != tag) {
        return Selection::Whole;
    }

    let range_header = headers.get(RANGE).and_then(|value| value.to_str().ok());
    match range_header.and_then(|header| parse_range(header, size)) {
        None => Selection::Whole,
        Some(range) if range.is_empty() => Selection::Unsatisfiable,
        Some(range) => Selection::Range(range),
    }
}

/// Parses a `Range` header, and limits the range to a file of this size. The range is empty if it
/// lies outside the file. Returns `None` for a header that is ignored: a malformed one, or one with
/// several ranges.
fn parse_range(header: &str, size: u64) -> Option<Range<u64>> {
    let (unit, range) = header.split_once('=')?;
    if !unit.eq_ignore_ascii_case("bytes") {
        return None;
    }

    match range.trim().split_once('-')? {
        // `-4` means the last four bytes.
        ("", suffix_len) => Some(size.saturating_sub(parse_number(suffix_len)?)..size),
        // `3-` means everything from offset 3.
        (first, "") => Some(parse_number(first)?..size),
        // `3-5` includes the byte at offset 5.
        (first, last) => {
            let first = parse_number(first)?;
            let last = parse_number(last)?;
            if first > last {
                return None;
            }
            Some(first..last.saturating_add(1).min(size))
        }
    }
}

/// Parses decimal digits without a sign. A number that is too large becomes `u64::MAX`.
fn parse_number(digits: &str) -> Option<u64> {
    if digits.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    Some(digits.parse().unwrap_or(u64::MAX))
}

/// Writes the `Content-Disposition` of a file with this name. The result is printable ASCII
/// whatever the name is. If `is_inline` is true, the browser shows the file instead of saving it.
pub(super) fn content_disposition(is_inline: bool, name: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);

    // The name is given twice. `filename` is an ASCII approximation, for clients that don't know
    // `filename*`, which has the exact name in percent-encoding.
    let fallback: String =
        name.chars().map(|c| if is_plain(c) || c == ' ' { c } else { '_' }).collect();

    let encode = |byte: u8| match char::from(byte) {
        c if is_plain(c) => c.to_string(),
        _ => format!("%{byte:02X}"),
    };
    let encoded: String = name.bytes().map(encode).collect();

    let kind = if is_inline { "inline" } else { "attachment" };
    format!("{kind}; filename=\"{fallback}\"; filename*=UTF-8''{encoded}")
}

#[cfg(test)]
mod tests {
    use hyper::header::{HeaderName, HeaderValue};

    use super::*;

    /// Evaluates these headers for a file of this size whose entity tag is `"a"`.
    fn selected(size: u64, headers: &[(HeaderName, &'static str)]) -> Selection {
        let headers =
            headers.iter().map(|(name, value)| (name.clone(), HeaderValue::from_static(value)));
        select(&headers.collect(), "\"a\"", size)
    }

    #[test]
    fn one_range_is_clamped_to_the_file_and_others_are_ignored() {
        let from_ten_bytes = |range| selected(10, &[(RANGE, range)]);
        for (range, bytes) in [
            ("bytes=0-0", 0..1),
            ("bytes=3-", 3..10),
            ("Bytes=3-99999999999999999999999", 3..10),
            ("bytes=-4", 6..10),
            ("bytes=-40", 0..10),
        ] {
            assert_eq!(from_ten_bytes(range), Selection::Range(bytes), "{range}");
        }
        for range in ["bytes=10-", "bytes=11-12", "bytes=-0", "bytes=99999999999999999999999-"] {
            assert_eq!(from_ten_bytes(range), Selection::Unsatisfiable, "{range}");
        }
        for range in
            ["", "bytes=", "bytes=-", "bytes=5-4", "bytes=+1-2", "bytes=0-1,3-4", "rows=0-1"]
        {
            assert_eq!(from_ten_bytes(range), Selection::Whole, "{range}");
        }
        assert_eq!(selected(0, &[(RANGE, "bytes=0-")]), Selection::Unsatisfiable);
    }

    #[test]
    fn cached_copies_match_weakly_and_ranges_strongly() {
        let range_with = |name, tag| selected(10, &[(RANGE, "bytes=1-2"), (name, tag)]);
        for tags in ["\"a\"", "\"b\", W/\"a\"", "*"] {
            assert_eq!(range_with(IF_NONE_MATCH, tags), Selection::NotModified, "{tags}");
        }
        assert_eq!(range_with(IF_NONE_MATCH, "\"b\""), Selection::Range(1..3));
        assert_eq!(range_with(IF_RANGE, "\"a\""), Selection::Range(1..3));
        for tag in ["\"b\"", "W/\"a\"", "Sun, 06 Nov 1994 08:49:37 GMT"] {
            assert_eq!(range_with(IF_RANGE, tag), Selection::Whole, "{tag}");
        }
    }

    #[test]
    fn names_cannot_leave_their_parameter() {
        assert_eq!(
            content_disposition(true, "Café 1.jpg"),
            "inline; filename=\"Caf_ 1.jpg\"; filename*=UTF-8''Caf%C3%A9%201.jpg"
        );
        assert_eq!(
            content_disposition(false, "/\"\\;%'\r\n"),
            "attachment; filename=\"________\"; filename*=UTF-8''%2F%22%5C%3B%25%27%0D%0A"
        );
    }
}
