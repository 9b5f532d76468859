//! A minimal JSON parser for the output of `JSON.stringify`.
//!
//! `serde_json` accepts any JSON and gives detailed errors, but would add about 5% to the download.
//! Floating-point parsing alone needs its own tables, and no type here uses it. Only the web app
//! produces this input, so a plain failure is enough.

use std::fmt;

use serde::de::{
    self, DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, MapAccess, SeqAccess,
    VariantAccess, Visitor,
};
use serde::forward_to_deserialize_any;

/// The input is not JSON of the expected type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct InvalidJson;

impl fmt::Display for InvalidJson {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("invalid request from the web app")
    }
}

impl std::error::Error for InvalidJson {}

impl de::Error for InvalidJson {
    fn custom<T: fmt::Display>(_why: T) -> Self {
        Self
    }
}

/// Parses a complete JSON text.
pub(crate) fn read<T: DeserializeOwned>(json: &str) -> Result<T, InvalidJson> {
    let mut reader = Reader { rest: json };
    let value = T::deserialize(&mut reader)?;
    if reader.rest.is_empty() { Ok(value) } else { Err(InvalidJson) }
}

struct Reader<'a> {
    rest: &'a str,
}

impl Reader<'_> {
    fn is_at(&self, begin: char) -> bool {
        self.rest.starts_with(begin)
    }

    fn take(&mut self, expected: &str) -> Result<(), InvalidJson> {
        self.rest = self.rest.strip_prefix(expected).ok_or(InvalidJson)?;
        Ok(())
    }

    fn number(&mut self) -> Result<u64, InvalidJson> {
        let is_over = |c: char| !c.is_ascii_digit();
        let (digits, rest) = self.rest.split_at(self.rest.find(is_over).unwrap_or(self.rest.len()));
        self.rest = rest;
        digits.parse().map_err(|_| InvalidJson)
    }

    fn text(&mut self) -> Result<String, InvalidJson> {
        self.take("\"")?;
        let mut text = String::new();
        loop {
            let (plain, rest) = self.rest.split_at(self.rest.find(['"', '\\']).ok_or(InvalidJson)?);
            text.push_str(plain);
            self.rest = rest;
            if self.take("\"").is_ok() {
                return Ok(text);
            }
            self.take("\\")?;
            text.push(self.escaped()?);
        }
    }

    /// Parses the escape sequence after a backslash.
    fn escaped(&mut self) -> Result<char, InvalidJson> {
        let mut rest = self.rest.chars();
        let sign = rest.next().ok_or(InvalidJson)?;
        self.rest = rest.as_str();
        Ok(match sign {
            'b' => '\u{8}',
            'f' => '\u{c}',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'u' => {
                let (digits, rest) = self.rest.split_at_checked(4).ok_or(InvalidJson)?;
                self.rest = rest;
                let code = u32::from_str_radix(digits, 16).map_err(|_| InvalidJson)?;
                // An invalid code point is a surrogate whose other half was deleted.
                char::from_u32(code).unwrap_or(char::REPLACEMENT_CHARACTER)
            }
            itself => itself,
        })
    }
}

impl<'de> Deserializer<'de> for &mut Reader<'_> {
    type Error = InvalidJson;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, InvalidJson> {
        if self.is_at('"') {
            return visitor.visit_string(self.text()?);
        }
        if self.take("[").is_ok() {
            let value = visitor.visit_seq(&mut *self)?;
            return self.take("]").map(|()| value);
        }
        if self.take("{").is_ok() {
            let value = visitor.visit_map(&mut *self)?;
            return self.take("}").map(|()| value);
        }
        for (word, value) in [("true", true), ("false", false)] {
            if self.take(word).is_ok() {
                return visitor.visit_bool(value);
            }
        }
        if self.take("-").is_ok() {
            return visitor.visit_i64(-i64::try_from(self.number()?).map_err(|_| InvalidJson)?);
        }
        visitor.visit_u64(self.number()?)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, InvalidJson> {
        if self.take("null").is_ok() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> Result<V::Value, InvalidJson> {
        visitor.visit_newtype_struct(self)
    }

    /// `"submit"`, or `{"set_draft":"…"}`.
    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _name: &'static str,
        _variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, InvalidJson> {
        if self.is_at('"') {
            return visitor.visit_enum(self);
        }
        self.take("{")?;
        let value = visitor.visit_enum(&mut *self)?;
        self.take("}").map(|()| value)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit unit_struct seq
        tuple tuple_struct map struct identifier ignored_any
    }
}

/// Commas are skipped without validation, since `JSON.stringify` omits none.
impl<'de> SeqAccess<'de> for Reader<'_> {
    type Error = InvalidJson;

    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, InvalidJson> {
        if self.is_at(']') {
            return Ok(None);
        }
        // The first element has no comma before it.
        let _ = self.take(",");
        seed.deserialize(self).map(Some)
    }
}

impl<'de> MapAccess<'de> for Reader<'_> {
    type Error = InvalidJson;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, InvalidJson> {
        if self.is_at('}') {
            return Ok(None);
        }
        let _ = self.take(",");
        seed.deserialize(self).map(Some)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(
        &mut self,
        seed: V,
    ) -> Result<V::Value, InvalidJson> {
        self.take(":")?;
        seed.deserialize(self)
    }
}

impl<'de> EnumAccess<'de> for &mut Reader<'_> {
    type Error = InvalidJson;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(
        self,
        seed: V,
    ) -> Result<(V::Value, Self), InvalidJson> {
        let variant = seed.deserialize(&mut *self)?;
        Ok((variant, self))
    }
}

impl<'de> VariantAccess<'de> for &mut Reader<'_> {
    type Error = InvalidJson;

    fn unit_variant(self) -> Result<(), InvalidJson> {
        Ok(())
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(
        self,
        seed: T,
    ) -> Result<T::Value, InvalidJson> {
        self.take(":")?;
        seed.deserialize(self)
    }

    fn tuple_variant<V: Visitor<'de>>(
        self,
        _fields: usize,
        visitor: V,
    ) -> Result<V::Value, InvalidJson> {
        self.take(":")?;
        self.deserialize_any(visitor)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        _fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, InvalidJson> {
        self.take(":")?;
        self.deserialize_any(visitor)
    }
}

#[cfg(test)]
mod tests {
    use chatty_view::{Action, EntryId, Viewport};

    use super::*;

    #[test]
    fn strings_round_trip() {
        for text in ["", "\"a\\b\"\n\t\u{1}\u{8}\u{c}\r/", "🦀 שלום", r"\u0041"] {
            let json = serde_json::to_string(text).unwrap();
            assert_eq!(read::<String>(&json).unwrap(), text, "{json}");
        }
        assert_eq!(read::<String>(r#""\ud83d!""#).unwrap(), "\u{fffd}!", "half of an emoji");
    }

    #[test]
    fn booleans_are_read() {
        assert_eq!(read::<Vec<bool>>("[true,false]"), Ok(vec![true, false]));
    }

    #[test]
    fn optional_field_may_be_null_or_missing() {
        let look = |last| Viewport::new(9, last);
        assert_eq!(read::<Viewport>(r#"{"count":9,"last":7}"#), Ok(look(Some(EntryId(7)))));
        assert_eq!(read::<Viewport>(r#"{"count":9,"last":null}"#), Ok(look(None)));
        assert_eq!(read::<Viewport>(r#"{"count":9}"#), Ok(look(None)));
    }

    #[test]
    fn invalid_action_is_rejected() {
        let others =
            ["", "submit", "\"submit", "\"resubmit\"", "\"submit\"\"submit\"", "\"set_draft\""];
        let more = [
            r#"{"set_draft":}"#,
            r#"{"set_draft":7}"#,
            r#"{"mark_read":-1}"#,
            r#"{"mark_read":1.5}"#,
            "[]",
        ];
        for json in others.into_iter().chain(more) {
            assert_eq!(read::<Action>(json), Err(InvalidJson), "{json}");
        }
    }
}
