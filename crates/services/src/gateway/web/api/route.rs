//! One route of the HTTP API: a method, a path and a typed handler.
//!
//! The handler's types determine both how a request is parsed and how the OpenAPI description
//! presents the route.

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

type Response = Pin<Box<dyn Future<Output = Result<StreamedResponse, ApiError>> + Send>>;

/// The decoded values of a path's `{placeholders}`.
pub(super) type PathValues = BTreeMap<&'static str, String>;

pub(super) struct Route {
    pub(super) method: Method,
    /// The path after the API's base.
    pub(super) path: &'static str,
    /// The `operationId` in the OpenAPI description.
    pub(super) id: &'static str,
    pub(super) summary: &'static str,
    /// The optional request header that it reads.
    pub(super) header: Option<&'static Header>,
    /// This function and the next two generate the parts of the OpenAPI description.
    pub(super) query: fn(&mut SchemaGenerator) -> Schema,
    pub(super) request_body: fn(&mut SchemaGenerator) -> Option<Value>,
    pub(super) responses: fn(&mut SchemaGenerator) -> Value,
    pub(super) handler: Box<dyn Fn(Call, RequestBody) -> Response + Send + Sync>,
}

impl Route {
    /// Wraps a handler that takes the query `Q` and the body `I`, and responds with `O`.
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
        let handler = move |call: Call, body: RequestBody| -> Response {
            Box::pin(async move {
                let query = parse_query(call.head.uri.query().unwrap_or_default())?;
                let input = I::read(&call.head.headers, body).await?;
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
            handler: Box::new(handler),
        }
    }

    pub(super) fn named(self, id: &'static str, summary: &'static str) -> Self {
        Self { id, summary, ..self }
    }

    pub(super) fn with_header(self, header: &'static Header) -> Self {
        Self { header: Some(header), ..self }
    }

    /// Returns the values of the placeholders, if the whole of `path` matches this route's.
    pub(super) fn match_path(&self, path: &str) -> Option<PathValues> {
        let mut values = PathValues::new();
        let mut segments = path.split('/');
        for expected in self.path.split('/') {
            let segment = segments.next()?;
            match placeholder(expected) {
                Some(name) if !segment.is_empty() => _ = values.insert(name, decode(segment)),
                None if segment == expected => {}
                _ => return None,
            }
        }

        if segments.next().is_some() {
            return None;
        }
        Some(values)
    }
}

/// The name in a segment such as `{room}`.
pub(super) fn placeholder(segment: &str) -> Option<&str> {
    segment.strip_prefix('{')?.strip_suffix('}')
}

/// Percent-decodes a path segment.
fn decode(segment: &str) -> String {
    // The decoder is meant for forms, where these characters are special. In a path they are not.
    let escaped = segment.replace('+', "%2B").replace('&', "%26").replace('=', "%3D");
    form_urlencoded::parse(escaped.as_bytes()).map(|(text, _)| text).collect()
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
