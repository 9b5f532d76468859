//! Gives a room a new founder when its founder was a visitor and is gone.
//!
//! A *visitor* is a user without an account, who exists only while connected. Their *successor* is
//! the member who is best suited to take over the room. Servers can disagree about who is
//! connected, so each would compute a different successor. Instead, one server chooses, and writes
//! an ordinary transfer of the room. A room that is empty passes to the next user who joins it.

use super::GatewayContext;
use crate::chat::author::Author;
use crate::chat::registers;
use crate::types::id::RoomId;

impl GatewayContext<'_> {
    /// Transfers a room to the successor, if its founder was a visitor and is gone.
    pub(super) fn pass_on(&mut self, room: RoomId) {
        // A server without a majority does nothing, because the founder may only be out of reach.
        if self.chat.gateways.transferring.contains(&room) || !self.node.has_quorum() {
            return;
        }

        // There is no successor if the room still has its founder, or no member can take over.
        let Some(successor) = self.chat.state.successor(room) else { return };
        let author = Author::without_session(successor);
        let register = registers::founder(room);
        let written = self.chat.write_change(self.node, self.now, author, register, &successor);

        // After a failure, the next join tries again.
        if written.is_ok() {
            self.chat.gateways.transferring.insert(room);
        }
    }

    /// Handles this server's creation or transfer of a room, once it is on disk. The new founder
    /// may be a visitor who left during the write, in which case the room is passed on.
    pub(super) fn on_founder_written(&mut self, room: RoomId) {
        self.chat.gateways.transferring.remove(&room);
        self.pass_on(room);
    }
}
