//! Errors as Slack reports them: a JSON body with `"ok": false` and a code such as
//! `channel_not_found`.
//!
//! Unlike chatty's own HTTP API, Slack sends a permanent error with the HTTP status 200. Only a
//! temporary error keeps its status (429 or 503), and gets a `Retry-After` header.
//!
//! The `From` implementations translate chatty's errors to Slack's codes, so handlers can use `?`.

use chatty_core::session::ErrorReason;
use chatty_runtime::gateway::local::Rejection;
use hyper::StatusCode;
use hyper::header::RETRY_AFTER;
use serde_json::json;

use super::super::error::{ApiError, is_temporary};
use super::super::output::json_response;
use crate::gateway::web::files::StreamedResponse;

/// An [`ApiError`] whose code is one of Slack's, and whose status is the one to send.
#[derive(Debug)]
pub(super) struct SlackError(pub(super) ApiError);

impl SlackError {
    /// A permanent error with one of Slack's codes. `reason` explains it to the app's developer.
    pub(super) fn new(code: &'static str, reason: impl Into<String>) -> Self {
        Self(ApiError::new(StatusCode::OK, code, reason))
    }

    /// The permanent error for a missing or malformed argument.
    pub(super) fn invalid(reason: impl Into<String>) -> Self {
        Self::new("invalid_arguments", reason)
    }

    /// Changes the code to `to` if it is `from`. Slack's methods have different codes for the same
    /// problem.
    pub(super) fn renamed(mut self, from: &str, to: &'static str) -> Self {
        if self.0.code == from {
            self.0.code = to;
        }
        self
    }

    /// Gives a permanent error the status 400 instead of 200. This is for URLs such as that of an
    /// upload, whose callers look only at the status.
    pub(super) fn with_status(mut self) -> Self {
        if self.0.status == StatusCode::OK {
            self.0.status = StatusCode::BAD_REQUEST;
        }
        self
    }

    /// The HTTP response that reports this error.
    pub(super) fn into_response(self) -> StreamedResponse {
        let ApiError { status, code, reason, retry_ms } = self.0;
        let body =
            json!({ "ok": false, "error": code, "response_metadata": { "messages": [reason] } });
        let mut response = json_response(&body);
        *response.status_mut() = status;
        if is_temporary(status) {
            let retry_seconds = retry_ms.div_ceil(1000).max(1);
            response.headers_mut().insert(RETRY_AFTER, retry_seconds.into());
        }
        response
    }
}

impl From<ApiError> for SlackError {
    fn from(error: ApiError) -> Self {
        // If the core has rejected a request, the error's code is the word for the core's reason.
        let has_reason = |reason: ErrorReason| error.code == reason.word();
        let code = match error.status {
            // The two temporary errors return early, so that they keep their status and retry time.
            StatusCode::TOO_MANY_REQUESTS => {
                return Self(ApiError { code: "ratelimited", ..error });
            }
            // This includes a new token that has not reached this server yet. Reporting that as
            // `invalid_auth` would end the app's process.
            StatusCode::SERVICE_UNAVAILABLE => {
                return Self(ApiError { code: "service_unavailable", ..error });
            }
            StatusCode::UNAUTHORIZED => "invalid_auth",
            StatusCode::REQUEST_TIMEOUT => "request_timeout",
            StatusCode::PAYLOAD_TOO_LARGE => "msg_too_long",
            _ if has_reason(ErrorReason::PersonNotIn) => "user_not_in_channel",
            StatusCode::BAD_REQUEST | StatusCode::LENGTH_REQUIRED => "invalid_arguments",
            _ if has_reason(ErrorReason::NoSuchRoom) => "channel_not_found",
            _ if has_reason(ErrorReason::NoSuchPerson) => "user_not_found",
            _ if has_reason(ErrorReason::NameTaken) => "name_taken",
            _ if has_reason(ErrorReason::PersonIn) => "already_in_channel",
            _ if has_reason(ErrorReason::NotIn) => "not_in_channel",
            // Missing rooms and users are handled above, so any other missing thing counts as a
            // message.
            StatusCode::NOT_FOUND => "message_not_found",
            _ => "restricted_action",
        };
        Self::new(code, error.reason)
    }
}

impl From<Rejection> for SlackError {
    fn from(rejection: Rejection) -> Self {
        ApiError::from(rejection).into()
    }
}
