//! Connects the operator's import to [`crate::chat::import::rooms`].
//!
//! Import the users first, then the rooms sorted by their kind, then the messages. The writes are
//! complete once this server's own log is replicated.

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

    /// Records a user of the chat `source` as an identity that the owner can assign, and returns
    /// whether they are new. Its account is `AccountId::imported(source, &user.id)`.
    ///
    /// # Errors
    /// The call must be repeated shortly, or the import can't continue.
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

    /// Creates a room of the chat `source`, or adds the members that are new since an earlier import.
    /// Its ID is `RoomId::imported(source, &room.id)`.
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

    /// What [`Self::import_user`] would return. Use one `preview` for a whole dry run.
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

    /// What [`Self::import_room`] would return. Use one `preview` for a whole dry run.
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

    fn importer<'a>(&'a self, now: Now, source: &'a str) -> Importer<'a> {
        Importer { chat: &self.chat, node: &self.node, now: self.node.cluster_time(now), source }
    }
}
