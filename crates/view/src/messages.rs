//! What happens to messages after they are sent: edits, deletions, reactions, replies and threads, and links to them.
//!
//! A message can be held in several places at once. `copies` applies each change to all of them, and [`refresh`]
//! reads them again when changes may have been missed.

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

/// Keeps the loaded messages current, and knows which of them the user can change.
#[derive(Clone, Debug, Default)]
pub(crate) struct Messages {
    pub(crate) deleted: Deleted,
    pub(crate) refresher: Refresher,
    /// The imported identities whose messages are the user's own.
    own_identities: Vec<AccountId>,
}

impl Messages {
    pub(crate) const fn deleted(&self) -> &Deleted {
        &self.deleted
    }

    pub(crate) fn set_own_identities(&mut self, identities: Vec<AccountId>) {
        self.own_identities = identities;
    }

    /// Forgets what belongs to the previous account. Deletions hold for every account.
    pub(crate) fn reset(&mut self) {
        (self.refresher, self.own_identities) = Default::default();
    }
}

pub(crate) fn read_messages(
    conv: ConversationId,
    purpose: MessageRequest,
    selection: Selection,
    session: &mut Session,
) {
    session.read(conv, RequestPurpose::Messages(purpose), selection);
}
