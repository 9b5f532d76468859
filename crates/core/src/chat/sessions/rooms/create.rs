//! Creates rooms, and enforces the limits on their number.
//!
//! A user creates a room explicitly with a request, or implicitly by joining or posting to a name
//! that no room has. Either way, [`Chat::check_can_create`] checks the name and the limits, and
//! [`Chat::create_room`] writes the room's first event. The methods of [`RequestContext`] serve the
//! handlers of the explicit requests.
//!
//! Two kinds of rooms have IDs that don't derive from a name. A *group* is a room that is created
//! as private. A *group conversation* is a direct conversation of more than two users.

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

/// A deleted room doesn't count towards the limits on rooms, but its registers stay for ever. So
/// each limit, multiplied by this factor, gives a further one:
///
/// - The cluster's limit bounds all its rooms, including the deleted ones.
/// - An account's limit bounds those of its rooms that were deleted in the last 30 days.
const DELETED_ROOMS_FACTOR: usize = 10;

impl Chat {
    /// Whether no room with this ID exists or is being created.
    fn is_free(&self, room: RoomId) -> bool {
        self.state.name(room).is_none() && !self.sessions.uncommitted.creating.contains(&room)
    }

    /// Checks that the room exists or that this session can create it. `naming` says whether the
    /// user asked for a new room, or only joins or posts to this name.
    pub(crate) fn check_can_create(
        &self,
        node: &Node,
        now: Now,
        id: SessionId,
        room: RoomId,
        name: &str,
        naming: Naming,
    ) -> Result<(), Refusal> {
        // An existing room needs no check. A group conversation counts towards the limits on
        // conversations instead.
        if !self.is_free(room) || room.is_conversation() {
            return Ok(());
        }

        // The name must not belong to a private room, a group conversation, or a room that was just
        // deleted.
        self.state.check_unreserved(self.sessions.account(id), name, naming)?;
        check_not_of_conversation(&node.config.token_key, name)?;
        self.check_name(node, now, name)?;

        self.check_cluster_room_limit(node, name)?;
        self.check_own_room_limit(node, now, self.sessions.account(id), name)
    }

    /// Checks the limits on the cluster's existing rooms, and on all rooms that it has ever had.
    fn check_cluster_room_limit(&self, node: &Node, name: &str) -> Result<(), Refusal> {
        let limits = &node.config.limits;
        let existing = self.state.existing_count() + self.sessions.uncommitted.creating.len();
        let including_deleted = self.state.count();
        if existing >= limits.rooms
            || including_deleted >= limits.rooms.saturating_mul(DELETED_ROOMS_FACTOR)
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

        let mut existing = 0;
        let mut recently_deleted = 0;
        for room in self.state.created_by(account) {
            // This is 0 for a room that has not been deleted.
            let deleted_ms = self.state.written_ms(registers::room_deletion(room));
            if deleted_ms == 0 || bug!(DeletedRoomsCount) {
                existing += 1;
            } else if now_ms.saturating_sub(deleted_ms) < RECENT_MS {
                recently_deleted += 1;
            }
        }

        let deleted_max = limits.rooms_founded.saturating_mul(DELETED_ROOMS_FACTOR);
        // With a limit of 0, an account that has deleted nothing gets the refusal below instead.
        if recently_deleted >= deleted_max.max(1) {
            return Err(too_many_changes(deleted_max));
        }

        if existing >= limits.rooms_founded {
            let reason = text!(
                "limit-own-rooms",
                "can't create {name}: you have reached the limit of {max} rooms; ask someone else to create it",
                name,
                max = existing
            );
            return Err((ErrorReason::Full, reason));
        }
        Ok(())
    }

    /// Writes a room's first event, unless the room exists. The caller must have passed
    /// [`Self::check_can_create`].
    ///
    /// `mid` is the client's change ID, by which a retry is recognized. It is `None` if another
    /// event of the request carries that ID.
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

        let body = creation_body(room, name);
        let write = RegisterWrite { register: RegisterKey::Room(room), room, mid };
        self.write(node, now, id, write, &body)?;
        self.sessions.charge_extra(now, id, NEW_ROOM);
        self.sessions.uncommitted.creating.insert(room);
        Ok(())
    }
}

/// The body of the event that creates a room. It keeps the name as typed if the ID derives from
/// that spelling, and otherwise stores the name in composed Unicode form.
fn creation_body(room: RoomId, name: &str) -> Body {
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

        // `Chat::write` would make the requester the event's author, and thereby the founder.
        let mid = Mid::at(self.now.wall_ms, self.node.rng.bits128());
        let identity = Identity { room, account: founder, mid };
        let register = RegisterKey::Room(room);
        let body = EncodedBody::from(&creation_body(room, name));
        let nothing_seen = Hlc::default();
        let key = self
            .chat
            .append_write(self.node, self.now, nothing_seen, register, identity, body)
            .map_err(|error| (ErrorReason::Invalid, error))?;

        self.chat.sessions.await_own(self.id, key);
        self.chat.sessions.charge_extra(self.now, self.id, NEW_ROOM);
        self.chat.sessions.uncommitted.creating.insert(room);
        Ok(())
    }

    /// Counts a new group conversation towards the requester's limit, or refuses it if a limit is
    /// reached. An existing conversation is not counted.
    pub(crate) fn charge_conversation(&mut self, room: RoomId) -> Result<(), Refusal> {
        if self.is_free(room) {
            self.chat.check_conversation_limit(self.node, self.id, room)?;
            let account = self.account();
            self.chat.sessions.rates.conversations_started.entry(account).or_default().insert(room);
        }
        Ok(())
    }

    /// Whether an earlier attempt of this request created a room with this name. The room may have
    /// been renamed since.
    pub(crate) fn has_created(&self, name: &str) -> bool {
        self.applied_change().is_some_and(|key| self.state().was_created_by(name, key))
    }

    /// The ID for the group that this request creates. It is signed with the cluster's secret key,
    /// so no client can derive it. A retry yields the same ID on any server.
    pub(crate) fn new_group_id(&self) -> RoomId {
        let seed = [self.account().to_bytes(), self.mid.unwrap_or_default().to_bytes()].concat();
        RoomId::group(self.token_key().sign(GROUP_ID_CONTEXT, &seed))
    }
}
