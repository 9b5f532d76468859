//! Password resets, and noticing when a guest should be offered a password.

use chatty_core::chat::features::Tell as _;
use chatty_core::chat::features::account::reset::{PasswordResets, ResetLink};
use chatty_core::client::ClientEvent;
use chatty_core::session::Fact;
use chatty_core::token::Token;
use chatty_core::types::secret::Secret;

use crate::model::{AccountState, ConversationId, EntryKind, ResetSummary};
use crate::view::View;

/// Stores an update about resets. Returns whether it was one.
pub(crate) fn store(account: &mut AccountState, fact: &Fact) -> bool {
    if let Some(link) = ResetLink::read(fact) {
        account.reset_links = link.links;
    } else if let Some(PasswordResets { resets, .. }) = PasswordResets::read(fact) {
        account.resets = resets.into_iter().map(ResetSummary::from).collect();
    } else {
        return false;
    }
    true
}

/// Updates what decides whether to offer a password. The token shows whether the account has one.
pub(crate) fn observe(account: &mut AccountState, event: &ClientEvent, token: &[u8]) {
    match event {
        ClientEvent::Attached(_) | ClientEvent::Answered { .. } => {
            account.is_guest = Token::unverified(token).is_some_and(|token| token.given.is_none());
        }
        ClientEvent::Message(_) => account.has_posted = true,
        _ => {}
    }
}

impl View {
    /// Ends the session instead of making an account if the name is taken, so that the front end can offer to log in.
    #[must_use]
    pub fn checking_name(mut self) -> Self {
        self.client = self.client.checking_name();
        self
    }

    /// Whether the user is a guest who has something to lose: they have sent a message, or own the chat.
    pub const fn should_offer_password(&self) -> bool {
        self.account_state.is_guest
            && (self.account_state.has_posted || self.account_state.chat.is_owner)
    }

    /// Shows the reset link that was just made.
    pub(crate) fn show_reset_link(&mut self, conv: ConversationId, nick: &str) {
        let links: Vec<&str> = self.account_state.reset_links.iter().map(Secret::reveal).collect();
        let text = format!(
            "Send one of these links to {nick} privately. It sets a new password, and works once, for a day:\n{}",
            links.join("\n")
        );
        self.show_note(conv, EntryKind::Info, text);
    }
}
