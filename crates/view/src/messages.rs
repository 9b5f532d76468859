//! Handles what happens to messages after they are sent: edits, deletions, reactions, threads and
//! links to them.
//!
//! - [`actions`] sends the user's changes to messages.
//! - [`entries`] turns a server's events into timeline entries, and leaves out deleted messages.
//! - [`refresh`] reads messages that are needed but not loaded, or whose updates may have been
//!   missed.
//! - [`thread`] opens a thread and loads its replies.
//!
//! The view can have several copies of one message, for example in the timeline and in the open
//! thread. The methods of [`Messages`] in `copies.rs` apply each update from a server to all of
//! them.

pub(crate) mod actions;
pub(crate) mod entries;
pub(crate) mod refresh;
pub(crate) mod thread;

use chatty_protocol::features::timeline::read_messages::Selection;
use chatty_protocol::id::AccountId;
pub(crate) use chatty_protocol::types::message_link as link;

use crate::messages::entries::Deleted;
use crate::messages::refresh::Refresher;
use crate::model::ConversationId;
use crate::requests::RequestPurpose;
use crate::requests::messages::MessageRequest;
use crate::session::Session;

/// The part of the view that keeps the loaded messages current, and knows which of them the user
/// can change. The messages themselves are in their conversations.
#[derive(Clone, Debug, Default)]
pub(crate) struct Messages {
    pub(crate) deleted: Deleted,
    pub(crate) refresher: Refresher,
    /// The imported identities that the user has taken over. Their messages count as the user's
    /// own.
    own_identities: Vec<AccountId>,
}

impl Messages {
    pub(crate) const fn deleted(&self) -> &Deleted {
        &self.deleted
    }

    pub(crate) fn set_own_identities(&mut self, identities: Vec<AccountId>) {
        self.own_identities = identities;
    }

    /// Forgets what belongs to the previous account, after a switch to another one. The deletions
    /// stay, because they hold for every account.
    pub(crate) fn reset(&mut self) {
        self.refresher = Refresher::default();
        self.own_identities = Vec::new();
    }
}

/// Requests the selected messages of a conversation. The view routes the response by `purpose`.
pub(crate) fn read_messages(
    conv: ConversationId,
    purpose: MessageRequest,
    selection: Selection,
    session: &mut Session,
) {
    session.read(conv, RequestPurpose::Messages(purpose), selection);
}
