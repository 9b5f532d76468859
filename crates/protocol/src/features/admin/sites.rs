//! The cluster's sites and the links between its servers, as one server sees them.
//!
//! A *site* is a group of servers in one location, such as a branch office or a ship. The *main
//! site* has no name, so it appears as `None`. The other sites' names have the type `ServerName`,
//! although they don't name a server.
//!
//! Links between sites may be down for a long time. A server at another site is *away* while its
//! link is down, and a site is away while all of its servers are.

use chatty_derive::{Fields, New, update};
use serde::{Deserialize, Serialize};

use crate::types::id::ServerName;
use crate::types::server::ServerAddr;

/// The servers at other sites, and the sites that are away. If the cluster has sites, this follows
/// `Welcome`. Sessions that follow their account also receive it whenever a server connects or
/// disconnects.
#[update(67)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SitesUpdate {
    /// The servers at other sites, which `Welcome` leaves out.
    pub servers: Vec<ServerAddr>,
    /// Each site that is away, and since when, in Unix milliseconds. `None` is the main site.
    pub away: Vec<(Option<ServerName>, u64)>,
}

/// A server's site, clock correction and links. This precedes the `Status` that a session requests
/// without attaching.
#[update(68)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct NetworkStatus {
    /// The server's site, or `None` for the main site.
    pub site: Option<ServerName>,
    /// The correction that the server adds to its host's clock.
    pub clock_offset_ms: i64,
    /// An entry for each peer that the server should be linked to, even if the link is down.
    pub links: Vec<LinkDetails>,
}

/// The state and the traffic of a server's link to one peer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct LinkDetails {
    /// The peer's name.
    pub server: ServerName,
    /// The peer's site, or `None` for the main site.
    pub site: Option<ServerName>,
    /// Since when the peer has been away, in Unix milliseconds. This is set only where an absence
    /// is normal, because one end of the link is at a site without a vote.
    pub away_since_ms: Option<u64>,
    /// The bytes of the IP packets sent to the peer since this server started, excluding files.
    pub sent_bytes: u64,
    /// The bytes received from the peer, counted like `sent_bytes`.
    pub received_bytes: u64,
    /// How many of this server's events the peer is not known to have.
    pub to_send: u64,
}
