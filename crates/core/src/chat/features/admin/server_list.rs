//! The cluster's servers as this one sees them, sent to sessions that follow their account.

use serde::{Deserialize, Serialize};

use crate::chat::features::Tell;
use crate::config::Members;
use crate::types::id::Slot;

/// All servers. Sent initially and whenever one connects or disconnects.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct ServersUpdate {
    /// Sorted by name.
    pub servers: Vec<ServerReachability>,
}

impl Tell for ServersUpdate {}

impl ServersUpdate {
    /// Builds the list, given the unreachable servers.
    pub(crate) fn of(members: &Members, away: &[Slot]) -> Self {
        let names = members.serving().map(|server| server.name.clone());
        let mut servers: Vec<ServerReachability> =
            names.map(|name| ServerReachability { is_up: !away.contains(&name), name }).collect();
        servers.sort_by(|one, other| one.name.cmp(&other.name));
        Self { servers }
    }
}

/// A server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ServerReachability {
    /// Its name.
    pub name: Slot,
    /// Whether it is linked, or is the sender itself.
    pub is_up: bool,
}
