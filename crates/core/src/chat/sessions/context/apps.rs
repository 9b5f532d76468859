//! Apps: their connections, and what is waiting to be sent to them.

use chatty_protocol::features::apps::AppSocket;

use super::RequestContext;
use crate::chat::features::apps::recent::RecentInteractions;
use crate::chat::features::apps::{self, AppRequest};
use crate::types::id::AccountId;
use crate::wire::frame::RawEphemeral;

impl RequestContext<'_> {
    /// An app's socket. It counts as closed if the server that recorded it has gone.
    pub(crate) fn app_socket(&self, app: AccountId) -> AppSocket {
        apps::socket(self.state(), self.node, app)
    }

    /// Delivers an event about an app to the sessions on every server.
    pub(crate) fn deliver_app_event(&mut self, event: RawEphemeral) {
        apps::interact::deliver(self.chat, self.node, self.now, &event);
        self.broadcast(event);
    }

    /// How many commands and clicks are waiting to be sent to request URLs.
    pub(crate) const fn queued_app_requests(&self) -> usize {
        self.chat.app_requests.len()
    }

    pub(crate) fn queue_app_request(&mut self, request: AppRequest) {
        self.chat.app_requests.push(request);
    }

    pub(crate) const fn interactions(&self) -> &RecentInteractions {
        &self.chat.interactions
    }

    pub(crate) const fn interactions_mut(&mut self) -> &mut RecentInteractions {
        &mut self.chat.interactions
    }
}
