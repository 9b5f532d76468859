//! The cluster's servers as this one sees them, sent to sessions that follow their account.

pub use chatty_protocol::features::admin::server_list::{ServerReachability, ServersUpdate};

use crate::config::Members;
use crate::types::id::ServerName;

/// Builds the list, given the unreachable servers.
pub(crate) fn servers_update(members: &Members, away: &[ServerName]) -> ServersUpdate {
    let names = members.serving().map(|server| server.name.clone());
    let mut servers: Vec<ServerReachability> =
        names.map(|name| ServerReachability { is_up: !away.contains(&name), name }).collect();
    servers.sort_by(|one, other| one.name.cmp(&other.name));
    ServersUpdate { servers }
}
