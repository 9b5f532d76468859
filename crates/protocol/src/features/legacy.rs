//! The first release's requests, which have wire kinds of their own. Most can also be sent by number.

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Close, History, Keep, Kick, ListRooms, Mark, Nick, Open, Role, Topic, Who};
use crate::types::id::{Mid, RequestId};
use crate::types::to_bytes;
use crate::wire::Raw;
use crate::wire::session::{RawRequest, Request};

/// A request that first-release servers also know, as its own wire kind and without a change ID.
pub trait LegacyRequest: Serialize + DeserializeOwned + Into<Request> {
    /// Its number in [`RawRequest`].
    const NUMBER: u16;

    /// Builds the request with the client's change ID, for servers from
    /// [`FEATURES_SINCE`](crate::wire::session::FEATURES_SINCE) on, or from
    /// [`JOINS_SINCE`](crate::wire::session::JOINS_SINCE) on for joining and leaving.
    fn with_mid(&self, request: RequestId, mid: Mid) -> Request {
        Request::Feature(RawRequest { request, mid, number: Self::NUMBER, what: to_bytes(self) })
    }
}

/// Calls a macro with the wire kind, the number and the type of each of them.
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

        /// The request's opaque body, which only its feature can decode.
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

/// The ID that the response to a feature request echoes.
#[doc(hidden)]
pub fn request_id(request: &Request) -> Option<RequestId> {
    match request {
        Request::Feature(feature_request) => Some(feature_request.request),
        // It is the first field of every first-release request.
        request => postcard::take_from_bytes(unread(request)?).ok().map(|(id, _)| id),
    }
}
