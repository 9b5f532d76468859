//! Builds an IRC line for a client, part by part.
//!
//! The parts often come from other users, so none of them can break the line's syntax. Whatever
//! they contain, the result is exactly one line with the intended command and number of parameters.
//! Only a line that is too long loses something: its end is cut off.

use std::fmt::Display;

use super::{LINE_BYTES_MAX, TAG_ESCAPES};

/// The characters that can't be in a line.
const FORBIDDEN: [char; 3] = ['\r', '\n', '\0'];

/// An IRC line for a client. It can have any command, and need not be a chat message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// The escaped tags, separated by semicolons.
    tags: String,
    /// The source, the command and the parameters, without a line ending.
    body: String,
}

impl Message {
    /// Starts a line. `source` is its sender, and is left out if it is empty.
    pub fn new(source: &str, command: impl Display) -> Self {
        let body = match source {
            "" => command.to_string(),
            source => format!(":{} {command}", word_or_star(source)),
        };
        Self { tags: String::new(), body }
    }

    /// Adds a tag. If `value` is empty, only the key is written.
    #[must_use]
    pub fn tag(mut self, key: &str, value: &str) -> Self {
        push_tag(&mut self.tags, key, value);
        self
    }

    /// Adds a parameter. It is replaced by `*` if it is empty, starts with a colon or is not a
    /// single word.
    #[must_use]
    pub fn param(mut self, param: impl AsRef<str>) -> Self {
        self.body.push(' ');
        self.body.push_str(word_or_star(param.as_ref()));
        self
    }

    /// Adds several parameters.
    #[must_use]
    pub fn params(self, params: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        params.into_iter().fold(self, Self::param)
    }

    /// Adds the last parameter, which may be empty or contain spaces. CR, LF and NUL become spaces.
    #[must_use]
    pub fn text(mut self, text: impl AsRef<str>) -> Self {
        self.body.push_str(" :");
        match text.as_ref() {
            text if has_forbidden(text) => self.body.push_str(&text.replace(FORBIDDEN, " ")),
            text => self.body.push_str(text),
        }
        self
    }

    /// How many bytes a last parameter, added with [`Self::text`], can have without being cut.
    pub fn space(&self) -> usize {
        LINE_BYTES_MAX.saturating_sub(self.body.len() + " :".len())
    }

    /// Appends the line and its CRLF to `out`. A line that is too long is cut between two
    /// characters.
    pub fn render(&self, out: &mut Vec<u8>) {
        if !self.tags.is_empty() {
            out.push(b'@');
            out.extend_from_slice(self.tags.as_bytes());
            out.push(b' ');
        }
        let end = self.body.floor_char_boundary(LINE_BYTES_MAX);
        out.extend_from_slice(&self.body.as_bytes()[..end]);
        out.extend_from_slice(b"\r\n");
    }
}

/// Escapes a tag and appends it to `tags`, which is a list separated by semicolons. A tag with an
/// invalid key is left out.
pub fn push_tag(tags: &mut String, key: &str, value: &str) {
    // A leading `+` marks a tag that comes from a client, and not from the server.
    let name = key.strip_prefix('+').unwrap_or(key);
    let is_name_char = |c: char| c.is_ascii_alphanumeric() || "-./".contains(c);
    if name.is_empty() || !name.chars().all(is_name_char) {
        return;
    }

    if !tags.is_empty() {
        tags.push(';');
    }
    tags.push_str(key);
    if !value.is_empty() {
        tags.push('=');
    }

    // NUL has no escape, so it is dropped.
    for c in value.chars().filter(|c| *c != '\0') {
        match TAG_ESCAPES.iter().find(|(special, _)| *special == c) {
            Some((_, letter)) => tags.extend(['\\', *letter]),
            None => tags.push(c),
        }
    }
}

fn has_forbidden(text: &str) -> bool {
    text.bytes().any(|byte| FORBIDDEN.contains(&char::from(byte)))
}

/// Returns `text` if it can be a source or a parameter other than the last, and otherwise `*`.
fn word_or_star(text: &str) -> &str {
    let is_unfit = text.starts_with(':') || text.contains(' ') || has_forbidden(text);
    if text.is_empty() || is_unfit { "*" } else { text }
}
