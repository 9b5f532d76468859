//! Splits an export's files into JSON records, and parses the records one at a time.
//!
//! Splitting needs no parser, so a malformed record doesn't affect the others, and a long file
//! needs little memory.

use std::io::{self, BufRead, BufReader, Read};

use serde::de::DeserializeOwned;
use serde_json::Value;

/// The maximum size of a record. A room with 100,000 members fits.
pub(crate) const RECORD_BYTES_MAX: usize = 8 << 20;
/// The most that a parsed record may take in memory. An object takes a hundred times the bytes of
/// `{"a":0}`.
const PARSED_BYTES_MAX: usize = 64 << 20;
const BUFFER_BYTES: usize = 64 << 10;

/// How a file separates its records.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Layout {
    /// One on each line.
    Lines,
    /// The elements of an array.
    Array,
}

/// Calls `visit` with each record and its number: its line, or its position in the array, from 1.
///
/// A record that is too long is cut to one byte more than [`RECORD_BYTES_MAX`], so that [`parse`]
/// rejects it. Malformed JSON is also passed on for `parse` to reject.
pub(crate) fn split(
    file: &mut dyn Read,
    layout: Layout,
    mut visit: impl FnMut(u64, &[u8]),
) -> io::Result<()> {
    let mut file = decode(file)?;
    let mut record = Vec::new();
    let mut number = 1;
    let mut nesting = Nesting::default();
    loop {
        let buffer = file.fill_buf()?;
        let is_end = buffer.is_empty();
        let separator = buffer.iter().position(|byte| match layout {
            Layout::Lines => *byte == b'\n',
            Layout::Array => nesting.is_separator(*byte),
        });
        let length = separator.unwrap_or(buffer.len());
        let space_left = RECORD_BYTES_MAX + 1 - record.len();
        record.extend(&buffer[..length.min(space_left)]);
        file.consume(length + usize::from(separator.is_some()));

        if separator.is_some() || is_end {
            let is_blank = record.trim_ascii().is_empty();
            if !is_blank {
                visit(number, &record);
            }
            // A blank line still has a line number.
            if !is_blank || layout == Layout::Lines {
                number += 1;
            }
            record.clear();
        }

        if is_end {
            return Ok(());
        }
    }
}

/// Reads a file that is one record, and cuts it like [`split`].
pub(crate) fn whole(file: &mut dyn Read) -> io::Result<Vec<u8>> {
    let mut record = Vec::new();
    decode(file)?.take(RECORD_BYTES_MAX as u64 + 1).read_to_end(&mut record)?;
    Ok(record)
}

/// Tracks how deeply a position in a JSON text is nested, and whether it is inside a string.
#[derive(Default)]
struct Nesting {
    depth: usize,
    is_in_string: bool,
    is_escaped: bool,
}

impl Nesting {
    /// Advances by a byte. Returns whether it is a bracket or a comma of the outermost array.
    const fn is_separator(&mut self, byte: u8) -> bool {
        if self.is_in_string {
            // A string has no line breaks, so a missing quote affects only its own line.
            self.is_in_string = byte != b'\n' && (self.is_escaped || byte != b'"');
            self.is_escaped = !self.is_escaped && byte == b'\\';
            return false;
        }

        match byte {
            b'"' => self.is_in_string = true,
            b'[' | b'{' => self.depth += 1,
            b']' | b'}' => self.depth = self.depth.saturating_sub(1),
            _ => {}
        }
        matches!((byte, self.depth), (b'[' | b',', 1) | (b']', 0))
    }
}

/// Skips a byte order mark, and converts the UTF-16 that Windows PowerShell writes.
fn decode(file: &mut dyn Read) -> io::Result<Box<dyn BufRead + '_>> {
    let mut head = Vec::new();
    (&mut *file).take(3).read_to_end(&mut head)?;
    let (mark_length, unit): (usize, Option<ToUnit>) = match head.as_slice() {
        [0xef, 0xbb, 0xbf] => (3, None),
        [0xff, 0xfe, ..] => (2, Some(u16::from_le_bytes)),
        [0xfe, 0xff, ..] => (2, Some(u16::from_be_bytes)),
        _ => (0, None),
    };
    let rest = io::Cursor::new(head.split_off(mark_length)).chain(file);
    let rest = BufReader::with_capacity(BUFFER_BYTES, rest);
    Ok(match unit {
        Some(unit) => Box::new(BufReader::new(Utf16 { bytes: rest, unit })),
        None => Box::new(rest),
    })
}

/// Reads a UTF-16 code unit in the file's byte order.
type ToUnit = fn([u8; 2]) -> u16;

/// Reads UTF-16 as UTF-8, a character at a time. A buffer must hold at least four bytes.
struct Utf16<R> {
    bytes: R,
    unit: ToUnit,
}

impl<R: BufRead> Read for Utf16<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.bytes.fill_buf()?.is_empty() {
            return Ok(0);
        }

        let first = self.next_unit()?;
        let is_high_surrogate = (0xd800..0xdc00).contains(&first);
        let second = if is_high_surrogate { Some(self.next_unit()?) } else { None };

        let decoded = char::decode_utf16([first].into_iter().chain(second)).next();
        let character = decoded.and_then(Result::ok).unwrap_or(char::REPLACEMENT_CHARACTER);
        Ok(character.encode_utf8(buffer).len())
    }
}

impl<R: BufRead> Utf16<R> {
    fn next_unit(&mut self) -> io::Result<u16> {
        let mut bytes = [0; 2];
        self.bytes.read_exact(&mut bytes)?;
        Ok((self.unit)(bytes))
    }
}

/// Why a record can't be parsed: a fixed reason, and the details.
pub(crate) type Malformed = (&'static str, String);

/// Parses a record.
pub(crate) fn parse<T: DeserializeOwned>(record: &[u8]) -> Result<T, Malformed> {
    if record.len() > RECORD_BYTES_MAX {
        return Err(("larger than 8 MiB", String::new()));
    }
    if parsed_bytes(record) > PARSED_BYTES_MAX {
        return Err(("has too many parts to read", String::new()));
    }

    let text = str::from_utf8(record).map_err(|_| ("not UTF-8", String::new()))?;
    serde_json::from_str(text)
        .or_else(|_| parse_repaired(text))
        .map_err(|error| ("malformed", error.to_string()))
}

/// Parses a record after repairing the faults that other programs commonly leave in it.
fn parse_repaired<T: DeserializeOwned>(text: &str) -> serde_json::Result<T> {
    let value = serde_json::from_str(&without_lone_surrogates(text))?;
    serde_json::from_value(without_nulls(value))
}

/// About how much memory a record takes as a [`Value`], besides its texts.
fn parsed_bytes(record: &[u8]) -> usize {
    let mut nesting = Nesting::default();
    let mut total = 0;
    for &byte in record {
        // Only the state matters here: punctuation inside a string costs nothing.
        nesting.is_separator(byte);
        total += match byte {
            _ if nesting.is_in_string => 0,
            b'{' => 640,
            b'[' => 128,
            b',' => 64,
            _ => 0,
        };
    }
    total
}

/// Converters often write `null` for a key that has no value.
fn without_nulls(mut value: Value) -> Value {
    if let Value::Object(object) = &mut value {
        object.retain(|_, value| !value.is_null());
    }
    value
}

/// Replaces the escapes of half an emoji, which JavaScript programs leave when they shorten a text.
fn without_lone_surrogates(json: &str) -> String {
    let unit = |text: &str| u16::from_str_radix(text.strip_prefix("\\u")?.get(..4)?, 16).ok();
    let mut repaired = String::new();
    let mut rest = json;
    while let Some(at) = rest.find('\\') {
        let (before, escape) = rest.split_at(at);
        let (replacement, length) = match (unit(escape), escape.get(6..).and_then(unit)) {
            // A complete pair is kept. Each `\uXXXX` has six bytes.
            (Some(0xd800..=0xdbff), Some(0xdc00..=0xdfff)) => (&escape[..12], 12),
            (Some(0xd800..=0xdfff), _) => ("\u{fffd}", 6),
            _ if escape.starts_with("\\\\") => ("\\\\", 2),
            _ => ("\\", 1),
        };
        repaired.extend([before, replacement]);
        rest = &escape[length..];
    }
    repaired + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn record_is_bounded_by_its_parsed_size() {
        let objects = format!("[{}0]", r#"{"a":0},"#.repeat(900_000));
        assert_eq!(parse::<Value>(objects.as_bytes()).unwrap_err().0, "has too many parts to read");
        assert!(parse::<Value>(Value::from(&objects[..6_000_000]).to_string().as_bytes()).is_ok());
    }
}
