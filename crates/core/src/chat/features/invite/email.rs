//! Mailing invitations that already exist.

use std::collections::BTreeSet;

use super::uses::InvitationUses;
use super::validity::{StoredInvitation, Validator};
use super::{INVITEES_MAX, id, unknown};
use crate::chat::features::account::email::{
    EmailInvitation, EmailPersonalInvitations, InvitationsEmailed, RECIPIENTS_MAX, address_text,
    language_text, link_text, parse_address, require_email,
};
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::notifications::email::letters::Letter;
use crate::chat::notifications::email::limits::Limit;
use crate::chat::registers::values::InvitationAudience;
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::id::AccountId;
use crate::types::secret::Secret;
use crate::types::token::TokenKey;
use crate::wire::session::ErrorReason;

/// The creator of an invitation, if it can still be used.
pub(crate) fn inviter(
    state: &ReplicatedState,
    invitations: &InvitationUses,
    key: &TokenKey,
    now_ms: u64,
    secret: &Secret,
) -> Result<AccountId, Refusal> {
    let id = id(secret, key)?;
    let stored = StoredInvitation::find(state, id).ok_or_else(|| unknown(&[]))?;
    stored.terms.check(now_ms, invitations.uses(id))?;
    Validator::new(state, now_ms).check(id, InvitationAudience::Accounts)?;
    Ok(stored.creator)
}

fn check_count(count: usize, max: usize) -> Result<(), Refusal> {
    let reason = text!("invitees-too-many", "invite at most {max} people at once", max);
    if count <= max { Ok(()) } else { Err((ErrorReason::Invalid, reason)) }
}

fn queue(context: &mut RequestContext<'_>, to: String, secret: Secret, language: &str) {
    let language = language.to_owned();
    let request = context.change_id().unwrap_or_default();
    context.queue_email(Letter::Invitation {
        by: context.account(),
        to,
        secret,
        language,
        request,
    });
}

impl FeatureHandler for EmailInvitation {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rule("The invitation's creator", |request, context| {
            require_email(context)?;
            let key = context.token_key();
            let now_ms = context.clock_ms();
            if inviter(context.state(), context.invitations(), key, now_ms, &request.secret)?
                == context.account()
            {
                return Ok(());
            }

            let reason =
                text!("mail-not-your-invitation", "you can only email your own invitations");
            Err((ErrorReason::Forbidden, reason))
        }),
        Audit::None,
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        let fixed = [link_text(&self.secret), language_text(&self.language)];
        fixed
            .into_iter()
            .chain(self.addresses.iter().map(|address| address_text(address)))
            .collect()
    }

    fn has_bounded_list(&self) -> bool {
        self.addresses.len() <= RECIPIENTS_MAX
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_count(self.addresses.len(), RECIPIENTS_MAX)?;
        let addresses = self.addresses.iter().map(|address| parse_address(address));
        let addresses = addresses.collect::<Result<BTreeSet<_>, _>>()?;
        let limits: &[Limit] = if context.chat_rank() >= ChatRank::Inviter {
            &[Limit::ChatInvitations(context.account())]
        } else {
            &[Limit::RoomInvitations(context.account()), Limit::Strangers]
        };
        context.pay_emails(limits, addresses.len())?;
        for to in addresses {
            queue(context, to, self.secret.clone(), &self.language);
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
        check_count(self.identities.len(), INVITEES_MAX)?;
        let validator = Validator::new(context.state(), context.clock_ms());
        let invitations: Vec<_> = self
            .identities
            .iter()
            .filter_map(|identity| {
                let to = parse_address(&context.state().identity_contact(*identity).email).ok()?;
                let invitee = validator.valid_for(*identity).next()?.invitee?;
                Some((*identity, to, invitee.secret(context.token_key())))
            })
            .collect();
        context.pay_emails(&[Limit::PersonalInvitations], invitations.len())?;

        let mut emailed = InvitationsEmailed::default();
        for (identity, to, secret) in invitations {
            queue(context, to, secret, &self.language);
            emailed.identities.push(identity);
        }
        context.respond::<Self>(&emailed);
        Ok(())
    }
}
