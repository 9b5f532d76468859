//! Errors as Slack reports them: `"ok": false` and a code. A permanent error has the HTTP status 200. A temporary one
//! keeps its status, and gets a `Retry-After` header.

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
    pub(super) fn new(code: &'static str, reason: impl Into<String>) -> Self {
        Self(ApiError::new(StatusCode::OK, code, reason))
    }

    pub(super) fn invalid(reason: impl Into<String>) -> Self {
        Self::new("invalid_arguments", reason)
    }

    /// Changes the code to `to` if it is `from`. Slack's methods have different codes for the same problem.
    pub(super) fn renamed(mut self, from: &str, to: &'static str) -> Self {
        if self.0.code == from {
            self.0.code = to;
        }
        self
    }

    /// Gives a permanent error the status 400, for the URLs whose callers only look at the status.
    pub(super) fn with_status(mut self) -> Self {
        if self.0.status == StatusCode::OK {
            self.0.status = StatusCode::BAD_REQUEST;
        }
        self
    }

    pub(super) fn into_response(self) -> StreamedResponse {
        let ApiError { status, code, reason, retry_ms } = self.0;
        let mut response = json_response(
            &json!({ "ok": false, "error": code, "response_metadata": { "messages": [reason] } }),
        );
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
        let has_reason = |reason: ErrorReason| error.code == reason.word();
        let code = match error.status {
            StatusCode::TOO_MANY_REQUESTS => {
                return Self(ApiError { code: "ratelimited", ..error });
            }
            // A server may not have the token yet, and `invalid_auth` would end the app's process.
            StatusCode::SERVICE_UNAVAILABLE => {
                return Self(ApiError { code: "service_unavailable", ..error });
            }
            StatusCode::UNAUTHORIZED => "invalid_auth",
            StatusCode::REQUEST_TIMEOUT => "request_timeout",
            StatusCode::PAYLOAD_TOO_LARGE => "msg_too_long",
            StatusCode::BAD_REQUEST | StatusCode::LENGTH_REQUIRED => "invalid_arguments",
            _ if has_reason(ErrorReason::NoSuchRoom) => "channel_not_found",
            _ if has_reason(ErrorReason::NoSuchPerson) => "user_not_found",
            _ if has_reason(ErrorReason::NameTaken) => "name_taken",
            _ if has_reason(ErrorReason::PersonIn) => "already_in_channel",
            _ if has_reason(ErrorReason::NotIn) => "not_in_channel",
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
