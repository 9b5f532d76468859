//! Splits the bytes from an IRC client into lines, and parses them.
//!
//! A connection pushes what it has read into a [`LineReader`], and takes out one [`Line`] at a
//! time. A line that is too long or is not text becomes a [`BadLine`], and reading goes on with the
//! next. The syntax is `[@tags] [:source] COMMAND [parameter ...] [:last parameter]`.

use super::{LINE_BYTES_MAX, TAG_ESCAPES, TAGS_BYTES_MAX};

/// The maximum length of a line together with its tags.
const TAGGED_LINE_BYTES_MAX: usize = TAGS_BYTES_MAX + LINE_BYTES_MAX;

/// A parsed line from a client.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Line {
    /// The key and the unescaped value of each tag. The value is empty if the tag has none.
    pub tags: Vec<(String, String)>,
    /// The command, in upper case.
    pub command: String,
    /// The parameters.
    pub params: Vec<String>,
}

/// A line that was not accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BadLine {
    /// What is wrong with it.
    pub problem: Problem,
    /// The line's `label` tag, if that is readable. A client that has labeled a line waits for a
    /// response with the same label.
    pub label: Option<String>,
}

/// Why a line was not accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Problem {
    /// The line or its tags are too long.
    TooLong,
    /// It is not UTF-8, or contains NUL.
    NotText,
}

impl BadLine {
    /// Describes a bad line, and reads its label if the tags themselves are valid.
    fn new(problem: Problem, line: &[u8]) -> Self {
        let tags = line.strip_prefix(b"@").and_then(|rest| rest.split(|byte| *byte == b' ').next());
        let tags = tags
            .filter(|tags| tags.len() < TAGS_BYTES_MAX)
            .and_then(|tags| str::from_utf8(tags).ok());
        let label = parse_tags(tags.unwrap_or_default()).find(|(key, _)| key == "label");
        Self { problem, label: label.map(|(_, value)| value) }
    }
}

impl Line {
    /// Parses a line without its ending. Returns `None` if it has no command.
    ///
    /// # Errors
    /// The line is too long, or is not text.
    pub fn parse(bytes: &[u8]) -> Result<Option<Self>, BadLine> {
        let text = str::from_utf8(bytes).ok().filter(|text| !text.contains('\0'));
        let text = text.ok_or_else(|| BadLine::new(Problem::NotText, bytes))?;

        let (tags, mut rest) = match text.strip_prefix('@') {
            Some(tagged) => first_word(tagged),
            None => ("", text),
        };
        // The limit for tags includes the `@` before them and the space after them.
        if tags.len() + "@ ".len() > TAGS_BYTES_MAX || rest.len() > LINE_BYTES_MAX {
            return Err(BadLine::new(Problem::TooLong, bytes));
        }
        rest = rest.trim_start_matches(' ');

        // The server knows who the client is, so a source in the line is ignored.
        if rest.starts_with(':') {
            (_, rest) = first_word(rest);
        }

        let (command, params) = first_word(rest);
        if command.is_empty() {
            return Ok(None);
        }
        Ok(Some(Self {
            tags: parse_tags(tags).collect(),
            command: command.to_ascii_uppercase(),
            params: parse_params(params),
        }))
    }

    /// The parameter at `index`, or the empty string if the line has too few.
    pub fn param(&self, index: usize) -> &str {
        self.params.get(index).map_or("", String::as_str)
    }

    /// The non-empty entries of the comma-separated parameter at `index`.
    pub fn list(&self, index: usize) -> impl Iterator<Item = &str> {
        self.param(index).split(',').filter(|entry| !entry.is_empty())
    }

    /// The value of a tag. If it is repeated, the last one counts.
    pub fn tag(&self, key: &str) -> Option<&str> {
        self.tags.iter().rev().find(|(name, _)| name == key).map(|(_, value)| value.as_str())
    }
}

/// Splits a text into its first word and the rest. The spaces between them are dropped.
fn first_word(text: &str) -> (&str, &str) {
    let (word, rest) = text.split_once(' ').unwrap_or((text, ""));
    (word, rest.trim_start_matches(' '))
}

/// Parses the text after a line's command. A parameter that starts with a colon is the last one,
/// and takes the rest of the line.
fn parse_params(mut rest: &str) -> Vec<String> {
    let mut params = Vec::new();
    while !rest.is_empty() {
        if let Some(last) = rest.strip_prefix(':') {
            params.push(last.to_owned());
            break;
        }
        let (param, after) = first_word(rest);
        params.push(param.to_owned());
        rest = after;
    }
    params
}

/// Parses a list of tags, such as `a=1;b`, into their keys and unescaped values.
pub(crate) fn parse_tags(tags: &str) -> impl Iterator<Item = (String, String)> {
    tags.split(';').filter(|tag| !tag.is_empty()).map(parse_tag)
}

fn parse_tag(tag: &str) -> (String, String) {
    let (key, escaped) = tag.split_once('=').unwrap_or((tag, ""));
    let mut value = String::new();
    let mut chars = escaped.chars();
    while let Some(c) = chars.next() {
        if c == '\\' {
            // A backslash at the very end is dropped.
            value.extend(chars.next().map(unescape));
        } else {
            value.push(c);
        }
    }
    (key.to_owned(), value)
}

/// The character that `letter` stands for after a backslash. An unknown letter stands for itself.
fn unescape(letter: char) -> char {
    let escape = TAG_ESCAPES.iter().find(|(_, known)| *known == letter);
    escape.map_or(letter, |(special, _)| *special)
}

/// Collects bytes until they form lines. Once every line has been taken, it keeps only the bytes of
/// an incomplete line, so an idle connection has no buffer.
#[derive(Debug, Default)]
pub struct LineReader {
    buffer: Vec<u8>,
    /// The offset in `buffer` of the first byte that has not been parsed.
    start: usize,
    /// Whether the start of the current line was dropped, because it is too long.
    overflowed: bool,
}

impl LineReader {
    /// Adds bytes. Take all lines before adding more, so that the buffer stays bounded.
    pub fn push(&mut self, bytes: &[u8]) {
        self.buffer.extend_from_slice(bytes);
    }

    /// Takes the next complete line, or returns `None` if more bytes are needed. Lines without a
    /// command are skipped. Either CR or LF ends a line, so no line contains one.
    pub fn next_line(&mut self) -> Option<Result<Line, BadLine>> {
        loop {
            let rest = &self.buffer[self.start..];
            let Some(end) = rest.iter().position(|byte| matches!(byte, b'\r' | b'\n')) else {
                // Keep the incomplete line, unless it is too long already. In that case its bytes
                // are dropped, and it is reported once its end arrives.
                self.overflowed |= rest.len() > TAGGED_LINE_BYTES_MAX;
                self.buffer = if self.overflowed { Vec::new() } else { rest.to_vec() };
                self.start = 0;
                return None;
            };

            self.start += end + 1;
            let had_overflowed = std::mem::take(&mut self.overflowed);
            if had_overflowed || end > TAGGED_LINE_BYTES_MAX {
                // The line is not passed on, so the error has no label.
                return Some(Err(BadLine::new(Problem::TooLong, &[])));
            }
            if let Some(line) = Line::parse(&rest[..end]).transpose() {
                return Some(line);
            }
        }
    }
}
