//! Lists the cluster's current servers. Commands use the list to find the servers, and then query
//! each of them.

use chatty_derive::{Fields, request, update};
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::id::{Mid, RequestId, ServerName};
use crate::wire::session::{RawRequest, Request, ServerAddr};

/// Requests a [`ServerRoster`]. The request needs no account.
#[request(116, Reads, response = ServerRoster)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetRoster;

/// The cluster's servers, as the answering server knows them.
#[update(64)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ServerRoster {
    /// The answering server.
    pub sender: ServerName,
    /// The roster's era and its number. Each recovery of the cluster starts a new era, so of
    /// several servers' answers, the one with the greatest pair is the newest. `None` means that
    /// the cluster has a fixed list of servers instead of a roster.
    pub version: Option<(u64, u64)>,
    /// All servers.
    pub servers: Vec<ServerAddr>,
    /// The servers that the sender's clients should use. They are among `servers`.
    pub serving: Vec<ServerAddr>,
}

impl GetRoster {
    /// Builds the request for a connection that has not attached. The response carries the ID
    /// `request`.
    pub const fn before_attach(self, request: RequestId) -> Request {
        Request::Feature(RawRequest {
            request,
            // The request changes nothing, so it needs no change ID.
            mid: Mid::new(0),
            number: Self::NUMBER,
            // The request has no fields, so its payload is empty.
            what: Vec::new(),
        })
    }
}
