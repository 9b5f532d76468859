//! Reads `server.toml` key by key, for the parsers of its sections. Errors name the file, the line
//! and the key, and say how to fix the problem.
//!
//! [`Section::parse_file`] returns the file's top level, from which nested sections and values are
//! read. Each section is opened with the list of its `known_keys`, and any other key is an error.
//! Reading a key removes it from its [`Section`]. Strings come with a [`KeyLocation`], named `at`
//! here, with which the caller can reject them. An `example` argument is a valid value for errors
//! to show.

use std::fmt::Display;
use std::path::Path;

use chatty_core::types::setting_kind::{parse_number, parse_switch};
use chatty_core::types::strings::nearest::nearest;
use toml::de::{DeTable, DeValue};

use super::ConfigError;

/// A file's path and text.
#[derive(Clone, Copy)]
pub(super) struct Source<'a> {
    pub(super) file: &'a Path,
    pub(super) text: &'a str,
}

impl Source<'_> {
    /// The number of the line that has the byte at `offset`, counted from 1.
    fn line_at(self, offset: usize) -> usize {
        self.text.get(..offset).unwrap_or_default().matches('\n').count() + 1
    }
}

/// Where a value is in the file, for error messages.
pub(super) struct KeyLocation<'a> {
    source: Source<'a>,
    line: usize,
    /// The key's full name, such as `limits.rooms`.
    key: String,
}

impl KeyLocation<'_> {
    /// Creates an error for this value; `what` says what is wrong and how to fix it.
    pub(super) fn error(&self, what: impl Into<String>) -> ConfigError {
        ConfigError::Value {
            file: self.source.file.to_owned(),
            line: Some(self.line),
            key: self.key.clone(),
            what: what.into(),
        }
    }
}

/// The top level of a file, or a part of it such as `[limits]`.
pub(super) struct Section<'a> {
    source: Source<'a>,
    /// The section's name, which is empty for the top level.
    name: &'static str,
    /// The line at which the section begins.
    line: usize,
    /// The keys that have not been read yet, with their values and positions in the text.
    table: DeTable<'a>,
}

impl<'a> Section<'a> {
    /// Parses a file, and returns its top level. `known_keys` includes the names of the sections.
    pub(super) fn parse_file(source: Source<'a>, known_keys: &[&str]) -> Result<Self, ConfigError> {
        let table = DeTable::parse(source.text)
            .map_err(|error| super::syntax_error(source.file, source.text, &error))?;
        Self { source, name: "", line: 1, table: table.into_inner() }.deny_unknown(known_keys)
    }

    /// Reads the nested section `[name]`. If the file lacks it, the result is an empty section.
    pub(super) fn section(
        &mut self,
        name: &'static str,
        known_keys: &[&str],
    ) -> Result<Self, ConfigError> {
        let source = self.source;
        match self.take(name) {
            None => Ok(Self { source, name, line: self.line, table: DeTable::new() }),
            Some((at, DeValue::Table(table))) => {
                Self { source, name, line: at.line, table }.deny_unknown(known_keys)
            }
            Some((at, other)) => Err(
                at.error(format!("{} is not a section; expected [{name}]", describe_value(&other)))
            ),
        }
    }

    /// Reads a required list of sections, which TOML writes as repeated `[[name]]` headings. Here
    /// `example` is a whole line, with the key.
    pub(super) fn sections(
        &mut self,
        name: &'static str,
        known_keys: &[&str],
        example: &str,
    ) -> Result<Vec<Self>, ConfigError> {
        let source = self.source;
        let (at, value) = self.take(name).ok_or_else(|| self.missing(name, example))?;
        let DeValue::Array(list) = value else {
            return Err(at.error(format!("write each of them as a section: [[{name}]]")));
        };

        let mut sections = Vec::new();
        for value in list {
            let line = source.line_at(value.span().start);
            let table = match value.into_inner() {
                DeValue::Table(table) => table,
                other => {
                    let given = describe_value(&other);
                    return Err(at.error(format!("{given} is not a section; expected [[{name}]]")));
                }
            };
            sections.push(Self { source, name, line, table }.deny_unknown(known_keys)?);
        }
        Ok(sections)
    }

    /// Whether the section has this key, and it has not been read yet.
    pub(super) fn has(&self, key: &str) -> bool {
        self.table.keys().any(|name| name.get_ref() == key)
    }

    /// The file that is read.
    pub(super) fn file(&self) -> &'a Path {
        self.source.file
    }

    /// Returns the section's own location, for errors about all of it.
    pub(super) fn location(&self) -> KeyLocation<'a> {
        KeyLocation { source: self.source, line: self.line, key: self.name.to_owned() }
    }

    /// Removes a key, and returns its location and its value, whatever the type.
    pub(super) fn take(&mut self, key: &str) -> Option<(KeyLocation<'a>, DeValue<'a>)> {
        let value = self.table.remove(key)?;
        let line = self.source.line_at(value.span().start);
        Some((
            KeyLocation { source: self.source, line, key: self.full_name(key) },
            value.into_inner(),
        ))
    }

    /// Reads a required string.
    pub(super) fn text(
        &mut self,
        key: &str,
        example: &str,
    ) -> Result<(String, KeyLocation<'a>), ConfigError> {
        let text = self.optional_text(key, example)?;
        text.ok_or_else(|| self.missing(key, &format!("{key} = {example:?}")))
    }

    /// Reads an optional string.
    pub(super) fn optional_text(
        &mut self,
        key: &str,
        example: &str,
    ) -> Result<Option<(String, KeyLocation<'a>)>, ConfigError> {
        match self.take(key) {
            None => Ok(None),
            Some((at, DeValue::String(text))) => Ok(Some((text.into_owned(), at))),
            Some((at, other)) => Err(at.error(format!(
                "{} is not a string; put it in quotes, as in {example:?}",
                describe_value(&other)
            ))),
        }
    }

    /// Reads an optional list of strings. A single string may omit the brackets. `example` is shown
    /// between brackets as it is, so it must include its quotes.
    pub(super) fn texts(
        &mut self,
        key: &str,
        example: &str,
    ) -> Result<Option<Vec<(String, KeyLocation<'a>)>>, ConfigError> {
        let Some((at, value)) = self.take(key) else { return Ok(None) };
        let not_a_string = |at: &KeyLocation<'_>, other: &DeValue<'_>| {
            at.error(format!(
                "{} is not a string; use quoted strings, as in [{example}]",
                describe_value(other)
            ))
        };
        let list = match value {
            DeValue::String(text) => return Ok(Some(vec![(text.into_owned(), at)])),
            DeValue::Array(list) => list,
            other => return Err(not_a_string(&at, &other)),
        };

        let source = self.source;
        let full_key = self.full_name(key);
        let mut texts = Vec::new();
        for value in list {
            let line = source.line_at(value.span().start);
            let at = KeyLocation { source, line, key: full_key.clone() };
            match value.into_inner() {
                DeValue::String(text) => texts.push((text.into_owned(), at)),
                other => return Err(not_a_string(&at, &other)),
            }
        }
        Ok(Some(texts))
    }

    /// Reads an optional switch, such as `true`, `"yes"` or `"off"`.
    pub(super) fn boolean(&mut self, key: &str, default: bool) -> Result<bool, ConfigError> {
        let Some((at, value)) = self.take(key) else { return Ok(default) };
        parse_switch(&plain_text(&value)).ok_or_else(|| {
            at.error(format!("{} is not valid; use \"yes\" or \"no\"", describe_value(&value)))
        })
    }

    /// Reads an optional integer between `min` and the maximum of `T`.
    pub(super) fn number<T: TryFrom<u64> + Display>(
        &mut self,
        key: &str,
        min: u64,
        default: T,
    ) -> Result<T, ConfigError> {
        let Some((at, value)) = self.take(key) else { return Ok(default) };
        let parsed = match &value {
            DeValue::Integer(digits) => u64::from_str_radix(digits.as_str(), digits.radix()).ok(),
            // A string can have a unit of time, as in `days = "2 weeks"`.
            DeValue::String(text) => parse_number(key, text),
            _ => None,
        };

        let in_range =
            parsed.filter(|number| *number >= min).and_then(|number| T::try_from(number).ok());
        in_range.ok_or_else(|| {
            // The maximum of a `u32` is worth mentioning, but that of a 64-bit type is not.
            let range = if size_of::<T>() == size_of::<u32>() {
                format!("from {min} to {}", u32::MAX)
            } else {
                format!("of at least {min}")
            };
            at.error(format!(
                "{} is not valid; use a whole number {range}, or remove the key to use the \
                 default, {default}",
                describe_value(&value)
            ))
        })
    }

    /// The full name of a key, such as `limits.rooms`.
    fn full_name(&self, key: &str) -> String {
        if self.name.is_empty() { key.to_owned() } else { format!("{}.{key}", self.name) }
    }

    /// The error for a required key that the section lacks.
    fn missing(&self, key: &str, example_line: &str) -> ConfigError {
        ConfigError::Value {
            file: self.source.file.to_owned(),
            // A missing top-level key has no line to point to.
            line: (!self.name.is_empty()).then_some(self.line),
            key: self.full_name(key),
            what: format!("it is missing; add a line such as {example_line}"),
        }
    }

    /// Returns the section if all of its keys are known. Otherwise the error is about the unknown
    /// key that comes first in the file, and suggests a similar known one.
    fn deny_unknown(self, known_keys: &[&str]) -> Result<Self, ConfigError> {
        let unknown = self.table.keys().filter(|key| {
            let key_name: &str = key.get_ref();
            !known_keys.contains(&key_name)
        });
        let Some(key) = unknown.min_by_key(|key| key.span().start) else { return Ok(self) };

        let suggestion = match nearest(key.get_ref(), known_keys.iter().copied()) {
            Some(similar) => format!("did you mean {similar}? "),
            None => String::new(),
        };
        let key_list = known_keys.join(", ");
        let what = match self.name {
            "" => format!("unknown key; {suggestion}the top-level keys are {key_list}"),
            name => format!("unknown key; {suggestion}[{name}] has {key_list}"),
        };

        let line = self.source.line_at(key.span().start);
        let at = KeyLocation { source: self.source, line, key: self.full_name(key.get_ref()) };
        Err(at.error(what))
    }
}

/// Like [`describe_value`], but a string has no quotes. Parsers that are shared with the command
/// line expect this form.
fn plain_text(value: &DeValue<'_>) -> String {
    value.as_str().map_or_else(|| describe_value(value), str::to_owned)
}

/// Formats a value for a one-line error.
pub(super) fn describe_value(value: &DeValue<'_>) -> String {
    match value {
        DeValue::String(text) => format!("{text:?}"),
        DeValue::Integer(number) => number.to_string(),
        DeValue::Float(number) => number.to_string(),
        DeValue::Boolean(boolean) => boolean.to_string(),
        DeValue::Datetime(time) => time.to_string(),
        DeValue::Array(_) => "a list".to_owned(),
        DeValue::Table(_) => "a section".to_owned(),
    }
}
