//! The cluster's sites and links, as one server sees them.

use std::collections::BTreeSet;

pub use chatty_protocol::features::admin::sites::{LinkDetails, NetworkStatus, SitesUpdate};
use chatty_protocol::features::admin::sites::{LinkDetailsFields, NetworkStatusFields};

use crate::node::Node;
use crate::types::roster::Stage;

pub(crate) fn sites_update(node: &Node) -> Option<SitesUpdate> {
    let members = Some(node.members()).filter(|it| it.has_sites())?;
    let remote =
        members.stages().filter(|(it, stage)| *stage == Stage::Full && members.is_remote(&it.name));
    let servers = Vec::from_iter(remote.map(|(it, _)| it.clone()));
    let sites = BTreeSet::from_iter(servers.iter().map(|it| members.site(&it.name)));
    let away = sites.into_iter().filter_map(|site| {
        let mut there = servers.iter().filter(|it| members.site(&it.name) == site);
        Some((
            site.cloned(),
            there.try_fold(0, |ms, it| Some(node.away_since_ms(&it.name)?.max(ms)))?,
        ))
    });
    let away = away.collect();
    Some(SitesUpdate::new(servers, away))
}

pub(crate) fn network_status(node: &Node) -> NetworkStatus {
    let members = node.members();
    let peers =
        members.stages().filter(|(it, _)| it.name != members.me && members.links_with(&it.name));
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
