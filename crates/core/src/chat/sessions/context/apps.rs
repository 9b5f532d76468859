//! The methods of [`RequestContext`] through which a request handler talks to apps.
//!
//! An *app* is a program with an account of its own. An *interaction* is a user's command to an
//! app, or a click on one of its buttons. An app receives interactions either over a socket that it
//! keeps open to one of the servers, or as HTTP requests to its *request URL*.

use chatty_protocol::features::apps::AppSocket;

use super::RequestContext;
use crate::chat::author::Author;
use crate::chat::features::Refusal;
use crate::chat::features::apps::recent::RecentInteractions;
use crate::chat::features::apps::{self, AppRequest};
use crate::chat::registers;
use crate::chat::sessions::connect::app_sockets::HeldSocket;
use crate::types::id::AccountId;
use crate::wire::frame::RawEphemeral;

impl RequestContext<'_> {
    /// The stored state of an app's socket. The socket counts as closed if the server that stored
    /// this state has restarted or can't be reached.
    pub(crate) fn app_socket(&self, app: AccountId) -> AppSocket {
        apps::socket(self.state(), self.node, app)
    }

    /// Stores the state of the requesting app's socket. An open socket closes with this session.
    pub(crate) fn save_app_socket(&mut self, socket: &AppSocket) -> Result<(), Refusal> {
        let app = self.account();
        let author = Author::without_session(app);
        let written = self.change_as(author, registers::app_socket(app), socket)?;
        if socket.is_open {
            self.chat.held_sockets.insert(app, HeldSocket { session: self.id, written });
        }
        Ok(())
    }

    /// Delivers an interaction to an app, or an app's answer to a user. The event goes to the
    /// sessions of its account, on this server and on all others.
    pub(crate) fn deliver_app_event(&mut self, event: RawEphemeral) {
        apps::interact::deliver(self.chat, self.node, self.now, &event);
        self.broadcast(event);
    }

    /// The number of interactions that are waiting to be sent to request URLs.
    pub(crate) const fn queued_app_requests(&self) -> usize {
        self.chat.app_requests.len()
    }

    /// Queues an interaction, which this server then sends to the app's request URL.
    pub(crate) fn queue_app_request(&mut self, request: AppRequest) {
        self.chat.app_requests.push(request);
    }

    /// The recent interactions. An app can answer these even in a room where it can't post.
    pub(crate) const fn interactions(&self) -> &RecentInteractions {
        &self.chat.interactions
    }

    /// Like [`Self::interactions`], for recording one.
    pub(crate) const fn interactions_mut(&mut self) -> &mut RecentInteractions {
        &mut self.chat.interactions
    }
}
