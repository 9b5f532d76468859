//! Reading a request's query and body, within limits of size and time.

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

/// The largest JSON body. It fits the longest text with every byte escaped.
const JSON_BYTES_MAX: usize = 128 << 10;
/// The time for a body that is read into memory.
const READ_ALL_LIMIT: Duration = Duration::from_secs(10);
/// How long the body of a refused request is read.
const DISCARD_LIMIT: Duration = Duration::from_secs(2);

/// The query of a route that has no parameters.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NoQuery {}

/// Parses a query. Every field of `Q` must deserialize from a string.
pub(super) fn parse_query<Q: DeserializeOwned>(query: &str) -> Result<Q, ApiError> {
    let mut fields = Map::new();
    for (name, value) in form_urlencoded::parse(query.as_bytes()) {
        if fields.insert(name.to_string(), value.into()).is_some() {
            return Err(ApiError::invalid(format!("the query has `{name}` more than once")));
        }
    }
    serde_json::from_value(fields.into())
        .map_err(|error| ApiError::invalid(format!("the query is invalid: {error}")))
}

/// A request's body.
pub(super) struct RequestBody(Option<Incoming>);

impl RequestBody {
    pub(super) const fn new(body: Incoming) -> Self {
        Self(Some(body))
    }

    /// The length that the request declares for the rest of it.
    pub(super) fn declared_len(&self) -> Option<u64> {
        self.0.as_ref()?.size_hint().exact()
    }

    /// Reads a body of at most `max` bytes into memory.
    pub(super) async fn read_all(mut self, max: usize) -> Result<Vec<u8>, ApiError> {
        let mut bytes = Vec::new();
        let by = Instant::now() + READ_ALL_LIMIT;
        loop {
            let expected = self.declared_len().unwrap_or(0).saturating_add(bytes.len() as u64);
            if expected > max as u64 {
                let reason = format!("the body is larger than the limit of {max} bytes");
                return Err(ApiError::too_large(reason));
            }
            let Some(data) = self.next(by).await? else { return Ok(bytes) };
            bytes.extend_from_slice(&data);
        }
    }

    /// The next bytes, which must arrive before `by`.
    pub(super) async fn next(&mut self, by: Instant) -> Result<Option<Bytes>, ApiError> {
        let Some(body) = &mut self.0 else { return Ok(None) };
        let reason = "the request's body did not arrive in time";
        let frame = timeout_at(by, body.frame()).await;
        match frame.map_err(|_| ApiError::new(StatusCode::REQUEST_TIMEOUT, "timeout", reason))? {
            Some(Ok(frame)) => Ok(Some(frame.into_data().unwrap_or_default())),
            Some(Err(_)) => Err(ApiError::invalid("the request's body is incomplete")),
            None => Ok(None),
        }
    }
}

impl Drop for RequestBody {
    /// Unread data would reset the connection, and the client would not see why it was refused.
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
    /// Its OpenAPI request body object.
    fn describe(generator: &mut SchemaGenerator) -> Option<Value>;

    fn read(
        headers: &HeaderMap,
        body: RequestBody,
    ) -> impl Future<Output = Result<Self, ApiError>> + Send;
}

/// The body is ignored.
impl Input for () {
    fn describe(_: &mut SchemaGenerator) -> Option<Value> {
        None
    }

    async fn read(_: &HeaderMap, _: RequestBody) -> Result<Self, ApiError> {
        Ok(())
    }
}

/// The handler reads the bytes itself, whatever their media type.
impl Input for RequestBody {
    fn describe(_: &mut SchemaGenerator) -> Option<Value> {
        let schema = json!({"type": "string", "format": "binary"});
        Some(json!({"content": {"application/octet-stream": {"schema": schema}}}))
    }

    async fn read(_: &HeaderMap, body: RequestBody) -> Result<Self, ApiError> {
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

    async fn read(headers: &HeaderMap, body: RequestBody) -> Result<Self, ApiError> {
        let media_type = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let media_type = media_type.and_then(|value| value.split(';').next()).unwrap_or_default();
        if !media_type.trim().eq_ignore_ascii_case("application/json") {
            let reason = "send the body as JSON, with `Content-Type: application/json`";
            return Err(ApiError::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "not-json", reason));
        }

        let bytes = body.read_all(JSON_BYTES_MAX).await?;
        // A struct would also accept an array of its fields.
        let object = serde_json::from_slice::<Map<String, Value>>(&bytes);
        let parsed = object.and_then(|object| serde_json::from_value(object.into()));
        parsed.map(Self).map_err(|error| ApiError::invalid(format!("the body is invalid: {error}")))
    }
}
