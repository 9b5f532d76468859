//! Lets the holder of a personal invitation take over the imported identity that it was made for.
//!
//! Opening the link only *offers* the identity: it shows whose it is. The user then confirms with
//! `ClaimIdentity` which account gets it. Only one account may succeed, so claiming needs a
//! majority of the servers, and its handler runs three times:
//!
//! 1. It writes a *claim*, a register in which the first write wins.
//! 2. Once no earlier claim can arrive, it checks the link again and assigns the identity.
//! 3. It finds that the requester holds the identity, and responds.

use chatty_protocol::features::invite::claim::IdentityOfferFields;
pub use chatty_protocol::features::invite::claim::{
    ClaimIdentity, GetIdentityOffer, IdentityOffer,
};

use super::validity::{StoredInvitation, Validator};
use super::{unknown_invitation, used_up};
use crate::chat::access::Scope;
use crate::chat::features::admin::external::keep_guest_external;
use crate::chat::features::admin::identities::{
    ImportedIdentity, check_held_limit, imported_identity,
};
use crate::chat::features::{
    FeatureHandler, FeatureUpdate, Refusal, RequestContext, TextField, cost, invite,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::values::Invitee;
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::AccountId;
use crate::types::image::digest;
use crate::types::secret::Secret;
use crate::types::secret_link::SECRET_BYTES_MAX;
use crate::types::to_bytes;
use crate::wire::session::ErrorReason;

/// Describes an imported identity to the user who can claim it. Returns `None` if this server
/// doesn't know the identity.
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

/// A stored invitation that is known to be a personal one.
pub(super) struct PersonalLink {
    stored: StoredInvitation,
    /// The value of `stored.invitee`, which names the identity.
    invitee: Invitee,
}

impl PersonalLink {
    /// Finds the invitation with this secret. Returns `None` if it is unknown or not personal.
    pub(super) fn find(context: &RequestContext<'_>, secret: &Secret) -> Option<Self> {
        let id = invite::id(secret, context.token_key()).ok()?;
        let stored = StoredInvitation::find(context.state(), id)?;
        Some(Self { stored, invitee: stored.invitee? })
    }

    /// Whether the identity is already assigned to the requester.
    fn is_held_by_requester(&self, context: &RequestContext<'_>) -> bool {
        context.state().identity_holder(self.invitee.identity) == Some(context.account())
    }

    /// Checks that the identity can still be claimed with this link.
    fn check_claimable(&self, context: &RequestContext<'_>) -> Result<(), Refusal> {
        // Uses don't count here. The link may have admitted a new user to the chat, who then
        // prefers to claim the identity with another account.
        let uses = 0;
        self.stored.terms.check(context.clock_ms(), uses)?;
        Validator::new(context.state(), context.clock_ms()).check_for_accounts(self.stored.id)
    }

    /// Responds with the offer and `Done`, or with only `Done` if the requester already holds the
    /// identity. If this returns an error, nothing was sent.
    pub(super) fn respond_with_offer(
        &self,
        context: &mut RequestContext<'_>,
    ) -> Result<(), Refusal> {
        if !self.is_held_by_requester(context) {
            self.check_claimable(context)?;
            if let Some(offer) = identity_offer(context.state(), self.invitee.identity) {
                context.answer(offer.to_item());
            }
        }
        context.done();
        Ok(())
    }
}

/// A link's secret as the only text field of a request, for the length check.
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
        let has_responded = match PersonalLink::find(context, &self.secret) {
            Some(link) => link.respond_with_offer(context).is_ok(),
            None => false,
        };

        // Any link but a valid personal one gets `Done` without an offer, and never an error.
        if !has_responded {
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

    /// Takes the next of the three steps that the module comment lists.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let link = PersonalLink::find(context, &self.secret)
            .ok_or_else(|| unknown_invitation(&context.unreachable()))?;
        if link.is_held_by_requester(context) {
            context.done();
            return Ok(());
        }

        link.check_claimable(context)?;
        let account = context.account();
        check_held_limit(context.state(), account)?;
        if !context.has_quorum() {
            let reason = text!(
                "claim-needs-majority",
                "accepting a personal invitation needs a majority of the servers; try again later"
            );
            return Err((ErrorReason::NotReady, reason));
        }

        // `round` is how many invitations the identity had before this one. Invitations that were
        // created concurrently have the same round, so their users compete for one claim.
        let Invitee { identity, round, .. } = link.invitee;
        let claim = registers::identity_claim(digest(&to_bytes(&(identity, round))));
        match context.state().author(claim) {
            None => context.change(claim, &())?,
            Some(winner) if winner != account => return Err((ErrorReason::BadLink, used_up())),
            // The requester's claim is the earliest one here, but another server may have an
            // earlier one. `has_quorum` doesn't rule that out, because a server that was cut off a
            // moment ago still counts its peers as reachable.
            Some(_) if !context.is_settled(&claim.raw()) => {
                let reason =
                    text!("claim-pending", "the other servers have not confirmed this yet");
                return Err((ErrorReason::Busy, reason));
            }
            Some(_) => {
                // A guest of the imported chat must become an external member. The link sees to
                // that if it admits the user, but single sign-on creates accounts without the link.
                let state = context.state();
                let uses_single_sign_on = state.link(account).flatten().is_some();
                if state.was_guest(identity) && uses_single_sign_on {
                    keep_guest_external(context, account)?;
                }
                context.change(registers::assignment(identity), &Some(account))?;
            }
        }

        // Take the next step once the linked servers have this write.
        context.rerun_when_settled();
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.execute(context)
    }
}
