//! The links to the other servers. A *link* is the one connection over which two servers replicate,
//! whichever side dialled it. A *run* is one execution of a server, from its start until it stops.
//!
//! A site without a vote is never dialled, so it can be behind NAT.
//!
//! Otherwise both sides keep dialling. Of two simultaneous connections, the side with the smaller
//! [`ServerId`] picks one, and says hello on the other only if that one fails (`handshake`), so no
//! link is established just to be dropped. If both become ready anyway, both sides keep the one
//! that the smaller server dialled.
//!
//! A new connection from the linked run replaces the link immediately, since the dialler either has
//! no link (it noticed the loss first) or has a new certificate. So does a newer identity with the
//! same name; an older one is refused before it changes anything. Another run with the same server
//! ID waits until the old run is known to be dead (`duplicate_run`).

pub mod absences;
mod announcements;
mod config_check;
mod duplicate_run;
mod dial;
mod handshake;
pub mod peer_retention;
mod streams;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use chatty_core::id::{LinkId, Origin, ServerId, ServerName};
use chatty_core::io::Peer;
use chatty_core::node::sites::Traffic;
use chatty_core::wire::frame::Class;
use chatty_net::endpoint::{canonical, patience};
use chatty_net::{Connection, Identity};

pub use announcements::{Announced, AnnouncementWatch, Announcements, Topic};
pub use dial::dial_all;
pub(crate) use duplicate_run::{DuplicateChecks, duplicate_message};
pub(crate) use handshake::GreetError;
pub use handshake::{Gates, Greeter};

use crate::cluster_state::ClusterState;
use crate::inbox::{InboxSender, PendingLink};
use crate::transport::close::{self, DUPLICATE};
use crate::transport::send_queue::{EncodedFrame, SendQueue};

/// Two connections within this time were dialled at the same moment.
const RACE: Duration = Duration::from_secs(2);

/// The size of a datagram's IP and UDP headers, which a connection's statistics leave out.
const IPV4_UDP_HEADER_BYTES: u64 = 28;
const IPV6_UDP_HEADER_BYTES: u64 = 48;

/// Whether a server is linked; diallers wait for it to change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Linked {
    Yes(LinkInfo),
    No,
}

/// How a link was established.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LinkInfo {
    id: LinkId,
    /// The run at the other end.
    run: Origin,
    dialled_by: ServerId,
    since: Instant,
    /// The round trip during the handshake.
    round_trip: Duration,
    /// The other end's address, which is known to work from here.
    address: SocketAddr,
}

impl LinkInfo {
    /// Whether this link is kept in favour of a new connection to `run`. That is so if the two
    /// servers dialled each other at the same moment, and the one with the smaller ID dialled this.
    fn stays(&self, run: Origin, dialled_by: ServerId, smaller: ServerId) -> bool {
        let is_race =
            self.since.elapsed() < patience(self.round_trip, RACE) && self.dialled_by != dialled_by;
        self.run == run && is_race && self.dialled_by == smaller
    }
}

/// All links. Owned by the replica's task.
pub struct Links {
    me: ServerId,
    /// The number of the newest link.
    last_id: u64,
    live: BTreeMap<LinkId, Link>,
    gates: Gates,
    announcements: Announcements,
}

struct Link {
    peer: Peer,
    info: LinkInfo,
    connection: Connection,
    /// One queue for each [`Class`] of frames.
    queues: [Arc<SendQueue>; 4],
    /// The traffic that [`Links::count_traffic`] has already counted.
    counted: Traffic,
}

/// The outcome for a new connection.
pub(crate) enum Admission {
    /// The connection becomes a link. The fields are its ID, its peer and the link it replaces.
    Link(LinkId, Peer, Option<LinkId>),
    /// The existing link stays.
    Refused,
}

impl Links {
    /// Creates an empty set of links.
    pub fn new(me: ServerId, gates: Gates) -> Self {
        Self {
            me,
            last_id: 0,
            live: BTreeMap::new(),
            gates,
            announcements: Announcements::default(),
        }
    }

    /// Returns the documents that travel over these links.
    pub fn announcements(&self) -> Announcements {
        self.announcements.clone()
    }

    /// Returns the link to a different run with the same server ID.
    pub(crate) fn rival(&self, peer: &Peer) -> Option<(LinkId, &Peer)> {
        let is_rival = |link: &Link| {
            link.peer.slot == peer.slot
                && link.peer.server == peer.server
                && link.peer.origin != peer.origin
        };
        self.live.iter().find(|(_, link)| is_rival(link)).map(|(id, link)| (*id, &link.peer))
    }

    /// Returns the IDs of all links.
    pub(crate) fn ids(&self) -> Vec<LinkId> {
        self.live.keys().copied().collect()
    }

    /// Returns the linked run of a server.
    pub(crate) fn run(&self, server_name: &ServerName) -> Option<Origin> {
        self.live.values().find(|link| link.peer.slot == *server_name).map(|link| link.peer.origin)
    }

    /// Adopts a connection as the link to its server, or closes it.
    pub(crate) fn admit(&mut self, ready: PendingLink, inbox: &InboxSender) -> Admission {
        // The other side chose another connection while this one waited. That one is handled next.
        if ready.connection.close_reason().is_some() {
            return Admission::Refused;
        }

        let old = self.live.iter().find(|(_, link)| link.peer.slot == ready.peer.slot);
        let old = old.map(|(id, link)| (*id, link));
        if let Some((_, link)) = old
            && self.stays(link, &ready)
        {
            close::close(&ready.connection, DUPLICATE, "already linked by another connection");
            return Admission::Refused;
        }

        let old = old.map(|(id, _)| id);
        if let Some(old) = old {
            self.close(old, DUPLICATE, "replaced by a newer connection");
        }

        self.last_id += 1;
        let id = LinkId(self.last_id);
        let PendingLink { peer, dialled_by, connection, outgoing, incoming, .. } = ready;
        let queues: [Arc<SendQueue>; 4] = Default::default();
        self.announcements.link_up(id, peer.clone(), Class::Control.of(queues.each_ref()).clone());
        streams::start(id, &connection, outgoing, &queues, incoming, inbox, &self.announcements);

        let address = connection.remote_address();
        let info = LinkInfo {
            id,
            run: peer.origin,
            dialled_by,
            since: Instant::now(),
            address,
            round_trip: connection.min_rtt(),
        };

        self.publish(&peer.slot, Linked::Yes(info));
        self.live.insert(
            id,
            Link { peer: peer.clone(), info, connection, queues, counted: Traffic::default() },
        );
        Admission::Link(id, peer, old)
    }

    fn stays(&self, link: &Link, new: &PendingLink) -> bool {
        link.info.stays(new.peer.origin, new.dialled_by, self.me.min(link.peer.server))
    }

    /// Returns a link's peer and its age, if the link exists.
    pub(crate) fn peer(&self, link: LinkId) -> Option<(&Peer, Duration)> {
        self.live.get(&link).map(|link| (&link.peer, link.info.since.elapsed()))
    }

    /// Adds what each link has carried since the last call, and notes changes of its address.
    pub(crate) fn count_traffic(&mut self, totals: &mut BTreeMap<ServerName, Traffic>) {
        for link in self.live.values_mut() {
            let header_bytes = if canonical(link.info.address).is_ipv4() {
                IPV4_UDP_HEADER_BYTES
            } else {
                IPV6_UDP_HEADER_BYTES
            };
            let stats = link.connection.stats();
            let [sent_bytes, received_bytes] = [stats.udp_tx, stats.udp_rx]
                .map(|direction| direction.bytes + direction.datagrams * header_bytes);
            let before =
                std::mem::replace(&mut link.counted, Traffic { sent_bytes, received_bytes });
            let total = totals.entry(link.peer.slot.clone()).or_default();
            total.sent_bytes += sent_bytes - before.sent_bytes;
            total.received_bytes += received_bytes - before.received_bytes;

            // A NAT may have given the peer another port.
            let address = link.connection.remote_address();
            if address != link.info.address {
                link.info.address = address;
                self.gates.of(&link.peer.slot).linked.send_replace(Linked::Yes(link.info));
            }
        }
    }

    /// Queues a frame.
    pub(crate) fn send(&self, link: LinkId, class: Class, frame: EncodedFrame) {
        if let Some(link) = self.live.get(&link) {
            class.of(link.queues.each_ref()).push(frame);
        }
    }

    /// Discards the frames of one class that are queued on a link.
    pub(crate) fn drop_queue(&self, link: LinkId, class: Class) {
        if let Some(link) = self.live.get(&link) {
            class.of(link.queues.each_ref()).clear();
        }
    }

    /// Closes a link and forgets it. Does nothing if it is not there.
    pub(crate) fn close(&mut self, link: LinkId, code: u32, reason: &str) {
        self.announcements.link_down(link);
        if let Some(link) = self.live.remove(&link) {
            close::close(&link.connection, code, reason);
            self.publish(&link.peer.slot, Linked::No);
        }
    }

    /// Returns the link whose peer is at `address`.
    pub(crate) fn at(&self, address: SocketAddr) -> Option<LinkId> {
        let is_at = |link: &Link| canonical(link.connection.remote_address()) == canonical(address);
        self.live.iter().find(|(_, link)| is_at(link)).map(|(id, _)| *id)
    }

    /// Makes a link's new state known to this server's tasks, and announces the linked addresses.
    fn publish(&self, server_name: &ServerName, state: Linked) {
        self.gates.of(server_name).linked.send_replace(state);
        self.announcements.publish(Topic::PeerAddresses, &self.gates.linked());
    }
}

/// Checks by its certificate whether a server may link with this one. The core checks generations,
/// and membership in a roster, which the hello may yet change.
fn may_link(cluster: &ClusterState, me: &Identity, other: &Identity) -> Result<(), String> {
    if other.server == me.server || other.slot == me.slot {
        return Err(format!("{} is this server itself, or an older disk of it", other.slot));
    }
    if cluster.roster.is_none() && !cluster.members.others().any(|server| server.name == other.slot)
    {
        return Err(format!("{} is not in the configuration of {}", other.slot, me.slot));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_core::config::Members;
    use chatty_core::id::ClusterId;
    use chatty_core::session::ServerAddr;

    #[test]
    fn simultaneous_dials_keep_the_smaller_servers_connection() {
        let small = ServerId::new(1);
        let large = ServerId::new(2);
        let run = Origin::new(7);
        let link = |dialled_by| LinkInfo {
            round_trip: Duration::ZERO,
            id: LinkId(1),
            run,
            dialled_by,
            since: Instant::now(),
            address: ([127, 0, 0, 1], 1).into(),
        };
        assert!(link(small).stays(run, large, small));
        assert!(!link(large).stays(run, small, small));
        assert!(!link(small).stays(run, small, small), "it dials again: it has no link");
        assert!(!link(small).stays(Origin::new(8), large, small), "nor has another run");
    }

    #[test]
    fn only_other_configured_servers_may_link() {
        let server_name = |name: &str| ServerName::new(name).unwrap();
        let identity = |name: &str, server| Identity {
            cluster: ClusterId::new(1),
            slot: server_name(name),
            generation: 0,
            server: ServerId::new(server),
        };
        let all =
            ["s1", "s2"].map(|name| ServerAddr { name: server_name(name), addr: String::new() });
        let cluster = ClusterState::among(Members::fixed(server_name("s1"), all.into()));
        let is_allowed =
            |name, server| may_link(&cluster, &identity("s1", 1), &identity(name, server));
        assert_eq!(is_allowed("s2", 2), Ok(()));
        assert!(is_allowed("s1", 3).unwrap_err().contains("this server itself"));
        assert!(is_allowed("s2", 1).unwrap_err().contains("this server itself"));
        assert!(is_allowed("s3", 3).unwrap_err().contains("not in the configuration of s1"));
    }
}
