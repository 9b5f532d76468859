//! Resolves the room references in sessions' requests.
//!
//! A client refers to a room that it knows by ID ([`id_and_name`]), whatever its current name.
//! First-release clients have only names, as do users who join a room. What a name refers to
//! depends on when it was used.

use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::{self, Denied, DirectoryVisibility, Permission};
use crate::chat::sessions::Session;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::messages::recent::MidLookup;
use crate::chat::state::{NameResolution, Naming, Refusal};
use crate::node::Node;
use crate::store::Query;
use crate::text;
use crate::types::event::Identity;
use crate::types::id::{Mid, RoomId, SessionId};
use crate::types::strings::name::{check_direction, fold};
use crate::types::time::{Hlc, Now};
use crate::wire::session::{
    ErrorReason, Item, Opened, RoomList, Target, id_and_name, validate_room,
};

/// An ID that no room has.
const NO_ROOM: RoomId = RoomId::new(0);

impl Chat {
    /// Resolves a request's room ID or name to an ID and the name given, whether or not the room
    /// exists. An ID that is not a room's resolves to `NO_ROOM`.
    pub(crate) fn resolve_room<'a>(
        &mut self,
        node: &Node,
        id: SessionId,
        room_ref: &'a str,
    ) -> Result<(RoomId, &'a str), Refusal> {
        let (by_id, name) = id_and_name(room_ref);
        let room = match by_id {
            Some(room) if self.is_room(node, id, room, name) => room,
            Some(_) => NO_ROOM,
            None => {
                let room = self.room_of(node, id, name)?;
                access::check_unambiguous(&self.state, self.sessions.account(id), name, room)?;
                room
            }
        };
        Ok((room, name))
    }

    /// Resolves a room for a join or message, which may create it. A room that the user must not
    /// know of is reported as nonexistent.
    pub(crate) fn room_to_enter<'a>(
        &mut self,
        node: &Node,
        now: Now,
        id: SessionId,
        room_ref: &'a str,
    ) -> Result<(RoomId, &'a str), Refusal> {
        let (room, name) = self.resolve_room(node, id, room_ref)?;
        if id_and_name(room_ref).0.is_some() {
            let account = self.sessions.account(id);
            let found =
                self.check_access(node.clock.client_time_ms(now), account, room, Permission::Find);
            if room == NO_ROOM || found == Err(Denied::Unknown) {
                return Err(self.unknown_room(node, now, name));
            }
        }
        Ok((room, name))
    }

    /// The refusal for an unknown room, which may have been created on the other side of a
    /// partition.
    fn unknown_room(&self, node: &Node, now: Now, name: &str) -> Refusal {
        if self.is_complete(node, now) {
            return access::no_such_room_id();
        }
        access::room_not_replicated(name, &node.unreachable())
    }

    /// Whether an ID belongs to a room and not, for example, to a direct conversation. An unknown
    /// ID counts as a room not replicated here yet if the name would yield it.
    fn is_room(&self, node: &Node, id: SessionId, room: RoomId, name: &str) -> bool {
        let is_visible = self.state.name(room).is_some()
            && !self.state.hides_room(self.sessions.account(id), room);
        is_visible || self.id_for_name(node, id, name).is_ok_and(|found| found == room)
    }

    /// Resolves a name for a session, whether or not the room exists.
    pub(crate) fn room_of(
        &mut self,
        node: &Node,
        id: SessionId,
        name: &str,
    ) -> Result<RoomId, Refusal> {
        let room = self.id_for_name(node, id, name)?;
        self.record_alias(id, room, name);
        Ok(room)
    }

    fn id_for_name(&self, node: &Node, id: SessionId, name: &str) -> Result<RoomId, Refusal> {
        let account = self.sessions.account(id);
        if let Some(room) = self.state.find(name)
            && !self.state.hides_room(account, room)
        {
            return Ok(room);
        }
        validate_room(name).map_err(|error| (ErrorReason::Invalid, error))?;

        // The ID that the name would get reveals how many rooms have had it, and an external member
        // must not learn that.
        if self.state.is_external(account) {
            return Ok(NO_ROOM);
        }

        // First-release servers know only one spelling, and must derive the same room from it.
        let all_upgraded = node.check_changes_supported().is_ok();
        Ok(if all_upgraded { self.state.next_id_for(name) } else { RoomId::public(name) })
    }

    /// The room that a session meant at the time it wrote this message.
    pub(crate) fn resolve_message_room(
        &mut self,
        node: &Node,
        now: Now,
        id: SessionId,
        mid: Mid,
        room_ref: &str,
    ) -> Result<RoomId, Refusal> {
        let (by_id, name) = id_and_name(room_ref);
        if let Some(room) = by_id {
            let unknown = match self.room_to_enter(node, now, id, room_ref) {
                Ok((found, _)) => return Ok(found),
                Err(unknown) => unknown,
            };

            let account = self.sessions.account(id);
            if self.was_accepted(Identity { room, account, mid }) {
                return Ok(room); // an accepted message stays accepted
            }

            let was_in = self.state.membership(room, account).is_some();
            if was_in && self.state.is_deleted(room) {
                let reason =
                    text!("target-room-deleted", "the room this was meant for has been deleted");
                return Err((ErrorReason::Expired, reason));
            }
            return Err(unknown);
        }

        let found = self.id_for_name(node, id, name)?;
        let Some(room) = self.resolve_by_send_time(node, id, mid, found, name) else {
            let reason = text!(
                "target-room-replaced",
                "the room this was meant for has been deleted; this is a new room with the same name"
            );
            return Err((ErrorReason::Expired, reason));
        };

        self.record_alias(id, room, name);
        Ok(room)
    }

    /// Picks the room that a message was meant for, given that its name now resolves to `found`.
    /// Returns `None` if the intended room is deleted. A retried message resolves to the room that
    /// accepted it.
    fn resolve_by_send_time(
        &self,
        node: &Node,
        id: SessionId,
        mid: Mid,
        found: RoomId,
        name: &str,
    ) -> Option<RoomId> {
        if !self.state.shares_a_name(found) || bug!(NameTakesLines) {
            return Some(found);
        }
        let Some(session) = self.sessions.all.get(&id) else { return Some(found) };

        let rooms = self.state.rooms_named(name);
        let is_known = |(room, _): &&(RoomId, u64)| {
            self.was_accepted(Identity { room: *room, account: session.account, mid })
        };
        if let Some((room, _)) = rooms.iter().find(is_known) {
            return Some(*room);
        }

        let sent_ms = name_lookup_ms(node, session, mid);
        let meant_at = |ms| self.state.resolve_historic_for(session.account, name, ms);
        let meant = meant_at(sent_ms);
        if meant == NameResolution::Deleted && !bug!(DeadNameReturns) {
            return None;
        }

        // With clock skew it could be the name's previous or next room, so prefer the one that the
        // session has open. For a client that does not follow renames, this also applies later.
        let skew = node.config.timing.max_skew_ms;
        let earliest_ms = sent_ms.saturating_sub(skew);
        let latest_ms = sent_ms.saturating_add(skew);
        let near = [earliest_ms, latest_ms].map(meant_at);
        let is_candidate = |(room, since_ms): &&(RoomId, u64)| {
            let is_near = near.contains(&NameResolution::Room(*room));
            let may_keep_old_name = !session.follows && *since_ms <= latest_ms;
            session.rooms.contains_key(room) && (is_near || may_keep_old_name)
        };
        let mut candidates = rooms.iter().filter(is_candidate);
        if let Some((only, _)) = candidates.next()
            && candidates.next().is_none()
        {
            return Some(*only);
        }

        match meant {
            NameResolution::Room(room) => Some(room),
            NameResolution::Deleted | NameResolution::Nothing => Some(found),
        }
    }

    /// Whether this message was accepted, according to the in-memory cache.
    fn was_accepted(&self, message: Identity) -> bool {
        matches!(self.sessions.recent.mids.lookup(&message), MidLookup::KnownMessage(_))
    }

    /// The disk query for a message. One sent to a name that several rooms have had may be in any
    /// of them.
    pub(crate) fn message_query(&self, message: Identity, to: &Target) -> Query {
        let rooms = match to {
            Target::Room(room_ref) if self.state.shares_a_name(message.room) => {
                let (by_id, name) = id_and_name(room_ref);
                if by_id.is_some() { Vec::new() } else { self.state.rooms_named(name) }
            }
            _ => Vec::new(),
        };
        if rooms.is_empty() {
            return Query::Message(message);
        }
        Query::Lines(rooms.into_iter().map(|(room, _)| Identity { room, ..message }).collect())
    }

    /// The room that a client has had open under a name since this time. `all` lists its open
    /// rooms.
    pub(crate) fn resolve_open_room(
        &mut self,
        node: &Node,
        id: SessionId,
        name: &str,
        since: Hlc,
        all: &[Opened],
    ) -> Result<RoomId, Refusal> {
        // A client that has that room open under another name already knows that this name has
        // moved.
        let is_named_otherwise = |room: RoomId| {
            let is_same_room = |other: &Opened| self.state.find(&other.room) == Some(room);
            all.iter().any(|other| is_same_room(other) && fold(&other.room) != fold(name))
        };
        let account = self.sessions.account(id);
        if let Ok(found) = self.id_for_name(node, id, name)
            && self.state.shares_a_name(found)
            && let NameResolution::Room(room) =
                self.state.resolve_historic_for(account, name, since.ms())
            && !is_named_otherwise(room)
        {
            // The client may instead have had `found` open, which was renamed to this name later.
            // Assume so if the user is a member of only that room.
            if self.state.is_member(room, account) || !self.state.is_member(found, account) {
                self.record_alias(id, room, name);
                return Ok(room);
            }
        }
        self.room_of(node, id, name)
    }

    /// Checks that a name has one text direction and did not belong to a room that was just
    /// deleted.
    pub(crate) fn check_name(&self, node: &Node, now: Now, name: &str) -> Result<(), Refusal> {
        check_direction(name).map_err(|error| (ErrorReason::Invalid, error))?;
        let free_at = self.state.freed_ms(name).saturating_add(node.config.timing.max_skew_ms);
        let now = node.clock.client_time_ms(now);
        if free_at < now {
            return Ok(());
        }

        let seconds = (free_at - now) / 1000 + 1;
        let reason = text!(
            "room-just-deleted",
            "{name} was just deleted; its name can be reused in {seconds} s",
            name,
            seconds
        );
        Err((ErrorReason::Forbidden, reason))
    }
}

/// The time as of which to resolve the room name in a message, in Unix milliseconds. It is usually
/// the time in the message's ID.
fn name_lookup_ms(node: &Node, session: &Session, mid: Mid) -> u64 {
    let sent_ms = mid.unix_ms();
    let skew = node.config.timing.max_skew_ms;

    // Changes of name are dated by event timestamps. After a fast clock has been corrected, those
    // stay ahead of real time for a while, so a message from this session uses the latest one.
    let is_from_this_session = sent_ms.saturating_add(skew) >= session.causal.welcomed_ms;
    if is_from_this_session && node.are_timestamps_ahead() {
        return node.clock.last().ms();
    }
    sent_ms
}

impl RequestContext<'_> {
    /// Whether the user may give a room that name: it is not reserved, and passes
    /// [`Chat::check_name`].
    pub(crate) fn check_name(&self, name: &str) -> Result<(), Refusal> {
        self.state().check_unreserved(self.account(), name, Naming::Explicit)?;
        self.chat.check_name(self.node, self.now, name)
    }

    /// Responds with one room, giving only its name if the requester cannot read it.
    pub(crate) fn answer_with_room(&mut self, room: RoomId) {
        let may_read = self.authorize(room, Permission::Read).is_ok()
            && !self.state().can_only_post(self.account());
        let seen = if may_read { DirectoryVisibility::All } else { DirectoryVisibility::Name };
        let info = self.room_info(room, seen, 0);
        let request = self.request;
        let rooms = info.into_iter().collect();
        self.answer(Item::Rooms(RoomList { request, rooms, more: false }));
    }
}
