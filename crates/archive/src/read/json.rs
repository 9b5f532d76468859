//! Splits an export's files into JSON records, and parses the records one at a time. Here a
//! *record* is the JSON text of one line, or of one element of the array that fills a file.
//!
//! [`split`] needs no parser, so a malformed record doesn't affect the others, and a long file
//! needs little memory. It accepts UTF-8 and UTF-16.
//!
//! [`parse`] bounds the memory that a record may take. It also repairs two common faults: `null`
//! in place of a missing key, and an escape for only half of a UTF-16 surrogate pair.

use std::io::{self, BufRead, BufReader, Read};

use serde::de::DeserializeOwned;
use serde_json::Value;

/// The maximum size of a record. A room with 100,000 members fits.
pub(crate) const RECORD_BYTES_MAX: usize = 8 << 20;
/// The most memory that a parsed record may take. The limit on its size is not enough, because
/// `{"a":0}` takes about a hundred times as many bytes once it is parsed.
const PARSED_BYTES_MAX: usize = 64 << 20;
const BUFFER_BYTES: usize = 64 << 10;

/// How a file separates its records.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Layout {
    /// Each line is a record.
    Lines,
    /// The file is one array, and each element is a record.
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
        let separator = match layout {
            Layout::Lines => buffer.iter().position(|byte| *byte == b'\n'),
            Layout::Array => nesting.advance_to_separator(buffer),
        };

        // Consume everything up to and including the separator, even if the record is full.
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

/// Reads a whole file as one record. If that is too long, it is cut as in [`split`].
pub(crate) fn whole(file: &mut dyn Read) -> io::Result<Vec<u8>> {
    let mut record = Vec::new();
    decode(file)?.take(RECORD_BYTES_MAX as u64 + 1).read_to_end(&mut record)?;
    Ok(record)
}

/// Tracks how deeply a position in a JSON text is nested, and whether it is inside a string.
#[derive(Default)]
struct Nesting {
    /// How many arrays and objects are open.
    depth: usize,
    is_in_string: bool,
    /// Whether the next byte of a string is escaped by a backslash.
    is_escaped: bool,
}

impl Nesting {
    /// Moves the position past one byte.
    const fn advance(&mut self, byte: u8) {
        if self.is_in_string {
            // A string has no line breaks, so a missing quote affects only its own line.
            let ends_string = byte == b'\n' || (byte == b'"' && !self.is_escaped);
            self.is_in_string = !ends_string;
            self.is_escaped = byte == b'\\' && !self.is_escaped;
            return;
        }

        match byte {
            b'"' => self.is_in_string = true,
            b'[' | b'{' => self.depth += 1,
            b']' | b'}' => self.depth = self.depth.saturating_sub(1),
            _ => {}
        }
    }

    /// Advances past the next bracket or comma of the outermost array, and returns its index in
    /// `bytes`. If there is none, it advances past all of `bytes`.
    fn advance_to_separator(&mut self, bytes: &[u8]) -> Option<usize> {
        for (index, &byte) in bytes.iter().enumerate() {
            self.advance(byte);
            // The depth already counts this byte, so it is 1 after the array's `[`.
            if !self.is_in_string && matches!((byte, self.depth), (b'[' | b',', 1) | (b']', 0)) {
                return Some(index);
            }
        }
        None
    }
}

/// Wraps a file so that it reads as UTF-8 without a byte order mark. If the mark announces UTF-16,
/// which Windows PowerShell writes, the file is converted.
fn decode(file: &mut dyn Read) -> io::Result<Box<dyn BufRead + '_>> {
    let mut head = Vec::new();
    (&mut *file).take(3).read_to_end(&mut head)?;
    let (mark_length, utf16_order): (usize, Option<ByteOrder>) = match head.as_slice() {
        // This is the mark in UTF-8.
        [0xef, 0xbb, 0xbf] => (3, None),
        [0xff, 0xfe, ..] => (2, Some(u16::from_le_bytes)),
        [0xfe, 0xff, ..] => (2, Some(u16::from_be_bytes)),
        _ => (0, None),
    };

    // Put back the bytes that were read but are not part of the mark.
    let rest = io::Cursor::new(head.split_off(mark_length)).chain(file);
    let rest = BufReader::with_capacity(BUFFER_BYTES, rest);
    Ok(match utf16_order {
        Some(byte_order) => Box::new(BufReader::new(Utf16 { bytes: rest, byte_order })),
        None => Box::new(rest),
    })
}

/// A byte order, as the function that makes a UTF-16 code unit from two bytes.
type ByteOrder = fn([u8; 2]) -> u16;

/// Reads UTF-16 as UTF-8, one character for each call of `read`. The caller's buffer must hold at
/// least four bytes, which is the longest character.
struct Utf16<R> {
    bytes: R,
    byte_order: ByteOrder,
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
        Ok((self.byte_order)(bytes))
    }
}

/// Why a record is skipped: a fixed reason by which the import's report counts it, and details that
/// may be empty.
pub(crate) type Malformed = (&'static str, String);

/// Parses a record within the limits on its size. If that fails, it repairs the record and retries.
pub(crate) fn parse<T: DeserializeOwned>(record: &[u8]) -> Result<T, Malformed> {
    if record.len() > RECORD_BYTES_MAX {
        return Err(("larger than 8 MiB", String::new()));
    }
    if estimate_parsed_bytes(record) > PARSED_BYTES_MAX {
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

/// About how much memory a record takes as a [`Value`], besides the contents of its strings.
fn estimate_parsed_bytes(record: &[u8]) -> usize {
    const OBJECT_BYTES: usize = 640;
    const ARRAY_BYTES: usize = 128;
    const ELEMENT_BYTES: usize = 64;

    let mut nesting = Nesting::default();
    let mut total = 0;
    for &byte in record {
        nesting.advance(byte);
        total += match byte {
            _ if nesting.is_in_string => 0,
            b'{' => OBJECT_BYTES,
            b'[' => ARRAY_BYTES,
            b',' => ELEMENT_BYTES,
            _ => 0,
        };
    }
    total
}

/// Removes the outermost object's keys whose value is `null`. Converters often write that instead
/// of leaving a key out.
fn without_nulls(mut value: Value) -> Value {
    if let Value::Object(object) = &mut value {
        object.retain(|_, value| !value.is_null());
    }
    value
}

/// Replaces each `\uXXXX` escape that is only half of a surrogate pair with U+FFFD. JavaScript
/// programs leave such halves when they cut a text in the middle of an emoji.
fn without_lone_surrogates(json: &str) -> String {
    const ESCAPE_BYTES: usize = r"\uXXXX".len();
    const PAIR_BYTES: usize = 2 * ESCAPE_BYTES;

    let mut repaired = String::new();
    let mut rest = json;
    while let Some(backslash) = rest.find('\\') {
        let (before, escape) = rest.split_at(backslash);
        let first_unit = escaped_unit(escape);
        let second_unit = escape.get(ESCAPE_BYTES..).and_then(escaped_unit);
        let (replacement, replaced_bytes) = match (first_unit, second_unit) {
            // A high surrogate and a low one make a complete pair, which is kept.
            (Some(0xd800..=0xdbff), Some(0xdc00..=0xdfff)) => (&escape[..PAIR_BYTES], PAIR_BYTES),
            (Some(0xd800..=0xdfff), _) => ("\u{fffd}", ESCAPE_BYTES),
            // An escaped backslash is copied whole, so that its second half starts no escape.
            _ if escape.starts_with(r"\\") => (r"\\", 2),
            _ => (r"\", 1),
        };
        repaired.extend([before, replacement]);
        rest = &escape[replaced_bytes..];
    }
    repaired + rest
}

/// The UTF-16 code unit in the `\uXXXX` at the start of a text, if there is one.
fn escaped_unit(text: &str) -> Option<u16> {
    let digits = text.strip_prefix(r"\u")?.get(..4)?;
    u16::from_str_radix(digits, 16).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn record_is_bounded_by_its_parsed_size() {
        let objects = format!("[{}0]", r#"{"a":0},"#.repeat(900_000));
        assert_eq!(parse::<Value>(objects.as_bytes()).unwrap_err().0, "has too many parts to read");

        // The same punctuation inside a string doesn't count.
        assert!(parse::<Value>(Value::from(&objects[..6_000_000]).to_string().as_bytes()).is_ok());
    }
}
