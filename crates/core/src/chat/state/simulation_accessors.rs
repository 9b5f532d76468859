//! Accessors that only simulations use.

use super::ReplicatedState;
use crate::store::register::RegisterKey;
use crate::types::id::RoomId;

impl ReplicatedState {
    /// A copy without the direct conversations that have no retained messages. They are invisible
    /// everywhere, and a server that joined later never learns of them.
    #[must_use]
    pub fn without_empty_conversations(&self) -> Self {
        let mut rest = self.clone();
        let empty = |room: &RoomId| self.sum(*room).messages == 0;
        rest.registers.retain(|key, _| !matches!(key, RegisterKey::Direct(room) if empty(room)));
        for rooms in rest.directs.values_mut() {
            rooms.retain(|room| !empty(room));
        }

        rest.directs.retain(|_, rooms| !rooms.is_empty());
        let is_direct = |key: &&RegisterKey| matches!(key, RegisterKey::Direct(_));
        rest.conversations = rest.registers.keys().filter(is_direct).count();
        rest
    }
}
