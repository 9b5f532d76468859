//! The cluster's servers as this one sees them, sent to sessions that follow their account.

use chatty_derive::update;
use serde::{Deserialize, Serialize};

use crate::types::id::ServerName;

/// All servers. Sent initially and whenever one connects or disconnects.
#[update(4)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct ServersUpdate {
    /// Sorted by name.
    pub servers: Vec<ServerReachability>,
}

/// A server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ServerReachability {
    /// Its name.
    pub name: ServerName,
    /// Whether it is linked, or is the sender itself.
    pub is_up: bool,
}
