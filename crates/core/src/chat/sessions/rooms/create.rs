//! Room creation. Joining or posting to a room that does not exist creates it.

use crate::bugs::bug;
use crate::chat::features::capacity::{RECENT_MS, too_many_changes};
use crate::chat::features::room::conversation::check_not_of_conversation;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::request::rate_limit::NEW_ROOM;
use crate::chat::sessions::request::write::RegisterWrite;
use crate::chat::state::{Naming, Refusal};
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::event::{Body, EncodedBody, Identity, RoomCreate};
use crate::types::id::{AccountId, Mid, RoomId, SessionId};
use crate::types::strings::name::composed;
use crate::types::time::{Hlc, Now};
use crate::wire::session::ErrorReason;

/// The context that the token key signs to derive a new group's ID.
const GROUP_ID_CONTEXT: &str = "chatty 1 ids of rooms";

/// A deleted room doesn't count towards the limits on rooms, but it leaves a tombstone for ever.
/// Multiplied by this factor, those limits also bound the cluster's rooms including tombstones, and
/// the tombstones that one account leaves in a month.
const TOMBSTONES_FACTOR: usize = 10;

impl Chat {
    /// Whether no room with this ID exists or is being created.
    fn is_free(&self, room: RoomId) -> bool {
        self.state.name(room).is_none() && !self.sessions.uncommitted.creating.contains(&room)
    }

    /// Checks that the room exists or that this session can create it.
    pub(crate) fn check_can_create(
        &self,
        node: &Node,
        now: Now,
        id: SessionId,
        room: RoomId,
        name: &str,
        naming: Naming,
    ) -> Result<(), Refusal> {
        // A group conversation counts towards the limits of conversations instead.
        if !self.is_free(room) || room.is_conversation() {
            return Ok(());
        }

        self.state.check_unreserved(self.sessions.account(id), name, naming)?;
        check_not_of_conversation(&node.config.token_key, name)?;
        self.check_name(node, now, name)?;

        self.check_cluster_room_limit(node, name)?;
        self.check_own_room_limit(node, now, self.sessions.account(id), name)
    }

    fn check_cluster_room_limit(&self, node: &Node, name: &str) -> Result<(), Refusal> {
        let limits = &node.config.limits;
        let existing = self.state.existing_count() + self.sessions.uncommitted.creating.len();
        if existing >= limits.rooms
            || self.state.count() >= limits.rooms.saturating_mul(TOMBSTONES_FACTOR)
        {
            let max = limits.rooms;
            let reason = text!(
                "limit-rooms",
                "can't create {name}: the cluster has reached the limit of {max} rooms; the server operator can raise the limit",
                name,
                max
            );
            return Err((ErrorReason::Full, reason));
        }
        Ok(())
    }

    /// Checks the limits on an account's existing rooms, and on its recently deleted ones.
    fn check_own_room_limit(
        &self,
        node: &Node,
        now: Now,
        account: AccountId,
        name: &str,
    ) -> Result<(), Refusal> {
        let limits = &node.config.limits;
        let now_ms = node.clock.client_time_ms(now);

        let mut founded = 0;
        let mut deleted = 0;
        for room in self.state.created_by(account) {
            // This is 0 for a room that has not been deleted.
            let deleted_ms = self.state.written_ms(registers::room_deletion(room));
            if deleted_ms == 0 || bug!(DeletedRoomsCount) {
                founded += 1;
            } else if now_ms.saturating_sub(deleted_ms) < RECENT_MS {
                deleted += 1;
            }
        }

        let deleted_max = limits.rooms_founded.saturating_mul(TOMBSTONES_FACTOR);
        if deleted >= deleted_max.max(1) {
            return Err(too_many_changes(deleted_max));
        }

        if founded >= limits.rooms_founded {
            let reason = text!(
                "limit-own-rooms",
                "can't create {name}: you have reached the limit of {max} rooms; ask someone else to create it",
                name,
                max = founded
            );
            return Err((ErrorReason::Full, reason));
        }
        Ok(())
    }

    /// Writes the room's first event unless it exists. The event carries the requester's change ID,
    /// unless another event identifies the request.
    pub(crate) fn create_room(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        room: RoomId,
        name: &str,
        mid: Option<Mid>,
    ) -> Result<(), Refusal> {
        if !self.is_free(room) {
            return Ok(());
        }

        let body = creation(room, name);
        let write = RegisterWrite { register: RegisterKey::Room(room), room, mid };
        self.write(node, now, id, write, &body)?;
        self.sessions.charge_extra(now, id, NEW_ROOM);
        self.sessions.uncommitted.creating.insert(room);
        Ok(())
    }
}

/// The event that creates a room. It keeps the name as typed if the ID derives from that spelling,
/// and otherwise stores the name's composed form.
fn creation(room: RoomId, name: &str) -> Body {
    let id_derives_from_name = RoomId::public(name) == room;
    let name = if id_derives_from_name { name.to_string() } else { composed(name) };
    Body::RoomCreate(RoomCreate { name })
}

impl RequestContext<'_> {
    /// Whether no room with this ID exists or is being created.
    pub(crate) fn is_free(&self, room: RoomId) -> bool {
        self.chat.is_free(room)
    }

    /// Creates a room with the requester as its founder.
    pub(crate) fn create_room(&mut self, room: RoomId, name: &str) -> Result<(), Refusal> {
        self.chat.check_can_create(self.node, self.now, self.id, room, name, Naming::Explicit)?;
        self.chat.create_room(self.node, self.now, self.id, room, name, self.mid)
    }

    /// Creates a room with someone else as its founder.
    pub(crate) fn create_room_for(
        &mut self,
        founder: AccountId,
        room: RoomId,
        name: &str,
    ) -> Result<(), Refusal> {
        self.chat.check_can_create(self.node, self.now, self.id, room, name, Naming::Explicit)?;
        Chat::check_writable(self.node, self.request)?;

        let mid = Mid::at(self.now.wall_ms, self.node.rng.bits128());
        let identity = Identity { room, account: founder, mid };
        let register = RegisterKey::Room(room);
        let body = EncodedBody::from(&creation(room, name));
        let key = self
            .chat
            .append_write(self.node, self.now, Hlc::default(), register, identity, body)
            .map_err(|error| (ErrorReason::Invalid, error))?;

        self.chat.sessions.await_own(self.id, key);
        self.chat.sessions.charge_extra(self.now, self.id, NEW_ROOM);
        self.chat.sessions.uncommitted.creating.insert(room);
        Ok(())
    }

    /// Counts a group conversation that the requester starts.
    pub(crate) fn charge_conversation(&mut self, room: RoomId) -> Result<(), Refusal> {
        if self.is_free(room) {
            self.chat.check_conversation_limit(self.node, self.id, room)?;
            let account = self.account();
            self.chat.sessions.rates.conversations_started.entry(account).or_default().insert(room);
        }
        Ok(())
    }

    /// For a retry: whether the original request created the room, whatever its current name.
    pub(crate) fn has_created(&self, name: &str) -> bool {
        self.applied_change().is_some_and(|event| self.state().was_created_by(name, event))
    }

    /// A group ID that nobody else can derive. A retry yields the same one on any server.
    pub(crate) fn new_group_id(&self) -> RoomId {
        let seed = [self.account().to_bytes(), self.mid.unwrap_or_default().to_bytes()].concat();
        RoomId::group(self.token_key().sign(GROUP_ID_CONTEXT, &seed))
    }
}
