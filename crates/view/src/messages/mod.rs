//! What happens to messages after they are sent: edits, deletions, reactions, replies and threads, and the ways to find
//! them again, which are links and search. Also typing indicators.
//!
//! A message can be held in several places at once. [`copies`] applies each change to all of them, and [`refresh`]
//! reads them again when changes may have been missed.

pub(crate) mod actions;
pub(crate) mod composer;
pub(crate) mod copies;
pub(crate) mod jump;
pub(crate) mod link;
pub(crate) mod refresh;
mod render;
pub(crate) mod search;
pub(crate) mod thread;
pub(crate) mod typing;

use chatty_core::chat::features::Tell as _;
use chatty_core::chat::features::admin::identities::OwnIdentities;
use chatty_core::chat::features::timeline::annotations::MessagesStale;
use chatty_core::chat::features::timeline::files::FileTickets;
use chatty_core::chat::features::timeline::read_messages::{ReadMessages, Selection};
use chatty_core::chat::features::timeline::search::SearchResults;
use chatty_core::chat::features::timeline::typing::Typing;
use chatty_core::client::{Answer, Failure, Ticket};
use chatty_core::session::{Fact, Page};
use chatty_core::time::Key;
use chatty_core::types::message::{MessageRef, MessageUpdate};

use crate::conversations::state::room_of;
use crate::model::ConversationId;
use crate::requests::RequestPurpose;
use crate::view::View;

/// Why a request about messages was sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum MessageRequest {
    /// To change this message.
    Change(MessageRef, actions::Change),
    /// To read the current state of these messages.
    Refresh(Vec<MessageRef>),
    /// To load this thread's replies before a key, or its newest.
    Replies(MessageRef, Option<Key>),
    /// To find the message of a link.
    Jump,
    /// To load the messages after this key.
    Newer(Key),
    /// To load a page of search hits.
    Search,
    /// To fetch tickets for files.
    FileTickets,
    /// To learn whether a file of this size is within the limits.
    CheckUpload(u64),
}

impl View {
    pub(crate) fn read_messages(
        &mut self,
        conv: ConversationId,
        purpose: MessageRequest,
        selection: Selection,
    ) {
        let read = ReadMessages::new(room_of(conv, self.me()), selection);
        self.request_feature(conv, RequestPurpose::Messages(purpose), &read);
    }

    pub(crate) fn on_message_response(
        &mut self,
        ticket: Ticket,
        conv: ConversationId,
        purpose: MessageRequest,
        response: Result<&Answer, &Failure>,
    ) {
        let page: Result<&Page, Option<&Failure>> = match response {
            Ok(Answer::Page(page)) => Ok(page),
            other => Err(other.err()),
        };
        match purpose {
            MessageRequest::Change(message, change) => {
                self.on_changed(conv, message, change, response.err());
            }
            MessageRequest::Refresh(messages) => self.on_refreshed(conv, &messages, page),
            MessageRequest::Replies(root, before) => self.on_replies(conv, root, before, page),
            MessageRequest::Jump => self.on_jump_target(ticket, page),
            MessageRequest::Newer(after) => self.on_newer_page(conv, after, page),
            MessageRequest::Search => self.on_search_done(ticket, response.err()),
            MessageRequest::FileTickets => self.file_tickets.on_response(),
            MessageRequest::CheckUpload(size) => self.uploads.on_checked(size, response.err()),
        }
    }

    /// Handles an update if it is about messages, and returns whether it was.
    pub(crate) fn on_message_fact(&mut self, fact: &Fact) -> bool {
        if let Some(update) = MessageUpdate::read(fact) {
            self.on_message_update(&update);
        } else if let Some(stale) = MessagesStale::read(fact) {
            self.on_messages_stale(stale);
        } else if let Some(own) = OwnIdentities::read(fact) {
            self.own_identities = own.identities;
        } else if let Some(typing) = Typing::read(fact) {
            self.on_typing(typing);
        } else if let Some(results) = SearchResults::read(fact) {
            self.on_search_results(results);
        } else if let Some(tickets) = FileTickets::read(fact) {
            self.file_tickets.on_tickets(self.now, tickets);
        } else {
            return false;
        }
        true
    }
}
