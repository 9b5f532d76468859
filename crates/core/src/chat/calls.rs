//! Voice and video calls: who is in which call, and what this server forwards for them. Only how a
//! call has ended is stored (`endings`), and no media passes through here.
//!
//! Each server knows its own participants, and hears of the others from its neighbours, the servers
//! that it is linked to. From those and the access rules, [`flush`] derives three things:
//!
//! - the table, which has each participant's [`Seat`] and the route to them (`routes`)
//! - the plan, which tells the media thread what to forward (`plan`)
//! - the lists of participants for this server's clients (`lists`)
//!
//! Every change derives all three again, so they depend only on what is true now.

mod endings;
mod lists;
mod plan;
mod routes;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

use chatty_protocol::features::call::{Call, CallConnection, CallThrottled, JoinCall};
pub(crate) use lists::{show_declined, watch};
#[cfg(any(test, feature = "kit"))]
pub use plan::MediaUse;
use routes::{Announcement, Route, Seat, Table};

use crate::chat::Chat;
use crate::chat::access::{Permission, is_removed};
use crate::node::Node;
use crate::node::settings::ClusterSettings;
use crate::store::Batch;
use crate::types::call::{
    CallEnd, ConnectionId, MediaEvent, MediaPlan, Sending, Throttle, Viewing,
};
use crate::types::event::{Direct, Msg};
use crate::types::id::{AccountId, LinkId, RoomId, SessionId};
use crate::types::setting_table::CALLS;
use crate::types::time::{Now, Time};

/// The number of the ephemeral event whose payload is an [`Announcement`].
pub(crate) const CALL_EVENT: u16 = 28;
/// The number of the ephemeral event that says that its user has declined its room's call.
pub(crate) const DECLINED_EVENT: u16 = 29;
/// The most media connections on one server.
pub(crate) const CONNECTIONS_MAX: usize = 500;
/// How long a departure is announced, so that other servers don't take it for a lost connection,
/// even after a short partition.
const DEPARTURE_LASTS: Duration = routes::LOST_LASTS;
/// How often everything is derived again while there is a call, to notice what has expired and
/// which rooms have been opened.
const REFRESH_PERIOD: Duration = Duration::from_secs(1);
/// How long stored changes are collected before access is checked again.
const ACCESS_DELAY: Duration = Duration::from_millis(40);

/// This server's state of all calls.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Calls {
    connections: BTreeMap<SessionId, Connection>,
    /// The number in the most recent [`ConnectionId`].
    last_connection: u64,
    /// See [`ConnectionPlan::arrived_at`](crate::types::call::ConnectionPlan::arrived_at).
    arrivals: BTreeMap<SessionId, IpAddr>,
    endings: endings::Endings,
    /// Those who have just left here, and until when that is announced.
    departures: BTreeMap<(RoomId, AccountId), (Seat, Time)>,
    /// The latest announcement from each neighbour about each call.
    received: BTreeMap<(RoomId, LinkId), Announcement>,
    /// The latest announcement to each neighbour about each call.
    sent: BTreeMap<(RoomId, LinkId), Announcement>,
    /// The links that could carry media when the table was made.
    links: Vec<LinkId>,
    throttles: BTreeMap<LinkId, Throttle>,
    table: Table,
    plan: MediaPlan,
    /// Whether the plan has changed since the driver last took it.
    is_plan_new: bool,
    /// The sessions that have subscribed to the lists.
    watchers: BTreeSet<SessionId>,
    /// Each call as it was last sent, and the sessions that have it.
    shown: BTreeMap<RoomId, (Call, BTreeSet<SessionId>)>,
    /// Whether the watchers were last told that calls are off.
    is_shown_disabled: bool,
    /// Whether the next [`flush`] has to derive everything again.
    is_outdated: bool,
    /// When to derive everything again even without a change. `None` while there is no call.
    refresh_at: Option<Time>,
}

/// A session's media connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Connection {
    id: ConnectionId,
    attempt: u32,
    /// The browser's offer to connect, until the driver has taken it.
    offer: Option<String>,
    /// The call and the user's seat in it, or `None` if they are only testing the connection.
    seat: Option<(RoomId, Seat)>,
    viewing: Viewing,
}

impl Calls {
    pub(crate) const fn next_deadline(&self) -> Option<Time> {
        self.refresh_at
    }

    pub(crate) fn set_arrival(&mut self, id: SessionId, address: IpAddr) {
        self.arrivals.insert(id, address);
    }

    pub(crate) fn has_capacity_for(&self, id: SessionId) -> bool {
        self.connections.len() < CONNECTIONS_MAX || self.connections.contains_key(&id)
    }

    /// The participants of a call that are connected.
    fn present(&self, room: RoomId) -> impl Iterator<Item = &Seat> {
        let entries = self.table.get(&room).into_iter().flat_map(BTreeMap::values);
        entries
            .filter(|(seat, route)| !seat.has_left && !matches!(route, Route::Lost(_)))
            .map(|(seat, _)| seat)
    }

    /// How many users besides this one are in a call, including those who joined here in this tick.
    pub(crate) fn others_in(&self, room: RoomId, account: AccountId) -> usize {
        let mut accounts: BTreeSet<_> = self.present(room).map(|seat| seat.account).collect();
        for connection in self.connections.values() {
            if let Some((seat_room, seat)) = &connection.seat
                && *seat_room == room
            {
                accounts.insert(seat.account);
            }
        }

        accounts.remove(&account);
        accounts.len()
    }

    pub(crate) fn is_on_other_device(&self, room: RoomId, account: AccountId, device: u32) -> bool {
        self.present(room).any(|seat| seat.account == account && seat.device != device)
    }

    /// Gives a user a new seat in a call, and starts their session's media connection.
    pub(crate) fn join(
        &mut self,
        node: &Node,
        now: Time,
        now_ms: u64,
        id: SessionId,
        account: AccountId,
        request: &JoinCall,
    ) {
        let room = request.room;
        let earlier = self.table.get(&room).and_then(|seats| seats.get(&account));

        // The seat that joined last counts, so this one must be later than the user's earlier one.
        let joined_ms = match earlier {
            Some((seat, _)) => seat.joined_ms.saturating_add(1).max(now_ms),
            None => now_ms,
        };
        let starts = self.present(room).map(|seat| seat.started_ms).chain(request.resumes_ms);
        let seat = Seat {
            account,
            device: request.device,
            joined_ms,
            started_ms: starts.fold(now_ms, u64::min),
            can_speak: true,
            sending: request.sending,
            has_left: false,
            // If the earlier attempt never connected, the user is still waiting to connect.
            is_connecting: earlier.is_some_and(|(seat, _)| seat.is_connecting && !seat.has_left),
            site: node.members().site(&node.members().me).cloned(),
            throttle: Throttle::None,
            path: Vec::new(),
        };
        self.connect(now, id, request.attempt, &request.offer, Some((room, seat)));
    }

    /// Starts a session's media connection, in place of any that it has.
    pub(crate) fn connect(
        &mut self,
        now: Time,
        id: SessionId,
        attempt: u32,
        offer: &str,
        seat: Option<(RoomId, Seat)>,
    ) {
        self.leave(now, id);
        self.last_connection += 1;
        let connection = Connection {
            id: ConnectionId(self.last_connection),
            attempt,
            offer: Some(offer.to_owned()),
            seat,
            viewing: Viewing::default(),
        };
        self.connections.insert(id, connection);
    }

    pub(crate) fn update(&mut self, id: SessionId, sending: Sending, viewing: Viewing) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        let Some((_, seat)) = &mut connection.seat else { return };

        seat.sending = sending;
        connection.viewing = viewing;
        self.is_outdated = true;
    }

    /// Ends a session's media connection, and announces that its user has left the call.
    pub(crate) fn leave(&mut self, now: Time, id: SessionId) {
        self.is_outdated = true;
        let Some(connection) = self.connections.remove(&id) else { return };
        let Some((room, seat)) = connection.seat else { return };

        let departed = Seat { has_left: true, ..seat };
        self.departures.insert((room, departed.account), (departed, now + DEPARTURE_LASTS));
    }

    /// Handles the end of a session. Its user counts as lost, since they may come back.
    pub(crate) fn forget(&mut self, id: SessionId) {
        self.is_outdated |= self.connections.remove(&id).is_some();
        self.arrivals.remove(&id);
        if self.watchers.remove(&id) {
            for (_, sessions) in self.shown.values_mut() {
                sessions.remove(&id);
            }
        }
    }

    /// Handles newly stored events. Anything but a message may change who has access.
    pub(crate) fn on_persisted(&mut self, now: Time, batch: &Batch) {
        for entry in &batch.entries {
            self.endings.on_event(now, &entry.event);
        }

        let may_change_access =
            batch.entries.iter().any(|entry| !matches!(entry.event.kind, Msg::KIND | Direct::KIND));
        if may_change_access {
            match &mut self.refresh_at {
                Some(at) => *at = (now + ACCESS_DELAY).min(*at),
                None => self.is_outdated = true,
            }
        } else {
            // The first message of a direct conversation creates it, which may admit a call that a
            // neighbour has already announced.
            self.is_outdated |=
                self.received.keys().any(|(room, _)| !self.table.contains_key(room));
        }
    }

    /// Returns the plan and the offers of new connections, if the plan has changed.
    pub(crate) fn take_plan(&mut self) -> Option<(MediaPlan, Vec<(ConnectionId, String)>)> {
        if !std::mem::take(&mut self.is_plan_new) {
            return None;
        }

        let mut offers = Vec::new();
        for connection in self.connections.values_mut() {
            if let Some(offer) = connection.offer.take() {
                offers.push((connection.id, offer));
            }
        }
        Some((self.plan.clone(), offers))
    }
}

pub(crate) fn is_enabled(settings: &ClusterSettings) -> bool {
    settings.stored.switch(CALLS) != Some(false)
}

/// Whether a user has a permission in a room, or is one of the two of a direct conversation.
fn is_allowed(
    chat: &Chat,
    now_ms: u64,
    room: RoomId,
    account: AccountId,
    permission: Permission,
) -> bool {
    if is_removed(&chat.state, now_ms, account) {
        return false;
    }
    if let Some(other) = chat.state.direct_with(room, account) {
        return chat.state.check_direct(account, other).is_ok();
    }
    chat.state.name(room).is_some() && chat.check_access(now_ms, account, room, permission).is_ok()
}

/// Sends a session the answer to its offer, or the reason why its media connection has ended.
fn tell(chat: &mut Chat, node: &mut Node, id: SessionId, answer: Result<String, CallEnd>) {
    if let Some(attempt) = chat.calls.connections.get(&id).map(|connection| connection.attempt) {
        chat.send_update(node, vec![id], &CallConnection::new(attempt, answer));
    }
}

/// Handles an event from the media thread.
pub(crate) fn on_media(chat: &mut Chat, node: &mut Node, event: MediaEvent) {
    let session_of = |connection: ConnectionId| {
        chat.calls.connections.iter().find(|(_, own)| own.id == connection).map(|(id, _)| *id)
    };
    match event {
        MediaEvent::BrowserThrottled(connection, throttle) => {
            if let Some(id) = session_of(connection) {
                chat.send_update(node, vec![id], &CallThrottled::new(throttle));
            }
        }
        MediaEvent::Delayed(connection, is_delayed) => {
            let own = session_of(connection).and_then(|id| chat.calls.connections.get_mut(&id));
            if let Some((_, seat)) = own.and_then(|own| own.seat.as_mut()) {
                chat.calls.is_outdated |= seat.is_connecting != is_delayed;
                seat.is_connecting = is_delayed;
            }
        }
        MediaEvent::Connection(connection, answer) => {
            let Some(id) = session_of(connection) else { return };
            let has_ended = answer.is_err();
            tell(chat, node, id, answer);
            if has_ended {
                chat.calls.connections.remove(&id);
                chat.calls.is_outdated = true;
            }
        }
        MediaEvent::Throttled(link, throttle) if node.links.contains_key(&link) => {
            chat.calls.throttles.insert(link, throttle);
            chat.calls.is_outdated = true;
        }
        _ => {}
    }
}

/// Derives the table, the plan, the announcements and the lists again, if anything has changed.
pub(crate) fn flush(chat: &mut Chat, node: &mut Node, now: Now) {
    let have_links_changed = || !routes::usable_links(node).eq(chat.calls.links.iter().copied());
    let is_due = |at: Time| at <= now.time || have_links_changed();
    if !chat.calls.is_outdated && !chat.calls.refresh_at.is_some_and(is_due) {
        return;
    }

    let now_ms = node.clock.client_time_ms(now);
    chat.calls.links = routes::usable_links(node).collect();
    chat.calls.departures.retain(|_, (_, until)| now.time < *until);
    chat.calls.table = routes::table(chat, node, now.time, now_ms);
    for (id, reason) in displaced(chat, node) {
        tell(chat, node, id, Err(reason));
        chat.calls.leave(now.time, id);
    }

    endings::record(chat, node, now, now_ms);
    let calls = &mut chat.calls;
    let (plan, announcements) = plan::derive(calls, node);
    calls.is_plan_new |= plan != calls.plan;
    calls.plan = plan;
    calls.announce(node, announcements);

    let is_idle = calls.connections.is_empty()
        && calls.table.is_empty()
        && calls.received.is_empty()
        && !calls.endings.is_waiting();
    calls.is_outdated = false;
    calls.refresh_at = (!is_idle).then(|| now.time + REFRESH_PERIOD);
    lists::send_changes(chat, node, now_ms);
}

/// The sessions whose connections have no place in the table, each with the reason.
fn displaced(chat: &Chat, node: &Node) -> Vec<(SessionId, CallEnd)> {
    let mut ended = Vec::new();
    for (&id, connection) in &chat.calls.connections {
        if !is_enabled(&node.settings) {
            ended.push((id, CallEnd::Disabled));
            continue;
        }

        let Some((room, seat)) = &connection.seat else { continue };
        match chat.calls.table.get(room).and_then(|seats| seats.get(&seat.account)) {
            None => ended.push((id, CallEnd::Removed)),
            Some((_, route)) if *route != Route::Here(Some(id)) => ended.push((id, CallEnd::Moved)),
            Some(_) => {}
        }
    }
    ended
}
