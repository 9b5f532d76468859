//! Successful responses.

use chatty_core::session::Level;
use hyper::StatusCode;
use hyper::header::HeaderName;
use schemars::{JsonSchema, SchemaGenerator};
use serde::Serialize;
use serde_json::{Value, json};

use super::input::Json;
use crate::gateway::web::assets::{self, empty};
use crate::gateway::web::files::{StreamedResponse, streamed};

/// What a handler returns.
pub(super) trait Output: 'static {
    /// Its OpenAPI responses, by status.
    fn describe(generator: &mut SchemaGenerator) -> Value;

    fn into_response(self) -> StreamedResponse;
}

/// A success without content.
impl Output for () {
    fn describe(_: &mut SchemaGenerator) -> Value {
        json!({"204": {"description": "Done."}})
    }

    fn into_response(self) -> StreamedResponse {
        streamed(empty(StatusCode::NO_CONTENT))
    }
}

/// A change, and how durable it is.
impl Output for Level {
    fn describe(_: &mut SchemaGenerator) -> Value {
        let level = json!({
            "description": "`stored` if the change is on one server only.",
            "schema": {"type": "string", "enum": ["stored", "replicated"]},
        });
        json!({"204": {"description": "Done.", "headers": {"Chatty-Level": level}}})
    }

    fn into_response(self) -> StreamedResponse {
        let mut response = empty(StatusCode::NO_CONTENT);
        let level = if self == Self::Stored { "stored" } else { "replicated" };
        assets::set_header(&mut response, HeaderName::from_static("chatty-level"), level);
        streamed(response)
    }
}

impl<T: Serialize + JsonSchema + 'static> Output for Json<T> {
    fn describe(generator: &mut SchemaGenerator) -> Value {
        let content = json!({"application/json": {"schema": generator.subschema_for::<T>()}});
        json!({"200": {"description": "Success.", "content": content}})
    }

    fn into_response(self) -> StreamedResponse {
        json_response(&self.0)
    }
}

pub(super) fn json_response(value: &impl Serialize) -> StreamedResponse {
    streamed(assets::json(serde_json::to_string(value).unwrap_or_default() + "\n"))
}
