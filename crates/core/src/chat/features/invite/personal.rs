//! Personal invitations: links from the owner that each carry an imported identity.
//!
//! Such a link admits one newcomer, expires and is revoked like any invitation. It also ends when the identity's
//! assignment changes, or the cluster's owner. Its secret is derived from the token key, so the owner can get it again.

use chatty_protocol::features::invite::personal::PersonalInvitationFields;
pub use chatty_protocol::features::invite::personal::{
    INVITEES_MAX, InviteIdentities, PersonalInvitation, PersonalInvitations,
};

use super::validity::{StoredInvitation, Validator};
use super::{InvitationId, Invite, id};
use crate::chat::features::admin::external::mark_invitation;
use crate::chat::features::{FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::Trailing;
use crate::chat::registers::values::{Invitation, InvitationAudience, Invitee};
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::AccountId;
use crate::types::secret::Secret;
use crate::types::to_bytes;
use crate::types::token::TokenKey;
use crate::wire::session::ErrorReason;

/// The maximum number of invitations for one identity. They are stored permanently.
const PER_IDENTITY_MAX: usize = 100;
/// The key derivation context of the secrets.
const SECRET_CONTEXT: &str = "chatty 1 personal invitations";

impl Invitee {
    pub(super) fn secret(&self, key: &TokenKey) -> Secret {
        Secret::of(&key.sign(SECRET_CONTEXT, &to_bytes(&(self.identity, self.nonce))).to_be_bytes())
    }

    /// Whether the identity is still as it was when the invitation was created.
    pub(super) fn is_unchanged(&self, state: &ReplicatedState) -> bool {
        state.is_identity_claimable(self.identity)
            && state.last_assignment(self.identity) == self.assignment
    }
}

impl Validator<'_> {
    pub(super) fn valid_for(&self, identity: AccountId) -> impl Iterator<Item = StoredInvitation> {
        let ids = self.state.invitations_for(identity);
        ids.filter_map(|id| StoredInvitation::find(self.state, id)).filter(|stored| {
            stored.terms.until_ms > self.now_ms
                && self.check(stored.id, InvitationAudience::Accounts).is_ok()
        })
    }

    /// The IDs and expiry times of an identity's valid invitations.
    pub(crate) fn pending_for(&self, identity: AccountId) -> Vec<(InvitationId, u64)> {
        self.valid_for(identity)
            .map(|invitation| (InvitationId::of(invitation.id), invitation.terms.until_ms))
            .collect()
    }
}

/// Writes an invitation, and returns whether it did. A retry doesn't replace one that has ended since.
fn create_invitation(
    request: &InviteIdentities,
    context: &mut RequestContext<'_>,
    identity: AccountId,
) -> Result<bool, Refusal> {
    let state = context.state();
    let invitee = Invitee {
        identity,
        assignment: state.last_assignment(identity),
        nonce: context.change_id().unwrap_or_default(),
        round: state.invitations_for(identity).count(),
    };
    let id = id(&invitee.secret(context.token_key()), context.token_key())?;
    if invitee.round >= PER_IDENTITY_MAX || StoredInvitation::find(state, id).is_some() {
        return Ok(false);
    }

    if state.has(registers::admits_external(identity.bits())) {
        mark_invitation(context, id)?;
    }

    let lets_in = InvitationAudience::Anybody;
    let terms = Invitation { room: None, until_ms: request.until_ms, people: 1, lets_in };
    let value = (invitee, terms, Trailing::of(context.login()));
    context.change(registers::personal_invitation(id), &value)?;
    Ok(true)
}

impl FeatureHandler for InviteIdentities {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Owner),
        Audit::Each(&[AuditAction::PersonalInvitationCreated]),
    );
    const COST: u64 = 4 * cost::WRITE;

    fn has_bounded_list(&self) -> bool {
        self.identities.len() <= INVITEES_MAX
    }

    fn has_long_response(&self) -> bool {
        true
    }

    /// Writes the missing invitations, and responds in a second run when the linked servers have them.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !self.has_bounded_list() {
            let reason = text!(
                "invitees-too-many",
                "invite at most {max} people at once",
                max = INVITEES_MAX
            );
            return Err((ErrorReason::Invalid, reason));
        }

        super::check_terms(
            &Invite { room: None, until_ms: self.until_ms, people: 1 },
            context.clock_ms(),
        )?;

        let state = context.state();
        let mut invitations = Vec::new();
        let mut missing = Vec::new();
        let validator = Validator::new(state, context.clock_ms());
        for identity in self
            .identities
            .iter()
            .copied()
            .filter(|identity| state.is_identity_claimable(*identity))
        {
            match validator.valid_for(identity).next() {
                Some(StoredInvitation { invitee: Some(invitee), terms, .. }) => {
                    let secret = invitee.secret(context.token_key());
                    let expires_ms = terms.until_ms;
                    invitations
                        .push(PersonalInvitationFields { identity, secret, expires_ms }.build());
                }
                _ => missing.push(identity),
            }
        }

        let mut has_written = false;
        for identity in missing {
            has_written |= create_invitation(self, context, identity)?;
        }

        if has_written {
            context.rerun_when_settled();
        } else {
            let response = PersonalInvitations::new(context.link_bases(), invitations);
            context.answer(response.to_item());
            context.done();
        }
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.execute(context)
    }
}
