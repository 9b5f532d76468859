//! The methods of [`RequestContext`] through which a request handler reads and changes the state of
//! voice and video calls. That state is kept by [`Calls`], and each call belongs to a conversation.

use chatty_protocol::features::call::JoinCall;

use super::RequestContext;
use crate::chat::calls::{self, Calls};
use crate::types::id::RoomId;

impl RequestContext<'_> {
    /// Who is in which call, as far as this server knows.
    pub(crate) const fn calls(&self) -> &Calls {
        &self.chat.calls
    }

    /// Like [`Self::calls`], for changing that state.
    pub(crate) const fn calls_mut(&mut self) -> &mut Calls {
        &mut self.chat.calls
    }

    /// Sends the requester the calls in their conversations, now and whenever they change.
    pub(crate) fn watch_calls(&mut self) {
        calls::watch(self.chat, self.node, self.now, self.id);
    }

    /// Adds the requesting session to the call that `join` names.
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
