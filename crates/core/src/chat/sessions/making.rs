//! Room creation. Joining or posting to a room that does not exist creates it.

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

/// The context that the token key signs to derive a new group's ID.
const ROOMS: &str = "chatty 1 ids of rooms";

impl Chat {
    /// Whether no room with this ID exists or is being created.
    fn is_free(&self, room: RoomId) -> bool {
        self.rooms.name(room).is_none() && !self.sessions.coming.creating.contains(&room)
    }

    /// Checks that the room exists or that this session can create it.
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
            // Deleted rooms count, because their tombstones are stored forever.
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

    /// Writes the room's first event unless it exists. The event carries the requester's change ID,
    /// unless another event identifies the request.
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
        // Keep the name as typed if the ID derives from it, and otherwise store its composed form.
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
    /// Whether no room with this ID exists or is being created.
    pub(crate) fn is_free(&self, room: RoomId) -> bool {
        self.chat.is_free(room)
    }

    /// Creates a room with the requester as its founder.
    pub(crate) fn found(&mut self, room: RoomId, name: &str) -> Result<(), Refusal> {
        self.chat.check_found(self.node, self.now, self.id, (room, name), Naming::Explicit)?;
        self.chat.create_room(self.node, self.now, self.id, (room, name), self.mid)
    }

    /// For a retry: whether the original request created the room, whatever its current name.
    pub(crate) fn has_made(&self, name: &str) -> bool {
        self.made().is_some_and(|event| self.rooms().was_made_by(name, event))
    }

    /// A group ID that nobody else can derive. A retry yields the same one on any server.
    pub(crate) fn new_group(&self) -> RoomId {
        let asked = [self.account().to_bytes(), self.mid.unwrap_or_default().to_bytes()].concat();
        RoomId::group(self.token_key().sign(ROOMS, &asked))
    }
}
