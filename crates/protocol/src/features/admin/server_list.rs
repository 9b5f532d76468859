//! Tells clients which of the cluster's servers their own server can reach.

use chatty_derive::update;
use serde::{Deserialize, Serialize};

use crate::types::id::ServerName;

/// The servers that a client can use, and whether the sending server can reach each of them.
/// Sessions that follow their account receive this at the start, and whenever a server connects or
/// disconnects.
#[update(4)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct ServersUpdate {
    /// The servers, sorted by name.
    pub servers: Vec<ServerReachability>,
}

/// A server's entry in a [`ServersUpdate`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ServerReachability {
    /// The server's name.
    pub name: ServerName,
    /// Whether the sending server has a link to this server. It is also true for the sending server
    /// itself.
    pub is_up: bool,
}
