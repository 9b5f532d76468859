//! Derives two things from the table of participants (`routes`): the plan of which streams the
//! media thread forwards, and the announcement for each neighbouring server. A neighbour is only
//! asked for a stream that a browser here or another neighbour needs.

use std::collections::{BTreeMap, BTreeSet};

use super::routes::{Announcement, PATH_MAX, Route, Seat};
use super::{Calls, Connection};
use crate::node::Node;
use crate::types::call::{ConnectionPlan, MediaPlan, StreamId, Track};
use crate::types::id::{AccountId, LinkId, RoomId};

/// The participants of one call.
type Seats = BTreeMap<AccountId, (Seat, Route)>;

/// Returns the plan, and the announcements by call and link.
pub(super) fn derive(
    calls: &Calls,
    node: &Node,
) -> (MediaPlan, BTreeMap<(RoomId, LinkId), Announcement>) {
    let mut plan = MediaPlan::default();
    let mut announcements = BTreeMap::new();

    // Collect the streams that this server needs, starting with those for its own browsers.
    let mut needed = BTreeSet::new();
    for (session, connection) in &calls.connections {
        let mut own = connection_plan(calls, connection);
        own.arrived_at = calls.arrivals.get(session).copied();
        needed.extend(own.receives());
        plan.connections.insert(connection.id, own);
    }

    for (&room, seats) in &calls.table {
        let routes: BTreeMap<_, _> =
            streams(room, seats).map(|(stream, _, route)| (stream, route)).collect();

        // Forward the streams that the neighbours ask for.
        for link in &calls.links {
            let Some(announcement) = calls.received.get(&(room, *link)) else { continue };
            if !has_listener(announcement, seats) {
                continue;
            }
            for stream in &announcement.wanted {
                // A stream is never sent back over the link that it comes from.
                if routes.get(stream).is_some_and(|route| *route != Route::Link(*link)) {
                    plan.outgoing.entry(*link).or_default().insert(*stream, room);
                    needed.insert(*stream);
                }
            }
        }

        // Ask each neighbour for the needed streams that come through it.
        for &link in &calls.links {
            let wanted = routes
                .iter()
                .filter(|(stream, route)| **route == Route::Link(link) && needed.contains(stream));
            let wanted: BTreeSet<_> = wanted.map(|(stream, _)| *stream).collect();
            plan.incoming.extend(wanted.iter().map(|stream| (*stream, link)));
            let seats = seats_for(calls, node, seats, link);
            if !seats.is_empty() {
                announcements.insert((room, link), Announcement { seats, wanted });
            }
        }
    }
    (plan, announcements)
}

/// Whether a neighbour announces someone who is allowed to listen. Otherwise it gets no streams.
fn has_listener(announcement: &Announcement, seats: &Seats) -> bool {
    announcement
        .seats
        .iter()
        .any(|announced| seats.get(&announced.account).is_some_and(|(seat, _)| !seat.has_left))
}

/// The streams of a call that this server can get.
fn streams(room: RoomId, seats: &Seats) -> impl Iterator<Item = (StreamId, &Seat, Route)> {
    let reachable = seats.values().filter(|(_, route)| !matches!(route, Route::Lost(_)));
    reachable.flat_map(move |(seat, route)| {
        Track::ALL
            .into_iter()
            .filter_map(move |track| Some((seat.stream(room, track)?, seat, *route)))
    })
}

/// The participants that a neighbour can reach through this server.
fn seats_for(calls: &Calls, node: &Node, seats: &Seats, link: LinkId) -> Vec<Seat> {
    let Some(peer) = node.links.get(&link) else { return Vec::new() };
    let throttle = calls.throttles.get(&link).copied().unwrap_or_default();
    let offered = seats.values().filter(|(seat, route)| {
        !matches!(route, Route::Lost(_))
            && !seat.path.contains(&peer.slot)
            && seat.path.len() < PATH_MAX
    });
    let relayed = |(seat, _): &(Seat, Route)| Seat {
        throttle: seat.throttle.max(throttle),
        path: seat.path.iter().chain([&node.members().me]).cloned().collect(),
        ..seat.clone()
    };
    offered.map(relayed).collect()
}

/// The streams that one browser sends and receives.
fn connection_plan(calls: &Calls, connection: &Connection) -> ConnectionPlan {
    let mut plan = ConnectionPlan::default();
    let Some((room, own)) = &connection.seat else {
        // A connection without a seat is a test, in which the user hears their own voice.
        let echo = StreamId::voice(RoomId::new(0), AccountId::new(0), connection.id.0);
        plan.sends = vec![echo];
        plan.voices = vec![echo];
        return plan;
    };

    let Some(seats) = calls.table.get(room) else { return plan };
    let viewing = connection.viewing;
    let camera = if viewing.is_large { Track::LargeCamera } else { Track::SmallCamera };

    // The first video slot is for a screen, and the others are for cameras.
    let camera_slots = viewing.cameras.map(|account| (account, camera));
    let slots: Vec<_> = [(viewing.screen, Track::Screen)].into_iter().chain(camera_slots).collect();
    plan.videos = vec![None; slots.len()];

    for (stream, seat, _) in streams(*room, seats) {
        let track = stream.track();
        if seat.account == own.account {
            let is_muted = track == Track::Voice && !seat.sending.has_voice;
            if !is_muted {
                plan.sends.push(stream);
            }
        } else if track == Track::Voice {
            plan.voices.push(stream);
        } else if let Some(at) = slots.iter().position(|slot| *slot == (Some(seat.account), track))
        {
            plan.videos[at] = Some(stream);
        }
    }
    plan
}

/// A user whose media passes through a server.
#[cfg(any(test, feature = "kit"))]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs)]
pub struct MediaUse {
    pub room: RoomId,
    pub account: AccountId,
    /// Whether the server accepts a stream of theirs.
    pub is_heard: bool,
    /// How many streams their connection to this server can receive, if they have one.
    pub receives: Option<usize>,
    /// On how many links their streams are forwarded.
    pub links: usize,
}

#[cfg(any(test, feature = "kit"))]
impl Calls {
    pub(crate) fn media_use(&self) -> Vec<MediaUse> {
        let plan = &self.plan;
        let seats =
            self.table.iter().flat_map(|(room, seats)| seats.values().map(|entry| (*room, entry)));

        let describe = |(room, (seat, route)): (RoomId, &(Seat, Route))| {
            let streams = Track::ALL
                .map(|track| StreamId::voice(room, seat.account, seat.joined_ms).with(track));
            let session = if let Route::Here(session) = route { *session } else { None };
            let own = session.and_then(|id| plan.connections.get(&self.connections.get(&id)?.id));

            let is_incoming = streams.iter().any(|stream| plan.incoming.contains_key(stream));
            let forwarding_links = plan
                .outgoing
                .values()
                .filter(|sent| streams.iter().any(|stream| sent.contains_key(stream)));
            MediaUse {
                room,
                account: seat.account,
                is_heard: is_incoming || own.is_some_and(|own| !own.sends.is_empty()),
                receives: own.map(|own| own.receives().count()),
                links: forwarding_links.count(),
            }
        };
        seats.map(describe).collect()
    }
}
