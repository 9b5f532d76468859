//! Text as UTF-8, whatever encoding the mark at its beginning names.

const UTF8: &[u8] = b"\xef\xbb\xbf";
const UTF16_LE: &[u8] = b"\xff\xfe";
const UTF16_BE: &[u8] = b"\xfe\xff";

/// Stands for what is no character. No UTF-8 has this byte, so its line is refused as a text.
const NO_TEXT: u8 = 0xff;

/// Turns bytes into UTF-8 as they come. Whatever has no mark of UTF-16 passes as it is, unchecked.
#[derive(Debug, Default)]
pub struct Decoder(Encoding);

#[derive(Debug)]
enum Encoding {
    /// Not known yet: the first bytes, while they may become a mark.
    Open(Vec<u8>),
    Utf8,
    Utf16(Utf16),
}

impl Default for Encoding {
    fn default() -> Self {
        Self::Open(Vec::new())
    }
}

impl Decoder {
    /// Appends what these bytes say.
    pub fn push(&mut self, bytes: &[u8], to: &mut Vec<u8>) {
        match &mut self.0 {
            Encoding::Utf8 => to.extend_from_slice(bytes),
            Encoding::Utf16(utf16) => bytes.iter().for_each(|byte| utf16.push(*byte, to)),
            Encoding::Open(first) => {
                first.extend_from_slice(bytes);
                let first = std::mem::take(first);
                if [UTF8, UTF16_LE, UTF16_BE].iter().any(|mark| is_begun(mark, &first)) {
                    self.0 = Encoding::Open(first);
                } else {
                    self.begin(&first, to);
                }
            }
        }
    }

    fn begin(&mut self, first: &[u8], to: &mut Vec<u8>) {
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

    /// Appends what is left when no more bytes come.
    pub fn finish(&mut self, to: &mut Vec<u8>) {
        match &mut self.0 {
            Encoding::Open(first) => to.append(first),
            Encoding::Utf8 => {}
            Encoding::Utf16(utf16) => utf16.finish(to),
        }
    }
}

/// Whether these bytes are the beginning of a mark and not all of it.
fn is_begun(mark: &[u8], bytes: &[u8]) -> bool {
    bytes.len() < mark.len() && mark.starts_with(bytes)
}

#[derive(Debug)]
struct Utf16 {
    unit: fn([u8; 2]) -> u16,
    /// The first byte of a unit.
    half: Option<u8>,
    /// The first unit of a character that has two.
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
                // UTF-32 begins with the same mark, and half of it is zeroes.
                Ok('\0') | Err(_) => to.push(NO_TEXT),
                Ok(c) => to.extend_from_slice(c.encode_utf8(&mut [0; 4]).as_bytes()),
            }
        }
    }

    fn finish(&mut self, to: &mut Vec<u8>) {
        let (half, high) = (self.half.take(), self.high.take());
        if half.is_some() || high.is_some() {
            to.push(NO_TEXT);
        }
    }
}
