//! The user's email address, the addresses that administrators see, and invitations by email.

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

/// The progress of [`EmailAction::InviteIdentities`]. Each batch first gets its invitations, and then its emails.
#[derive(Clone, Debug, Default)]
pub(super) struct Mailing {
    waiting: Vec<AccountId>,
    /// The batch whose invitations were requested last, until its emails are.
    invited: Vec<AccountId>,
    language: String,
}

impl Account {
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
                let secret = self.state.invitation_secret.clone();
                let request = EmailInvitation::new(secret, addresses, language);
                self.send_request(&request, Refresh::Nothing, session);
            }
            EmailAction::InviteIdentities { identities, language } => {
                self.state.emailed_identities = 0;
                self.mailing = Mailing { waiting: identities, invited: Vec::new(), language };
                self.continue_mailing(session);
            }
        }
    }

    /// Sends the mailing's next request. Returns false if there is none.
    pub(super) fn continue_mailing(&mut self, session: &mut Session) -> bool {
        let Mailing { waiting, invited, language } = &mut self.mailing;
        if !invited.is_empty() {
            let request = EmailPersonalInvitations::new(std::mem::take(invited), language.clone());
            self.send_request(&request, Refresh::Mailing, session);
        } else if !waiting.is_empty() {
            invited.extend(waiting.drain(..waiting.len().min(INVITEES_MAX)));
            let request = InviteIdentities::new(invited.clone(), expiry_ms(session));
            self.send_request(&request, Refresh::Mailing, session);
        } else {
            return false;
        }
        true
    }
}

/// Replaces the addresses of a page of accounts.
pub(super) fn load_addresses(state: &mut AccountState, page: &AccountPage, session: &mut Session) {
    let accounts: Vec<_> = page.accounts.iter().map(|info| info.account).collect();
    state.email_addresses.retain(|(account, _)| !accounts.contains(account));
    if state.email.is_some() && !accounts.is_empty() {
        let request = GetEmailAddresses::new(accounts);
        session.load(&request);
    }
}

/// Stores an update about email. Returns whether it was one.
pub(super) fn store(state: &mut AccountState, update: &RawUpdate) -> bool {
    if let Some(status) = EmailStatus::read(update) {
        state.email = status.is_enabled.then_some(EmailState {
            address: status.address,
            pending: status.pending,
            is_from_provider: status.is_from_provider,
            sends_missed: status.preferences.sends_missed,
            includes_text: status.preferences.includes_text,
            language: status.preferences.language,
            refused: Vec::new(),
        });
    } else if let Some(refused) = EmailsRefused::read(update) {
        if let Some(email) = &mut state.email {
            email.refused = refused.addresses;
        }
    } else if let Some(EmailAddresses { addresses, .. }) = EmailAddresses::read(update) {
        state.email_addresses.retain(|known| addresses.iter().all(|new| new.0 != known.0));
        state.email_addresses.extend(addresses);
    } else if let Some(emailed) = InvitationsEmailed::read(update) {
        state.emailed_identities += emailed.identities.len();
    } else {
        return false;
    }
    true
}
