//! Reads a TOML file key by key. Errors name the file, the line and the key, and say how to fix the
//! problem.
//!
//! Reading a key removes it from its [`Section`]. An `example` argument is shown in the error, as a
//! valid value.

use std::fmt::Display;
use std::path::Path;

use chatty_core::types::setting_kind::{parse_number, parse_switch};
use chatty_core::types::strings::nearest::nearest;
use toml::de::{DeTable, DeValue};

use super::ConfigError;

/// The text of a file.
#[derive(Clone, Copy)]
pub(super) struct Source<'a> {
    pub(super) file: &'a Path,
    pub(super) text: &'a str,
}

impl Source<'_> {
    /// The number of the line that has the byte at offset `at`, counted from 1.
    fn line(self, at: usize) -> usize {
        self.text.get(..at).unwrap_or_default().matches('\n').count() + 1
    }
}

/// The location of a value.
pub(super) struct KeyLocation<'a> {
    source: Source<'a>,
    line: usize,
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

/// The keys of a file, or of a part of it such as `[limits]`. Each is read once.
pub(super) struct Section<'a> {
    source: Source<'a>,
    /// Empty for the whole file.
    name: &'static str,
    line: usize,
    table: DeTable<'a>,
}

impl<'a> Section<'a> {
    /// Parses a file that may have these keys and sections.
    pub(super) fn parse_file(source: Source<'a>, keys: &[&str]) -> Result<Self, ConfigError> {
        let table = DeTable::parse(source.text)
            .map_err(|error| super::not_toml(source.file, source.text, &error))?;
        Self { source, name: "", line: 1, table: table.into_inner() }.deny_unknown(keys)
    }

    /// A section, which may have these keys; empty if it is not there.
    pub(super) fn section(
        &mut self,
        name: &'static str,
        keys: &[&str],
    ) -> Result<Self, ConfigError> {
        let source = self.source;
        match self.take(name) {
            None => Ok(Self { source, name, line: self.line, table: DeTable::new() }),
            Some((at, DeValue::Table(table))) => {
                Self { source, name, line: at.line, table }.deny_unknown(keys)
            }
            Some((at, other)) => Err(
                at.error(format!("{} is not a section; expected [{name}]", describe_value(&other)))
            ),
        }
    }

    /// Reads an array of tables, each of which may have these keys.
    pub(super) fn sections(
        &mut self,
        name: &'static str,
        keys: &[&str],
        example: &str,
    ) -> Result<Vec<Self>, ConfigError> {
        let source = self.source;
        let (at, value) = self.take(name).ok_or_else(|| self.missing(name, example))?;
        let DeValue::Array(list) = value else {
            return Err(at.error(format!("write each of them as a section: [[{name}]]")));
        };

        let mut sections = Vec::new();
        for value in list {
            let line = source.line(value.span().start);
            let table = match value.into_inner() {
                DeValue::Table(table) => table,
                other => {
                    let given = describe_value(&other);
                    return Err(at.error(format!("{given} is not a section; expected [[{name}]]")));
                }
            };
            sections.push(Self { source, name, line, table }.deny_unknown(keys)?);
        }
        Ok(sections)
    }

    /// Whether the section has this key.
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
        let line = self.source.line(value.span().start);
        Some((KeyLocation { source: self.source, line, key: self.path(key) }, value.into_inner()))
    }

    /// Reads a required string.
    pub(super) fn text(
        &mut self,
        key: &str,
        example: &str,
    ) -> Result<(String, KeyLocation<'a>), ConfigError> {
        let found = self.optional_text(key, example)?;
        found.ok_or_else(|| self.missing(key, &format!("{key} = {example:?}")))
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

    /// Reads an optional list of strings. A single string may omit the brackets.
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
        let key = self.path(key);
        let mut texts = Vec::new();
        for value in list {
            let line = source.line(value.span().start);
            let at = KeyLocation { source, line, key: key.clone() };
            match value.into_inner() {
                DeValue::String(text) => texts.push((text.into_owned(), at)),
                other => return Err(not_a_string(&at, &other)),
            }
        }
        Ok(Some(texts))
    }

    /// Reads yes or no, in any of its forms.
    pub(super) fn boolean(&mut self, key: &str, default: bool) -> Result<bool, ConfigError> {
        let Some((at, value)) = self.take(key) else { return Ok(default) };
        parse_switch(&plain_text(&value)).ok_or_else(|| {
            at.error(format!("{} is not valid; use \"yes\" or \"no\"", describe_value(&value)))
        })
    }

    /// Reads an integer between `least` and the type's maximum. Defaults to `usual`.
    pub(super) fn number<T: TryFrom<u64> + Display>(
        &mut self,
        key: &str,
        least: u64,
        usual: T,
    ) -> Result<T, ConfigError> {
        let Some((at, value)) = self.take(key) else { return Ok(usual) };
        let given = match &value {
            DeValue::Integer(digits) => u64::from_str_radix(digits.as_str(), digits.radix()).ok(),
            DeValue::String(text) => parse_number(key, text),
            _ => None,
        };

        let fits = given.filter(|number| *number >= least).and_then(|n| T::try_from(n).ok());
        fits.ok_or_else(|| {
            // Only a 32-bit maximum is worth mentioning.
            let range = match size_of::<T>() {
                4 => format!("from {least} to {}", u32::MAX),
                _ => format!("of at least {least}"),
            };
            at.error(format!(
                "{} is not valid; use a whole number {range}, or remove the key to use the \
                 default, {usual}",
                describe_value(&value)
            ))
        })
    }

    /// The full name of a key, such as `limits.rooms`.
    fn path(&self, key: &str) -> String {
        if self.name.is_empty() { key.to_owned() } else { format!("{}.{key}", self.name) }
    }

    fn missing(&self, key: &str, example: &str) -> ConfigError {
        ConfigError::Value {
            file: self.source.file.to_owned(),
            // A missing top-level key has no line to point to.
            line: (!self.name.is_empty()).then_some(self.line),
            key: self.path(key),
            what: format!("it is missing; add a line such as {example}"),
        }
    }

    /// Refuses the first key that is not one of these.
    fn deny_unknown(self, keys: &[&str]) -> Result<Self, ConfigError> {
        let unknown = self.table.keys().filter(|key| !keys.contains(&&**key.get_ref()));
        let Some(key) = unknown.min_by_key(|key| key.span().start) else { return Ok(self) };

        let advice = match nearest(key.get_ref(), keys.iter().copied()) {
            Some(suggestion) => format!("did you mean {suggestion}? "),
            None => String::new(),
        };
        let what = match self.name {
            "" => format!("unknown key; {advice}the top-level keys are"),
            name => format!("unknown key; {advice}[{name}] has"),
        };

        let line = self.source.line(key.span().start);
        let at = KeyLocation { source: self.source, line, key: self.path(key.get_ref()) };
        Err(at.error(format!("{what} {}", keys.join(", "))))
    }
}

/// Formats a value without quotes, as an environment variable or `config set` would give it.
fn plain_text(value: &DeValue<'_>) -> String {
    value.as_str().map_or_else(|| describe_value(value), str::to_owned)
}

/// Formats a value for a one-line error.
pub(super) fn describe_value(value: &DeValue<'_>) -> String {
    match value {
        DeValue::String(text) => format!("{text:?}"),
        DeValue::Integer(number) => number.to_string(),
        DeValue::Float(number) => number.to_string(),
        DeValue::Boolean(truth) => truth.to_string(),
        DeValue::Datetime(time) => time.to_string(),
        DeValue::Array(_) => "a list".to_owned(),
        DeValue::Table(_) => "a section".to_owned(),
    }
}
