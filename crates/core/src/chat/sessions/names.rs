//! Resolves the room references in sessions' requests.
//!
//! A client refers to a room that it knows by ID ([`id_and_name`]), whatever its current name.
//! First-release clients have only names, as do users who join a room. What a name refers to
//! depends on when it was used.

use super::recent::Recall;
use super::turn::Turn;
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::{self, Deed, Denied, Glimpse};
use crate::chat::features::Refusal;
use crate::chat::rooms::{Meant, Naming};
use crate::node::Node;
use crate::store::Query;
use crate::types::event::Identity;
use crate::types::id::{Mid, RoomId, SessionId};
use crate::types::name::{check_direction, fold};
use crate::types::time::{Hlc, Now};
use crate::wire::session::{Item, Opened, RoomList, Target, Why, check_room, id_and_name};

/// An ID that no room has.
const NOWHERE: RoomId = RoomId::new(0);

impl Chat {
    /// Resolves a request's room ID or name to an ID and the name given, whether or not the room
    /// exists. An ID that is not a room's resolves to `NO_ROOM`.
    pub(super) fn room_meant<'a>(
        &mut self,
        node: &Node,
        id: SessionId,
        said: &'a str,
    ) -> Result<(RoomId, &'a str), Refusal> {
        let (by_id, name) = id_and_name(said);
        let room = match by_id {
            Some(room) if self.is_room(node, (room, name)) => room,
            Some(_) => NOWHERE,
            None => {
                let room = self.room_of(node, id, name)?;
                access::check_unambiguous(&self.rooms, self.sessions.account(id), name, room)?;
                room
            }
        };
        Ok((room, name))
    }

    /// Resolves a room for a join or message, which may create it. A room that the user must not
    /// know of is reported as nonexistent.
    pub(super) fn room_to_enter<'a>(
        &mut self,
        node: &Node,
        now: Now,
        id: SessionId,
        said: &'a str,
    ) -> Result<(RoomId, &'a str), Refusal> {
        let (room, name) = self.room_meant(node, id, said)?;
        if id_and_name(said).0.is_some() {
            let whose = (self.sessions.account(id), room);
            let found = self.judge(node.clock.told_ms(now), whose, Deed::Find);
            if room == NOWHERE || found == Err(Denied::Unknown) {
                return Err(self.nowhere(node, now, name));
            }
        }
        Ok((room, name))
    }

    /// The refusal for an unknown room, which may have been created on the other side of a
    /// partition.
    fn nowhere(&self, node: &Node, now: Now, name: &str) -> Refusal {
        if self.is_complete(node, now) {
            return access::nowhere();
        }
        access::not_here(name, &node.unreachable())
    }

    /// Whether an ID belongs to a room and not, for example, to a direct conversation. An unknown
    /// ID counts as a room not replicated here yet if the name would yield it.
    fn is_room(&self, node: &Node, (room, name): (RoomId, &str)) -> bool {
        self.rooms.name(room).is_some()
            || self.found_by(node, name).is_ok_and(|found| found == room)
    }

    /// Resolves a name for a session, whether or not the room exists.
    pub(super) fn room_of(
        &mut self,
        node: &Node,
        id: SessionId,
        name: &str,
    ) -> Result<RoomId, Refusal> {
        let room = self.found_by(node, name)?;
        self.expect(id, room, name);
        Ok(room)
    }

    fn found_by(&self, node: &Node, name: &str) -> Result<RoomId, Refusal> {
        if let Some(room) = self.rooms.find(name) {
            return Ok(room);
        }
        check_room(name).map_err(|why| (Why::Invalid, why))?;
        // First-release servers know only one spelling, and must derive the same room from it.
        let all_know = node.may_use_changes().is_ok();
        Ok(if all_know { self.rooms.next_of(name) } else { RoomId::public(name) })
    }

    /// The room that a session meant at the time it wrote this message.
    pub(super) fn room_written_to(
        &mut self,
        node: &Node,
        now: Now,
        id: SessionId,
        (mid, said): (Mid, &str),
    ) -> Result<RoomId, Refusal> {
        let (by_id, name) = id_and_name(said);
        if let Some(room) = by_id {
            let found = self.room_to_enter(node, now, id, said);
            return found.map(|(room, _)| room).or_else(|unknown| {
                let account = self.sessions.account(id);
                if self.was_taken(Identity { room, account, mid }) {
                    return Ok(room); // and stands
                }
                let was_in = self.rooms.membership(room, account).is_some();
                if was_in && self.rooms.is_deleted(room) {
                    let why = "the room this was meant for has been deleted";
                    return Err((Why::Expired, why.into()));
                }
                Err(unknown)
            });
        }
        let found = self.found_by(node, name)?;
        let Some(room) = self.written_to(node, id, mid, (found, name)) else {
            let why = "the room this was meant for has been deleted; this is a new room with the same name";
            return Err((Why::Expired, why.into()));
        };
        self.expect(id, room, name);
        Ok(room)
    }

    /// Picks the intended room when the name now resolves to `found`, or `None` if that room is
    /// deleted. A retried message resolves to the room that accepted it.
    fn written_to(
        &self,
        node: &Node,
        id: SessionId,
        mid: Mid,
        (found, name): (RoomId, &str),
    ) -> Option<RoomId> {
        if !self.rooms.shares_a_name(found) || bug!(NameTakesLines) {
            return Some(found);
        }
        let Some(session) = self.sessions.all.get(&id) else { return Some(found) };
        let rooms = self.rooms.named(name);
        let is_known = |(room, _): &&(RoomId, u64)| {
            self.was_taken(Identity { room: *room, account: session.account, mid })
        };
        if let Some((room, _)) = rooms.iter().find(is_known) {
            return Some(*room);
        }
        let (ms, skew) = (mid.unix_ms(), node.config.timing.max_skew_ms);
        let meant = self.rooms.meant(name, ms);
        if meant == Meant::Deleted && !bug!(DeadNameReturns) {
            return None;
        }
        // With clock skew it could be the name's previous or next room, so prefer the one that the
        // session has open. For a client that does not follow renames, this also applies later.
        let [early, late] = [ms.saturating_sub(skew), ms.saturating_add(skew)];
        let near = [early, late].map(|ms| self.rooms.meant(name, ms));
        let may_be = |(room, since_ms): &&(RoomId, u64)| {
            let is_near = near.contains(&Meant::Room(*room));
            session.rooms.contains_key(room) && (is_near || (!session.follows && *since_ms <= late))
        };
        let mut open = rooms.iter().filter(may_be);
        if let (Some((room, _)), None) = (open.next(), open.next()) {
            return Some(*room);
        }
        Some(if let Meant::Room(room) = meant { room } else { found })
    }

    /// Whether this message was accepted, according to the in-memory cache.
    fn was_taken(&self, message: Identity) -> bool {
        matches!(self.sessions.newest.mids.recall(&message), Recall::Known(_))
    }

    /// The disk query for a message. One sent to a name that several rooms have had may be in any
    /// of them.
    pub(super) fn look_up(&self, message: Identity, to: &Target) -> Query {
        let rooms = match to {
            Target::Room(said) if self.rooms.shares_a_name(message.room) => {
                let (by_id, name) = id_and_name(said);
                if by_id.is_some() { Vec::new() } else { self.rooms.named(name) }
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
    pub(super) fn open_as(
        &mut self,
        node: &Node,
        id: SessionId,
        (name, since): (&str, Hlc),
        all: &[Opened],
    ) -> Result<RoomId, Refusal> {
        // A client that has that room open under another name already knows that this name has
        // moved.
        let is_named_otherwise = |room: RoomId| {
            let is_it = |other: &Opened| self.rooms.find(&other.room) == Some(room);
            all.iter().any(|other| is_it(other) && fold(&other.room) != fold(name))
        };
        if let Ok(found) = self.found_by(node, name)
            && self.rooms.shares_a_name(found)
            && let Meant::Room(room) = self.rooms.meant(name, since.ms())
            && !is_named_otherwise(room)
        {
            let account = self.sessions.account(id);
            // Alternatively, the room was renamed to a name that another room had at that time.
            if self.rooms.is_member(room, account) || !self.rooms.is_member(found, account) {
                self.expect(id, room, name);
                return Ok(room);
            }
        }
        self.room_of(node, id, name)
    }

    /// Checks that a name has one text direction and did not belong to a room that was just
    /// deleted.
    pub(super) fn check_name(&self, node: &Node, now: Now, name: &str) -> Result<(), Refusal> {
        check_direction(name).map_err(|why| (Why::Invalid, why))?;
        let free_at = self.rooms.freed_ms(name).saturating_add(node.config.timing.max_skew_ms);
        let now = node.clock.told_ms(now);
        if free_at < now {
            return Ok(());
        }
        let seconds = (free_at - now) / 1000 + 1;
        let why = format!("{name} was just deleted; its name can be reused in {seconds} s");
        Err((Why::Forbidden, why))
    }
}

impl Turn<'_> {
    /// Whether the user may give a room that name: it is not reserved, and passes [`Chat::check_name`].
    pub(crate) fn check_name(&self, name: &str) -> Result<(), Refusal> {
        self.rooms().check_unreserved(self.account(), name, Naming::Explicit)?;
        self.chat.check_name(self.node, self.now, name)
    }

    /// Responds with one room, giving only its name if the requester cannot read it.
    pub(crate) fn tell_room(&mut self, room: RoomId) {
        let may_read = self.may(room, Deed::Read).is_ok();
        let seen = if may_read { Glimpse::All } else { Glimpse::Name };
        let info = self.room_info(room, seen, 0);
        let (request, rooms) = (self.request, info.into_iter().collect());
        self.answer(Item::Rooms(RoomList { request, rooms, more: false }));
    }
}
