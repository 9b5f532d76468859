//! Lets the operator's import create the users and rooms of another chat. The rules are in
//! [`crate::chat::import::rooms`].
//!
//! The caller imports the users first, then the rooms, and then the messages (see `import_log.rs`).
//! Among the rooms, public ones come first, then private ones and then direct conversations, so
//! that public rooms get the first pick of names. The writes are complete once this server's own
//! log is replicated.
//!
//! `source` is always the name of the other chat. The IDs of imported users and rooms are derived
//! from it, so a repeated import finds what an earlier one wrote. The `preview_` methods are for a
//! dry run, which writes nothing.

use super::Replica;
use crate::chat::import::rooms::{
    ImportError, ImportPreview, ImportedRoom, ImportedUser, Importer, RoomOutcome,
};
use crate::chat::registers::IDENTITY_CONTACT;
use crate::chat::room_import;
use crate::types::id::RoomId;
use crate::types::time::Now;

impl Replica {
    /// Whether a room exists or was deleted.
    pub fn has_had_room(&self, room: RoomId) -> bool {
        self.chat.state.name(room).is_some() || self.chat.state.is_deleted(room)
    }

    /// Records a user of the chat `source` as an imported identity, which the owner can later
    /// assign to an account. Returns `true` if the identity is new. Its ID is
    /// `AccountId::imported(source, &user.id)`.
    ///
    /// # Errors
    /// [`ImportError::Busy`] if the call must be repeated shortly, or [`ImportError::Refused`] if
    /// the import can't continue.
    pub fn import_user(
        &mut self,
        now: Now,
        source: &str,
        user: &ImportedUser,
    ) -> Result<bool, ImportError> {
        let now = self.node.tick(now);
        room_import::import_user(&mut self.chat, &mut self.node, now, source, user)
    }

    /// Whether all servers are new enough for [`Self::import_user`] to store a profile.
    pub fn can_import_profiles(&self) -> bool {
        self.node.check_feature(IDENTITY_CONTACT).is_ok()
    }

    /// Creates a room of the chat `source`. If an earlier import has created the room, this only
    /// adds the members who are new since then. The room's ID is
    /// `RoomId::imported(source, &room.id)`.
    ///
    /// # Errors
    /// As for [`Self::import_user`].
    pub fn import_room(
        &mut self,
        now: Now,
        source: &str,
        room: &ImportedRoom,
    ) -> Result<RoomOutcome, ImportError> {
        let now = self.node.tick(now);
        room_import::import_room(&mut self.chat, &mut self.node, now, source, room)
    }

    /// Returns what [`Self::import_user`] would return. `preview` accumulates what the dry run
    /// would have written so far, so pass the same value to all of its calls.
    ///
    /// # Errors
    /// The import would be refused.
    pub fn preview_import_user(
        &self,
        now: Now,
        source: &str,
        user: &ImportedUser,
        preview: &mut ImportPreview,
    ) -> Result<bool, ImportError> {
        self.importer(now, source).preview_user(user, preview)
    }

    /// Returns what [`Self::import_room`] would return. `preview` is as for
    /// [`Self::preview_import_user`].
    ///
    /// # Errors
    /// The import would be refused.
    pub fn preview_import_room(
        &self,
        now: Now,
        source: &str,
        room: &ImportedRoom,
        preview: &mut ImportPreview,
    ) -> Result<RoomOutcome, ImportError> {
        self.importer(now, source).preview_room(room, preview)
    }

    /// The read-only view of this server with which a dry run works out its results.
    fn importer<'a>(&'a self, now: Now, source: &'a str) -> Importer<'a> {
        Importer { chat: &self.chat, node: &self.node, now: self.node.cluster_time(now), source }
    }
}
