//! Splits a client's bytes into lines, and parses them.

use super::{LINE_BYTES_MAX, TAG_ESCAPES, TAGS_BYTES_MAX};

/// A line from a client.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Line {
    /// The tags, with unescaped values. A tag without a value has an empty one.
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
    /// Its `label` tag, if that is readable. The client waits for a response with it.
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
    /// It is too long, or not text.
    pub fn parse(bytes: &[u8]) -> Result<Option<Self>, BadLine> {
        let text = str::from_utf8(bytes).ok().filter(|text| !text.contains('\0'));
        let text = text.ok_or_else(|| BadLine::new(Problem::NotText, bytes))?;
        let (tags, mut rest) = text.strip_prefix('@').map_or(("", text), first_word);
        if tags.len() + 2 > TAGS_BYTES_MAX || rest.len() > LINE_BYTES_MAX {
            return Err(BadLine::new(Problem::TooLong, bytes));
        }
        rest = rest.trim_start_matches(' ');

        // A client's own idea of its source is ignored.
        if rest.starts_with(':') {
            rest = first_word(rest).1;
        }

        let (command, mut rest) = first_word(rest);
        let mut params = Vec::new();
        while !rest.is_empty() {
            let param;
            (param, rest) =
                rest.strip_prefix(':').map_or_else(|| first_word(rest), |trailing| (trailing, ""));
            params.push(param.to_owned());
        }

        let tags = parse_tags(tags).collect();
        let line = Self { tags, command: command.to_ascii_uppercase(), params };
        Ok(Some(line).filter(|line| !line.command.is_empty()))
    }

    /// A parameter, or the empty string if there are fewer.
    pub fn param(&self, index: usize) -> &str {
        self.params.get(index).map_or("", String::as_str)
    }

    /// The entries of a comma-separated parameter.
    pub fn list(&self, index: usize) -> impl Iterator<Item = &str> {
        self.param(index).split(',').filter(|entry| !entry.is_empty())
    }

    /// The value of a tag. If it is repeated, the last one counts.
    pub fn tag(&self, key: &str) -> Option<&str> {
        self.tags.iter().rev().find(|(name, _)| name == key).map(|(_, value)| value.as_str())
    }
}

fn first_word(text: &str) -> (&str, &str) {
    let (word, rest) = text.split_once(' ').unwrap_or((text, ""));
    (word, rest.trim_start_matches(' '))
}

/// The keys and unescaped values in a list of tags.
pub(crate) fn parse_tags(tags: &str) -> impl Iterator<Item = (String, String)> {
    tags.split(';').filter(|tag| !tag.is_empty()).map(parse_tag)
}

fn parse_tag(tag: &str) -> (String, String) {
    let (key, escaped) = tag.split_once('=').unwrap_or((tag, ""));
    let unescape =
        |letter| TAG_ESCAPES.iter().find(|pair| pair.1 == letter).map_or(letter, |pair| pair.0);
    let mut value = String::new();
    let mut chars = escaped.chars();
    while let Some(c) = chars.next() {
        value.extend(if c == '\\' { chars.next().map(unescape) } else { Some(c) });
    }
    (key.to_owned(), value)
}

/// Collects bytes until they form lines. It holds no memory between complete lines.
#[derive(Debug, Default)]
pub struct LineReader {
    buffer: Vec<u8>,
    /// How much of the buffer has been returned.
    start: usize,
    /// Whether the start of the current line was dropped, because it is too long.
    overflowed: bool,
}

impl LineReader {
    /// Adds bytes. Take all lines before adding more, so that the buffer stays bounded.
    pub fn push(&mut self, bytes: &[u8]) {
        self.buffer.extend_from_slice(bytes);
    }

    /// The next complete line. Either CR or LF ends a line, so no line contains one.
    pub fn next_line(&mut self) -> Option<Result<Line, BadLine>> {
        loop {
            let rest = &self.buffer[self.start..];
            let Some(end) = rest.iter().position(|byte| matches!(byte, b'\r' | b'\n')) else {
                self.overflowed |= rest.len() > TAGS_BYTES_MAX + LINE_BYTES_MAX;
                self.buffer = if self.overflowed { Vec::new() } else { rest.to_vec() };
                self.start = 0;
                return None;
            };

            self.start += end + 1;
            if std::mem::take(&mut self.overflowed) || end > TAGS_BYTES_MAX + LINE_BYTES_MAX {
                return Some(Err(BadLine::new(Problem::TooLong, &[])));
            }
            if let Some(line) = Line::parse(&rest[..end]).transpose() {
                return Some(line);
            }
        }
    }
}
