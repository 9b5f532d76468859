//! Reads the query and the body of a request to the HTTP API, within limits of size and time.
//!
//! The types of a handler's parameters say what to read. [`parse_query`] fills the query's struct.
//! The body's type implements [`Input`]: it is [`Json`] for a JSON object, [`RequestBody`] for raw
//! bytes, or `()` if the route takes no body.

use std::time::Duration;

use bytes::Bytes;
use http_body_util::BodyExt as _;
use hyper::body::{Body as _, Incoming};
use hyper::header::CONTENT_TYPE;
use hyper::{HeaderMap, StatusCode};
use schemars::{JsonSchema, SchemaGenerator};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};
use tokio::runtime::Handle;
use tokio::time::{Instant, timeout, timeout_at};

use super::error::ApiError;
use crate::gateway::web::budget::Budget;
use crate::gateway::web::workers::{SMALL_BYTES_MAX, Share};

/// The largest JSON body. It fits the longest message text, even if every byte is escaped.
const JSON_BYTES_MAX: usize = 128 << 10;
/// How long [`RequestBody::read_all`] waits for the whole body.
const READ_ALL_LIMIT: Duration = Duration::from_secs(10);
/// For how long the unread rest of a body is read and discarded.
const DISCARD_LIMIT: Duration = Duration::from_secs(2);

/// The query of a route that has no parameters.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NoQuery {}

/// Parses a URL's query into the struct `Q`. The parameters pass through a JSON object whose values
/// are all strings, so every field of `Q` must deserialize from a string.
pub(super) fn parse_query<Q: DeserializeOwned>(query: &str) -> Result<Q, ApiError> {
    let mut fields = Map::new();
    for (name, value) in form_urlencoded::parse(query.as_bytes()) {
        let earlier_value = fields.insert(name.to_string(), value.into());
        if earlier_value.is_some() {
            return Err(ApiError::invalid(format!("the query has `{name}` more than once")));
        }
    }
    serde_json::from_value(fields.into())
        .map_err(|error| ApiError::invalid(format!("the query is invalid: {error}")))
}

/// A request's body, as it arrives. The `Option` is only there so that `drop` can take the body.
pub(super) struct RequestBody(Option<Incoming>);

impl RequestBody {
    pub(super) const fn new(body: Incoming) -> Self {
        Self(Some(body))
    }

    /// How many bytes are still to be read according to `Content-Length`, or `None` if the request
    /// does not declare its length.
    pub(super) fn declared_len(&self) -> Option<u64> {
        self.0.as_ref()?.size_hint().exact()
    }

    /// Reads a body of at most `max` bytes into memory.
    pub(super) async fn read_all(mut self, max: usize) -> Result<Vec<u8>, ApiError> {
        let mut bytes = Vec::new();
        let deadline = Instant::now() + READ_ALL_LIMIT;
        loop {
            // Count the declared rest too, so that a body that is too large is refused early.
            let expected = self.declared_len().unwrap_or(0).saturating_add(bytes.len() as u64);
            if expected > max as u64 {
                let reason = format!("the body is larger than the limit of {max} bytes");
                return Err(ApiError::too_large(reason));
            }
            let Some(data) = self.next(deadline).await? else { return Ok(bytes) };
            bytes.extend_from_slice(&data);
        }
    }

    /// Reads a body of at most `max` bytes and passes it to `parse`, both within the sender's share.
    pub(super) async fn parse_with<T>(
        self,
        max: usize,
        share: &Share,
        parse: impl FnOnce(&[u8]) -> T + Send,
    ) -> Result<T, ApiError> {
        let _memory = share.reserve_body(self.declared_len(), max).await?;
        let bytes = self.read_all(max).await?;
        if bytes.len() <= SMALL_BYTES_MAX {
            return Ok(parse(&bytes));
        }
        Ok(share.run(|| parse(&bytes)).await?)
    }

    /// Returns the next bytes, which must arrive before `deadline`, or `None` at the body's end.
    pub(super) async fn next(&mut self, deadline: Instant) -> Result<Option<Bytes>, ApiError> {
        let Some(body) = &mut self.0 else { return Ok(None) };
        let reason = "the request's body did not arrive in time";
        let Ok(frame) = timeout_at(deadline, body.frame()).await else {
            return Err(ApiError::new(StatusCode::REQUEST_TIMEOUT, "timeout", reason));
        };

        match frame {
            // A frame of trailers has no data, and counts as empty.
            Some(Ok(frame)) => Ok(Some(frame.into_data().unwrap_or_default())),
            Some(Err(_)) => Err(ApiError::invalid("the request's body is incomplete")),
            None => Ok(None),
        }
    }
}

impl Drop for RequestBody {
    /// Discards the rest of the body in the background. Unread data would reset the connection, and
    /// the client would not see why its request was refused.
    fn drop(&mut self) {
        if let Some(mut body) = self.0.take().filter(|body| !body.is_end_stream())
            && let Ok(runtime) = Handle::try_current()
        {
            let discard = async move { while let Some(Ok(_)) = body.frame().await {} };
            runtime.spawn(timeout(DISCARD_LIMIT, discard));
        }
    }
}

/// What a handler takes as the request's body.
pub(super) trait Input: Sized + Send + 'static {
    /// Returns the `requestBody` for the OpenAPI description, or `None` if there is no body.
    fn describe(generator: &mut SchemaGenerator) -> Option<Value>;

    /// Turns a request's body into the handler's argument.
    fn read(
        headers: &HeaderMap,
        body: RequestBody,
        share: Share,
    ) -> impl Future<Output = Result<Self, ApiError>> + Send;
}

/// The body is ignored.
impl Input for () {
    fn describe(_: &mut SchemaGenerator) -> Option<Value> {
        None
    }

    async fn read(_: &HeaderMap, _: RequestBody, _: Share) -> Result<Self, ApiError> {
        Ok(())
    }
}

/// The handler reads the bytes itself, whatever their media type.
impl Input for RequestBody {
    fn describe(_: &mut SchemaGenerator) -> Option<Value> {
        let schema = json!({"type": "string", "format": "binary"});
        Some(json!({"content": {"application/octet-stream": {"schema": schema}}}))
    }

    async fn read(_: &HeaderMap, body: RequestBody, _: Share) -> Result<Self, ApiError> {
        Ok(body)
    }
}

/// A JSON object, as the body of a request or of a response.
pub(super) struct Json<T>(pub(super) T);

impl<T: DeserializeOwned + JsonSchema + Send + 'static> Input for Json<T> {
    fn describe(generator: &mut SchemaGenerator) -> Option<Value> {
        let schema = generator.subschema_for::<T>();
        Some(json!({"required": true, "content": {"application/json": {"schema": schema}}}))
    }

    async fn read(headers: &HeaderMap, body: RequestBody, share: Share) -> Result<Self, ApiError> {
        let media_type = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let media_type = media_type.and_then(|value| value.split(';').next()).unwrap_or_default();
        if !media_type.trim().eq_ignore_ascii_case("application/json") {
            let reason = "send the body as JSON, with `Content-Type: application/json`";
            return Err(ApiError::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "not-json", reason));
        }

        body.parse_with(JSON_BYTES_MAX, &share, parse_object::<T>).await?.map(Self)
    }
}

/// Parses a JSON object into the struct `T`.
fn parse_object<T: DeserializeOwned>(json: &[u8]) -> Result<T, ApiError> {
    let invalid = |reason: String| ApiError::invalid(format!("the body is invalid: {reason}"));
    let value = Budget::default().parse(json).map_err(|error| invalid(error.to_string()))?;

    // Serde would also read a struct from an array of its fields.
    if !value.is_object() {
        return Err(invalid("expected a JSON object".into()));
    }
    serde_json::from_value(value).map_err(|error| invalid(error.to_string()))
}
