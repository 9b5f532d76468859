//! The welcome that completes an attach.
//!
//! A returning client lists the rooms that it had open. The server reopens those that the user can still read, and the
//! welcome reports why the others are closed. It also carries a new token, and names the events that the client has seen
//! but this server lacks. After the welcome, `catch_up.rs` delivers what the client missed.

use std::sync::Arc;

use chatty_protocol::features::room::naming::DELETED_REASON;

use super::attach::{Attaching, NickIntent, Stage};
use crate::chat::Chat;
use crate::chat::access::Permission;
use crate::chat::features::admin::sites::sites_update;
use crate::chat::features::moderation::removed::removed_because;
use crate::chat::sessions::gateway::GatewayContext;
use crate::chat::sessions::request::refuse::SESSION;
use crate::chat::sessions::{OpenRoom, Phase, Session, restrictions};
use crate::node::Node;
use crate::store::register::Membership;
use crate::types::id::{AccountId, Origin, RoomId, SessionId};
use crate::types::time::{Hlc, Key, Now};
use crate::types::vector::Vector;
use crate::wire::session::{
    CLIENT_MINOR, ClosedWhy, Item, Opened, OpenedRoom, REMOVALS_SINCE, RoomClosed, Welcome,
};

/// For each log in which this server lacks events that the client has seen, the log's origin and the number of those
/// events.
fn stale_logs(node: &Node, durable: &Vector, need: &Vector) -> Vec<(Origin, u64)> {
    let mut stale = Vec::new();
    for (log, upto) in need.iter() {
        let missing = upto.saturating_sub(durable.upto(log));
        if missing > 0 {
            stale.push((log.origin, missing));
        } else if node.broadcast.is_forked(log) {
            // The local events under these IDs may belong to the other branch of the fork.
            stale.push((log.origin, 1));
        }
    }
    stale
}

impl Chat {
    /// Reopens an attaching session's rooms, sends its welcome, and starts to read what it missed.
    pub(crate) fn welcome(&mut self, node: &mut Node, now: Now, id: SessionId) {
        let position = self.sessions.recent.entries.end();
        let durable = node.broadcast.durable().clone();
        let shown = self.withheld.shown(&durable);
        let Some(session) = self.sessions.all.get_mut(&id) else { return };
        let Phase::Attaching(attaching) = &mut session.phase else { return };
        attaching.stage = Stage::Reading(position, shown);

        let Attaching { attach, name: nick_intent, need, .. } = (**attaching).clone();
        let account = session.account;
        let token = session.token(node, node.broadcast.not_everywhere());

        let (rooms, closed) = self.reopen_rooms(node, now, id, &attach.rooms);
        for room in &rooms {
            let open_room =
                OpenRoom { name: room.name.clone(), since: room.since, newest: Key::MIN };
            self.enter_room(id, room.id, open_room);
        }

        let nick = self.nick_of(account);
        let stale = stale_logs(node, &durable, &need);
        let lacked = need.iter().filter(|(log, upto)| durable.upto(*log) < *upto).collect();
        let clock_ms = node.clock.client_time_ms(now);
        self.start_stream(clock_ms, id);

        for closed_room in &closed {
            self.explain_closed_room(node, clock_ms, id, account, attach.minor, closed_room);
        }

        let welcome = Welcome {
            minor: CLIENT_MINOR,
            cluster: node.config.me.cluster,
            server: node.config.me.slot.clone(),
            origin: node.config.me.origin,
            servers: node.members().serving().cloned().collect(),
            account,
            nick: nick.clone(),
            clock_ms,
            token,
            closed,
            rooms,
            stale,
        };

        if let Some(session) = self.sessions.all.get_mut(&id) {
            session.nick = nick;
            session.causal.lacked = lacked;
            session.causal.welcomed_ms = clock_ms;
            // The token's vector is sent with the first entries.
            session.causal.token_vector = Arc::default();
        }

        self.deliver_welcome(node, id, welcome, nick_intent);
        GatewayContext::new(self, node, now).welcomed(id);
        self.read_missed(node, now, id, account, &attach, position);
    }

    /// Sends the details about a closed room that the welcome has no fields for. `minor` is the client's version.
    fn explain_closed_room(
        &mut self,
        node: &mut Node,
        now_ms: u64,
        id: SessionId,
        account: AccountId,
        minor: u16,
        closed: &RoomClosed,
    ) {
        // If the reason is the server's own refusal and not a moderator's words, the client can translate it.
        if let ClosedWhy::Kicked { reason, .. } = &closed.why
            && let Err(denied) = self.check_access(now_ms, account, closed.room, Permission::Watch)
        {
            let (_, text) = denied.to_refusal(&closed.name, Permission::Watch);
            if text == reason.as_str()
                && let Some(code) = self.text_code(id, &text)
            {
                self.deliver_answer(node, vec![id], code);
            }
        }

        // The client also learns if the user can't join the room again.
        if minor >= REMOVALS_SINCE
            && let Err(denied) = self.check_access(now_ms, account, closed.room, Permission::Join)
        {
            self.send_update(node, vec![id], &removed_because(closed.room, &denied));
        }
    }

    /// Delivers the welcome, together with the updates that must precede or follow it.
    fn deliver_welcome(
        &mut self,
        node: &mut Node,
        id: SessionId,
        welcome: Welcome,
        nick_intent: NickIntent,
    ) {
        let account = welcome.account;
        let cut_off =
            if self.sessions.knows_majority(id) { self.announced.cut_off_status() } else { None };

        // A client sends its messages as soon as it is welcomed, unless it knows that it should look elsewhere first.
        if let Some(status) = &cut_off
            && !self.sessions.is_gateway(id)
            && !self.sessions.is_api(id)
        {
            self.send_update(node, vec![id], status);
        }

        self.deliver_answer(node, vec![id], Item::Welcome(welcome));
        if nick_intent == NickIntent::Outdated {
            // Without being told its new name, the client would send the old one to the next server too.
            let named = self.named(SESSION, account);
            self.deliver_answer(node, vec![id], named);
        }
        self.send_listeners_and_sites(node, id);

        restrictions::hand_over_to_author(self, node, id);
        if let Some(status) = &cut_off {
            restrictions::hand_over_before_moving(self, node, &[id]);
            self.send_update(node, vec![id], status);
        }
    }

    /// Tells a client the servers' TCP addresses and their sites, if it can decode updates.
    fn send_listeners_and_sites(&mut self, node: &mut Node, id: SessionId) {
        if self.sessions.all.get(&id).is_some_and(Session::supports_updates)
            && let Some(listeners) = self.listeners.client_update(node.members())
        {
            self.send_update(node, vec![id], &listeners);
        }

        if self.sessions.all.get(&id).is_some_and(Session::supports_updates)
            && let Some(sites) = sites_update(node)
        {
            self.send_update(node, vec![id], &sites);
        }
    }

    /// Splits the rooms that a client claims to have open into those reopened here and those
    /// closed, with reasons.
    fn reopen_rooms(
        &mut self,
        node: &Node,
        now: Now,
        id: SessionId,
        opened: &[Opened],
    ) -> (Vec<OpenedRoom>, Vec<RoomClosed>) {
        let account = self.sessions.account(id);
        let latest_timestamp = node.clock.last();
        let now_ms = node.clock.client_time_ms(now);

        let mut rooms: Vec<OpenedRoom> = Vec::new();
        let mut closed = Vec::new();
        for Opened { room: name, since } in opened {
            if let Some(room) = self.state.deleted_since(name, *since)
                && !self.state.hides_room(account, room)
            {
                self.record_alias(id, room, name);
                let reason = ClosedWhy::Kicked { by: String::new(), reason: DELETED_REASON.into() };
                closed.push(RoomClosed { room, name: name.clone(), why: reason });
                continue;
            }

            let Ok(room) = self.resolve_open_room(node, id, name, *since, opened) else { continue };
            // The client may list one room under several spellings.
            if rooms.iter().any(|reopened| reopened.id == room) {
                continue;
            }

            let reason = match self.state.membership(room, account) {
                // The user left, and their server died before telling this client. A timestamp that this server's
                // clock has not reached is ignored, because it says nothing about when they left.
                Some((key, Membership::Left))
                    if *since < key.hlc && key.hlc <= latest_timestamp =>
                {
                    Some(ClosedWhy::Left)
                }
                // A removed user must rejoin first, whatever time the client claims.
                _ => self.reopen_denial(now_ms, account, room, name),
            };

            if let Some(reason) = reason {
                // A room that is hidden from an external member resolves to none, but their client closes rooms by ID.
                let room = if room == RoomId::new(0) { RoomId::public(name) } else { room };
                closed.push(RoomClosed { room, name: name.clone(), why: reason });
                continue;
            }
            rooms.push(self.opened_room(id, room, name, *since));
        }
        (rooms, closed)
    }

    /// Opens a room in a session, and makes its account present there.
    pub(crate) fn enter_room(&mut self, id: SessionId, room: RoomId, open_room: OpenRoom) {
        let Some(account) = self.sessions.all.get(&id).map(|session| session.account) else {
            return;
        };
        if self.sessions.open(id, room, open_room) && !self.sessions.is_api(id) {
            self.presence.enter(account, Some(room));
        }
    }

    /// Describes an open room to a session. The room is reported under the session's alias for it, or else its current
    /// name, or else `name`.
    pub(crate) fn opened_room(
        &self,
        id: SessionId,
        room: RoomId,
        name: &str,
        since: Hlc,
    ) -> OpenedRoom {
        let alias = self.sessions.all.get(&id).and_then(|session| session.alias_name(room));
        OpenedRoom {
            id: room,
            name: alias.or_else(|| self.state.name(room)).unwrap_or(name).to_string(),
            since,
            topic: self.state.topic(room).to_string(),
        }
    }
}
