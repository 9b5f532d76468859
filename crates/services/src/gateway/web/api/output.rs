//! Turns the successful result of an HTTP API handler into a response.
//!
//! A handler returns a type that implements [`Output`]: `()` for no content, a [`Level`] after a
//! change, or [`Json`] for an object. Downloads and the event stream have their own types.
//!
//! Because those two are sent bit by bit, every response is a [`StreamedResponse`]. [`streamed`]
//! converts a response that is already in memory to that type.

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
    /// Returns this type's `responses` for the OpenAPI description: a JSON object with one entry
    /// for each status.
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

/// A successful change. The response has no content, and its `Chatty-Level` header says whether the
/// change is replicated or only stored.
impl Output for Level {
    fn describe(_: &mut SchemaGenerator) -> Value {
        let header = json!({
            "description": "`stored` if the change is on one server only.",
            "schema": {"type": "string", "enum": ["stored", "replicated"]},
        });
        json!({"204": {"description": "Done.", "headers": {"Chatty-Level": header}}})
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

/// Creates a response with status 200, whose body is `value` as one line of JSON.
pub(super) fn json_response(value: &impl Serialize) -> StreamedResponse {
    streamed(assets::json(serde_json::to_string(value).unwrap_or_default() + "\n"))
}
