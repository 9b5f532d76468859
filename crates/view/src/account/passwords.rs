//! Password resets, and noticing when a guest should be offered a password.

use chatty_protocol::client::ClientEvent;
use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::account::reset::{PasswordResets, ResetLink};
use chatty_protocol::session::RawUpdate;
use chatty_protocol::token::Token;
use chatty_protocol::types::secret::Secret;

use crate::account::Account;
use crate::conversations::Conversations;
use crate::model::{AccountState, ConversationId, EntryKind, ResetSummary};
use crate::session::Session;
use crate::tr;

/// Stores an update about resets. Returns whether it was one.
pub(crate) fn store(account: &mut AccountState, update: &RawUpdate) -> bool {
    if let Some(link) = ResetLink::read(update) {
        account.reset_links = link.links;
    } else if let Some(PasswordResets { resets, .. }) = PasswordResets::read(update) {
        account.resets = resets.into_iter().map(ResetSummary::from).collect();
    } else {
        return false;
    }
    true
}

impl Account {
    /// Updates what decides whether to offer a password, and fails a login that ends the session.
    pub(crate) fn observe(&mut self, event: &ClientEvent, session: &Session) {
        match event {
            ClientEvent::Attached(_) | ClientEvent::Answered { .. } => self.read_token(session),
            ClientEvent::Message(_) => self.state.has_posted = true,
            ClientEvent::Ended(Some(failure)) => self.on_ended(failure, session),
            _ => {}
        }
    }

    /// The token shows whether the user is a guest, even offline.
    pub(super) fn read_token(&mut self, session: &Session) {
        self.state.is_guest =
            Token::unverified(session.client().token()).is_some_and(|token| token.is_of_guest());
    }

    /// Whether the user is a guest who has something to lose: they have sent a message, or own the
    /// chat.
    pub(crate) const fn should_offer_password(&self) -> bool {
        self.state.is_guest && (self.state.has_posted || self.state.chat.is_owner)
    }

    /// Shows the reset link that was just made.
    pub(crate) fn show_reset_link(
        &self,
        conv: ConversationId,
        nick: &str,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let links: Vec<&str> = self.state.reset_links.iter().map(Secret::reveal).collect();
        let text = tr!(
            "view-reset-links",
            "Send one of these links to {nick} privately. It sets a new password, and works once, for a day:\n{links}",
            nick,
            links = links.join("\n")
        );
        conversations.show_note(conv, EntryKind::Info, text, session);
    }
}
