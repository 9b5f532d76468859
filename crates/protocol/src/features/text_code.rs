//! The code and arguments of an English text, with which a client can translate it.
//!
//! The encoding of the responses and updates that carry such texts can't change. So a server first
//! sends a separate [`TextCode`] update, which repeats the English so that the client can match
//! the two.

use chatty_derive::update;
use serde::{Deserialize, Serialize};

use crate::types::to_bytes;
use crate::types::translatable::{Arg, Text};

/// The deepest nesting of texts that is decoded.
const DEPTH_MAX: usize = 8;

/// Sent before an item that contains this English text, such as a [`Refused`](crate::wire::session::Refused).
#[update(77)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TextCode {
    english: String,
    code: String,
    args: Vec<(String, Value)>,
}

/// An [`Arg`] on the wire.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Value {
    String(String),
    Number(u64),
    Bytes(u64),
    Time(u64),
    /// An encoded [`TextCode`]. It is decoded separately, to bound the recursion.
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
    /// The update for a text.
    pub fn of(text: &Text) -> Self {
        Self {
            english: text.to_string(),
            code: text.code().unwrap_or_default().to_owned(),
            args: text.args().iter().map(|(name, arg)| (name.clone(), Value::of(arg))).collect(),
        }
    }

    /// The text, or `None` if a nested one is malformed or too deep.
    pub fn into_text(self) -> Option<Text> {
        self.decode(DEPTH_MAX)
    }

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
                    Arg::Text(nested.decode(levels_left.checked_sub(1)?)?)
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

    fn received(text: &Text) -> Option<Text> {
        TextCode::read(&TextCode::of(text).to_raw())?.into_text()
    }

    #[test]
    fn every_kind_of_argument_is_formatted_and_sent() {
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
        assert_eq!(update.what, [1, b'7', 1, b'c', 1, 1, b'n', 1, 7]);
    }

    #[test]
    fn nesting_is_bounded() {
        let nested = |depth| (0..depth).fold(Text::from("x"), |text, _| text!("c", "{text}", text));
        assert!(received(&nested(DEPTH_MAX)).is_some());
        assert_eq!(received(&nested(DEPTH_MAX + 1)), None);
    }
}
