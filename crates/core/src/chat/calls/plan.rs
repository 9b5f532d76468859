//! Derives from the table of participants (`routes`) which media this server forwards.
//!
//! A stream is one track of one participant, such as their voice or their screen. There are two
//! results:
//!
//! - The plan tells the media thread which streams to accept and to send, on each browser's
//!   connection and on each link to a neighbouring server.
//! - An announcement tells a neighbour which participants it can reach through this server, and
//!   which streams this server wants from it.
//!
//! This server only asks for a stream that one of its browsers or another neighbour needs. So a
//! camera that nobody views crosses no link.

use std::collections::{BTreeMap, BTreeSet};

use super::routes::{Announcement, PATH_MAX, Participant, Participants, Route, Seat};
use super::{Calls, Connection};
use crate::node::Node;
use crate::types::call::{ConnectionPlan, MediaPlan, StreamId, Track};
use crate::types::id::{AccountId, LinkId, RoomId};

/// Returns the plan for the media thread, and the announcements for the neighbours by call and
/// link.
pub(super) fn derive(
    calls: &Calls,
    node: &Node,
) -> (MediaPlan, BTreeMap<(RoomId, LinkId), Announcement>) {
    let mut plan = MediaPlan::default();
    let mut announcements = BTreeMap::new();

    // Collect the streams that this server needs, starting with those for its own browsers.
    let mut needed = BTreeSet::new();
    for (session, connection) in &calls.connections {
        let mut browser_plan = connection_plan(calls, connection);
        browser_plan.arrived_at = calls.arrivals.get(session).copied();
        needed.extend(browser_plan.receives());
        plan.connections.insert(connection.id, browser_plan);
    }

    for (&room, participants) in &calls.table {
        let stream_routes: BTreeMap<StreamId, Route> = available_streams(room, participants)
            .map(|(stream, participant)| (stream, participant.route))
            .collect();

        // Forward the streams that the neighbours ask for. This server then needs those too.
        for &link in &calls.links {
            let Some(announcement) = calls.received.get(&(room, link)) else { continue };
            if !has_listener(announcement, participants) {
                continue;
            }
            for stream in &announcement.wanted {
                // A stream is never sent back over the link that it comes from.
                if stream_routes.get(stream).is_some_and(|route| *route != Route::Link(link)) {
                    plan.outgoing.entry(link).or_default().insert(*stream, room);
                    needed.insert(*stream);
                }
            }
        }

        // Ask each neighbour for the needed streams that come through it.
        for &link in &calls.links {
            let mut wanted = BTreeSet::new();
            for (&stream, &route) in &stream_routes {
                if route == Route::Link(link) && needed.contains(&stream) {
                    wanted.insert(stream);
                    plan.incoming.insert(stream, link);
                }
            }

            let seats = seats_to_announce(calls, node, participants, link);
            if !seats.is_empty() {
                announcements.insert((room, link), Announcement { seats, wanted });
            }
        }
    }
    (plan, announcements)
}

/// Whether a neighbour announces a user who is allowed to listen and has not left. Otherwise the
/// neighbour gets no streams. `participants` has only the users whom this server allows.
fn has_listener(announcement: &Announcement, participants: &Participants) -> bool {
    announcement.seats.iter().any(|announced| {
        participants.get(&announced.account).is_some_and(|participant| !participant.seat.has_left)
    })
}

/// The streams of a call that this server can get, each with the participant who sends it.
fn available_streams(
    room: RoomId,
    participants: &Participants,
) -> impl Iterator<Item = (StreamId, &Participant)> {
    let reachable = participants.values().filter(|participant| !participant.route.is_lost());
    reachable.flat_map(move |participant| {
        Track::ALL.into_iter().filter_map(move |track| {
            let stream = participant.seat.stream(room, track)?;
            Some((stream, participant))
        })
    })
}

/// The seats that the neighbour on `link` can reach through this server. Each has this server added
/// to its path, and at least the throttle of that link.
fn seats_to_announce(
    calls: &Calls,
    node: &Node,
    participants: &Participants,
    link: LinkId,
) -> Vec<Seat> {
    let Some(peer) = node.links.get(&link) else { return Vec::new() };
    let neighbour_name = &peer.slot;
    let own_name = &node.members().me;
    let link_throttle = calls.throttles.get(&link).copied().unwrap_or_default();

    let mut seats = Vec::new();
    for Participant { seat, route } in participants.values() {
        let would_loop = seat.path.contains(neighbour_name);
        if route.is_lost() || would_loop || seat.path.len() >= PATH_MAX {
            continue;
        }
        seats.push(Seat {
            throttle: seat.throttle.max(link_throttle),
            path: seat.path.iter().chain([own_name]).cloned().collect(),
            ..seat.clone()
        });
    }
    seats
}

/// The streams that one browser sends and receives.
fn connection_plan(calls: &Calls, connection: &Connection) -> ConnectionPlan {
    let mut plan = ConnectionPlan::default();
    let Some((room, own_seat)) = &connection.seat else {
        // A connection without a seat is a test, in which the user hears their own voice. The
        // stream has no room and no account, so the connection's number makes its ID unique.
        let echo = StreamId::voice(RoomId::new(0), AccountId::new(0), connection.id.0);
        plan.sends = vec![echo];
        plan.voices = vec![echo];
        return plan;
    };

    let Some(participants) = calls.table.get(room) else { return plan };
    let viewing = connection.viewing;
    let camera_track = if viewing.is_large { Track::LargeCamera } else { Track::SmallCamera };

    // A browser has a fixed number of video slots: the first for a screen, and the others for
    // cameras. List whose video the user wants in each slot, if anyone's, and which track of it.
    let screen_slot = (viewing.screen, Track::Screen);
    let camera_slots = viewing.cameras.map(|account| (account, camera_track));
    let slots: Vec<_> = [screen_slot].into_iter().chain(camera_slots).collect();
    plan.videos = vec![None; slots.len()];

    for (stream, sender) in available_streams(*room, participants) {
        let track = stream.track();
        if sender.seat.account == own_seat.account {
            let is_muted = track == Track::Voice && !sender.seat.sending.has_voice;
            if !is_muted {
                plan.sends.push(stream);
            }
        } else if track == Track::Voice {
            plan.voices.push(stream);
        } else {
            let video = (Some(sender.seat.account), track);
            if let Some(index) = slots.iter().position(|slot| *slot == video) {
                plan.videos[index] = Some(stream);
            }
        }
    }
    plan
}

/// What a server's plan does with the media of one participant. Tests use it to check who can hear
/// and be heard.
#[cfg(any(test, feature = "kit"))]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs)]
pub struct MediaUse {
    pub room: RoomId,
    pub account: AccountId,
    /// Whether the server accepts one of the user's streams, from their browser or from a
    /// neighbour.
    pub is_heard: bool,
    /// How many streams the user's browser can receive, or `None` if it is not connected to this
    /// server.
    pub receives: Option<usize>,
    /// On how many links the user's streams are forwarded.
    pub links: usize,
}

#[cfg(any(test, feature = "kit"))]
impl Calls {
    /// Describes what the current plan does for each participant of each call.
    pub(crate) fn media_use(&self) -> Vec<MediaUse> {
        let mut uses = Vec::new();
        for (&room, participants) in &self.table {
            uses.extend(
                participants.values().map(|participant| self.media_use_of(room, participant)),
            );
        }
        uses
    }

    fn media_use_of(&self, room: RoomId, participant: &Participant) -> MediaUse {
        let plan = &self.plan;
        let Participant { seat, route } = participant;
        let streams = Track::ALL.map(|track| seat.stream_id(room, track));

        let connection = match route {
            Route::Here(Some(session)) => self.connections.get(session),
            _ => None,
        };
        let browser_plan = connection.and_then(|connection| plan.connections.get(&connection.id));

        let is_from_browser = browser_plan.is_some_and(|browser| !browser.sends.is_empty());
        let is_from_neighbour = streams.iter().any(|stream| plan.incoming.contains_key(stream));
        let forwarding_links = plan
            .outgoing
            .values()
            .filter(|sent| streams.iter().any(|stream| sent.contains_key(stream)));
        MediaUse {
            room,
            account: seat.account,
            is_heard: is_from_neighbour || is_from_browser,
            receives: browser_plan.map(|browser| browser.receives().count()),
            links: forwarding_links.count(),
        }
    }
}
