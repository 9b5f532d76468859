//! Reads text from standard input, for `send` and for chatting through a pipe.
//!
//! - [`read`] delivers one line at a time. If a line is too long or is not valid text, it delivers
//!   an error in that line's place and continues.
//! - [`read_all`] returns the whole input as one text.
//! - [`decode_text`] decodes bytes that the caller has already read, such as a password file.
//!
//! All three accept UTF-8, and UTF-16 that starts with a byte order mark. Size limits count the
//! bytes after conversion to UTF-8.

mod decode;

use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::sync::mpsc;

use crate::Trouble;
use decode::Decoder;

/// The maximum size of one read.
const CHUNK_BYTES: usize = 64 * 1024;

/// The error message for text in an unsupported encoding.
pub const NOT_UTF8: &str = "the text is not UTF-8: convert it first, for example with iconv";

/// A line without its terminator (LF or CRLF), or why it is invalid.
pub type InputLine = Result<String, String>;

/// Reads standard input to its end, and sends each line to `sender`. A line may have at most
/// `max_bytes` bytes. If reading fails, the I/O error is the last item sent.
///
/// Run this as its own task, because cancelling it would lose a partial line.
pub async fn read(max_bytes: usize, sender: mpsc::Sender<std::io::Result<InputLine>>) {
    let mut stdin = tokio::io::stdin();
    let mut chunk = vec![0; CHUNK_BYTES];
    let mut splitter = LineSplitter::new(max_bytes);
    loop {
        let bytes = match stdin.read(&mut chunk).await {
            Ok(count) => chunk.get(..count).unwrap_or_default(),
            Err(error) => {
                // Sending fails only if the receiver is gone.
                let _ = sender.send(Err(error)).await;
                return;
            }
        };

        let is_end_of_input = bytes.is_empty();
        let lines = if is_end_of_input { splitter.finish() } else { splitter.push(bytes) };
        for line in lines {
            if sender.send(Ok(line)).await.is_err() {
                return;
            }
        }

        if is_end_of_input {
            return;
        }
    }
}

/// Reads all of standard input as one text of at most `max_bytes` bytes, without the final line
/// terminator.
///
/// # Errors
/// The input is too long or is not text. Reading stops as soon as the input is too long.
pub async fn read_all(max_bytes: usize) -> Result<String, Trouble> {
    read_all_from(tokio::io::stdin(), max_bytes).await
}

/// Like [`read_all`], for any input.
async fn read_all_from<R: AsyncRead + Unpin>(
    mut input: R,
    max_bytes: usize,
) -> Result<String, Trouble> {
    let too_long = || {
        Trouble::Say(format!(
            "standard input exceeds the message limit of {max_bytes} bytes; nothing was sent. --stdin \
             sends each line as its own message"
        ))
    };

    let mut decoder = Decoder::default();
    let mut text = Vec::new();
    let mut chunk = vec![0; CHUNK_BYTES];
    loop {
        let count = input.read(&mut chunk).await?;
        if count == 0 {
            decoder.finish(&mut text);
            break;
        }

        decoder.push(chunk.get(..count).unwrap_or_default(), &mut text);
        // The final line terminator doesn't count towards the limit.
        if text.len() > max_bytes + "\r\n".len() {
            return Err(too_long());
        }
    }

    // Remove one final LF or CRLF.
    if text.ends_with(b"\n") {
        text.pop();
        text.pop_if(|last| *last == b'\r');
    }
    if text.len() > max_bytes {
        return Err(too_long());
    }

    String::from_utf8(text).map_err(|error| {
        let valid_bytes = error.as_bytes().iter().take(error.utf8_error().valid_up_to());
        let line_number = valid_bytes.filter(|byte| **byte == b'\n').count() + 1;
        Trouble::Say(format!("line {line_number} of standard input: {NOT_UTF8}. Nothing was sent"))
    })
}

/// Decodes the contents of a whole file, and removes its byte order mark.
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
    /// The maximum length of a line, without its terminator.
    max_bytes: usize,
    decoder: Decoder,
    /// The current line so far. It stops growing once the line is too long.
    line: Vec<u8>,
    /// The length of the current line so far, including any bytes that `line` had no room for.
    line_length: usize,
}

impl LineSplitter {
    /// Creates a splitter for lines of at most `max_bytes` bytes.
    pub fn new(max_bytes: usize) -> Self {
        Self { max_bytes, decoder: Decoder::default(), line: Vec::new(), line_length: 0 }
    }

    /// Takes the next bytes of the input, and returns the lines that they complete.
    pub fn push(&mut self, bytes: &[u8]) -> Vec<InputLine> {
        let mut text = Vec::with_capacity(bytes.len());
        self.decoder.push(bytes, &mut text);
        self.split_lines(&text)
    }

    /// Ends the input. Returns its last line if that has no terminator, and otherwise nothing.
    fn finish(&mut self) -> Vec<InputLine> {
        let mut text = Vec::new();
        self.decoder.finish(&mut text);
        let mut lines = self.split_lines(&text);
        if self.line_length > 0 {
            lines.push(self.take_line());
        }
        lines
    }

    /// Returns the lines that this decoded text completes, and retains the unfinished rest.
    fn split_lines(&mut self, text: &[u8]) -> Vec<InputLine> {
        let mut lines = Vec::new();
        for part in text.split_inclusive(|byte| *byte == b'\n') {
            match part.strip_suffix(b"\n") {
                Some(last_part) => {
                    self.append(last_part);
                    lines.push(self.take_line());
                }
                None => self.append(part),
            }
        }
        lines
    }

    /// The most bytes that `line` stores: the limit, and one more for the CR of a CRLF.
    fn max_stored_bytes(&self) -> usize {
        self.max_bytes + 1
    }

    /// Appends to the current line. Bytes of a line that is too long are counted, but not stored.
    fn append(&mut self, part: &[u8]) {
        self.line_length += part.len();
        if self.line_length <= self.max_stored_bytes() {
            self.line.extend_from_slice(part);
        }
    }

    /// Ends the current line, and returns it or why it is invalid.
    fn take_line(&mut self) -> InputLine {
        let mut line = std::mem::take(&mut self.line);
        let length = std::mem::take(&mut self.line_length);
        line.pop_if(|last| *last == b'\r');

        let was_truncated = length > self.max_stored_bytes();
        if was_truncated || line.len() > self.max_bytes {
            return Err(format!(
                "the text is {length} bytes long; the limit is {}",
                self.max_bytes
            ));
        }
        String::from_utf8(line).map_err(|_| NOT_UTF8.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MAX: usize = 100;

    /// The lines of an input that arrives in chunks of `size` bytes.
    fn split_in_chunks(input: &[u8], size: usize) -> Vec<InputLine> {
        let mut splitter = LineSplitter::new(MAX);
        let mut lines: Vec<_> = input.chunks(size).flat_map(|chunk| splitter.push(chunk)).collect();
        lines.extend(splitter.finish());
        lines
    }

    /// Checks that the input yields these lines, whatever the size of its chunks.
    #[track_caller]
    fn assert_lines(input: &[u8], wanted: &[&str]) {
        let wanted: Vec<InputLine> = wanted.iter().map(|text| Ok((*text).to_owned())).collect();
        for size in [1, 2, 3, 7, 1000] {
            assert_eq!(split_in_chunks(input, size), wanted, "in chunks of {size} bytes");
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
        assert!(split_in_chunks(format!("{longest}x\n").as_bytes(), 7)[0].is_err());
    }

    #[test]
    fn byte_order_mark_selects_encoding_and_is_stripped() {
        let text = "first\r\n\r\nlast 👍🏽 ä\r\n";
        let lines = ["first", "", "last 👍🏽 ä"];
        assert_lines(format!("\u{feff}{text}").as_bytes(), &lines);
        let byte_orders: [fn(u16) -> [u8; 2]; 2] = [u16::to_le_bytes, u16::to_be_bytes];
        for to_bytes in byte_orders {
            let marked = format!("\u{feff}{text}");
            let utf16: Vec<u8> = marked.encode_utf16().flat_map(to_bytes).collect();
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
        let lines = split_in_chunks(&input, 16);
        assert!(matches!(&lines[0], Err(error) if error.contains("UTF-8")));
        assert!(lines[1].is_ok());
        assert!(matches!(&lines[2], Err(error) if error.contains("200 bytes")), "{:?}", lines[2]);
        assert_eq!(lines.len(), 3);
    }

    #[test]
    fn incomplete_utf16_character_fails_only_its_line() {
        // UTF-16LE: the byte order mark, `a`, an unpaired surrogate, a newline, and `b`.
        let lines = split_in_chunks(b"\xff\xfea\0\x3d\xd8\n\0b\0", 3);
        assert!(lines[0].is_err(), "{lines:?}");
        assert_eq!(lines[1..], [Ok("b".to_owned())]);
        assert!(
            split_in_chunks(b"\xff\xfea\0b", 2)[0].is_err(),
            "the input ends within a character"
        );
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
        let ok = |text: &str| Ok(text.to_owned());
        assert_eq!(read_all(b"one\n\ntwo\n").await, ok("one\n\ntwo"));
        assert_eq!(read_all(b"\xef\xbb\xbfone\r\n").await, ok("one"));
        assert_eq!(read_all(b"one\n\n").await, ok("one\n"));
        assert_eq!(read_all(b"").await, ok(""));
        let longest = "x".repeat(MAX);
        assert_eq!(read_all(format!("{longest}\r\n").as_bytes()).await, ok(&longest));
    }

    #[tokio::test]
    async fn read_all_rejects_oversized_or_invalid_input() {
        let error = read_all("x".repeat(MAX + 1).as_bytes()).await.unwrap_err();
        assert!(error.contains("100 bytes") && error.contains("--stdin"), "{error}");
        let error = read_all(b"one\ntwo\ncaf\xe9\n").await.unwrap_err();
        assert!(error.contains("line 3") && error.contains("UTF-8"), "{error}");
        let endless = read_all_from(tokio::io::repeat(b'x'), MAX).await;
        assert!(matches!(endless, Err(Trouble::Say(_))), "endless input must be rejected");
    }
}
