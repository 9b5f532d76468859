//! Making rooms. Whoever comes into one that is not there makes it, and so does whoever says something there first.

use super::rate::NEW_ROOM;
use super::send::MORE;
use super::turn::Turn;
use crate::chat::Chat;
use crate::chat::features::Refusal;
use crate::chat::rooms::Naming;
use crate::node::Node;
use crate::store::register::RegisterKey;
use crate::types::event::{Body, RoomCreate};
use crate::types::id::{Mid, RoomId, SessionId};
use crate::types::name::composed;
use crate::types::time::Now;
use crate::wire::session::Why;

/// What the token key signs to make the id of a new group.
const ROOMS: &str = "chatty 1 ids of rooms";

impl Chat {
    /// Whether there is no room of that id, nor one being made.
    fn is_free(&self, room: RoomId) -> bool {
        self.rooms.name(room).is_none() && !self.sessions.coming.creating.contains(&room)
    }

    /// Whether the room is there, or may be made by this session.
    pub(super) fn check_found(
        &self,
        node: &Node,
        now: Now,
        id: SessionId,
        (room, name): (RoomId, &str),
        naming: Naming,
    ) -> Result<(), Refusal> {
        if !self.is_free(room) {
            return Ok(());
        }
        self.rooms.check_unreserved(self.sessions.account(id), name, naming)?;
        self.check_name(node, now, name)?;
        let limits = &node.config.limits;
        if self.rooms.count() + self.sessions.coming.creating.len() >= limits.rooms {
            let most = limits.rooms;
            // Deleted ones count: that they are is kept for ever.
            let why = format!(
                "can't create {name}: the cluster has reached the limit of {most} rooms; {MORE}"
            );
            return Err((Why::Full, why));
        }
        let founded = self.sessions.all.get(&id).map_or(0, |s| self.rooms.founded(s.account));
        if founded >= limits.rooms_founded {
            let why = format!(
                "can't create {name}: you have reached the limit of {founded} rooms; ask someone else to create it"
            );
            return Err((Why::Full, why));
        }
        Ok(())
    }

    /// The room's first event, if nobody made it yet: under the asker's name for the change, unless he is known to have
    /// asked by another event.
    pub(super) fn create_room(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        (room, name): (RoomId, &str),
        mid: Option<Mid>,
    ) -> Result<(), Refusal> {
        if !self.is_free(room) {
            return Ok(());
        }
        // As it was written, or in the fewest characters where the id does not follow from that.
        let is_released = RoomId::public(name) == room;
        let name = if is_released { name.to_string() } else { composed(name) };
        let body = Body::RoomCreate(RoomCreate { name });
        self.write(node, now, id, (RegisterKey::Room(room), mid), room, &body)?;
        self.sessions.owe(now, id, NEW_ROOM);
        self.sessions.coming.creating.insert(room);
        Ok(())
    }
}

impl Turn<'_> {
    /// Whether there is no room of that id, nor one being made.
    pub(crate) fn is_free(&self, room: RoomId) -> bool {
        self.chat.is_free(room)
    }

    /// Makes a room, which is the asker's.
    pub(crate) fn found(&mut self, room: RoomId, name: &str) -> Result<(), Refusal> {
        self.chat.check_found(self.node, self.now, self.id, (room, name), Naming::Explicit)?;
        self.chat.create_room(self.node, self.now, self.id, (room, name), self.mid)
    }

    /// For a room that the asker asked for already: whether he made it, whatever it is called by now.
    pub(crate) fn has_made(&self, name: &str) -> bool {
        self.made().is_some_and(|event| self.rooms().was_made_by(name, event))
    }

    /// An id for a group that nobody else can make. It is the same if the asker asks again, at whatever server.
    pub(crate) fn new_group(&self) -> RoomId {
        let asked = [self.account().to_bytes(), self.mid.unwrap_or_default().to_bytes()].concat();
        RoomId::group(self.token_key().sign(ROOMS, &asked))
    }
}
