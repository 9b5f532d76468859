//! The update that lets a client translate an English text from the server.
//!
//! A translatable [`Text`] has a *code*, which is its key in the translations, and named arguments.
//! For example, "the room is full; ask a moderator to add ann" has the code `rooms-add-full`, and
//! its argument `nick` is "ann".
//!
//! Responses and updates carry only the English, and their encoding can't change. So a server first
//! sends a separate [`TextCode`] update, which repeats the English so that the client can match the
//! two.

use chatty_derive::update;
use serde::{Deserialize, Serialize};

use crate::types::to_bytes;
use crate::types::translatable::{Arg, Text};

/// How many levels deep a text's arguments may contain other texts. A text that is nested more
/// deeply is not decoded.
const DEPTH_MAX: usize = 8;

/// The code and arguments of an English text, with which a client can translate it. This update is
/// sent before the item that contains the text, such as a
/// [`Refused`](crate::wire::session::Refused).
#[update(77)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TextCode {
    /// The English text, with its arguments filled in.
    english: String,
    /// The text's key in the translations. It is empty if the text has none.
    code: String,
    /// The name and value of each argument.
    args: Vec<(String, Value)>,
}

/// An [`Arg`] in the form that is sent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Value {
    String(String),
    Number(u64),
    /// A size in bytes.
    Bytes(u64),
    /// A time in Unix milliseconds.
    Time(u64),
    /// A nested text, as an encoded [`TextCode`]. It is decoded in a separate step, so that the
    /// recursion can be limited to [`DEPTH_MAX`].
    Text(#[serde(with = "serde_bytes")] Vec<u8>),
}

impl Value {
    fn of(arg: &Arg) -> Self {
        match arg {
            Arg::String(string) => Self::String(string.clone()),
            Arg::Number(number) => Self::Number(*number),
            Arg::Bytes(bytes) => Self::Bytes(*bytes),
            Arg::Time(unix_ms) => Self::Time(*unix_ms),
            Arg::Text(nested) => Self::Text(to_bytes(&TextCode::of(nested))),
        }
    }
}

impl TextCode {
    /// Builds the update that describes a text.
    pub fn of(text: &Text) -> Self {
        Self {
            english: text.to_string(),
            code: text.code().unwrap_or_default().to_owned(),
            args: text.args().iter().map(|(name, arg)| (name.clone(), Value::of(arg))).collect(),
        }
    }

    /// Rebuilds the text. Returns `None` if a nested text is malformed or nested too deeply.
    pub fn into_text(self) -> Option<Text> {
        self.decode(DEPTH_MAX)
    }

    /// Rebuilds the text, whose arguments may have `levels_left` more levels of nested texts.
    fn decode(self, levels_left: usize) -> Option<Text> {
        let mut args: Vec<(String, Arg)> = Vec::new();
        for (name, value) in self.args {
            let arg = match value {
                Value::String(string) => Arg::String(string),
                Value::Number(number) => Arg::Number(number),
                Value::Bytes(bytes) => Arg::Bytes(bytes),
                Value::Time(unix_ms) => Arg::Time(unix_ms),
                Value::Text(bytes) => {
                    let nested: Self = postcard::from_bytes(&bytes).ok()?;
                    let nested_levels_left = levels_left.checked_sub(1)?;
                    Arg::Text(nested.decode(nested_levels_left)?)
                }
            };
            args.push((name, arg));
        }
        Some(Text::from_parts(self.code, args, self.english))
    }
}

#[cfg(test)]
mod tests {
    use super::super::FeatureUpdate;
    use super::*;
    use crate::text;

    /// The text that a client rebuilds from the encoded update for `text`.
    fn received(text: &Text) -> Option<Text> {
        TextCode::read(&TextCode::of(text).to_raw())?.into_text()
    }

    #[test]
    fn every_kind_of_argument_is_formatted_and_sent() {
        // An argument that looks like a placeholder must not be filled in.
        let name = "{count}";
        let count = 3_u32;
        let size = Arg::Bytes(1200);
        let at = Arg::Time(0);
        let inner = text!("inner", "{name:?} {count}", name, count);
        let text = text!("outer", "{inner}: {size}, {at}", inner, size, at);
        assert_eq!(text, "\"{count}\" 3: 1.2 kB, 1970-01-01 00:00 UTC");
        assert_eq!(received(&text), Some(text));
    }

    #[test]
    fn encoding_is_stable() {
        let update = TextCode::of(&text!("c", "{n}", n = 7_u8)).to_raw();
        // Strings and lists start with their length. The bytes are the English "7", the code "c",
        // and one argument: its name "n", variant 1 (`Number`) and the value 7.
        assert_eq!(update.what, [1, b'7', 1, b'c', 1, 1, b'n', 1, 7]);
    }

    #[test]
    fn nesting_is_bounded() {
        let nested = |depth| (0..depth).fold(Text::from("x"), |text, _| text!("c", "{text}", text));
        assert!(received(&nested(DEPTH_MAX)).is_some());
        assert_eq!(received(&nested(DEPTH_MAX + 1)), None);
    }
}
