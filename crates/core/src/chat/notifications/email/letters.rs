//! Letters: the emails that a request causes, such as a password reset or an invitation.
//!
//! A letter waits only in the memory of the server that handled the request. If it is lost with
//! that server, the user asks again.

use chatty_protocol::features::account::reset::ResetTarget;
use serde::Serialize;

use super::{Draft, EmailContent, Emails, Job};
use crate::chat::features::account::email::forgot::reset_secret;
use crate::chat::features::account::email::{
    CONFIRMATIONS, confirmed_address, email_preferences, pending_address,
};
use crate::chat::features::invite::email::inviter;
use crate::chat::features::profiles::profile::user_profile;
use crate::chat::notifications::Context;
use crate::chat::registers::values::StoredAddress;
use crate::chat::sessions::context::RequestContext;
use crate::node::Node;
use crate::types::id::{AccountId, Mid};
use crate::types::secret::Secret;
use crate::types::to_bytes;
use crate::types::token::TokenKey;

/// The maximum number of letters that wait.
pub(super) const LETTERS_MAX: usize = 10_000;

/// What an email is built from for each attempt. Equal letters get the same `Message-ID`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) enum Letter {
    Confirmation { account: AccountId, pending: StoredAddress },
    AddressChanged { account: AccountId, old: StoredAddress },
    Reset { account: AccountId, minute: u32 },
    Invitation { by: AccountId, to: String, secret: Secret, language: String, request: Mid },
}

impl Emails {
    /// Holds letters back until this server's writes so far are on its disk.
    pub(crate) fn await_writes(&mut self, node: &mut Node) {
        self.readiness.await_writes(node);
    }
}

impl RequestContext<'_> {
    /// Sends an email once the request's writes are on disk.
    pub(crate) fn queue_email(&mut self, letter: Letter) {
        let now = self.now.time;
        let emails = self.emails_after_writes();
        emails.last_id += 1;
        // The user is trying this address again, so forget that it was refused.
        emails.refused.retain(|(user, address)| letter.typed_address() != Some((*user, address)));
        if emails.letters.len() < LETTERS_MAX {
            emails.letters.insert((now, emails.last_id), (letter, 0));
        }
    }
}

impl Letter {
    /// The user who typed the recipient's address, and that address. Returns `None` for a letter to
    /// an address that has been confirmed.
    pub(super) fn typed_address(&self) -> Option<(AccountId, &str)> {
        match self {
            Self::Confirmation { account, pending } => Some((*account, &pending.address)),
            Self::Invitation { by, to, .. } => Some((*by, to)),
            Self::AddressChanged { .. } | Self::Reset { .. } => None,
        }
    }

    /// Builds the email from the current state. Returns `None` if it is no longer needed.
    pub(super) fn draft(
        self,
        context: &Context<'_>,
        key: &TokenKey,
        now_ms: u64,
    ) -> Option<(Job, Draft)> {
        let state = context.state;
        let language_of = |account: &AccountId| email_preferences(state, *account).language;
        let name_of = |account: &AccountId| {
            let name =
                state.registered_name(*account).map(str::to_owned).or_else(|| state.nick(*account));
            name.filter(|_| !state.is_account_deleted(*account))
        };

        let (to, language, content) = match &self {
            Self::Confirmation { account, pending } => {
                if pending_address(state, now_ms, *account)? != *pending {
                    return None;
                }

                let name = name_of(account)?;
                let secret = pending.secret(key, CONFIRMATIONS, *account);
                let content = EmailContent::Confirmation { name, secret };
                (pending.address.clone(), language_of(account), content)
            }
            Self::AddressChanged { account, old } => {
                let content = EmailContent::AddressChanged { name: name_of(account)? };
                (old.address.clone(), language_of(account), content)
            }
            Self::Reset { account, minute } => {
                let target = ResetTarget { name: name_of(account)?, account: *account };
                let secret = reset_secret(state, key, now_ms, &target, *minute)?;
                let content = EmailContent::Reset { name: target.name, secret };
                (confirmed_address(state, *account)?.address, language_of(account), content)
            }
            Self::Invitation { to, secret, language, .. } => {
                let creator =
                    inviter(context.state, context.invitations, key, now_ms, secret).ok()?;
                let inviter =
                    user_profile(context.state, context.presence, now_ms, creator).label();
                let content = EmailContent::Invitation { inviter, secret: secret.clone() };
                (to.clone(), language.clone(), content)
            }
        };

        let draft = Draft { to, language, content, identity: to_bytes(&self) };
        Some((Job::Letter(self), draft))
    }
}
