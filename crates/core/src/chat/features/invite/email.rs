//! Sends invitations that already exist by email.
//!
//! `EmailInvitation` sends one of the requester's own links to addresses that they have typed.
//! `EmailPersonalInvitations` lets the owner send each imported identity its personal invitation,
//! at the address that was imported with it. Both handlers only check the rate limits and queue the
//! emails. `notifications/email` writes and sends them.

use std::collections::BTreeSet;

use super::uses::InvitationUses;
use super::validity::{StoredInvitation, Validator};
use super::{INVITEES_MAX, unknown_invitation};
use crate::chat::features::account::email::{
    EmailInvitation, EmailPersonalInvitations, InvitationsEmailed, RECIPIENTS_MAX, address_text,
    language_text, link_text, parse_address, require_email,
};
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost, invite};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::notifications::email::letters::Letter;
use crate::chat::notifications::email::limits::Limit;
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::id::AccountId;
use crate::types::secret::Secret;
use crate::types::token::TokenKey;
use crate::wire::session::ErrorReason;

/// The creator of the invitation with this secret, or a refusal if the invitation can't be used.
pub(crate) fn inviter(
    state: &ReplicatedState,
    invitations: &InvitationUses,
    key: &TokenKey,
    now_ms: u64,
    secret: &Secret,
) -> Result<AccountId, Refusal> {
    let id = invite::id(secret, key)?;
    let stored = StoredInvitation::find(state, id).ok_or_else(|| unknown_invitation(&[]))?;
    stored.terms.check(now_ms, invitations.uses(id))?;
    Validator::new(state, now_ms).check_for_accounts(id)?;
    Ok(stored.creator)
}

fn check_recipient_count(count: usize, max: usize) -> Result<(), Refusal> {
    let reason = text!("invitees-too-many", "invite at most {max} people at once", max);
    if count <= max { Ok(()) } else { Err((ErrorReason::Invalid, reason)) }
}

/// Queues an email from the requester to the address `to`, with the link that has this secret.
fn queue_invitation(context: &mut RequestContext<'_>, to: String, secret: Secret, language: &str) {
    let letter = Letter::Invitation {
        by: context.account(),
        to,
        secret,
        language: language.to_owned(),
        request: context.change_id().unwrap_or_default(),
    };
    context.queue_email(letter);
}

/// Checks that the chat sends email, and that the invitation is usable and the requester's own.
fn authorize_email(
    request: &EmailInvitation,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    require_email(context)?;

    let key = context.token_key();
    let now_ms = context.clock_ms();
    let creator = inviter(context.state(), context.invitations(), key, now_ms, &request.secret)?;
    if creator == context.account() {
        return Ok(());
    }

    let reason = text!("mail-not-your-invitation", "you can only email your own invitations");
    Err((ErrorReason::Forbidden, reason))
}

impl FeatureHandler for EmailInvitation {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rule("The invitation's creator", authorize_email),
        Audit::None,
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        let addresses = self.addresses.iter().map(|address| address_text(address));
        let link_and_language = [link_text(&self.secret), language_text(&self.language)];
        link_and_language.into_iter().chain(addresses).collect()
    }

    fn has_bounded_list(&self) -> bool {
        self.addresses.len() <= RECIPIENTS_MAX
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_recipient_count(self.addresses.len(), RECIPIENTS_MAX)?;
        let parsed = self.addresses.iter().map(|address| parse_address(address));
        let addresses = parsed.collect::<Result<BTreeSet<_>, _>>()?;

        // Anyone may be able to create accounts. So users who have no role in the chat also share
        // one rate limit, `Strangers`, besides their own.
        let limits: &[Limit] = if context.chat_rank() >= ChatRank::Inviter {
            &[Limit::ChatInvitations(context.account())]
        } else {
            &[Limit::RoomInvitations(context.account()), Limit::Strangers]
        };
        context.pay_emails(limits, addresses.len())?;

        for to in addresses {
            queue_invitation(context, to, self.secret.clone(), &self.language);
        }
        context.done();
        Ok(())
    }
}

impl FeatureHandler for EmailPersonalInvitations {
    const ACCESS: Access<Self> =
        Access::new(Scopes::FULL, Needs::Rank(ChatRank::Owner), Audit::None);
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![language_text(&self.language)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        require_email(context)?;
        check_recipient_count(self.identities.len(), INVITEES_MAX)?;

        // Skip the identities that lack a valid address or a valid invitation.
        let validator = Validator::new(context.state(), context.clock_ms());
        let recipients: Vec<_> = self
            .identities
            .iter()
            .filter_map(|&identity| {
                let contact = context.state().identity_contact(identity);
                let address = parse_address(&contact.email).ok()?;
                let invitation = validator.valid_invitations_for(identity).next()?;
                let secret = invitation.invitee?.secret(context.token_key());
                Some((identity, address, secret))
            })
            .collect();
        context.pay_emails(&[Limit::PersonalInvitations], recipients.len())?;

        let mut emailed = InvitationsEmailed::default();
        for (identity, address, secret) in recipients {
            queue_invitation(context, address, secret, &self.language);
            emailed.identities.push(identity);
        }
        context.respond::<Self>(&emailed);
        Ok(())
    }
}
