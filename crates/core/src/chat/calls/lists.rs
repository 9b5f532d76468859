//! Tells clients who is in the calls that they can see.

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
    for (_, (call, sessions)) in
        chat.calls.shown.iter_mut().filter(|(room, _)| rooms.contains(room))
    {
        sessions.insert(id);
        calls.push(call.clone());
    }
    let list = CallList::new(is_enabled(&node.settings), true, calls);
    chat.send_update(node, vec![id], &list);
}

pub(crate) fn show_declined(chat: &mut Chat, node: &mut Node, room: RoomId, account: AccountId) {
    chat.calls.endings.on_declined(room);
    if let Some((_, sessions)) = chat.calls.shown.get(&room) {
        let sessions: Vec<_> = sessions.iter().copied().collect();
        chat.send_update(node, sessions, &CallDeclined::new(room, account));
    }
}

fn sees(chat: &Chat, now_ms: u64, room: RoomId, id: SessionId) -> bool {
    let account = chat.sessions.account(id);
    let is_open = || chat.sessions.index.has_open(room, id);
    (chat.state.is_member(room, account)
        || chat.state.direct_with(room, account).is_some()
        || is_open())
        && is_allowed(chat, now_ms, room, account, Permission::Watch)
}

fn audience(chat: &Chat, now_ms: u64, room: RoomId) -> BTreeSet<SessionId> {
    let members = chat.state.members(room).flat_map(|account| chat.sessions.index.of(account));
    let sessions = members.chain(chat.sessions_in(room));
    sessions
        .filter(|id| chat.calls.watchers.contains(id) && sees(chat, now_ms, room, *id))
        .collect()
}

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
        listed.site = (seat.site.as_ref() != own_site)
            .then(|| seat.site.as_ref().map(ToString::to_string).unwrap_or_default());
        listed
    };

    Some(Call::new(
        room,
        started_ms,
        seats.values().filter(|(seat, _)| !seat.has_left).map(participant).collect(),
    ))
}

pub(super) fn send_changes(chat: &mut Chat, node: &mut Node, now_ms: u64) {
    let is_enabled = is_enabled(&node.settings);
    let send = |chat: &mut Chat, node: &mut Node, sessions: Vec<SessionId>, calls: Vec<Call>| {
        if !sessions.is_empty() {
            chat.send_update(node, sessions, &CallList::new(is_enabled, false, calls));
        }
    };
    if std::mem::replace(&mut chat.calls.is_shown_disabled, !is_enabled) == is_enabled {
        send(chat, node, chat.calls.watchers.iter().copied().collect(), Vec::new());
    }

    let calls =
        chat.calls.table.iter().filter_map(|(room, seats)| describe(chat, node, *room, seats));
    let current: BTreeMap<_, _> =
        calls.map(|call| (call.room, (audience(chat, now_ms, call.room), call))).collect();
    let mut before = std::mem::take(&mut chat.calls.shown);
    for (room, (sessions, call)) in current {
        let (old, informed) = before.remove(&room).unzip();
        let informed = informed.unwrap_or_default();
        let is_changed = old.as_ref() != Some(&call);
        let lacking = sessions.iter().copied().filter(|id| is_changed || !informed.contains(id));
        send(chat, node, lacking.collect(), vec![call.clone()]);
        send(
            chat,
            node,
            informed.difference(&sessions).copied().collect(),
            vec![Call::new(room, 0, Vec::new())],
        );
        chat.calls.shown.insert(room, (call, sessions));
    }

    for (room, (_, informed)) in before {
        send(
            chat,
            node,
            informed.into_iter().collect::<Vec<_>>(),
            vec![Call::new(room, 0, Vec::new())],
        );
    }
}
