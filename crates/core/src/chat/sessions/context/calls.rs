//! The calls that this server takes part in.

use chatty_protocol::features::call::JoinCall;

use super::RequestContext;
use crate::chat::calls::{self, Calls};
use crate::types::id::RoomId;

impl RequestContext<'_> {
    pub(crate) const fn calls(&self) -> &Calls {
        &self.chat.calls
    }

    pub(crate) const fn calls_mut(&mut self) -> &mut Calls {
        &mut self.chat.calls
    }

    /// Sends the requester the calls in their conversations, now and whenever they change.
    pub(crate) fn watch_calls(&mut self) {
        calls::watch(self.chat, self.node, self.now, self.id);
    }

    pub(crate) fn join_call(&mut self, join: &JoinCall) {
        let account = self.account();
        let now_ms = self.clock_ms();
        self.chat.calls.join(self.node, self.now.time, now_ms, self.id, account, join);
    }

    /// Tells the sessions on this server that the requester has declined a room's call.
    pub(crate) fn show_call_declined(&mut self, room: RoomId) {
        let account = self.account();
        calls::show_declined(self.chat, self.node, room, account);
    }
}
