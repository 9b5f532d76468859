//! Finds each participant, and the link that leads to them.
//!
//! This is path-vector routing: a server tells each neighbour of the participants that it can reach, with the servers on
//! the way, and takes the shortest path that doesn't pass through itself. So the main site relays between two sites, and any
//! server between two that can't reach each other. Only a site's carrier counts as a link, so media crosses it once.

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
/// The same at another site, whose link may be down for a while.
const LOST_SITE_LASTS: Duration = Duration::from_mins(10);

/// A user's place in a call. Of several, the one that joined last counts.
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
    /// Whether its media connection is taking long. The set of such users follows an [`Announcement`], where 0.4.0 stops reading.
    #[serde(skip)]
    pub(super) is_connecting: bool,
    pub(super) site: Option<ServerName>,
    /// The strongest on the path.
    pub(super) throttle: Throttle,
    /// The other servers that lead to it, starting with its own.
    pub(super) path: Vec<ServerName>,
}

impl Seat {
    /// Its stream of a track, if it may send that. A muted voice keeps its route, so that unmuting loses no word.
    pub(super) fn stream(&self, room: RoomId, track: Track) -> Option<StreamId> {
        let is_on = match track {
            Track::Voice => true,
            Track::Screen => self.sending.has_screen,
            _ => self.sending.has_camera,
        };
        (is_on && self.can_speak && !self.has_left)
            .then(|| StreamId::voice(room, self.account, self.joined_ms).with(track))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Route {
    /// Its session, unless it has left.
    Here(Option<SessionId>),
    Link(LinkId),
    /// There is none. It is listed until this time.
    Lost(Time),
}

pub(super) type Table = BTreeMap<RoomId, BTreeMap<AccountId, (Seat, Route)>>;

/// What a server tells one neighbour about one call. It replaces the previous one, and ends with their link.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Announcement {
    pub(super) seats: Vec<Seat>,
    /// The streams that it asks that neighbour for.
    pub(super) wanted: BTreeSet<StreamId>,
}

pub(super) fn usable_links(node: &Node) -> impl Iterator<Item = LinkId> {
    let is_usable =
        |link: LinkId| node.health.link(link).0 == LinkState::Up && !node.broadcast.is_spare(link);
    node.links
        .iter()
        .filter(move |(link, peer)| peer.minor >= CALLS_SINCE && is_usable(**link))
        .map(|(link, _)| *link)
}

impl Calls {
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
        self.received.retain(|(_, of), _| *of != link);
        self.sent.retain(|(_, of), _| *of != link);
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

/// Every participant whom this server's own access rules allow, whatever their server says.
pub(super) fn table(chat: &Chat, node: &Node, now: Time, now_ms: u64) -> Table {
    let calls = &chat.calls;
    let me = &node.members().me;
    let here = calls.connections.iter().filter_map(|(id, connection)| {
        let (room, seat) = connection.seat.as_ref()?;
        Some((*room, seat, Route::Here(Some(*id))))
    });
    let departed =
        calls.departures.iter().map(|((room, _), (seat, _))| (*room, seat, Route::Here(None)));
    let received = calls.received.iter().filter(|((_, link), _)| calls.links.contains(link));
    let remote = received.flat_map(|((room, link), report)| {
        report.seats.iter().map(|seat| (*room, seat, Route::Link(*link)))
    });
    let lost = calls.table.iter().flat_map(|(room, seats)| {
        seats.values().filter(|(seat, _)| !seat.has_left).filter_map(|(seat, route)| {
            let lasts = if seat.site.as_ref() == node.members().site(me) {
                LOST_LASTS
            } else {
                LOST_SITE_LASTS
            };
            let until = if let Route::Lost(until) = route { *until } else { now + lasts };
            (now < until).then_some((*room, seat, Route::Lost(until)))
        })
    });
    let rank = |seat: &Seat, route: &Route| {
        (!matches!(route, Route::Lost(_)), seat.joined_ms, seat.device, Reverse(seat.path.len()))
    };

    let mut table = Table::new();
    for (room, seat, route) in
        here.chain(departed).chain(remote).chain(lost).filter(|_| is_enabled(&node.settings))
    {
        let is_allowed = |permission| is_allowed(chat, now_ms, room, seat.account, permission);
        let rival = table.get(&room).and_then(|seats| seats.get(&seat.account));
        if seat.path.contains(me)
            || rival.is_some_and(|(rival, its)| rank(rival, its) >= rank(seat, &route))
            || !(is_allowed(Permission::Watch) || bug!(RemovedStaysInCall))
        {
            continue;
        }

        let can_speak = seat.can_speak && (is_allowed(Permission::Say) || bug!(ReadOnlySpeaks));
        let sending = if can_speak { seat.sending } else { Sending::default() };
        table
            .entry(room)
            .or_default()
            .insert(seat.account, (Seat { can_speak, sending, ..seat.clone() }, route));
    }
    table.retain(|_, seats| seats.values().any(|(_, route)| !matches!(route, Route::Lost(_))));
    table
}
