//! Creates personal invitations: links from the owner, each for one imported identity. The user who
//! holds such a link can take over the identity (see `claim.rs`).
//!
//! A personal invitation admits one new user, and expires and is revoked like any invitation. It
//! also ends when its identity is assigned or unassigned, or when the cluster gets another owner.
//!
//! Its register holds an `Invitee`, which names the identity. The link's secret is derived from the
//! `Invitee` and the cluster's token key, so the owner can get the same link again.

use chatty_protocol::features::invite::personal::PersonalInvitationFields;
pub use chatty_protocol::features::invite::personal::{
    INVITEES_MAX, InviteIdentities, PersonalInvitation, PersonalInvitations,
};

use super::validity::{StoredInvitation, Validator};
use super::{InvitationId, Invite};
use crate::chat::features::admin::external::mark_invitation;
use crate::chat::features::{FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost, invite};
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
    /// The secret in the invitation's link.
    pub(super) fn secret(&self, key: &TokenKey) -> Secret {
        let seed = to_bytes(&(self.identity, self.nonce));
        Secret::of(&key.sign(SECRET_CONTEXT, &seed).to_be_bytes())
    }

    /// Whether the identity can still be claimed, and has been neither assigned nor unassigned
    /// since the invitation was created.
    pub(super) fn is_unchanged(&self, state: &ReplicatedState) -> bool {
        state.is_identity_claimable(self.identity)
            && state.last_assignment(self.identity) == self.assignment
    }
}

impl Validator<'_> {
    /// The personal invitations with which an identity can still be claimed.
    pub(super) fn valid_invitations_for(
        &self,
        identity: AccountId,
    ) -> impl Iterator<Item = StoredInvitation> {
        let ids = self.state.invitations_for(identity);
        ids.filter_map(|id| StoredInvitation::find(self.state, id)).filter(|stored| {
            stored.terms.until_ms > self.now_ms && self.check_for_accounts(stored.id).is_ok()
        })
    }

    /// The ID and the expiry, in Unix milliseconds, of each valid invitation for an identity.
    pub(crate) fn pending_for(&self, identity: AccountId) -> Vec<(InvitationId, u64)> {
        self.valid_invitations_for(identity)
            .map(|invitation| (InvitationId::of(invitation.id), invitation.terms.until_ms))
            .collect()
    }
}

/// Writes a personal invitation for an identity. Returns `false`, and writes nothing, if the
/// identity has too many invitations or an earlier run of this request has already written one. So
/// a retry doesn't replace an invitation that has ended since.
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

    // The nonce is the request's ID, so every run of one request derives the same invitation ID.
    let secret = invitee.secret(context.token_key());
    let id = invite::id(&secret, context.token_key())?;
    if invitee.round >= PER_IDENTITY_MAX || StoredInvitation::find(state, id).is_some() {
        return Ok(false);
    }

    // A guest of the imported chat becomes an external member, so mark their invitation for that.
    if state.was_guest(identity) {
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

    /// Responds with a valid invitation for each claimable identity. If some have to be written
    /// first, the request runs again once the linked servers have them, and responds then.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !self.has_bounded_list() {
            let reason = text!(
                "invitees-too-many",
                "invite at most {max} people at once",
                max = INVITEES_MAX
            );
            return Err((ErrorReason::Invalid, reason));
        }

        let as_ordinary_invitation = Invite { room: None, until_ms: self.until_ms, people: 1 };
        super::check_terms(&as_ordinary_invitation, context.clock_ms())?;

        let state = context.state();
        let validator = Validator::new(state, context.clock_ms());
        let mut invitations = Vec::new();
        let mut uninvited_identities = Vec::new();
        for &identity in &self.identities {
            if !state.is_identity_claimable(identity) {
                continue;
            }
            match validator.valid_invitations_for(identity).next() {
                Some(StoredInvitation { invitee: Some(invitee), terms, .. }) => {
                    let secret = invitee.secret(context.token_key());
                    let expires_ms = terms.until_ms;
                    let fields = PersonalInvitationFields { identity, secret, expires_ms };
                    invitations.push(fields.build());
                }
                _ => uninvited_identities.push(identity),
            }
        }

        let mut has_written = false;
        for identity in uninvited_identities {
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
