//! Queries of the replicated state that only simulations use, to compare the servers' states.

use super::ReplicatedState;
use crate::store::register::RegisterKey;
use crate::types::id::RoomId;

impl ReplicatedState {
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
