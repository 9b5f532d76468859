//! The part of [`Account`] that deals with email: the user's own address and preferences, the
//! addresses that administrators see in the list of accounts, and invitations by email.
//!
//! `run_email_action` turns a front end's [`EmailAction`] into requests, and [`store`] copies the
//! server's updates into the [`AccountState`].
//!
//! A *mailing* invites imported identities: it emails each a *personal invitation*, a link with
//! which the recipient takes over that identity. A request can name only [`INVITEES_MAX`]
//! identities, so a mailing works in batches. Each batch takes two requests: one creates the
//! invitations, and the next emails them.

use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::account::email::{
    EmailAddresses, EmailInvitation, EmailPersonalInvitations, EmailPreferences, EmailStatus,
    EmailsRefused, GetEmailAddresses, InvitationsEmailed, SetEmail, SetEmailPreferences,
};
use chatty_protocol::features::admin::account_list::AccountPage;
use chatty_protocol::features::invite::{INVITEES_MAX, InviteIdentities};
use chatty_protocol::id::AccountId;
use chatty_protocol::session::RawUpdate;

use crate::account::Account;
use crate::account::invitations::expiry_ms;
use crate::model::{AccountState, EmailAction, EmailState};
use crate::requests::account::Refresh;
use crate::session::Session;

/// The progress of a mailing, which [`EmailAction::InviteIdentities`] starts.
#[derive(Clone, Debug, Default)]
pub(super) struct Mailing {
    /// The identities whose invitations have not been requested yet.
    to_invite: Vec<AccountId>,
    /// The current batch: identities whose invitations have been requested, but not their emails.
    to_email: Vec<AccountId>,
    /// The language of the emails, such as `de`.
    language: String,
}

impl Account {
    /// Sends the request for an action, or the first request of a mailing.
    pub(super) fn run_email_action(&mut self, action: EmailAction, session: &mut Session) {
        match action {
            EmailAction::SetAddress { address, password, language } => {
                let request = SetEmail::new(address, password, language);
                self.send_request(&request, Refresh::Nothing, session);
            }
            EmailAction::SetPreferences { sends_missed, includes_text, language } => {
                let preferences = EmailPreferences::new(sends_missed, includes_text, language);
                let request = SetEmailPreferences::new(preferences);
                self.send_request(&request, Refresh::Nothing, session);
            }
            EmailAction::SendInvitation { addresses, language } => {
                // The invitation to send is the one that the user has created last.
                let secret = self.state.invitation_secret.clone();
                let request = EmailInvitation::new(secret, addresses, language);
                self.send_request(&request, Refresh::Nothing, session);
            }
            EmailAction::InviteIdentities { identities, language } => {
                self.state.emailed_identities = 0;
                self.mailing = Mailing { to_invite: identities, to_email: Vec::new(), language };
                self.continue_mailing(session);
            }
        }
    }

    /// Sends the mailing's next request. Returns `false` if the mailing is finished, so that
    /// nothing was sent.
    ///
    /// `Refresh::Mailing` makes [`Account::on_done`] call this function again once the request has
    /// succeeded. A failed request therefore ends the mailing.
    pub(super) fn continue_mailing(&mut self, session: &mut Session) -> bool {
        let Mailing { to_invite, to_email, language } = &mut self.mailing;
        if !to_email.is_empty() {
            let batch = std::mem::take(to_email);
            let request = EmailPersonalInvitations::new(batch, language.clone());
            self.send_request(&request, Refresh::Mailing, session);
        } else if !to_invite.is_empty() {
            let batch_size = to_invite.len().min(INVITEES_MAX);
            to_email.extend(to_invite.drain(..batch_size));
            let request = InviteIdentities::new(to_email.clone(), expiry_ms(session));
            self.send_request(&request, Refresh::Mailing, session);
        } else {
            return false;
        }
        true
    }
}

/// Reloads the email addresses for a page of the administrators' list of accounts.
pub(super) fn load_addresses(state: &mut AccountState, page: &AccountPage, session: &mut Session) {
    let accounts: Vec<_> = page.accounts.iter().map(|info| info.account).collect();
    // Forget the old addresses first, because the response omits accounts that no longer have one.
    state.email_addresses.retain(|(account, _)| !accounts.contains(account));

    let chat_has_email = state.email.is_some();
    if chat_has_email && !accounts.is_empty() {
        let request = GetEmailAddresses::new(accounts);
        session.load(&request);
    }
}

/// Stores an update if it is about email. Returns `false` for any other update.
pub(super) fn store(state: &mut AccountState, update: &RawUpdate) -> bool {
    if let Some(status) = EmailStatus::read(update) {
        // `state.email` is `None` if the chat can't send email.
        state.email = status.is_enabled.then_some(EmailState {
            address: status.address,
            pending: status.pending,
            is_from_provider: status.is_from_provider,
            sends_missed: status.preferences.sends_missed,
            includes_text: status.preferences.includes_text,
            language: status.preferences.language,
            // If any emails were refused, an `EmailsRefused` update follows the status.
            refused: Vec::new(),
        });
    } else if let Some(refused) = EmailsRefused::read(update) {
        if let Some(email) = &mut state.email {
            email.refused = refused.addresses;
        }
    } else if let Some(EmailAddresses { addresses, .. }) = EmailAddresses::read(update) {
        // The new addresses replace any stored addresses of the same accounts.
        state
            .email_addresses
            .retain(|(stored, _)| !addresses.iter().any(|(account, _)| account == stored));
        state.email_addresses.extend(addresses);
    } else if let Some(emailed) = InvitationsEmailed::read(update) {
        state.emailed_identities += emailed.identities.len();
    } else {
        return false;
    }
    true
}
