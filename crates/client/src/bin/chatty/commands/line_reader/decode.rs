//! Converts input to UTF-8 from the encoding that its byte order mark (BOM) indicates, and removes
//! the BOM. Input without a BOM is taken to be UTF-8 already.
//!
//! The input arrives in chunks, which may end in the middle of a BOM or a character. Decoding never
//! fails: invalid input yields invalid UTF-8, which the caller detects. That lets `line_reader`
//! reject only the affected line.

const UTF8_BOM: &[u8] = b"\xef\xbb\xbf";
const UTF16_LE_BOM: &[u8] = b"\xff\xfe";
const UTF16_BE_BOM: &[u8] = b"\xfe\xff";

/// The output for an invalid UTF-16 character. This byte never occurs in UTF-8, so the caller
/// rejects the text that contains it.
const INVALID_BYTE: u8 = 0xff;

/// The UTF-16 code units that start a character of two units.
const HIGH_SURROGATES: std::ops::Range<u16> = 0xd800..0xdc00;

/// An incremental converter to UTF-8. Input without a UTF-16 BOM passes through unchecked.
#[derive(Debug, Default)]
pub struct Decoder {
    encoding: Encoding,
}

/// The input's encoding, with the state needed to decode it.
#[derive(Debug)]
enum Encoding {
    /// Not known yet. Holds the first bytes while they could still be a BOM.
    Undetected(Vec<u8>),
    Utf8,
    Utf16(Utf16),
}

impl Default for Encoding {
    fn default() -> Self {
        Self::Undetected(Vec::new())
    }
}

impl Decoder {
    /// Decodes the next chunk of the input, and appends the result to `output`.
    pub fn push(&mut self, bytes: &[u8], output: &mut Vec<u8>) {
        match &mut self.encoding {
            Encoding::Utf8 => output.extend_from_slice(bytes),
            Encoding::Utf16(utf16) => bytes.iter().for_each(|byte| utf16.push(*byte, output)),
            Encoding::Undetected(buffered) => {
                buffered.extend_from_slice(bytes);
                let boms = [UTF8_BOM, UTF16_LE_BOM, UTF16_BE_BOM];
                let needs_more = boms.iter().any(|bom| is_partial_bom(bom, buffered.as_slice()));
                if !needs_more {
                    let start = std::mem::take(buffered);
                    self.detect_and_decode(&start, output);
                }
            }
        }
    }

    /// Chooses the encoding from the start of the input, and decodes the bytes after any BOM.
    fn detect_and_decode(&mut self, start: &[u8], output: &mut Vec<u8>) {
        let (encoding, rest) = if let Some(rest) = start.strip_prefix(UTF16_LE_BOM) {
            (Encoding::Utf16(Utf16::new(u16::from_le_bytes)), rest)
        } else if let Some(rest) = start.strip_prefix(UTF16_BE_BOM) {
            (Encoding::Utf16(Utf16::new(u16::from_be_bytes)), rest)
        } else {
            (Encoding::Utf8, start.strip_prefix(UTF8_BOM).unwrap_or(start))
        };
        self.encoding = encoding;
        self.push(rest, output);
    }

    /// Ends the input, and appends whatever is still buffered to `output`.
    pub fn finish(&mut self, output: &mut Vec<u8>) {
        match &mut self.encoding {
            // The input ended within what could have been a BOM.
            Encoding::Undetected(buffered) => output.append(buffered),
            Encoding::Utf8 => {}
            Encoding::Utf16(utf16) => utf16.finish(output),
        }
    }
}

/// Whether `bytes` are the start of `bom`, but not all of it.
fn is_partial_bom(bom: &[u8], bytes: &[u8]) -> bool {
    bytes.len() < bom.len() && bom.starts_with(bytes)
}

/// A UTF-16 decoder that takes one byte at a time. Two bytes make a code unit. A character is one
/// code unit, or a high surrogate followed by a low one.
#[derive(Debug)]
struct Utf16 {
    /// Combines two bytes into a code unit, in the input's byte order.
    unit_from_bytes: fn([u8; 2]) -> u16,
    /// The first byte of a code unit whose second byte has not arrived yet.
    first_byte: Option<u8>,
    /// A high surrogate whose low surrogate has not arrived yet.
    high_surrogate: Option<u16>,
}

impl Utf16 {
    fn new(unit_from_bytes: fn([u8; 2]) -> u16) -> Self {
        Self { unit_from_bytes, first_byte: None, high_surrogate: None }
    }

    /// Takes the next byte. If that completes a character, appends the character as UTF-8.
    fn push(&mut self, byte: u8, output: &mut Vec<u8>) {
        let Some(first_byte) = self.first_byte.take() else {
            self.first_byte = Some(byte);
            return;
        };

        let unit = (self.unit_from_bytes)([first_byte, byte]);
        let high_surrogate = self.high_surrogate.take();
        if high_surrogate.is_none() && HIGH_SURROGATES.contains(&unit) {
            self.high_surrogate = Some(unit);
            return;
        }

        // Two units that don't form a valid pair yield two results, the first of them an error.
        let units = high_surrogate.into_iter().chain([unit]);
        for decoded in char::decode_utf16(units) {
            match decoded {
                // NUL counts as invalid in order to reject UTF-32. Its little-endian BOM starts
                // like that of UTF-16, and its text then decodes with many NULs.
                Ok('\0') | Err(_) => output.push(INVALID_BYTE),
                Ok(c) => output.extend_from_slice(c.encode_utf8(&mut [0; 4]).as_bytes()),
            }
        }
    }

    /// Ends the input, and marks it as invalid if it stops within a character.
    fn finish(&mut self, output: &mut Vec<u8>) {
        let first_byte = self.first_byte.take();
        let high_surrogate = self.high_surrogate.take();
        if first_byte.is_some() || high_surrogate.is_some() {
            output.push(INVALID_BYTE);
        }
    }
}
