//! Tells clients who is in the calls that they can see. A session that subscribes, a "watcher",
//! gets all its calls once, and afterwards each call that has changed.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::features::call::{Call, CallDeclined, CallList, CallParticipant};

use super::routes::{Route, Seat};
use super::{is_allowed, is_enabled};
use crate::chat::Chat;
use crate::chat::access::Permission;
use crate::node::Node;
use crate::types::call::StreamId;
use crate::types::id::{AccountId, RoomId, SessionId};
use crate::types::time::Now;

/// Subscribes a session, and sends it all its calls.
pub(crate) fn watch(chat: &mut Chat, node: &mut Node, now: Now, id: SessionId) {
    chat.calls.watchers.insert(id);
    let now_ms = node.clock.client_time_ms(now);
    let rooms: Vec<_> =
        chat.calls.shown.keys().copied().filter(|room| sees(chat, now_ms, *room, id)).collect();

    let mut calls = Vec::new();
    for (room, (call, sessions)) in &mut chat.calls.shown {
        if rooms.contains(room) {
            sessions.insert(id);
            calls.push(call.clone());
        }
    }

    let is_complete = true;
    let list = CallList::new(is_enabled(&node.settings), is_complete, calls);
    chat.send_update(node, vec![id], &list);
}

/// Notes that a user has declined a call, and tells the sessions that are shown that call.
pub(crate) fn show_declined(chat: &mut Chat, node: &mut Node, room: RoomId, account: AccountId) {
    chat.calls.endings.on_declined(room);
    if let Some((_, sessions)) = chat.calls.shown.get(&room) {
        let sessions: Vec<_> = sessions.iter().copied().collect();
        chat.send_update(node, sessions, &CallDeclined::new(room, account));
    }
}

/// Whether a session is shown a conversation's call.
fn sees(chat: &Chat, now_ms: u64, room: RoomId, id: SessionId) -> bool {
    let account = chat.sessions.account(id);
    let is_involved = chat.state.is_member(room, account)
        || chat.state.direct_with(room, account).is_some()
        || chat.sessions.index.has_open(room, id);
    is_involved && is_allowed(chat, now_ms, room, account, Permission::Watch)
}

/// The watchers that are shown a conversation's call.
fn audience(chat: &Chat, now_ms: u64, room: RoomId) -> BTreeSet<SessionId> {
    let members = chat.state.members(room).flat_map(|account| chat.sessions.index.of(account));
    let sessions = members.chain(chat.sessions_in(room));
    sessions
        .filter(|id| chat.calls.watchers.contains(id) && sees(chat, now_ms, room, *id))
        .collect()
}

/// A call as clients see it, or `None` if no participant is connected.
fn describe(
    chat: &Chat,
    node: &Node,
    room: RoomId,
    seats: &BTreeMap<AccountId, (Seat, Route)>,
) -> Option<Call> {
    let started_ms = chat.calls.present(room).map(|seat| seat.started_ms).min()?;
    let own_site = node.members().site(&node.members().me);
    let participant = |(seat, route): &(Seat, Route)| {
        let mut listed = CallParticipant::default();
        listed.account = seat.account;
        listed.nick = chat.nick_of(seat.account);
        listed.speaker = StreamId::voice(room, seat.account, seat.joined_ms).speaker();
        listed.can_speak = seat.can_speak;
        listed.sending = seat.sending;
        listed.throttle = seat.throttle;
        listed.is_lost = seat.is_connecting || matches!(route, Route::Lost(_));
        listed.site = match seat.site.as_ref() {
            site if site == own_site => None,
            Some(site) => Some(site.to_string()),
            None => Some(String::new()),
        };
        listed
    };

    let remaining = seats.values().filter(|(seat, _)| !seat.has_left);
    Some(Call::new(room, started_ms, remaining.map(participant).collect()))
}

/// Sends each watcher what has changed since it was last told.
pub(super) fn send_changes(chat: &mut Chat, node: &mut Node, now_ms: u64) {
    let is_disabled = !is_enabled(&node.settings);
    if chat.calls.is_shown_disabled != is_disabled {
        chat.calls.is_shown_disabled = is_disabled;
        let watchers = chat.calls.watchers.iter().copied().collect();
        send_calls(chat, node, watchers, Vec::new());
    }

    let calls =
        chat.calls.table.iter().filter_map(|(room, seats)| describe(chat, node, *room, seats));
    let current: BTreeMap<_, _> =
        calls.map(|call| (call.room, (audience(chat, now_ms, call.room), call))).collect();

    let mut before = std::mem::take(&mut chat.calls.shown);
    for (room, (sessions, call)) in current {
        let (is_changed, informed) = match before.remove(&room) {
            Some((old, informed)) => (old != call, informed),
            None => (true, BTreeSet::new()),
        };
        let outdated = sessions.iter().copied().filter(|id| is_changed || !informed.contains(id));
        send_calls(chat, node, outdated.collect(), vec![call.clone()]);

        // For the sessions that can no longer see the call, it has ended.
        let excluded = informed.difference(&sessions).copied().collect();
        send_calls(chat, node, excluded, vec![ended_call(room)]);
        chat.calls.shown.insert(room, (call, sessions));
    }

    // The calls that are left over have ended.
    for (room, (_, informed)) in before {
        send_calls(chat, node, informed.into_iter().collect(), vec![ended_call(room)]);
    }
}

/// Sends an update about these calls, which leaves a client's other calls as they are.
fn send_calls(chat: &mut Chat, node: &mut Node, sessions: Vec<SessionId>, calls: Vec<Call>) {
    if !sessions.is_empty() {
        let is_complete = false;
        let list = CallList::new(is_enabled(&node.settings), is_complete, calls);
        chat.send_update(node, sessions, &list);
    }
}

/// A call without participants, which tells a client that it has ended.
fn ended_call(room: RoomId) -> Call {
    Call::new(room, 0, Vec::new())
}
