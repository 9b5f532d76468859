//! Rooms as sessions name them: which one a name means.
//!
//! A program names a room that it knows by its id ([`id_and_name`]), and means that room whatever its name is by now.
//! Programs of the first release have only names, and so do people who come into a room. What they mean depends on when
//! they said it.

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

/// The id of no room: nothing is there.
const NOWHERE: RoomId = RoomId::new(0);

impl Chat {
    /// The room that a request means by its id or by its name, whether it exists or not; and its name there. An id that
    /// is no room's means one where nothing is.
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

    /// The same for somebody who comes in or writes, and may make the room by that. If he may not know of a room, he is
    /// told the same as if there were none.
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

    /// What is said of a room that is not here. It may be one that was made on the other side of a cut.
    fn nowhere(&self, node: &Node, now: Now, name: &str) -> Refusal {
        if self.is_complete(node, now) {
            return access::nowhere();
        }
        access::not_here(name, &node.unreachable())
    }

    /// Whether that is the id of a room, and not of somebody's direct messages, say. A room that is not there is one of
    /// which this server has not heard yet, if its name would make it.
    fn is_room(&self, node: &Node, (room, name): (RoomId, &str)) -> bool {
        self.rooms.name(room).is_some()
            || self.found_by(node, name).is_ok_and(|found| found == room)
    }

    /// The room that a session means by a name, whether it exists or not.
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
        // Servers of the first release know one spelling, and must make the same room of it.
        let all_know = node.may_use_changes().is_ok();
        Ok(if all_know { self.rooms.next_of(name) } else { RoomId::public(name) })
    }

    /// The room that a session meant when it wrote that message.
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

    /// The same, where the name finds that room by now; `None`: the one that was meant is deleted. A message that
    /// comes again is found where it was taken.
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
        // Clocks differ, so it may have been the room before or after. The one that he has open decides. For a program
        // that does not follow the names of its rooms, this also holds later.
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

    /// Whether that message was taken, as far as is in memory.
    fn was_taken(&self, message: Identity) -> bool {
        matches!(self.sessions.newest.mids.recall(&message), Recall::Known(_))
    }

    /// How the disk is asked for a message. What was written to a name that several rooms had may be in any of them.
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

    /// The room that a client has had open under a name since that moment; `all` are those that it has.
    pub(super) fn open_as(
        &mut self,
        node: &Node,
        id: SessionId,
        (name, since): (&str, Hlc),
        all: &[Opened],
    ) -> Result<RoomId, Refusal> {
        // A client that has that room under another name has heard that another room has this name now.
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
            // Or the room was renamed to a name that another one had then.
            if self.rooms.is_member(room, account) || !self.rooms.is_member(found, account) {
                self.expect(id, room, name);
                return Ok(room);
            }
        }
        self.room_of(node, id, name)
    }

    /// Whether a room can be given that name: it reads in one direction, and no room was deleted just now that
    /// had it.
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

    /// Answers with one room: with no more than its name, if the asker may not read there.
    pub(crate) fn tell_room(&mut self, room: RoomId) {
        let may_read = self.may(room, Deed::Read).is_ok();
        let seen = if may_read { Glimpse::All } else { Glimpse::Name };
        let info = self.room_info(room, seen, 0);
        let (request, rooms) = (self.request, info.into_iter().collect());
        self.answer(Item::Rooms(RoomList { request, rooms, more: false }));
    }
}
