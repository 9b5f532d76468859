//! The *legacy requests*: those of the first release, which are not declared with `#[request]`.
//!
//! A newer request travels in [`Request::Feature`], with a number and a change ID (`mid`). Each
//! legacy request instead has a *wire kind*, which is a variant of [`Request`] of its own, such as
//! `Request::Kick`. That form has no change ID, so a server can't recognize a retry. Most legacy
//! requests therefore also have a number, and can be sent to newer servers in a `Request::Feature`
//! with the same body.
//!
//! The macro `with_legacy_requests!` holds the table of these requests. This file generates their
//! conversions from it, and the core generates its dispatch.

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Close, History, Keep, Kick, ListRooms, Mark, Nick, Open, Role, Topic, Who};
use crate::types::id::{Mid, RequestId};
use crate::types::to_bytes;
use crate::wire::Raw;
use crate::wire::session::{RawRequest, Request};

/// A legacy request that can be sent in both forms: `into` gives the form with its own wire kind,
/// and [`Self::with_mid`] gives the numbered form.
pub trait LegacyRequest: Serialize + DeserializeOwned + Into<Request> {
    /// The request's number in [`RawRequest`].
    const NUMBER: u16;

    /// Builds the numbered form, with the client's change ID. Servers accept it from minor version
    /// [`FEATURES_SINCE`](crate::wire::session::FEATURES_SINCE) on. [`Open`] and [`Close`] need
    /// [`JOINS_SINCE`](crate::wire::session::JOINS_SINCE).
    fn with_mid(&self, request: RequestId, mid: Mid) -> Request {
        Request::Feature(RawRequest { request, mid, number: Self::NUMBER, what: to_bytes(self) })
    }
}

/// Calls the macro `$callback` with a row for each legacy request. A row is
/// `KIND or NUMBER => TYPE`, or `KIND => TYPE` if the request has no number. `KIND` is the variant
/// of `Request`.
#[doc(hidden)]
#[macro_export]
macro_rules! with_legacy_requests {
    ($callback:ident) => {
        $callback! {
            Nick or 101 => Nick,
            Topic or 102 => Topic,
            Kick or 103 => Kick,
            Role or 104 => Role,
            History or 105 => History,
            Who or 106 => Who,
            Keep or 107 => Keep,
            Open or 108 => Open,
            Close or 109 => Close,
            Rooms => ListRooms,
            Mark => Mark,
        }
    };
}

/// Generates `From<TYPE> for Request` for each row, `LegacyRequest` for each row with a number, and
/// the function `unread`.
macro_rules! declare {
    ($($kind:ident $(or $number:literal)? => $request:ty,)*) => {
        $(
            $(
                impl LegacyRequest for $request {
                    const NUMBER: u16 = $number;
                }
            )?

            impl From<$request> for Request {
                fn from(request: $request) -> Self {
                    Self::$kind(Raw(to_bytes(&request)))
                }
            }
        )*

        /// The body of a legacy or numbered request, still encoded. Only the request's feature can
        /// decode it. Returns `None` for any other request, such as a ping.
        #[doc(hidden)]
        pub fn unread(request: &Request) -> Option<&[u8]> {
            match request {
                $(Request::$kind(Raw(body)))|* => Some(body),
                Request::Feature(numbered) => Some(&numbered.what),
                _ => None,
            }
        }
    };
}
with_legacy_requests!(declare);

/// The ID that the response to a legacy or numbered request echoes. Returns `None` for any other
/// request, or if the body is malformed.
#[doc(hidden)]
pub fn request_id(request: &Request) -> Option<RequestId> {
    match request {
        Request::Feature(feature_request) => Some(feature_request.request),
        _ => {
            // The ID is the first field of every legacy request.
            let body = unread(request)?;
            let (id, _other_fields) = postcard::take_from_bytes::<RequestId>(body).ok()?;
            Some(id)
        }
    }
}
