//! The request that checks whether a name is free, before a client creates an account.
//!
//! An attach without a token creates an account. If the name that it asks for is taken, the account
//! is shown with `~` and a suffix after that name. A client that checks first can offer to log in
//! instead.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::id::{Mid, RequestId};
use crate::wire::session::{RawRequest, Request};

/// The reason with which [`CheckName`] is refused if an account has the name. Clients may recognize
/// this text, so it must not be reworded.
pub const NAME_IN_USE: &str = "That name is taken. If it is yours, log in.";

/// Asks whether a new account can have a name. Sent before the attach.
///
/// - Response: `Done`, or the reason `name-taken`. A client that may not create an account always
///   gets `Done`.
#[request(42, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckName {
    /// The name to check.
    pub name: String,
}

impl CheckName {
    /// Encodes the request for the wire, with the ID `request`, so that a client can send it before
    /// it has a session.
    pub fn before_attach(&self, request: RequestId) -> Request {
        let payload = crate::types::to_bytes(self);
        Request::Feature(RawRequest {
            request,
            // The request changes nothing, so it needs no change ID.
            mid: Mid::default(),
            number: Self::NUMBER,
            what: payload,
        })
    }
}
