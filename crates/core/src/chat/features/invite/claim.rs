//! Claiming the identity that a personal invitation carries.
//!
//! Using the link only offers the identity, because the user must confirm which account gets it. Claiming it takes a
//! majority, like a password reset: the server writes a claim, of which the earliest counts, and assigns the identity
//! once that is final and the link is still valid.

use chatty_protocol::features::invite::claim::IdentityOfferFields;
pub use chatty_protocol::features::invite::claim::{
    ClaimIdentity, GetIdentityOffer, IdentityOffer,
};

use super::validity::{StoredInvitation, Validator};
use super::{id, unknown, used_up};
use crate::chat::access::Scope;
use crate::chat::features::admin::external::keep_guest_external;
use crate::chat::features::admin::identities::{
    ImportedIdentity, check_held_limit, imported_identity,
};
use crate::chat::features::{
    FeatureHandler, FeatureUpdate, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::values::{InvitationAudience, Invitee};
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::AccountId;
use crate::types::image::digest;
use crate::types::secret::Secret;
use crate::types::secret_link::SECRET_BYTES_MAX;
use crate::types::to_bytes;
use crate::wire::session::ErrorReason;

pub(super) fn identity_offer(
    state: &ReplicatedState,
    identity: AccountId,
) -> Option<IdentityOffer> {
    let ImportedIdentity { profile, details, public_rooms, private_rooms, .. } =
        imported_identity(state, identity)?;
    Some(
        IdentityOfferFields {
            nick: profile.name,
            full_name: details.full_name,
            public_rooms,
            private_rooms,
        }
        .build(),
    )
}

/// A stored personal invitation.
pub(super) struct PersonalLink {
    stored: StoredInvitation,
    invitee: Invitee,
}

impl PersonalLink {
    pub(super) fn find(context: &RequestContext<'_>, secret: &Secret) -> Option<Self> {
        let stored =
            StoredInvitation::find(context.state(), id(secret, context.token_key()).ok()?)?;
        Some(Self { stored, invitee: stored.invitee? })
    }

    fn is_held(&self, context: &RequestContext<'_>) -> bool {
        context.state().identity_holder(self.invitee.identity) == Some(context.account())
    }

    /// Having admitted a newcomer doesn't end the link, because they may prefer another account.
    fn check(&self, context: &RequestContext<'_>) -> Result<(), Refusal> {
        self.stored.terms.check(context.clock_ms(), 0)?;
        Validator::new(context.state(), context.clock_ms())
            .check(self.stored.id, InvitationAudience::Accounts)
    }

    /// Responds with the offer, unless the requester already holds the identity.
    pub(super) fn offer(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !self.is_held(context) {
            self.check(context)?;
            if let Some(offer) = identity_offer(context.state(), self.invitee.identity) {
                context.answer(offer.to_item());
            }
        }
        context.done();
        Ok(())
    }
}

fn link_text(secret: &Secret) -> Vec<TextField<'_>> {
    vec![TextField { what: "link", text: secret.reveal(), max: SECRET_BYTES_MAX }]
}

impl FeatureHandler for GetIdentityOffer {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT.and(Scope::Anonymous), Needs::Secret, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn texts(&self) -> Vec<TextField<'_>> {
        link_text(&self.secret)
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let link = PersonalLink::find(context, &self.secret);
        if link.is_none_or(|link| link.offer(context).is_err()) {
            context.done();
        }
        Ok(())
    }
}

impl FeatureHandler for ClaimIdentity {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Secret,
        Audit::One(&[AuditAction::IdentityClaimed, AuditAction::IdentityAssigned]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        link_text(&self.secret)
    }

    /// Runs again after the claim, and after the assignment.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let link = PersonalLink::find(context, &self.secret);
        let link = link.ok_or_else(|| unknown(&context.unreachable()))?;
        if link.is_held(context) {
            context.done();
            return Ok(());
        }

        link.check(context)?;
        let account = context.account();
        check_held_limit(context.state(), account)?;
        if !context.has_quorum() {
            let reason = text!(
                "claim-needs-majority",
                "accepting a personal invitation needs a majority of the servers; try again later"
            );
            return Err((ErrorReason::NotReady, reason));
        }

        let Invitee { identity, round, .. } = link.invitee;
        let claim = registers::identity_claim(digest(&to_bytes(&(identity, round))));
        match context.state().author(claim) {
            None => context.change(claim, &())?,
            Some(winner) if winner != account => return Err((ErrorReason::BadLink, used_up())),
            // A server that was cut off a moment ago still counts its links.
            Some(_) if !context.is_settled(&claim.raw()) => {
                let reason =
                    text!("claim-pending", "the other servers have not confirmed this yet");
                return Err((ErrorReason::Busy, reason));
            }
            Some(_) => {
                // Single sign-on has created the account without the link.
                if context.state().was_guest(identity)
                    && context.state().link(account).flatten().is_some()
                {
                    keep_guest_external(context, account)?;
                }
                context.change(registers::assignment(identity), &Some(account))?;
            }
        }
        context.rerun_when_settled();
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.execute(context)
    }
}
