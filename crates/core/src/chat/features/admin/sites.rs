//! Builds the updates that describe the cluster's sites and links, as this server sees them.
//!
//! A *site* is a group of servers in one location. The main site has no name, so it appears as
//! `None`. A server at another site is *away* while its link to this server is down, and a site is
//! away while all of its servers are.
//!
//! Clients receive a [`SitesUpdate`] after they attach, and whenever a server connects or
//! disconnects. A [`NetworkStatus`] is sent with the server's status.

use std::collections::BTreeSet;

pub use chatty_protocol::features::admin::sites::{LinkDetails, NetworkStatus, SitesUpdate};
use chatty_protocol::features::admin::sites::{LinkDetailsFields, NetworkStatusFields};

use crate::node::Node;
use crate::types::id::ServerName;
use crate::types::roster::Stage;

/// Lists the servers at other sites, and the sites that are away. Returns `None` if the cluster has
/// no sites.
pub(crate) fn sites_update(node: &Node) -> Option<SitesUpdate> {
    let members = node.members();
    if !members.has_sites() {
        return None;
    }

    // A server in the stage `Full` is neither joining nor leaving the cluster.
    let remote_servers: Vec<_> = members
        .stages()
        .filter(|(server, stage)| *stage == Stage::Full && members.is_remote(&server.name))
        .map(|(server, _)| server.clone())
        .collect();
    let remote_sites: BTreeSet<_> =
        remote_servers.iter().map(|server| members.site(&server.name)).collect();

    let mut away_sites = Vec::new();
    for site in remote_sites {
        let names = remote_servers.iter().map(|server| &server.name);
        let names_at_site = names.filter(|name| members.site(name) == site);
        if let Some(since_ms) = all_away_since_ms(node, names_at_site) {
            away_sites.push((site.cloned(), since_ms));
        }
    }
    Some(SitesUpdate::new(remote_servers, away_sites))
}

/// When the last of these servers went away, in Unix milliseconds. Returns `None` if any of them is
/// not away.
fn all_away_since_ms<'a>(
    node: &Node,
    servers: impl Iterator<Item = &'a ServerName>,
) -> Option<u64> {
    let mut latest_ms: u64 = 0;
    for server in servers {
        latest_ms = latest_ms.max(node.away_since_ms(server)?);
    }
    Some(latest_ms)
}

/// Describes this server's site and clock, and its link to each server that it should be linked to.
pub(crate) fn network_status(node: &Node) -> NetworkStatus {
    let members = node.members();
    let peers = members
        .stages()
        .filter(|(server, _)| server.name != members.me && members.links_with(&server.name));

    let links = peers.map(|(server, stage)| {
        let peer = node.observe_peer(server, stage);
        LinkDetailsFields {
            site: members.site(&peer.name).cloned(),
            server: peer.name,
            away_since_ms: peer.away_since_ms,
            sent_bytes: peer.traffic.sent_bytes,
            received_bytes: peer.traffic.received_bytes,
            to_send: peer.to_send,
        }
        .build()
    });

    NetworkStatusFields {
        site: members.site(&members.me).cloned(),
        clock_offset_ms: node.drift.offset_ms(),
        links: links.collect(),
    }
    .build()
}
