//! Opening and closing rooms: the initial history, and the resulting joins and leaves. Costs and
//! retries are in `features/room/open.rs`.

use chatty_protocol::features::{Close, Open};

use crate::chat::Chat;
use crate::chat::access::Permission;
use crate::chat::gate::Joinable;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::delivery::pages::newest_entries;
use crate::chat::sessions::gateway::GatewayContext;
use crate::chat::sessions::messages::recent::CachedEntry;
use crate::chat::sessions::request::disk_reads::{PendingOpen, ReadPurpose};
use crate::chat::sessions::request::refuse::refusal;
use crate::chat::sessions::request::write::RegisterWrite;
use crate::chat::sessions::{OpenRoom, Session};
use crate::chat::state::imported_direct::is_group_direct;
use crate::chat::state::rules::is_archived;
use crate::chat::state::{Naming, Refusal};
use crate::node::Node;
use crate::store::register::{Membership, RegisterKey};
use crate::store::{Query, is_retained};
use crate::text;
use crate::types::event::{Body, Join, Leave};
use crate::types::id::{Mid, RoomId, SessionId};
use crate::types::time::{Key, Now};
use crate::wire::session::{
    CloseMode, ErrorReason, Item, Line, Mode, PAGE_LINES_MAX, Plain, ROOMS_OPEN_MAX, RoomOpened,
    id_and_name,
};

impl RequestContext<'_> {
    /// Opens a room for the requester, who joins or watches it.
    pub(crate) fn open_room(&mut self, open: Open) -> Result<(), Refusal> {
        self.chat.open_room(self.node, self.now, self.id, open, self.mid)
    }

    /// Closes a room for the requester, and leaves it if requested.
    pub(crate) fn close_room(&mut self, close: &Close) -> Result<(), Refusal> {
        self.chat.close_room(self.node, self.now, self.id, close, self.mid)
    }

    /// Leaves a room on all of the requester's devices, and returns whether they were a member.
    pub(crate) fn leave(&mut self, room: RoomId, reason: &str) -> Result<bool, Refusal> {
        let left =
            self.chat.end_membership(self.node, self.now, self.id, room, self.mid, reason)?;
        if left {
            self.chat.leave_room(self.id, room, None);
        }
        Ok(left)
    }

    /// Closes a room in this session only, if it is open.
    pub(crate) fn close_in_session(&mut self, room_ref: &str) -> Result<(), Refusal> {
        let (room, _) = self.chat.resolve_room(self.node, self.id, room_ref)?;
        self.chat.leave_room(self.id, room, None);
        Ok(())
    }
}

impl Chat {
    fn open_room(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        open: Open,
        mid: Option<Mid>,
    ) -> Result<(), Refusal> {
        let (room, name) = self.room_to_enter(node, now, id, &open.room)?;
        let Some(session) = self.sessions.all.get(&id) else { return Ok(()) };
        self.check_open_room_limit(session, room)?;

        // A gateway is told of a room when its user becomes a member. The user is a member of such
        // a conversation already, so it has to be announced here.
        let needs_announcing = !session.rooms.contains_key(&room)
            && session.gateway.is_some()
            && is_group_direct(&self.state, room);

        let account = session.account;
        let now_ms = node.clock.client_time_ms(now);
        let joinable = match open.mode {
            Mode::Join => {
                let permit = self.permit_joining(now_ms, account, room);
                Some(permit.map_err(|denied| denied.to_refusal(name, Permission::Join))?)
            }
            Mode::Watch => {
                self.authorize(node, now, id, room, name, Permission::Watch)?;
                None
            }
        };

        if needs_announcing {
            GatewayContext::new(self, node, now).enter_room(id, room);
        }

        if let Some(permit) = joinable {
            if !self.state.is_member(room, account) {
                Self::check_writable(node, open.request)?;
                self.join(node, now, id, permit, name, mid)?;
            }

            // The membership must be on the disk before the room is shown as open.
            let own = node.own_log();
            let durable = node.broadcast.durable().upto(own);
            let session = self.sessions.all.get(&id);
            if session.is_some_and(|session| session.causal.barrier > durable) {
                let open = Open { mode: Mode::Watch, ..open };
                self.sessions.requeue_front(id, open.into());
                return Ok(());
            }
        }

        self.read_initial_history(node, now, id, open, room);
        Ok(())
    }

    /// Checks that a session can open one more room, unless this one is open already.
    fn check_open_room_limit(&self, session: &Session, room: RoomId) -> Result<(), Refusal> {
        let is_gateway = session.gateway.is_some();
        let is_exempt = |room: RoomId| {
            is_gateway && (is_group_direct(&self.state, room) || is_archived(&self.state, room))
        };

        let is_new = !session.rooms.contains_key(&room);
        let counted = session.rooms.keys().filter(|open| !is_exempt(**open)).count();
        if is_new && !is_exempt(room) && counted >= ROOMS_OPEN_MAX {
            let reason = text!(
                "limit-open-rooms",
                "you have {max} rooms open; close one first",
                max = ROOMS_OPEN_MAX
            );
            return Err((ErrorReason::Full, reason));
        }
        Ok(())
    }

    /// Reads the messages that the client asked for, if any. [`Self::finish_open`] comes next.
    fn read_initial_history(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        open: Open,
        room: RoomId,
    ) {
        let position = self.sessions.recent.entries.end();
        let limit = open.last.min(PAGE_LINES_MAX) as usize;
        let pending = PendingOpen { open, room, position };
        if limit == 0 {
            let has_more = false;
            self.finish_open(node, now, id, pending, Vec::new(), has_more);
            return;
        }

        let within = node.broadcast.durable().clone();
        let query = Query::Page { room, before: Key::MAX, limit, within };
        self.sessions.read(node, id, ReadPurpose::Open(pending), query);
    }

    /// Makes a session's user a member of a room, and creates the room first if needed.
    fn join(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        permit: Joinable,
        name: &str,
        mid: Option<Mid>,
    ) -> Result<(), Refusal> {
        let room = permit.room();
        let account = self.sessions.account(id);
        let nick = self.nick_of(account);
        let body = Body::Join(Join { nick });

        self.check_can_create(node, now, id, room, name, Naming::Implicit)?;
        // The join carries the change ID and marks completion, because the server may crash
        // between the two writes.
        self.create_room(node, now, id, room, name, None)?;
        if self.state.is_visitor(account) {
            GatewayContext::new(self, node, now).join_as_visitor(id, room)?;
        } else {
            let register = RegisterKey::Member(room, account);
            self.write(node, now, id, RegisterWrite { register, room, mid }, &body)?;
        }
        self.sessions.uncommitted.kicking.remove(&(room, account));
        Ok(())
    }

    /// Completes opening a room. Entries that arrived during the disk read are merged into the
    /// initial history, not sent after it, because a token issued meanwhile covers them.
    pub(crate) fn finish_open(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        pending: PendingOpen,
        rows: Vec<Line>,
        more: bool,
    ) {
        let PendingOpen { open, room, position } = pending;
        let limit = open.last.min(PAGE_LINES_MAX) as usize;
        let rows = self.withheld.filter_visible(node, rows);
        let recent = self.sessions.recent.entries.from(position);
        let in_room = recent.map(|recent| recent.filter(|cached| cached.entry.event.room == room));
        let entries = in_room.and_then(|recent| with_recent(rows, more, recent, limit));
        let Some(mut entries) = entries.filter(|_| !self.state.is_deleted(room)) else {
            // The cache overflowed during the read, or the room was deleted: start again.
            let open = Open { mode: Mode::Watch, ..open };
            self.sessions.requeue_front(id, open.into());
            return;
        };

        let cutoff = self.state.cutoff_ms(room);
        entries.retain(|entry| !entry.event.is_update() && is_retained(&entry.event, cutoff));

        // The user may have been removed during the read.
        let (_, name) = id_and_name(&open.room);
        let now_ms = node.clock.client_time_ms(now);
        let permit = match self.permit_watching(now_ms, self.sessions.account(id), room) {
            Ok(permit) => permit,
            Err(denied) => {
                let (code, reason) = denied.to_refusal(name, Permission::Watch);
                return self.refuse(node, id, refusal(open.request, code, reason));
            }
        };
        self.open_under(node, id, room, name);

        let since = node.clock.last();
        let opened = self.opened_room(id, room, name, since);
        let newest = entries.last().map_or(Key::MIN, Line::key);
        let already_open = self.sessions.all.get(&id).and_then(|session| session.rooms.get(&room));
        let newest = newest.max(already_open.map_or(Key::MIN, |view| view.newest));

        let (entries, _) = newest_entries(entries);
        let complete = self.is_complete(node, now);
        let unreachable = node.unreachable();
        let name = opened.name.clone();
        let shown = entries.clone();

        let item = RoomOpened {
            request: open.request,
            room: opened,
            lines: entries,
            complete,
            unreachable,
        };
        self.deliver_answer(node, vec![id], Item::RoomOpened(item));
        self.enter_room(id, permit.room(), OpenRoom { name, since, newest });
        self.cover_with_token(node, id, &shown);
    }

    /// Ends the membership of a session's user, and returns whether they had one.
    fn end_membership(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        room: RoomId,
        mid: Option<Mid>,
        reason: &str,
    ) -> Result<bool, Refusal> {
        let account = self.sessions.account(id);
        // A user who is being kicked cannot turn that into a voluntary leave.
        let is_kicked = self.sessions.uncommitted.kicking.contains_key(&(room, account));
        if is_kicked || !self.state.is_member(room, account) {
            return Ok(false);
        }
        if room.is_conversation() {
            // Its members never change, so leaving only closes it until its next message.
            GatewayContext::new(self, node, now).announce_closed(room, account);
            return Ok(true);
        }

        super::resign::before_leave(self, node, now, id, room)?;
        if self.state.is_visitor(account) {
            GatewayContext::new(self, node, now).leave_as_visitor(id, room, reason)?;
        } else {
            let body = Leave { nick: self.nick_of(account) }.with_reason(reason);
            let write = RegisterWrite { register: RegisterKey::Member(room, account), room, mid };
            self.write(node, now, id, write, body)?;
        }
        Ok(true)
    }

    fn close_room(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        close: &Close,
        mid: Option<Mid>,
    ) -> Result<(), Refusal> {
        let (room, name) = self.resolve_room(node, id, &close.room)?;
        let account = self.sessions.account(id);
        let session = self.sessions.all.get(&id);
        let is_open = session.is_some_and(|session| session.rooms.contains_key(&room));

        // Having left already is no error, because this may be a retry after a failover.
        let had_left = matches!(self.state.membership(room, account), Some((_, Membership::Left)));
        let leaves_now =
            close.mode == CloseMode::Leave && self.end_membership(node, now, id, room, mid, "")?;
        if !leaves_now && !is_open && !had_left {
            return Err((ErrorReason::NotIn, text!("not-in-room", "you are not in {name}", name)));
        }

        self.leave_room(id, room, None);
        self.answer(node, id, Item::Done(Plain { request: close.request }));
        Ok(())
    }
}

/// Merges a recent disk read with the entries delivered since, giving the last `limit` messages
/// that a read would find now.
///
/// `more` says that the room has messages before those read. A new message that is older than all
/// those read then belongs to the previous page. Returns `None` if a message has moved to that
/// page, because the one that takes its place was not read.
fn with_recent<'a>(
    mut entries: Vec<Line>,
    more: bool,
    since: impl Iterator<Item = &'a CachedEntry>,
    limit: usize,
) -> Option<Vec<Line>> {
    let oldest = entries.first().filter(|_| more).map(Line::key);
    let read_count = entries.len();
    for cached in since.filter(|cached| cached.entry.identity().is_some()) {
        if let Some(from) = cached.from {
            entries.retain(|entry| entry.key() != from);
        }

        let key = cached.entry.key();
        if oldest.is_none_or(|oldest| oldest < key)
            && let Err(position) = entries.binary_search_by_key(&key, Line::key)
        {
            entries.insert(position, cached.entry.clone());
        }
    }

    if entries.len() < read_count {
        return None;
    }

    let excess = entries.len().saturating_sub(limit);
    entries.drain(..excess);
    Some(entries)
}
