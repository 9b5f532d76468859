//! Builds the table of each call's participants, with the link that leads to each of them.
//!
//! This is path-vector routing. A server tells each neighbour of the participants that it can
//! reach, with the servers on the way, and takes the shortest path that doesn't pass through
//! itself. So the main site relays between two other sites, and any server relays between two that
//! can't reach each other. Of the links to another site, only the one that carries its events is
//! used, so media crosses between the sites once.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{CALL_EVENT, Calls, is_allowed, is_enabled};
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::Permission;
use crate::chat::servers::ephemeral;
use crate::node::Node;
use crate::types::call::{CALLS_SINCE, Sending, StreamId, Throttle, Track};
use crate::types::id::{AccountId, LinkId, RoomId, ServerName, SessionId};
use crate::types::time::Time;
use crate::types::to_bytes;
use crate::wire::frame::RawEphemeral;
use crate::wire::session::LinkState;

/// The most servers on a path: two at each of two sites, and two at the main site, less the last.
pub(super) const PATH_MAX: usize = 5;
/// How long a participant who has vanished is still listed.
pub(super) const LOST_LASTS: Duration = Duration::from_secs(20);
/// Like [`LOST_LASTS`], for a participant at another site, whose link may be down for a while.
const LOST_SITE_LASTS: Duration = Duration::from_mins(10);

/// A user's place in a call. If a user has several, the one that joined last counts.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Seat {
    pub(super) account: AccountId,
    pub(super) device: u32,
    pub(super) joined_ms: u64,
    /// When the call started, as far as its server knew.
    pub(super) started_ms: u64,
    pub(super) can_speak: bool,
    pub(super) sending: Sending,
    pub(super) has_left: bool,
    /// Whether the user's media connection is taking long. The set of such users is sent after the
    /// [`Announcement`], where version 0.4.0 stops reading.
    #[serde(skip)]
    pub(super) is_connecting: bool,
    pub(super) site: Option<ServerName>,
    /// The strongest throttle of any link on the path.
    pub(super) throttle: Throttle,
    /// The other servers that lead to the user, starting with the user's own.
    pub(super) path: Vec<ServerName>,
}

impl Seat {
    /// The user's stream of a track, if they may send it. A muted voice keeps its route, so that
    /// unmuting loses no word.
    pub(super) fn stream(&self, room: RoomId, track: Track) -> Option<StreamId> {
        let is_on = match track {
            Track::Voice => true,
            Track::Screen => self.sending.has_screen,
            _ => self.sending.has_camera,
        };
        if !is_on || !self.can_speak || self.has_left {
            return None;
        }
        Some(StreamId::voice(room, self.account, self.joined_ms).with(track))
    }
}

/// How this server reaches a participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Route {
    /// They are on this server, with this session. It is `None` once they have left.
    Here(Option<SessionId>),
    /// They are behind this link.
    Link(LinkId),
    /// They can't be reached, and stay listed until this time.
    Lost(Time),
}

/// For each call, the seat of each participant and the route to them.
pub(super) type Table = BTreeMap<RoomId, BTreeMap<AccountId, (Seat, Route)>>;

/// What a server tells one neighbour about one call. It replaces the previous announcement, and
/// ends with their link.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Announcement {
    pub(super) seats: Vec<Seat>,
    /// The streams that the sender asks that neighbour for.
    pub(super) wanted: BTreeSet<StreamId>,
}

/// The links that can carry media.
pub(super) fn usable_links(node: &Node) -> impl Iterator<Item = LinkId> {
    let is_usable =
        |link: LinkId| node.health.link(link).0 == LinkState::Up && !node.broadcast.is_spare(link);
    node.links
        .iter()
        .filter(move |(link, peer)| peer.minor >= CALLS_SINCE && is_usable(**link))
        .map(|(link, _)| *link)
}

impl Calls {
    /// Handles a neighbour's announcement. One without seats withdraws the previous one.
    pub(crate) fn receive(&mut self, node: &Node, server: &ServerName, event: &RawEphemeral) {
        let Some((link, _)) = node.links.iter().find(|(_, peer)| peer.slot == *server) else {
            return;
        };
        let Ok((mut announcement, rest)) = postcard::take_from_bytes::<Announcement>(&event.what)
        else {
            return;
        };

        let connecting: BTreeSet<AccountId> = postcard::from_bytes(rest).unwrap_or_default();
        for seat in &mut announcement.seats {
            seat.is_connecting = connecting.contains(&seat.account);
        }

        if announcement.seats.is_empty() {
            self.received.remove(&(event.room, *link));
        } else {
            self.received.insert((event.room, *link), announcement);
        }
        self.is_outdated = true;
    }

    pub(crate) fn link_down(&mut self, link: LinkId) {
        self.received.retain(|(_, other), _| *other != link);
        self.sent.retain(|(_, other), _| *other != link);
        self.throttles.remove(&link);
    }

    /// Sends the announcements that have changed, and withdraws those that are gone.
    pub(super) fn announce(
        &mut self,
        node: &mut Node,
        current: BTreeMap<(RoomId, LinkId), Announcement>,
    ) {
        let nothing = Announcement::default();
        let withdrawn =
            self.sent.keys().filter(|key| !current.contains_key(key)).map(|key| (key, &nothing));
        let changed =
            current.iter().filter(|(key, announcement)| self.sent.get(key) != Some(announcement));
        for (&(room, link), announcement) in changed.chain(withdrawn) {
            let connecting = announcement.seats.iter().filter(|seat| seat.is_connecting);
            let connecting: BTreeSet<_> = connecting.map(|seat| seat.account).collect();
            let event = RawEphemeral {
                account: AccountId::new(0),
                room,
                number: CALL_EVENT,
                what: to_bytes(&(announcement, connecting)),
            };
            ephemeral::send(node, &[link], vec![event]);
        }
        self.sent = current;
    }
}

/// A seat that may enter the table, with its call and its route.
type Candidate<'a> = (RoomId, &'a Seat, Route);

/// Builds the table. It has only the participants whom this server's own access rules allow,
/// whatever their server says.
pub(super) fn table(chat: &Chat, node: &Node, now: Time, now_ms: u64) -> Table {
    let mut table = Table::new();
    if !is_enabled(&node.settings) {
        return table;
    }

    let calls = &chat.calls;
    let me = &node.members().me;
    let candidates =
        local_seats(calls).chain(announced_seats(calls)).chain(lost_seats(calls, node, now));
    for (room, seat, route) in candidates {
        let is_loop = seat.path.contains(me);
        let rival = table.get(&room).and_then(|seats| seats.get(&seat.account));
        let is_outranked = rival
            .is_some_and(|(rival, rival_route)| rank(rival, *rival_route) >= rank(seat, route));
        if is_loop || is_outranked {
            continue;
        }

        let can = |permission| is_allowed(chat, now_ms, room, seat.account, permission);
        let can_listen = can(Permission::Watch) || bug!(RemovedStaysInCall);
        if !can_listen {
            continue;
        }

        let can_speak = seat.can_speak && (can(Permission::Say) || bug!(ReadOnlySpeaks));
        let sending = if can_speak { seat.sending } else { Sending::default() };
        let allowed = Seat { can_speak, sending, ..seat.clone() };
        table.entry(room).or_default().insert(seat.account, (allowed, route));
    }

    // A call is over once all its participants are lost.
    table.retain(|_, seats| seats.values().any(|(_, route)| !matches!(route, Route::Lost(_))));
    table
}

/// Orders the seats of one user, of which the greatest counts. A reachable seat beats a lost one,
/// then the later join wins, then the greater device number, and then the shorter path.
fn rank(seat: &Seat, route: Route) -> (bool, u64, u32, Reverse<usize>) {
    let is_reachable = !matches!(route, Route::Lost(_));
    (is_reachable, seat.joined_ms, seat.device, Reverse(seat.path.len()))
}

/// The seats of the users who are connected to this server, or have just left it.
fn local_seats(calls: &Calls) -> impl Iterator<Item = Candidate<'_>> {
    let connected = calls.connections.iter().filter_map(|(id, connection)| {
        let (room, seat) = connection.seat.as_ref()?;
        Some((*room, seat, Route::Here(Some(*id))))
    });
    let departed =
        calls.departures.iter().map(|((room, _), (seat, _))| (*room, seat, Route::Here(None)));
    connected.chain(departed)
}

/// The seats that neighbours have announced over usable links.
fn announced_seats(calls: &Calls) -> impl Iterator<Item = Candidate<'_>> {
    let received = calls.received.iter().filter(move |((_, link), _)| calls.links.contains(link));
    received.flat_map(|(&(room, link), announcement)| {
        announcement.seats.iter().map(move |seat| (room, seat, Route::Link(link)))
    })
}

/// The seats of the previous table, as lost. Each only counts if its user has no other seat.
fn lost_seats<'a>(
    calls: &'a Calls,
    node: &'a Node,
    now: Time,
) -> impl Iterator<Item = Candidate<'a>> {
    calls.table.iter().flat_map(move |(&room, seats)| {
        seats.values().filter_map(move |(seat, route)| {
            let until = listed_until(node, now, seat, *route)?;
            Some((room, seat, Route::Lost(until)))
        })
    })
}

/// Until when a seat stays listed if it is lost, or `None` if it is to be dropped now.
fn listed_until(node: &Node, now: Time, seat: &Seat, route: Route) -> Option<Time> {
    if seat.has_left {
        return None;
    }

    let own_site = node.members().site(&node.members().me);
    let until = match route {
        Route::Lost(until) => until,
        _ if seat.site.as_ref() == own_site => now + LOST_LASTS,
        _ => now + LOST_SITE_LASTS,
    };
    (now < until).then_some(until)
}
