//! Successful responses.

use hyper::StatusCode;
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

impl Output for () {
    fn describe(_: &mut SchemaGenerator) -> Value {
        json!({"204": {"description": "Done."}})
    }

    fn into_response(self) -> StreamedResponse {
        streamed(empty(StatusCode::NO_CONTENT))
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
