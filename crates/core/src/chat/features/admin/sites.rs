//! The cluster's sites and links, as one server sees them.

use std::collections::BTreeSet;

pub use chatty_protocol::features::admin::sites::{LinkDetails, NetworkStatus, SitesUpdate};
use chatty_protocol::features::admin::sites::{LinkDetailsFields, NetworkStatusFields};

use crate::node::Node;
use crate::types::roster::Stage;

pub(crate) fn sites_update(node: &Node) -> Option<SitesUpdate> {
    let members = Some(node.members()).filter(|members| members.has_sites())?;
    let remote = members
        .stages()
        .filter(|(server, stage)| *stage == Stage::Full && members.is_remote(&server.name));
    let servers: Vec<_> = remote.map(|(server, _)| server.clone()).collect();
    let sites: BTreeSet<_> = servers.iter().map(|server| members.site(&server.name)).collect();
    let away = sites.into_iter().filter_map(|site| {
        let mut there = servers.iter().filter(|server| members.site(&server.name) == site);
        Some((
            site.cloned(),
            there.try_fold(0, |ms, server| Some(node.away_since_ms(&server.name)?.max(ms)))?,
        ))
    });
    let away = away.collect();
    Some(SitesUpdate::new(servers, away))
}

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
