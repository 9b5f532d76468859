//! Passes on the rooms of visitors who are gone.
//!
//! Servers can disagree about who is connected, so the successor is not derived. A server chooses
//! one and writes an ordinary transfer. A room that is empty passes to the next user who joins it.

use super::GatewayContext;
use crate::chat::author::Author;
use crate::chat::registers;
use crate::types::id::RoomId;

impl GatewayContext<'_> {
    /// Transfers a room if its founder was a visitor and is gone. A server in a minority doesn't,
    /// because most visitors may only be out of its reach.
    pub(super) fn pass_on(&mut self, room: RoomId) {
        if self.chat.gateways.transferring.contains(&room) || !self.node.has_quorum() {
            return;
        }
        let Some(successor) = self.chat.state.successor(room) else { return };
        let by = Author::without_session(successor);
        let register = registers::founder(room);

        // After a failure, the next join tries again.
        if self.chat.write_change(self.node, self.now, by, register, &successor).is_ok() {
            self.chat.gateways.transferring.insert(room);
        }
    }

    /// Handles this server's creation or transfer of a room, whose founder may have left meanwhile.
    pub(super) fn on_founder_written(&mut self, room: RoomId) {
        self.chat.gateways.transferring.remove(&room);
        self.pass_on(room);
    }
}
