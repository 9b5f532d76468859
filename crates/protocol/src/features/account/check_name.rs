//! Checking a name before making an account, so that a client can offer to log in instead of taking it with a suffix.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::id::{Mid, RequestId};
use crate::wire::session::{RawRequest, Request};

/// The reason given for a name that belongs to an account.
pub const NAME_IN_USE: &str = "That name is taken. If it is yours, log in.";

/// Asks, before the attach, whether a new account can have a name. Answered by done, or refused with [`NAME_IN_USE`].
/// Where the client could not make an account anyway, the answer is always done.
#[request(42, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckName {
    /// The name.
    pub name: String,
}

impl CheckName {
    /// The request as it is sent.
    pub fn before_attach(&self, request: RequestId) -> Request {
        let payload = crate::types::to_bytes(self);
        Request::Feature(RawRequest {
            request,
            mid: Mid::default(),
            number: Self::NUMBER,
            what: payload,
        })
    }
}
