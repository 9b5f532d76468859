//! Queries of the replicated state that only simulations use, to compare the servers' states.

use super::ReplicatedState;
use crate::store::register::{Register, RegisterKey};
use crate::types::id::{AccountId, RoomId};

impl ReplicatedState {
    /// The author of the creation of a room that counts. If the room was made private, that need not
    /// be the creation on disk.
    pub fn author_of_creation(&self, room: RoomId) -> Option<AccountId> {
        match self.registers.get(&RegisterKey::Room(room)) {
            Some(Register::Room { founder, .. }) => Some(*founder),
            _ => None,
        }
    }

    /// Whether a creation of this room is marked that differs from the one that counts. The writes
    /// under that creation may be void.
    pub fn has_competing_creation(&self, room: RoomId) -> bool {
        let creation = self.written_by(&RegisterKey::Room(room)).map(|key| key.origin);
        self.creation_marks(room).iter().any(|(_, mark)| Some(mark.creation) != creation)
    }

    /// A copy of the state without the direct conversations that have no retained messages. Servers
    /// can disagree about those: users never see them, and a server that joined later never learns
    /// of them.
    #[must_use]
    pub fn without_empty_conversations(&self) -> Self {
        let has_messages = |room: &RoomId| self.sum(*room).messages > 0;
        let mut copy = self.clone();
        copy.registers.retain(|key, _| match key {
            RegisterKey::Direct(room) => has_messages(room),
            _ => true,
        });

        for rooms in copy.directs.values_mut() {
            rooms.retain(has_messages);
        }
        copy.directs.retain(|_, rooms| !rooms.is_empty());

        // The copy counts only the remaining direct conversations, and no group conversations.
        let is_direct = |key: &&RegisterKey| matches!(key, RegisterKey::Direct(_));
        copy.conversation_count = copy.registers.keys().filter(is_direct).count();
        copy
    }
}
