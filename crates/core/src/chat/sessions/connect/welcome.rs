//! The welcome that completes an attach, and reopening the client's rooms.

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
use crate::types::id::{Origin, RoomId, SessionId};
use crate::types::time::{Hlc, Key, Now};
use crate::wire::session::{
    CLIENT_MINOR, ClosedWhy, Item, Opened, OpenedRoom, REMOVALS_SINCE, RoomClosed, Welcome,
};

impl Chat {
    pub(crate) fn welcome(&mut self, node: &mut Node, now: Now, id: SessionId) {
        let position = self.sessions.recent.entries.end();
        let durable = node.broadcast.durable().clone();
        let shown = self.withheld.shown(&durable);
        let Some(session) = self.sessions.all.get_mut(&id) else { return };
        let Phase::Attaching(attaching) = &mut session.phase else { return };
        attaching.stage = Stage::Reading(position, shown);

        let Attaching { attach, name, need, .. } = (**attaching).clone();
        let account = session.account;
        let token = session.token(node, node.broadcast.not_everywhere());
        let (rooms, closed) = self.reopen_rooms(node, now, id, &attach.rooms);
        for room in &rooms {
            let view = OpenRoom { name: room.name.clone(), since: room.since, newest: Key::MIN };
            self.enter_room(id, room.id, view);
        }
        let nick = self.nick_of(account);

        // If a log is forked, the local events under these IDs may belong to the other branch.
        let doubted = |log| u64::from(node.broadcast.is_forked(log));
        let lacks = |log, upto: u64| upto.saturating_sub(durable.upto(log)).max(doubted(log));
        let stale: Vec<(Origin, u64)> = need
            .iter()
            .map(|(log, upto)| (log.origin, lacks(log, upto)))
            .filter(|(_, missing)| *missing > 0)
            .collect();
        let lacked = need.iter().filter(|(log, upto)| durable.upto(*log) < *upto).collect();
        let clock_ms = node.clock.client_time_ms(now);
        self.start_stream(clock_ms, id);

        for RoomClosed { room, name, why: cause } in &closed {
            if let ClosedWhy::Kicked { reason, .. } = cause
                && let Err(denied) = self.check_access(clock_ms, account, *room, Permission::Watch)
                && let (_, text) = denied.to_refusal(name, Permission::Watch)
                && text == reason.as_str()
                && let Some(code) = self.text_code(id, &text)
            {
                self.deliver_answer(node, vec![id], code);
            }
            if attach.minor >= REMOVALS_SINCE
                && let Err(denied) = self.check_access(clock_ms, account, *room, Permission::Join)
            {
                self.send_update(node, vec![id], &removed_because(*room, &denied));
            }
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

        // A client sends its messages as soon as it is welcomed, unless it knows that it should look elsewhere first.
        let cut_off = self.announced.cut_off_status().filter(|_| self.sessions.knows_majority(id));
        if let Some(status) =
            cut_off.as_ref().filter(|_| !self.sessions.is_gateway(id) && !self.sessions.is_api(id))
        {
            self.send_update(node, vec![id], status);
        }

        self.deliver_answer(node, vec![id], Item::Welcome(welcome));
        if name == NickIntent::Outdated {
            // Otherwise the client would send the old name to the next server too.
            let named = self.named(SESSION, account);
            self.deliver_answer(node, vec![id], named);
        }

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

        restrictions::hand_over_to_author(self, node, id);
        if let Some(status) = &cut_off {
            restrictions::hand_over_before_moving(self, node, &[id]);
            self.send_update(node, vec![id], status);
        }
        GatewayContext::new(self, node, now).welcomed(id);
        self.read_missed(node, now, id, account, &attach, position);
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
        let last = node.clock.last();
        let now_ms = node.clock.client_time_ms(now);
        let mut rooms = Vec::new();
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

            let open = self.resolve_open_room(node, id, name, *since, opened);
            let Ok(room) = open else { continue };
            if rooms.iter().any(|open: &OpenedRoom| open.id == room) {
                continue; // another spelling of a room already listed
            }

            let reason = match self.state.membership(room, account) {
                // The user left, and their server died before telling them. A timestamp that the
                // clock has not reached says nothing about when.
                Some((key, Membership::Left)) if *since < key.hlc && key.hlc <= last => {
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
    pub(crate) fn enter_room(&mut self, id: SessionId, room: RoomId, view: OpenRoom) {
        let Some(account) = self.sessions.all.get(&id).map(|session| session.account) else {
            return;
        };
        if self.sessions.open(id, room, view) && !self.sessions.is_api(id) {
            self.presence.enter(account, Some(room));
        }
    }

    pub(crate) fn opened_room(
        &self,
        id: SessionId,
        room: RoomId,
        name: &str,
        since: Hlc,
    ) -> OpenedRoom {
        let reported = self.sessions.all.get(&id).and_then(|session| session.alias_name(room));
        OpenedRoom {
            id: room,
            name: reported.or_else(|| self.state.name(room)).unwrap_or(name).to_string(),
            since,
            topic: self.state.topic(room).to_string(),
        }
    }
}
