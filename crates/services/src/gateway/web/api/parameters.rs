//! The headers, path placeholders and values that requests to the HTTP API carry.
//!
//! Handlers use the wrapper types in this file as the fields of their queries and JSON bodies. Each
//! wrapper is deserialized from a string, because a query has only strings. Its `TryFrom<String>`
//! validates the string, and the `schema!` beside it states the same rule for the OpenAPI
//! description. For example, a field of the type `Number<1, 100>` accepts `limit=20`, and is
//! described as an integer from 1 to 100.

use std::borrow::Cow;

use chatty_core::chat::features::profiles::DirectoryPosition;
use chatty_core::id::{AccountId, Mid};
use chatty_core::types::strings::hex;
use chatty_core::types::time::Key;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;

use super::cursor;

/// An optional request header, as the OpenAPI description presents it.
pub(super) struct Header {
    pub(super) name: &'static str,
    /// The regular expression that a valid value matches.
    pub(super) pattern: &'static str,
    pub(super) description: &'static str,
}

pub(super) const IDEMPOTENCY_KEY: Header = Header {
    name: "Idempotency-Key",
    // Printable ASCII, without spaces.
    pattern: "^[!-~]{1,255}$",
    description: "A retry with the same key within ten minutes, on any server, posts nothing new.",
};

pub(super) const LAST_EVENT_ID: Header = Header {
    name: "Last-Event-ID",
    pattern: cursor::PATTERN,
    description: "The last `id` received from any server. Without it, the stream starts now.",
};

/// The description and the schema of a placeholder in a path. For `{room}`, `name` is `room`.
pub(super) fn path_parameter(
    name: &str,
    generator: &mut SchemaGenerator,
) -> (&'static str, Schema) {
    let text = json_schema!({"type": "string", "minLength": 1});
    match name {
        "room" => {
            ("A room's name, or `@` and a user's name or account ID for direct messages.", text)
        }
        "mid" => ("The message's ID.", MessageId::json_schema(generator)),
        "emoji" => ("An emoji, such as 👍, or a custom one's `:name:`.", text),
        "group" => ("A user group's name, without `@`.", text),
        "user" => ("A nickname or an account ID.", text),
        _ => ("", text),
    }
}

/// Implements [`JsonSchema`] with a literal schema, which is repeated wherever the type is used.
/// The first argument is the type, with its const parameters if it has any.
macro_rules! schema {
    ($name:ident $(<$(const $parameter:ident: $kind:ty),+>)?, $schema:tt) => {
        impl $(<$(const $parameter: $kind),+>)? JsonSchema for $name $(<$($parameter),+>)? {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> Cow<'static, str> {
                stringify!($name).into()
            }

            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                json_schema!($schema)
            }
        }
    };
}

/// Parses a UUID in its hyphenated form. `subject` names the value in the error.
fn parse_uuid<T: std::str::FromStr>(text: &str, subject: &str) -> Result<T, String> {
    const HYPHENATED_LEN: usize = 36;
    match text.parse() {
        Ok(id) if text.len() == HYPHENATED_LEN => Ok(id),
        _ => Err(format!("{subject} must be a UUID")),
    }
}

/// A message's ID, written as a UUID.
#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct MessageId(pub(super) Mid);

schema!(MessageId, {"type": "string", "format": "uuid"});

impl TryFrom<String> for MessageId {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        parse_uuid(&text, "a message's ID").map(Self)
    }
}

/// An account's ID, written as a UUID.
#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Account(pub(super) AccountId);

schema!(Account, {"type": "string", "format": "uuid"});

impl TryFrom<String> for Account {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        parse_uuid(&text, "an account's ID").map(Self)
    }
}

/// A time in Unix milliseconds, written as in `2030-01-31T09:00:00+01:00`.
#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Moment(pub(super) u64);

schema!(Moment, {"type": "string", "format": "date-time"});

impl TryFrom<String> for Moment {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let time: jiff::Timestamp = text
            .parse()
            .map_err(|_| "a time must have an offset, as in 2030-01-31T09:00:00+01:00")?;
        // A time before 1970 becomes 0.
        Ok(Self(u64::try_from(time.as_millisecond()).unwrap_or(0)))
    }
}

/// A position in a conversation's timeline, written as [`Key`] displays it.
#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Position(pub(super) Key);

schema!(Position, {"type": "string", "pattern": "^[0-9a-fA-F]{48}-[0-9a-fA-F]{16}$"});

impl TryFrom<String> for Position {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
            .map(Self)
            .map_err(|_| "a position must be a message's `key` or a page's `next`")
    }
}

/// A position in the sorted list of users: the last user of a page. It is written in hexadecimal,
/// as the 16 bytes of the user's account ID, followed by the text by which the user is sorted.
#[derive(Deserialize)]
#[serde(try_from = "String")]
pub(super) struct UserPosition(pub(super) DirectoryPosition);

schema!(UserPosition, {"type": "string", "pattern": "^([0-9a-fA-F]{2}){16,}$"});

impl TryFrom<String> for UserPosition {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        // Invalid hexadecimal gives no bytes, so it gets the same error as too short a text.
        let bytes = hex::decode(&text).unwrap_or_default();
        let (account_bytes, sort_key) =
            bytes.split_first_chunk().ok_or("a position must be a page's `next`")?;
        let account = AccountId::new(u128::from_be_bytes(*account_bytes));
        Ok(Self(DirectoryPosition::new(String::from_utf8_lossy(sort_key).into(), account)))
    }
}

impl std::fmt::Display for UserPosition {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:032x}{}", self.0.account.bits(), hex::encode(self.0.key.as_bytes()))
    }
}

/// An integer in a query, from `MIN` to `MAX` inclusive.
#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Number<const MIN: u64, const MAX: u64>(pub(super) u64);

schema!(
    Number<const MIN: u64, const MAX: u64>,
    {"type": "integer", "minimum": MIN, "maximum": MAX}
);

impl<const MIN: u64, const MAX: u64> TryFrom<String> for Number<MIN, MAX> {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let number = text.parse().ok().filter(|number| (MIN..=MAX).contains(number));
        number.map(Self).ok_or_else(|| format!("expected a number from {MIN} to {MAX}"))
    }
}

/// A boolean in a query.
#[derive(Clone, Copy, Default, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Flag(pub(super) bool);

schema!(Flag, {"type": "boolean"});

impl TryFrom<String> for Flag {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse().map(Self).map_err(|_| "expected `true` or `false`")
    }
}

/// A text of `MIN` to `MAX` characters.
#[derive(Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Text<const MIN: usize, const MAX: usize>(pub(super) String);

schema!(
    Text<const MIN: usize, const MAX: usize>,
    {"type": "string", "minLength": MIN, "maxLength": MAX}
);

impl<const MIN: usize, const MAX: usize> TryFrom<String> for Text<MIN, MAX> {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let len = text.chars().count();
        if !(MIN..=MAX).contains(&len) {
            return Err(format!("expected a text of {MIN} to {MAX} characters, but it has {len}"));
        }
        Ok(Self(text))
    }
}

/// The query of a route that names a message.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct MessageQuery {
    /// The message's `account`. Needed only if several authors used its ID.
    pub(super) author: Option<Account>,
}
