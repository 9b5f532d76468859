//! The cluster's sites and links, as one server sees them.

use chatty_derive::{Fields, New, update};
use serde::{Deserialize, Serialize};

use crate::types::id::ServerName;
use crate::types::server::ServerAddr;

/// Sent after `Welcome` if the cluster has sites, and to following sessions whenever a server connects or disconnects.
#[update(67)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SitesUpdate {
    /// The servers at other sites, which `Welcome` leaves out.
    pub servers: Vec<ServerAddr>,
    /// The sites with no linked server, and since when in Unix milliseconds. `None` is the main site.
    pub away: Vec<(Option<ServerName>, u64)>,
}

/// Precedes the `Status` that a session requests without attaching.
#[update(68)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct NetworkStatus {
    /// The server's site, unless that is the main one.
    pub site: Option<ServerName>,
    /// What it adds to its host's clock.
    pub clock_offset_ms: i64,
    /// One for each server that it should be linked to.
    pub links: Vec<LinkDetails>,
}

/// The load of one link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct LinkDetails {
    /// The other server.
    pub server: ServerName,
    /// Its site, unless that is the main one.
    pub site: Option<ServerName>,
    /// Since when it has been away, in Unix milliseconds, if that is normal for this link.
    pub away_since_ms: Option<u64>,
    /// The bytes of IP packets sent to it since this server started, without files.
    pub sent_bytes: u64,
    /// The same for those received.
    pub received_bytes: u64,
    /// Events that it is not known to have.
    pub to_send: u64,
}
