//! The cluster's current servers, for commands that query each of them.

use chatty_derive::{Fields, request, update};
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::id::{Mid, RequestId, ServerName};
use crate::wire::session::{RawRequest, Request, ServerAddr};

/// Asks for a [`ServerRoster`]. Like a server's status, it needs no account.
#[request(116, Reads, response = ServerRoster)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetRoster;

/// The servers, according to one of them.
#[update(64)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ServerRoster {
    /// The server that answers.
    pub sender: ServerName,
    /// The roster's era and number, or `None` for a fixed list. The greatest is the newest.
    pub version: Option<(u64, u64)>,
    /// All servers.
    pub servers: Vec<ServerAddr>,
    /// Those of them that the sender's clients should use.
    pub serving: Vec<ServerAddr>,
}

impl GetRoster {
    /// The request as it is sent without an account.
    pub const fn before_attach(self, request: RequestId) -> Request {
        Request::Feature(RawRequest {
            request,
            mid: Mid::new(0),
            number: Self::NUMBER,
            what: Vec::new(),
        })
    }
}
