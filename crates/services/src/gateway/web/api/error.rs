//! [`ApiError`], the error that the HTTP API's handlers return.
//!
//! An error becomes a response with an HTTP status and a JSON body. The body has a stable `code`
//! for programs, and a `reason` for people. This file also chooses the status for the core's
//! rejections and for refused file transfers.

use chatty_core::session::ErrorReason;
use chatty_core::wire::transfer::{RefusalCode, TransferRefusal};
use chatty_runtime::gateway::local::Rejection;
use hyper::StatusCode;
use hyper::header::{RETRY_AFTER, WWW_AUTHENTICATE};
use schemars::JsonSchema;
use serde::Serialize;

use super::output::json_response;
use crate::gateway::web::assets::set_header;
use crate::gateway::web::files::StreamedResponse;

/// The error statuses that the OpenAPI description lists for every route, with their meanings.
pub(super) const STATUSES: &[(StatusCode, &str)] = &[
    (StatusCode::BAD_REQUEST, "The request is malformed."),
    (StatusCode::UNAUTHORIZED, "The token is missing, invalid or revoked."),
    (StatusCode::FORBIDDEN, "The account is not allowed to do that."),
    (StatusCode::NOT_FOUND, "There is no such room, user or message, or it is hidden from you."),
    (StatusCode::REQUEST_TIMEOUT, "The body did not arrive in time."),
    (StatusCode::CONFLICT, "The request conflicts with existing data."),
    (StatusCode::LENGTH_REQUIRED, "An upload has no `Content-Length`."),
    (StatusCode::PAYLOAD_TOO_LARGE, "The body or the file is too large."),
    (StatusCode::UNSUPPORTED_MEDIA_TYPE, "The body is not `application/json`."),
    (StatusCode::TOO_MANY_REQUESTS, "A rate limit was reached. Nothing was changed."),
    (StatusCode::SERVICE_UNAVAILABLE, "This server can't serve the request now. Try another."),
];

/// Whether a later retry may succeed, so that a response with this status has a `Retry-After`.
pub(super) fn is_temporary(status: StatusCode) -> bool {
    [StatusCode::TOO_MANY_REQUESTS, StatusCode::SERVICE_UNAVAILABLE].contains(&status)
}

/// Why a request failed.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Error")]
pub(super) struct ApiError {
    #[serde(skip)]
    pub(super) status: StatusCode,
    /// A keyword for programs, such as `no-such-room`.
    pub(super) code: &'static str,
    /// What went wrong and what to do, for people.
    pub(super) reason: String,
    // How long to wait before a retry. It only matters if the status `is_temporary`.
    #[serde(skip)]
    pub(super) retry_ms: u32,
}

impl ApiError {
    pub(super) fn new(status: StatusCode, code: &'static str, reason: impl Into<String>) -> Self {
        Self { status, code, reason: reason.into(), retry_ms: 0 }
    }

    /// Creates an error whose status and code follow from `cause`, one of the core's kinds of
    /// error. `reason` is the sentence for people.
    pub(super) fn because(cause: ErrorReason, reason: impl Into<String>) -> Self {
        let status = match cause {
            ErrorReason::Invalid | ErrorReason::Protocol => StatusCode::BAD_REQUEST,
            ErrorReason::BadToken => StatusCode::UNAUTHORIZED,
            ErrorReason::Unknown
            | ErrorReason::NoSuchRoom
            | ErrorReason::NoSuchPerson
            | ErrorReason::NotIn => StatusCode::NOT_FOUND,
            ErrorReason::Conflict | ErrorReason::Expired | ErrorReason::NameTaken => {
                StatusCode::CONFLICT
            }
            ErrorReason::Busy => StatusCode::TOO_MANY_REQUESTS,
            ErrorReason::NotReady
            | ErrorReason::NotHere
            | ErrorReason::ClockSkew
            | ErrorReason::BadMid
            | ErrorReason::Storage => StatusCode::SERVICE_UNAVAILABLE,
            _ => StatusCode::FORBIDDEN,
        };
        Self::new(status, cause.word(), reason)
    }

    /// The error for a malformed request, with status 400.
    pub(super) fn invalid(reason: impl Into<String>) -> Self {
        Self::because(ErrorReason::Invalid, reason)
    }

    /// The error for a request that this server can't serve now, with status 503.
    pub(super) fn unavailable(reason: impl Into<String>) -> Self {
        Self::because(ErrorReason::NotReady, reason)
    }

    pub(super) fn not_found(code: &'static str, reason: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, code, reason)
    }

    pub(super) fn too_large(reason: impl Into<String>) -> Self {
        Self::new(StatusCode::PAYLOAD_TOO_LARGE, "too-large", reason)
    }

    /// The error for a response of the core that lacks the item that the request asks for.
    pub(super) fn unexpected() -> Self {
        Self::unavailable("the server gave an unexpected response; try another one")
    }

    pub(super) fn into_response(self) -> StreamedResponse {
        let mut response = json_response(&self);
        *response.status_mut() = self.status;
        if is_temporary(self.status) {
            let retry_seconds = self.retry_ms.div_ceil(1000).max(1);
            response.headers_mut().insert(RETRY_AFTER, retry_seconds.into());
        } else if self.status == StatusCode::UNAUTHORIZED {
            set_header(&mut response, WWW_AUTHENTICATE, "Bearer");
        }
        response
    }
}

impl From<Rejection> for ApiError {
    fn from(Rejection { cause, reason, retry_ms }: Rejection) -> Self {
        Self { retry_ms, ..Self::because(cause, reason) }
    }
}

impl From<TransferRefusal> for ApiError {
    fn from(TransferRefusal { code, reason }: TransferRefusal) -> Self {
        match code {
            RefusalCode::Forbidden | RefusalCode::Expired => {
                Self::because(ErrorReason::Forbidden, reason)
            }
            RefusalCode::Deleted => Self::not_found("no-such-message", reason),
            RefusalCode::Incomplete => Self::not_found("no-such-file", reason),
            RefusalCode::Invalid => Self::invalid(reason),
            RefusalCode::NoSpace => Self::because(ErrorReason::Storage, reason),
            _ => Self::unavailable(reason),
        }
    }
}
