//! The arguments of a call to one of Slack's methods.
//!
//! An app can send them in the URL's query, in a URL-encoded form, or in a JSON body. [`Arguments`]
//! merges these into one JSON object. A query or a form has only strings, so the getters accept a
//! value both as JSON and as text: `{"limit": 5}` and `limit=5` mean the same. Arguments that a
//! method doesn't read are ignored.

use hyper::http::request::Parts;
use serde_json::{Map, Value};

use super::super::input::RequestBody;
use super::SlackError;
use crate::gateway::web::budget::{Budget, Excess, JsonError};
use crate::gateway::web::workers::{Permit, Share};

/// The size limit of a body. It fits a message with 50 full blocks, which is Slack's limit, encoded
/// as a form.
const BODY_BYTES_MAX: usize = 512 << 10;
/// The size of a page if the call has no valid `limit`.
const LIMIT_DEFAULT: u32 = 100;
/// The arguments that are arrays, which a form has as JSON text. Each pair is the name of an
/// argument, and the error code for a malformed value.
const ARRAY_ARGUMENTS: [(&str, &str); 4] = [
    ("chunks", "invalid_chunks"),
    ("blocks", "invalid_blocks_format"),
    ("attachments", "invalid_attachments"),
    ("files", "invalid_arguments"),
];
/// The arguments that are objects, which a form has as JSON text.
const OBJECT_ARGUMENTS: [&str; 1] = ["view"];
/// The arguments that can be lists with commas.
const LIST_ARGUMENTS: [&str; 3] = ["channels", "types", "users"];

/// The arguments of a call, as a JSON object.
pub(super) struct Arguments(pub(super) Value);

impl Arguments {
    /// Reads a request's body, and combines it with the query. The permit accounts for the memory of
    /// the arguments, so keep it as long as them.
    pub(super) async fn read(
        head: &Parts,
        body: RequestBody,
        share: &Share,
    ) -> Result<(Self, Permit), SlackError> {
        let query = head.uri.query().unwrap_or_default();
        let parse = |body: &[u8]| -> Result<(Self, Permit), SlackError> {
            let mut budget = Budget::default();
            let arguments = Self::parse(query, body, &mut budget)?;
            Ok((arguments, share.reserve_document(budget.memory_bytes())?))
        };
        body.parse_with(BODY_BYTES_MAX, share, parse).await?
    }

    /// Combines a query and a body. If both have an argument, the body's value wins.
    fn parse(query: &str, body: &[u8], budget: &mut Budget) -> Result<Self, SlackError> {
        let mut fields = Map::new();
        add_form_fields(&mut fields, query.as_bytes(), budget)?;

        // Senders set `Content-Type` carelessly, so the first character decides whether the body is
        // JSON. An array counts too, so that it is reported as `invalid_json`.
        if let Some(b'{' | b'[') = body.trim_ascii_start().first() {
            match budget.parse(body) {
                Ok(Value::Object(object)) => fields.extend(object),
                Ok(_) => return Err(SlackError::new("invalid_json", "send a JSON object")),
                Err(error) => return Err(SlackError::new("invalid_json", error.to_string())),
            }
        } else {
            add_form_fields(&mut fields, body, budget)?;
        }

        decode_arrays(&mut fields, budget)?;
        decode_objects(&mut fields, budget)?;
        for list in LIST_ARGUMENTS.iter().filter_map(|name| fields.get(*name)?.as_str()) {
            budget.charge(list.split(',').count(), 0)?;
        }
        Ok(Self(fields.into()))
    }

    /// The argument as text, if it is a string, number or boolean. An empty string counts as
    /// missing.
    pub(super) fn text(&self, name: &str) -> Option<String> {
        match &self.0[name] {
            Value::String(text) if !text.is_empty() => Some(text.clone()),
            value @ (Value::Number(_) | Value::Bool(_)) => Some(value.to_string()),
            _ => None,
        }
    }

    /// The argument as a JSON object, which a form has as JSON text. Anything else is an error.
    pub(super) fn object(&self, name: &str) -> Result<Value, SlackError> {
        let value = match &self.0[name] {
            Value::String(json) => Budget::default().parse(json.as_bytes()).unwrap_or_default(),
            value => value.clone(),
        };
        if !value.is_object() {
            let reason = format!("[ERROR] must provide an object [json-pointer:/{name}]");
            return Err(SlackError::invalid(reason));
        }
        Ok(value)
    }

    /// The strings of a list argument. It can be a JSON array, that array as text (`["a","b"]`), or
    /// a text with commas (`a,b`). A missing argument is an empty list.
    pub(super) fn items(&self, name: &str) -> Vec<String> {
        let text = self.text(name).unwrap_or_default();
        if let Ok(items) = serde_json::from_str::<Vec<String>>(&text) {
            return items;
        }
        if let Ok(items) = serde_json::from_value::<Vec<String>>(self.0[name].clone()) {
            return items;
        }
        text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect()
    }

    /// Like [`Self::text`], but a missing argument is an error.
    pub(super) fn required(&self, name: &str) -> Result<String, SlackError> {
        self.text(name)
            .ok_or_else(|| SlackError::invalid(format!("missing required field: {name}")))
    }

    /// Whether an argument is `1` or `true`.
    pub(super) fn flag(&self, name: &str) -> bool {
        self.text(name).is_some_and(|text| text == "1" || text.eq_ignore_ascii_case("true"))
    }

    /// The page size that the argument `limit` asks for, or else the default. It is at most `max`.
    pub(super) fn limit(&self, max: u32) -> u32 {
        self.text("limit")
            .and_then(|text| text.parse().ok())
            .filter(|limit| *limit > 0)
            .unwrap_or(LIMIT_DEFAULT)
            .min(max)
    }
}

impl From<Excess> for SlackError {
    fn from(excess: Excess) -> Self {
        Self::invalid(excess.to_string())
    }
}

/// Adds the fields of a URL-encoded form, as strings.
fn add_form_fields(
    fields: &mut Map<String, Value>,
    form: &[u8],
    budget: &mut Budget,
) -> Result<(), Excess> {
    budget.charge_form(form)?;
    for (name, value) in form_urlencoded::parse(form) {
        fields.insert(name.into_owned(), Value::String(value.into_owned()));
    }
    Ok(())
}

/// Decodes the [`OBJECT_ARGUMENTS`] that were sent as text. A malformed one is left for the method
/// to refuse.
fn decode_objects(fields: &mut Map<String, Value>, budget: &mut Budget) -> Result<(), Excess> {
    for name in OBJECT_ARGUMENTS {
        let Some(value) = fields.get_mut(name) else { continue };
        let Some(json) = value.as_str() else { continue };
        match budget.parse(json.as_bytes()) {
            Ok(object @ Value::Object(_)) => *value = object,
            Err(JsonError::Excess(excess)) => return Err(excess),
            _ => {}
        }
    }
    Ok(())
}

/// Decodes the [`ARRAY_ARGUMENTS`] that were sent as text, and checks that each is an array or
/// `null`.
fn decode_arrays(fields: &mut Map<String, Value>, budget: &mut Budget) -> Result<(), SlackError> {
    for (name, code) in ARRAY_ARGUMENTS {
        let Some(value) = fields.get_mut(name) else { continue };
        let not_an_array = || SlackError::new(code, format!("`{name}` must be a JSON array"));
        if let Value::String(json) = value {
            *value = if json.is_empty() {
                Value::Null
            } else {
                budget.parse(json.as_bytes()).map_err(|error| match error {
                    JsonError::Excess(excess) => SlackError::new(code, excess.to_string()),
                    JsonError::Malformed(_) => not_an_array(),
                })?
            };
        }

        if !value.is_array() && !value.is_null() {
            return Err(not_an_array());
        }
    }
    Ok(())
}
