//! Formats values for output in a terminal or a pipe.
//!
//! Text from other users is untrusted: its control characters could move the cursor, or reorder the
//! text around it. [`one_line`] replaces such characters, and [`json`] escapes them. [`rfc3339`]
//! formats the times that are printed with that text.

use chatty_protocol::types::strings::calendar::civil;
use chatty_protocol::types::strings::invisible::is_layout_control;

const LINE_SEPARATOR: char = '\u{2028}';
const PARAGRAPH_SEPARATOR: char = '\u{2029}';
const MS_PER_DAY: u64 = 24 * 60 * 60 * 1000;

/// Whether a character changes how the characters around it are read or shown.
fn is_unsafe(c: char) -> bool {
    c.is_control() || matches!(c, LINE_SEPARATOR | PARAGRAPH_SEPARATOR) || is_layout_control(c)
}

/// Puts the text on one line. Line breaks become a symbol and tabs a space. Every other control
/// character, including one-byte escape sequences and bidirectional controls, becomes U+FFFD.
pub fn one_line(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    let mut chars = text.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            // CRLF is a single line break, which the next iteration replaces.
            '\r' if chars.peek() == Some(&'\n') => {}
            '\n' => safe.push_str(" ⏎ "),
            '\t' => safe.push(' '),
            c if is_unsafe(c) => safe.push(char::REPLACEMENT_CHARACTER),
            c => safe.push(c),
        }
    }
    safe
}

/// A JSON formatter that escapes every unsafe character, even those that JSON allows in a string.
/// For example, U+007F to U+009F include one-byte escape sequences.
#[derive(Clone, Copy, Debug, Default)]
struct EscapingFormatter;

impl serde_json::ser::Formatter for EscapingFormatter {
    /// Writes a part of a string in which JSON itself requires no escapes.
    fn write_string_fragment<W: ?Sized + std::io::Write>(
        &mut self,
        writer: &mut W,
        fragment: &str,
    ) -> std::io::Result<()> {
        let mut rest = fragment;
        while let Some((index, c)) = rest.char_indices().find(|(_, c)| is_unsafe(*c)) {
            let (safe, from_unsafe) = rest.split_at(index);
            writer.write_all(safe.as_bytes())?;
            write!(writer, "\\u{:04x}", u32::from(c))?;
            rest = &from_unsafe[c.len_utf8()..];
        }
        writer.write_all(rest.as_bytes())
    }
}

/// Serializes a value as one line of JSON that is safe to display.
///
/// # Errors
/// If the value cannot be written as JSON.
pub fn json<T: serde::Serialize>(value: &T) -> serde_json::Result<String> {
    let mut bytes = Vec::with_capacity(256);
    let mut serializer = serde_json::Serializer::with_formatter(&mut bytes, EscapingFormatter);
    value.serialize(&mut serializer)?;
    String::from_utf8(bytes).map_err(serde::ser::Error::custom)
}

/// Formats Unix milliseconds as RFC 3339 in UTC: `2026-11-22T23:31:07.042Z`.
pub fn rfc3339(unix_ms: u64) -> String {
    let days_since_epoch = unix_ms / MS_PER_DAY;
    let (year, month, day) = civil(days_since_epoch);

    let seconds_of_day = unix_ms % MS_PER_DAY / 1000;
    let hour = seconds_of_day / 3600;
    let minute = seconds_of_day / 60 % 60;
    let second = seconds_of_day % 60;
    let ms = unix_ms % 1000;
    format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{ms:03}Z")
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn times_are_written_in_utc_with_milliseconds() {
        assert_eq!(rfc3339(0), "1970-01-01T00:00:00.000Z");
        assert_eq!(rfc3339(951_782_400_007), "2000-02-29T00:00:00.007Z");
        assert_eq!(rfc3339(1_795_389_067_042), "2026-11-22T23:11:07.042Z");
    }

    #[test]
    fn escape_sequences_are_neutralized() {
        assert_eq!(one_line("a\x1b[2Jb\u{9b}31mc"), "a\u{fffd}[2Jb\u{fffd}31mc");
        assert_eq!(one_line("two\r\nlines\tand"), "two ⏎ lines and");
        assert_eq!(one_line("\u{202e}evil\u{61c}"), "\u{fffd}evil\u{fffd}");
        assert_eq!(json(&"\x1b\u{9b}\u{7f}é").unwrap(), r#""\u001b\u009b\u007fé""#);
    }

    proptest! {
        #[test]
        fn output_has_no_control_characters_and_json_round_trips(text in any::<String>()) {
            prop_assert!(!one_line(&text).contains(is_unsafe));
            let written = json(&text).unwrap();
            prop_assert!(!written.contains(is_unsafe));
            prop_assert_eq!(serde_json::from_str::<String>(&written).unwrap(), text);
        }
    }
}
