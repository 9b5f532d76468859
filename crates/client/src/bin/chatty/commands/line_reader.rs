//! Reads standard input as messages, either one per line or as a whole. An invalid line is reported
//! and reading continues.

mod decode;

use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::sync::mpsc;

use crate::Trouble;
use decode::Decoder;

/// The maximum size of one read.
const CHUNK_BYTES: usize = 64 * 1024;

/// The error for a line in another encoding.
pub const NOT_UTF8: &str = "the text is not UTF-8: convert it first, for example with iconv";

/// A line without its terminator (LF or CRLF), or why it is invalid.
pub type InputLine = Result<String, String>;

/// Reads standard input to its end, in lines of at most `max` bytes. Run it as its own task,
/// because cancelling it would lose a partial line.
pub async fn read(max: usize, to: mpsc::Sender<std::io::Result<InputLine>>) {
    let mut stdin = tokio::io::stdin();
    let mut chunk = vec![0; CHUNK_BYTES];
    let mut lines = LineSplitter::new(max);
    loop {
        let read = match stdin.read(&mut chunk).await {
            Ok(count) => chunk.get(..count).unwrap_or_default(),
            Err(error) => {
                // Sending fails only if the receiver is gone.
                let _ = to.send(Err(error)).await;
                return;
            }
        };

        // An empty read is the end of the input.
        let found = if read.is_empty() { lines.finish() } else { lines.push(read) };
        for line in found {
            if to.send(Ok(line)).await.is_err() {
                return;
            }
        }

        if read.is_empty() {
            return;
        }
    }
}

/// Reads all of standard input as one text of at most `max` bytes, without the final line
/// terminator.
///
/// # Errors
/// The input is too long or is not text. Reading stops as soon as that is known.
pub async fn read_all(max: usize) -> Result<String, Trouble> {
    read_all_from(tokio::io::stdin(), max).await
}

async fn read_all_from<R: AsyncRead + Unpin>(mut from: R, max: usize) -> Result<String, Trouble> {
    let too_long = || {
        Trouble::Say(format!(
            "standard input exceeds the message limit of {max} bytes; nothing was sent. --stdin \
             sends each line as its own message"
        ))
    };

    let mut decoder = Decoder::default();
    let mut text = Vec::new();
    let mut chunk = vec![0; CHUNK_BYTES];
    loop {
        let count = from.read(&mut chunk).await?;
        if count == 0 {
            decoder.finish(&mut text);
            break;
        }

        decoder.push(chunk.get(..count).unwrap_or_default(), &mut text);
        // Allow two more bytes for the final line terminator.
        if text.len() > max + 2 {
            return Err(too_long());
        }
    }

    if text.pop_if(|last| *last == b'\n').is_some() {
        text.pop_if(|last| *last == b'\r');
    }
    if text.len() > max {
        return Err(too_long());
    }

    String::from_utf8(text).map_err(|error| {
        let valid_bytes = error.as_bytes().iter().take(error.utf8_error().valid_up_to());
        let line = valid_bytes.filter(|byte| **byte == b'\n').count() + 1;
        Trouble::Say(format!("line {line} of standard input: {NOT_UTF8}. Nothing was sent"))
    })
}

/// Decodes a whole file, without its byte order mark.
///
/// # Errors
/// The encoding is unsupported. The error says how to convert it.
pub fn decode_text(bytes: &[u8]) -> Result<String, &'static str> {
    let mut decoder = Decoder::default();
    let mut text = Vec::new();
    decoder.push(bytes, &mut text);
    decoder.finish(&mut text);
    String::from_utf8(text).map_err(|_| NOT_UTF8)
}

/// Splits a byte stream into lines incrementally.
pub struct LineSplitter {
    max: usize,
    decoder: Decoder,
    /// The current line so far. It stops growing once the line is too long.
    line: Vec<u8>,
    /// The full length of the current line.
    length: usize,
}

impl LineSplitter {
    /// Creates a splitter for lines of at most `max` bytes.
    pub fn new(max: usize) -> Self {
        Self { max, decoder: Decoder::default(), line: Vec::new(), length: 0 }
    }

    /// Returns the lines that these bytes complete.
    pub fn push(&mut self, bytes: &[u8]) -> Vec<InputLine> {
        let mut text = Vec::with_capacity(bytes.len());
        self.decoder.push(bytes, &mut text);
        self.split_lines(&text)
    }

    /// Returns the last line, if it has no terminator.
    fn finish(&mut self) -> Vec<InputLine> {
        let mut text = Vec::new();
        self.decoder.finish(&mut text);
        let mut lines = self.split_lines(&text);
        if self.length > 0 {
            lines.push(self.take());
        }
        lines
    }

    /// Returns the lines that this decoded text completes, and retains the unfinished rest.
    fn split_lines(&mut self, text: &[u8]) -> Vec<InputLine> {
        let mut lines = Vec::new();
        for part in text.split_inclusive(|byte| *byte == b'\n') {
            match part.strip_suffix(b"\n") {
                Some(end) => {
                    self.add(end);
                    lines.push(self.take());
                }
                None => self.add(part),
            }
        }
        lines
    }

    /// Appends to the current line. Bytes of a line that is too long are counted, but not stored.
    fn add(&mut self, part: &[u8]) {
        self.length += part.len();
        // Allow one more byte for a carriage return.
        if self.length <= self.max + 1 {
            self.line.extend_from_slice(part);
        }
    }

    /// Ends the current line, and returns it or why it is invalid.
    fn take(&mut self) -> InputLine {
        let mut line = std::mem::take(&mut self.line);
        let length = std::mem::take(&mut self.length);
        line.pop_if(|last| *last == b'\r');
        if length > self.max + 1 || line.len() > self.max {
            return Err(format!("the text is {length} bytes long; the limit is {}", self.max));
        }
        String::from_utf8(line).map_err(|_| NOT_UTF8.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MAX: usize = 100;

    /// The lines of an input that arrives in chunks of this size.
    fn in_pieces(input: &[u8], of: usize) -> Vec<InputLine> {
        let mut lines = LineSplitter::new(MAX);
        let mut found: Vec<_> = input.chunks(of).flat_map(|piece| lines.push(piece)).collect();
        found.extend(lines.finish());
        found
    }

    #[track_caller]
    fn assert_lines(input: &[u8], wanted: &[&str]) {
        let wanted: Vec<InputLine> = wanted.iter().map(|text| Ok((*text).to_owned())).collect();
        for of in [1, 2, 3, 7, 1000] {
            assert_eq!(in_pieces(input, of), wanted, "in pieces of {of}");
        }
    }

    #[test]
    fn lines_end_with_or_without_a_carriage_return_and_at_the_end() {
        assert_lines(b"one\ntwo\r\n\n \nthree", &["one", "two", "", " ", "three"]);
        assert_lines(b"one\n", &["one"]);
        assert_lines(b"", &[]);
    }

    #[test]
    fn only_a_carriage_return_may_exceed_the_limit() {
        let longest = "x".repeat(MAX);
        assert_lines(format!("{longest}\r\n").as_bytes(), &[&longest]);
        assert!(in_pieces(format!("{longest}x\n").as_bytes(), 7)[0].is_err());
    }

    #[test]
    fn byte_order_mark_selects_encoding_and_is_stripped() {
        let text = "first\r\n\r\nlast 👍🏽 ä\r\n";
        let lines = ["first", "", "last 👍🏽 ä"];
        assert_lines(format!("\u{feff}{text}").as_bytes(), &lines);
        let orders: [fn(u16) -> [u8; 2]; 2] = [u16::to_le_bytes, u16::to_be_bytes];
        for bytes in orders {
            let marked = format!("\u{feff}{text}");
            let utf16: Vec<u8> = marked.encode_utf16().flat_map(bytes).collect();
            assert_lines(&utf16, &lines);
        }
        assert_lines(b"\xef\xbb\xbf", &[]);
    }

    #[test]
    fn invalid_lines_are_reported_individually() {
        let mut input = b"caf\xe9\n".to_vec();
        input.extend(vec![b'x'; MAX]);
        input.push(b'\n');
        input.extend(vec![b'y'; MAX + 100]);
        input.push(b'\n');
        let read = in_pieces(&input, 16);
        assert!(matches!(&read[0], Err(error) if error.contains("UTF-8")));
        assert!(read[1].is_ok());
        assert!(matches!(&read[2], Err(error) if error.contains("200 bytes")), "{:?}", read[2]);
        assert_eq!(read.len(), 3);
    }

    #[test]
    fn incomplete_utf16_character_fails_only_its_line() {
        let read = in_pieces(b"\xff\xfea\0\x3d\xd8\n\0b\0", 3);
        assert!(read[0].is_err(), "{read:?}");
        assert_eq!(read[1..], [Ok("b".to_owned())]);
        assert!(in_pieces(b"\xff\xfea\0b", 2)[0].is_err(), "it ends within a character");
    }

    async fn read_all(input: &[u8]) -> Result<String, String> {
        match read_all_from(input, MAX).await {
            Ok(text) => Ok(text),
            Err(Trouble::Say(reason)) => Err(reason),
            Err(other) => panic!("{other:?}"),
        }
    }

    #[tokio::test]
    async fn read_all_strips_final_line_terminator() {
        let is = |text: &str| Ok(text.to_owned());
        assert_eq!(read_all(b"one\n\ntwo\n").await, is("one\n\ntwo"));
        assert_eq!(read_all(b"\xef\xbb\xbfone\r\n").await, is("one"));
        assert_eq!(read_all(b"one\n\n").await, is("one\n"));
        assert_eq!(read_all(b"").await, is(""));
        let longest = "x".repeat(MAX);
        assert_eq!(read_all(format!("{longest}\r\n").as_bytes()).await, is(&longest));
    }

    #[tokio::test]
    async fn read_all_rejects_oversized_or_invalid_input() {
        let error = read_all("x".repeat(MAX + 1).as_bytes()).await.unwrap_err();
        assert!(error.contains("100 bytes") && error.contains("--stdin"), "{error}");
        let error = read_all(b"one\ntwo\ncaf\xe9\n").await.unwrap_err();
        assert!(error.contains("line 3") && error.contains("UTF-8"), "{error}");
        let endless = read_all_from(tokio::io::repeat(b'x'), MAX).await;
        assert!(matches!(endless, Err(Trouble::Say(_))), "it is not read to its end");
    }
}
