//! Connects the driver's media thread to [`crate::chat::calls`].

use std::net::IpAddr;

use super::Replica;
use crate::chat::calls;
use crate::types::call::{ConnectionId, MediaEvent, MediaPlan};
use crate::types::id::SessionId;

impl Replica {
    /// The new plan for forwarding media, if it has changed, and the SDP offers of its new connections.
    pub fn poll_media(&mut self) -> Option<(MediaPlan, Vec<(ConnectionId, String)>)> {
        self.chat.calls.take_plan()
    }

    /// Records at which of this machine's addresses a session has arrived, so that its calls can use that one.
    pub fn on_session_arrival(&mut self, session: SessionId, address: IpAddr) {
        self.chat.calls.set_arrival(session, address);
    }

    /// Handles a report of the media thread.
    pub fn on_media(&mut self, event: MediaEvent) {
        calls::on_media(&mut self.chat, &mut self.node, event);
    }

    /// Who sends and who receives media through this server, for simulations.
    #[cfg(any(test, feature = "kit"))]
    pub fn call_media(&self) -> Vec<calls::MediaUse> {
        self.chat.calls.media_use()
    }
}
