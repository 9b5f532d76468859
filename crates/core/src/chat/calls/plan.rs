//! Derives from the table what the media thread forwards, and what is announced to the neighbours.

use std::collections::{BTreeMap, BTreeSet};

use super::routes::{Announcement, PATH_MAX, Route, Seat};
use super::{Calls, Connection};
use crate::node::Node;
use crate::types::call::{ConnectionPlan, MediaPlan, StreamId, Track};
use crate::types::id::{AccountId, LinkId, RoomId};

type Seats = BTreeMap<AccountId, (Seat, Route)>;

pub(super) fn derive(
    calls: &Calls,
    node: &Node,
) -> (MediaPlan, BTreeMap<(RoomId, LinkId), Announcement>) {
    let mut plan = MediaPlan::default();
    let mut announcements = BTreeMap::new();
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
        for link in &calls.links {
            // A server gets nothing unless someone behind it is allowed to listen.
            let asked = calls.received.get(&(room, *link)).filter(|announcement| {
                announcement
                    .seats
                    .iter()
                    .any(|seat| seats.get(&seat.account).is_some_and(|(seat, _)| !seat.has_left))
            });
            for stream in asked.into_iter().flat_map(|announcement| &announcement.wanted) {
                if routes.get(stream).is_some_and(|route| *route != Route::Link(*link)) {
                    plan.outgoing.entry(*link).or_default().insert(*stream, room);
                    needed.insert(*stream);
                }
            }
        }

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

fn connection_plan(calls: &Calls, connection: &Connection) -> ConnectionPlan {
    let mut plan = ConnectionPlan::default();
    let Some((room, own)) = &connection.seat else {
        let echo = StreamId::voice(RoomId::new(0), AccountId::new(0), connection.id.0);
        plan.sends = vec![echo];
        plan.voices = vec![echo];
        return plan;
    };

    let Some(seats) = calls.table.get(room) else { return plan };
    let viewing = connection.viewing;
    let camera = if viewing.is_large { Track::LargeCamera } else { Track::SmallCamera };
    let server_names = [(viewing.screen, Track::Screen)]
        .into_iter()
        .chain(viewing.cameras.map(|account| (account, camera)));
    let server_names: Vec<_> = server_names.collect();
    plan.videos = vec![None; server_names.len()];

    for (stream, seat, _) in streams(*room, seats) {
        if seat.account == own.account {
            plan.sends.extend(
                (stream.track() != Track::Voice || seat.sending.has_voice).then_some(stream),
            );
        } else if stream.track() == Track::Voice {
            plan.voices.push(stream);
        } else if let Some(at) = server_names
            .iter()
            .position(|server_name| *server_name == (Some(seat.account), stream.track()))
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
            MediaUse {
                room,
                account: seat.account,
                is_heard: streams.iter().any(|stream| plan.incoming.contains_key(stream))
                    || own.is_some_and(|own| !own.sends.is_empty()),
                receives: own.map(|own| own.receives().count()),
                links: plan
                    .outgoing
                    .values()
                    .filter(|sent| streams.iter().any(|stream| sent.contains_key(stream)))
                    .count(),
            }
        };
        seats.map(describe).collect()
    }
}
