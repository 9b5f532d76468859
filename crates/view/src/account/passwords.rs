//! The part of [`Account`] that handles password resets, and decides when to offer a guest a
//! password.
//!
//! - A *reset link* lets a user who has lost their password set a new one. This module stores and
//!   shows the link that the user has made for someone else. It also stores the past resets of the
//!   user's own password, which are shown with their devices.
//! - A *guest* has neither a password nor single sign-on, so their account exists only on this
//!   device. A front end offers them a password once they have something to lose. `observe`
//!   follows the client's events to find out when that is.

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

/// Stores an update if it is about password resets. Returns `false` for any other update.
pub(crate) fn store(state: &mut AccountState, update: &RawUpdate) -> bool {
    if let Some(created) = ResetLink::read(update) {
        state.reset_links = created.links;
    } else if let Some(PasswordResets { resets, .. }) = PasswordResets::read(update) {
        state.resets = resets.into_iter().map(ResetSummary::from).collect();
    } else {
        return false;
    }
    true
}

impl Account {
    /// Watches the client's events. It tracks whether the user is a guest and whether they have
    /// posted, which [`Self::should_offer_password`] needs. It also reports a failure that ends the
    /// session, because a login form may be waiting for the outcome.
    pub(crate) fn observe(&mut self, event: &ClientEvent, session: &Session) {
        match event {
            // The client may have a new token now, for example after a login or a registration.
            ClientEvent::Attached(_) | ClientEvent::Answered { .. } => self.read_token(session),
            // This event reports the delivery of one of the user's own messages.
            ClientEvent::Message(_) => self.state.has_posted = true,
            ClientEvent::Ended(Some(failure)) => self.on_ended(failure, session),
            _ => {}
        }
    }

    /// Sets `is_guest` from the client's token, which works even offline.
    pub(super) fn read_token(&mut self, session: &Session) {
        // Only servers have the key to verify a token.
        let token = Token::unverified(session.client().token());
        self.state.is_guest = token.is_some_and(|token| token.is_of_guest());
    }

    /// Whether the user is a guest who has something to lose: they have sent a message, or own the
    /// chat.
    pub(crate) const fn should_offer_password(&self) -> bool {
        self.state.is_guest && (self.state.has_posted || self.state.chat.is_owner)
    }

    /// Shows the reset link that `/reset-password` has just made for the user `nick`. The link has
    /// one form for native clients and one for browsers.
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
