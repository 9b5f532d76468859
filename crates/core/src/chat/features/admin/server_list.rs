//! Builds [`ServersUpdate`], which tells clients which of the cluster's servers this server can
//! reach. Clients receive it at the start, and whenever a server connects or disconnects.

pub use chatty_protocol::features::admin::server_list::{ServerReachability, ServersUpdate};

use crate::config::Members;
use crate::types::id::ServerName;

/// Lists the servers that this server's clients should use, sorted by name. Each counts as up
/// unless it is in `unreachable`.
pub(crate) fn servers_update(members: &Members, unreachable: &[ServerName]) -> ServersUpdate {
    let mut servers: Vec<ServerReachability> = members
        .serving()
        .map(|server| ServerReachability {
            name: server.name.clone(),
            is_up: !unreachable.contains(&server.name),
        })
        .collect();
    servers.sort_by(|one, other| one.name.cmp(&other.name));
    ServersUpdate { servers }
}
