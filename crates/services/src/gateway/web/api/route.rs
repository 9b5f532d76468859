//! One route of the HTTP API: a method, a path and a handler. `routes` has the table of them all.
//!
//! A handler is an async function that takes the authenticated request, a query and a body. Its
//! types determine both how a request is parsed and how the OpenAPI description presents the route.
//! [`Route::new`] hides those types behind functions, so that all routes fit into one table.
//!
//! A route's path can have *placeholders*. For example, `/rooms/{room}/members` matches
//! `/rooms/lobby/members`, and gives `room` the value `lobby`.

use std::collections::BTreeMap;
use std::pin::Pin;

use hyper::Method;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::call::Call;
use super::error::ApiError;
use super::input::{Input, RequestBody, parse_query};
use super::output::Output;
use super::parameters::Header;
use crate::gateway::web::files::StreamedResponse;

type ResponseFuture = Pin<Box<dyn Future<Output = Result<StreamedResponse, ApiError>> + Send>>;

/// The decoded values of a path's placeholders, by the placeholders' names.
pub(super) type PathValues = BTreeMap<&'static str, String>;

/// What the server needs to match, handle and describe one kind of request.
pub(super) struct Route {
    pub(super) method: Method,
    /// The path after `/api/v1`.
    pub(super) path: &'static str,
    /// The `operationId` in the OpenAPI description.
    pub(super) id: &'static str,
    /// The route's one-line summary in the OpenAPI description.
    pub(super) summary: &'static str,
    /// The optional request header that the handler reads, for the OpenAPI description.
    pub(super) header: Option<&'static Header>,
    /// Generates the schema of the query.
    pub(super) query: fn(&mut SchemaGenerator) -> Schema,
    /// Generates the OpenAPI description of the body, or `None` if the route takes no body.
    pub(super) request_body: fn(&mut SchemaGenerator) -> Option<Value>,
    /// Generates the OpenAPI description of the successful responses.
    pub(super) responses: fn(&mut SchemaGenerator) -> Value,
    /// Parses the query and the body, runs the typed handler, and converts its result to HTTP.
    pub(super) handler: Box<dyn Fn(Call, RequestBody) -> ResponseFuture + Send + Sync>,
}

impl Route {
    /// Creates a route whose handler takes the query `Q` and the body `I`, and responds with `O`.
    /// The route has no ID or summary until [`Self::named`] sets them.
    pub(super) fn new<Q, I, O, F>(
        method: Method,
        path: &'static str,
        handler: fn(Call, Q, I) -> F,
    ) -> Self
    where
        Q: DeserializeOwned + JsonSchema + Send + 'static,
        I: Input,
        O: Output,
        F: Future<Output = Result<O, ApiError>> + Send + 'static,
    {
        let parse_and_handle = move |call: Call, body: RequestBody| -> ResponseFuture {
            Box::pin(async move {
                let query = parse_query(call.head.uri.query().unwrap_or_default())?;
                let share = call.gateway.0.workers.share(&call.account().to_string());
                let input = I::read(&call.head.headers, body, share).await?;
                handler(call, query, input).await.map(O::into_response)
            })
        };
        Self {
            method,
            path,
            id: "",
            summary: "",
            header: None,
            query: Q::json_schema,
            request_body: I::describe,
            responses: O::describe,
            handler: Box::new(parse_and_handle),
        }
    }

    /// Sets the ID and the summary that the route has in the OpenAPI description.
    pub(super) fn named(self, id: &'static str, summary: &'static str) -> Self {
        Self { id, summary, ..self }
    }

    /// Lists a header in the OpenAPI description. The handler still has to read the header itself.
    pub(super) fn with_header(self, header: &'static Header) -> Self {
        Self { header: Some(header), ..self }
    }

    /// Returns the values of the placeholders, if the whole of `path` matches this route's.
    pub(super) fn match_path(&self, path: &str) -> Option<PathValues> {
        let mut values = PathValues::new();
        let mut segments = path.split('/');
        for expected in self.path.split('/') {
            let segment = segments.next()?;
            if let Some(name) = placeholder(expected) {
                if segment.is_empty() {
                    return None;
                }
                values.insert(name, decode(segment));
            } else if segment != expected {
                return None;
            }
        }

        if segments.next().is_some() {
            return None;
        }
        Some(values)
    }
}

/// The name in a segment such as `{room}`, or `None` if the segment is not a placeholder.
pub(super) fn placeholder(segment: &str) -> Option<&str> {
    segment.strip_prefix('{')?.strip_suffix('}')
}

/// Percent-decodes a path segment.
fn decode(segment: &str) -> String {
    // The decoder is meant for forms, where `+`, `&` and `=` are special. In a path they are not.
    // With them escaped, the decoder takes the whole segment for the name of one field.
    let escaped = segment.replace('+', "%2B").replace('&', "%26").replace('=', "%3D");
    form_urlencoded::parse(escaped.as_bytes()).map(|(name, _value)| name).collect()
}

#[cfg(test)]
mod tests {
    use super::super::routes::ROUTES;

    #[test]
    fn paths_match_whole_and_are_decoded() {
        let route = ROUTES.iter().find(|route| route.id == "listMembers").unwrap();
        let room = |path| route.match_path(path).map(|values| values["room"].clone());
        assert_eq!(room("/rooms/c++&a=b%2F%C3%A4/members").as_deref(), Some("c++&a=b/ä"));
        for path in ["/rooms//members", "/rooms/a/members/", "/rooms/a", "/rooms/a/b/members", ""] {
            assert_eq!(room(path), None, "{path}");
        }
    }
}
