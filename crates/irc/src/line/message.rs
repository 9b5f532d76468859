//! Renders a line for a client. Whatever its parts contain, the result is exactly one line with the
//! intended command and number of parameters, unless it must be cut to fit.

use std::fmt::Display;

use super::{LINE_BYTES_MAX, TAG_ESCAPES};

/// The characters that can't be in a line.
const FORBIDDEN: [char; 3] = ['\r', '\n', '\0'];

/// A line for a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// The escaped tags, separated by semicolons.
    tags: String,
    /// The rest of the line.
    body: String,
}

impl Message {
    /// Starts a line. An empty source is left out.
    pub fn new(source: &str, command: impl Display) -> Self {
        let body = match source {
            "" => command.to_string(),
            source => format!(":{} {command}", word(source)),
        };
        Self { tags: String::new(), body }
    }

    /// Adds a tag. An empty value is left out.
    #[must_use]
    pub fn tag(mut self, key: &str, value: &str) -> Self {
        push_tag(&mut self.tags, key, value);
        self
    }

    /// Adds a parameter. One that is not a single word becomes `*`.
    #[must_use]
    pub fn param(mut self, param: impl AsRef<str>) -> Self {
        self.body.push(' ');
        self.body.push_str(word(param.as_ref()));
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

    /// How many bytes of [`Self::text`] still fit.
    pub fn space(&self) -> usize {
        LINE_BYTES_MAX.saturating_sub(self.body.len() + 2)
    }

    /// Appends the line, with its CRLF. One that is too long is cut between two characters.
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

/// Appends a tag to a list of escaped tags. A tag with an invalid key is left out.
pub fn push_tag(tags: &mut String, key: &str, value: &str) {
    let name = key.strip_prefix('+').unwrap_or(key);
    if name.is_empty() || !name.chars().all(|c| c.is_ascii_alphanumeric() || "-./".contains(c)) {
        return;
    }

    if !tags.is_empty() {
        tags.push(';');
    }
    tags.push_str(key);
    if !value.is_empty() {
        tags.push('=');
    }

    for c in value.chars().filter(|c| *c != '\0') {
        match TAG_ESCAPES.iter().find(|(escaped, _)| *escaped == c) {
            Some((_, letter)) => tags.extend(['\\', *letter]),
            None => tags.push(c),
        }
    }
}

fn has_forbidden(text: &str) -> bool {
    text.bytes().any(|byte| FORBIDDEN.contains(&char::from(byte)))
}

fn word(text: &str) -> &str {
    let is_unfit = text.starts_with(':') || text.contains(' ') || has_forbidden(text);
    if text.is_empty() || is_unfit { "*" } else { text }
}
