//! Connects the rules for calls in [`crate::chat::calls`] to the thread that forwards their audio
//! and video.
//!
//! That *media thread* belongs to the driver, the code that does the replica's I/O. The core gives
//! it a *plan*, which lists the browsers' WebRTC connections and the streams to forward. The thread
//! reports back what happens to them.

use std::net::IpAddr;

use super::Replica;
use crate::chat::calls;
use crate::types::call::{ConnectionId, MediaEvent, MediaPlan};
use crate::types::id::SessionId;

impl Replica {
    /// Takes the new plan, together with the SDP offer of each browser connection that it adds.
    /// Returns `None` if the plan has not changed since it was last taken.
    pub fn poll_media(&mut self) -> Option<(MediaPlan, Vec<(ConnectionId, String)>)> {
        self.chat.calls.take_plan()
    }

    /// Records the IP address of this machine that a session's client has connected to. The
    /// client's calls can then use the same address.
    pub fn on_session_arrival(&mut self, session: SessionId, address: IpAddr) {
        self.chat.calls.set_arrival(session, address);
    }

    /// Handles a report from the media thread.
    pub fn on_media(&mut self, event: MediaEvent) {
        calls::on_media(&mut self.chat, &mut self.node, event);
    }

    /// Lists who sends and who receives media through this server. Only tests and simulations use
    /// it.
    #[cfg(any(test, feature = "kit"))]
    pub fn call_media(&self) -> Vec<calls::MediaUse> {
        self.chat.calls.media_use()
    }
}
