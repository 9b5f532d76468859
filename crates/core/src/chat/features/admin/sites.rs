//! The cluster's sites and links, as one server sees them.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::chat::features::Tell;
use crate::node::Node;
use crate::types::id::Slot;
use crate::types::roster::Stage;
use crate::types::server::ServerAddr;

/// Sent after `Welcome` if the cluster has sites, and to following sessions whenever a server connects or disconnects.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SitesUpdate {
    /// The servers at other sites, which `Welcome` leaves out.
    pub servers: Vec<ServerAddr>,
    /// The sites with no linked server, and since when in Unix milliseconds. `None` is the main site.
    pub away: Vec<(Option<Slot>, u64)>,
}

impl Tell for SitesUpdate {}

impl SitesUpdate {
    pub(crate) fn of(node: &Node) -> Option<Self> {
        let members = Some(node.members()).filter(|it| it.has_sites())?;
        let remote = members
            .stages()
            .filter(|(it, stage)| *stage == Stage::Full && members.is_remote(&it.name));
        let servers = Vec::from_iter(remote.map(|(it, _)| it.clone()));
        let sites = BTreeSet::from_iter(servers.iter().map(|it| members.site(&it.name)));
        let away = sites.into_iter().filter_map(|site| {
            let mut there = servers.iter().filter(|it| members.site(&it.name) == site);
            Some((
                site.cloned(),
                there.try_fold(0, |ms, it| Some(node.away_since_ms(&it.name)?.max(ms)))?,
            ))
        });
        Some(Self { away: away.collect(), servers })
    }
}

/// Precedes the `Status` that a session requests without attaching.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NetworkStatus {
    /// The server's site, unless that is the main one.
    pub site: Option<Slot>,
    /// What it adds to its host's clock.
    pub clock_offset_ms: i64,
    /// One for each server that it should be linked to.
    pub links: Vec<LinkDetails>,
}

/// The load of one link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LinkDetails {
    /// The other server.
    pub server: Slot,
    /// Its site, unless that is the main one.
    pub site: Option<Slot>,
    /// Since when it has been away, in Unix milliseconds, if that is normal for this link.
    pub away_since_ms: Option<u64>,
    /// The bytes of IP packets sent to it since this server started, without files.
    pub sent_bytes: u64,
    /// The same for those received.
    pub received_bytes: u64,
    /// Events that it is not known to have.
    pub to_send: u64,
}

impl Tell for NetworkStatus {}

impl NetworkStatus {
    pub(crate) fn of(node: &Node) -> Self {
        let members = node.members();
        let peers = members
            .stages()
            .filter(|(it, _)| it.name != members.me && members.links_with(&it.name));
        let links = peers.map(|(server, stage)| {
            let peer = node.observe_peer(server, stage);
            LinkDetails {
                site: members.site(&peer.name).cloned(),
                server: peer.name,
                away_since_ms: peer.away_since_ms,
                sent_bytes: peer.traffic.sent_bytes,
                received_bytes: peer.traffic.received_bytes,
                to_send: peer.to_send,
            }
        });
        Self {
            site: members.site(&members.me).cloned(),
            clock_offset_ms: node.drift.offset_ms(),
            links: links.collect(),
        }
    }
}
