//! A call's arguments, from its query and its form or JSON. Unknown ones are ignored.

use hyper::http::request::Parts;
use serde_json::{Map, Value};

use super::super::input::RequestBody;
use super::SlackError;

/// The largest body. It fits 50 full blocks, encoded as a form.
const BODY_BYTES_MAX: usize = 512 << 10;
/// The arguments that a form has as JSON, each with the error for a malformed one.
const NESTED: [(&str, &str); 4] = [
    ("chunks", "invalid_chunks"),
    ("blocks", "invalid_blocks_format"),
    ("attachments", "invalid_attachments"),
    ("files", "invalid_arguments"),
];

/// A JSON object.
pub(super) struct Arguments(pub(super) Value);

impl Arguments {
    pub(super) async fn read(head: &Parts, body: RequestBody) -> Result<Self, SlackError> {
        Self::parse(head.uri.query().unwrap_or_default(), &body.read_all(BODY_BYTES_MAX).await?)
    }

    /// Senders label bodies carelessly, so the first character decides.
    pub(super) fn parse(query: &str, body: &[u8]) -> Result<Self, SlackError> {
        let form = |bytes| {
            form_urlencoded::parse(bytes).map(|(name, value)| (name.into_owned(), value.into()))
        };
        let mut fields = Map::from_iter(form(query.as_bytes()));
        if let Some(b'{' | b'[') = body.trim_ascii_start().first() {
            let json = serde_json::from_slice::<Map<String, Value>>(body);
            fields
                .extend(json.map_err(|error| SlackError::new("invalid_json", error.to_string()))?);
        } else {
            fields.extend(form(body));
        }

        for (name, code) in NESTED {
            let Some(value) = fields.get_mut(name) else { continue };
            if let Value::String(json) = value {
                *value = if json.is_empty() {
                    Value::Null
                } else {
                    serde_json::from_str(json).unwrap_or(Value::Bool(false))
                };
            }

            if !value.is_array() && !value.is_null() {
                return Err(SlackError::new(code, format!("`{name}` must be a JSON array")));
            }
        }
        Ok(Self(fields.into()))
    }

    pub(super) fn text(&self, name: &str) -> Option<String> {
        match &self.0[name] {
            Value::String(text) => Some(text.clone()).filter(|text| !text.is_empty()),
            value @ (Value::Number(_) | Value::Bool(_)) => Some(value.to_string()),
            _ => None,
        }
    }

    /// A JSON object, which a form has as a string.
    pub(super) fn object(&self, name: &str) -> Result<Value, SlackError> {
        let value = match &self.0[name] {
            Value::String(json) => serde_json::from_str(json).unwrap_or_default(),
            value => value.clone(),
        };
        let missing = || {
            SlackError::invalid(format!("[ERROR] must provide an object [json-pointer:/{name}]"))
        };
        Some(value).filter(Value::is_object).ok_or_else(missing)
    }

    /// The items of an array, or of a text with commas.
    pub(super) fn items(&self, name: &str) -> Vec<String> {
        let text = self.text(name).unwrap_or_default();
        let json =
            serde_json::from_str(&text).or_else(|_| serde_json::from_value(self.0[name].clone()));
        json.unwrap_or_else(|_| {
            text.split(',')
                .map(str::trim)
                .filter(|item| !item.is_empty())
                .map(str::to_owned)
                .collect()
        })
    }

    pub(super) fn required(&self, name: &str) -> Result<String, SlackError> {
        self.text(name)
            .ok_or_else(|| SlackError::invalid(format!("missing required field: {name}")))
    }

    pub(super) fn flag(&self, name: &str) -> bool {
        self.text(name).is_some_and(|text| text == "1" || text.eq_ignore_ascii_case("true"))
    }

    /// The size of a page, at most `max`.
    pub(super) fn limit(&self, max: u32) -> u32 {
        self.text("limit")
            .and_then(|text| text.parse().ok())
            .filter(|limit| *limit > 0)
            .unwrap_or(100)
            .min(max)
    }
}
