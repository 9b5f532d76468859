//! Converts text to UTF-8 from the encoding that its byte order mark (BOM) indicates.

const UTF8: &[u8] = b"\xef\xbb\xbf";
const UTF16_LE: &[u8] = b"\xff\xfe";
const UTF16_BE: &[u8] = b"\xfe\xff";

/// Replaces an invalid character. This byte never occurs in UTF-8, so its line is rejected.
const INVALID_BYTE: u8 = 0xff;

/// An incremental converter to UTF-8. Input without a UTF-16 BOM passes through unchecked.
#[derive(Debug, Default)]
pub struct Decoder(Encoding);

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
    /// Decodes these bytes and appends the result.
    pub fn push(&mut self, bytes: &[u8], to: &mut Vec<u8>) {
        match &mut self.0 {
            Encoding::Utf8 => to.extend_from_slice(bytes),
            Encoding::Utf16(utf16) => bytes.iter().for_each(|byte| utf16.push(*byte, to)),
            Encoding::Undetected(first) => {
                first.extend_from_slice(bytes);
                let first = std::mem::take(first);
                if [UTF8, UTF16_LE, UTF16_BE].iter().any(|mark| is_partial_bom(mark, &first)) {
                    self.0 = Encoding::Undetected(first);
                } else {
                    self.detect(&first, to);
                }
            }
        }
    }

    fn detect(&mut self, first: &[u8], to: &mut Vec<u8>) {
        let (encoding, rest) = if let Some(rest) = first.strip_prefix(UTF16_LE) {
            (Encoding::Utf16(Utf16::new(u16::from_le_bytes)), rest)
        } else if let Some(rest) = first.strip_prefix(UTF16_BE) {
            (Encoding::Utf16(Utf16::new(u16::from_be_bytes)), rest)
        } else {
            (Encoding::Utf8, first.strip_prefix(UTF8).unwrap_or(first))
        };
        self.0 = encoding;
        self.push(rest, to);
    }

    /// Appends whatever remains at the end of the input.
    pub fn finish(&mut self, to: &mut Vec<u8>) {
        match &mut self.0 {
            Encoding::Undetected(first) => to.append(first),
            Encoding::Utf8 => {}
            Encoding::Utf16(utf16) => utf16.finish(to),
        }
    }
}

/// Whether these bytes are a proper prefix of the BOM.
fn is_partial_bom(mark: &[u8], bytes: &[u8]) -> bool {
    bytes.len() < mark.len() && mark.starts_with(bytes)
}

#[derive(Debug)]
struct Utf16 {
    unit: fn([u8; 2]) -> u16,
    /// The first byte of a code unit.
    half: Option<u8>,
    /// A pending high surrogate.
    high: Option<u16>,
}

impl Utf16 {
    fn new(unit: fn([u8; 2]) -> u16) -> Self {
        Self { unit, half: None, high: None }
    }

    fn push(&mut self, byte: u8, to: &mut Vec<u8>) {
        let Some(first) = self.half.take() else {
            self.half = Some(byte);
            return;
        };

        let unit = (self.unit)([first, byte]);
        let high = self.high.take();
        if high.is_none() && (0xd800..0xdc00).contains(&unit) {
            self.high = Some(unit);
            return;
        }

        for decoded in char::decode_utf16(high.into_iter().chain([unit])) {
            match decoded {
                // UTF-32 starts with the same BOM, and half of its units are zero.
                Ok('\0') | Err(_) => to.push(INVALID_BYTE),
                Ok(c) => to.extend_from_slice(c.encode_utf8(&mut [0; 4]).as_bytes()),
            }
        }
    }

    fn finish(&mut self, to: &mut Vec<u8>) {
        let half = self.half.take();
        let high = self.high.take();
        if half.is_some() || high.is_some() {
            to.push(INVALID_BYTE);
        }
    }
}
