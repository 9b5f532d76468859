//! Whether an invitation was revoked, or has ended because its creator lost the permission to invite.
//!
//! [`StoredInvitation`] reads an invitation's register and detects revocations. [`Validator`] also checks the creator,
//! who must have had the permission without interruption, so that an invitation that has ended never revives.

use super::used_up;
use crate::bugs::bug;
use crate::chat::access::{Grantor, Permission, Scope};
use crate::chat::features::Refusal;
use crate::chat::gate::ChatRank;
use crate::chat::registers::INVITATION;
use crate::chat::registers::values::{Invitation, InvitationAudience, Invitee};
use crate::chat::state::ReplicatedState;
use crate::chat::state::typed::Written;
use crate::chat::{access, registers};
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;
use crate::types::token::LoginClaims;
use crate::wire::session::ErrorReason;

/// An invitation and what its register says about it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StoredInvitation {
    pub(super) id: u128,
    pub(crate) terms: Invitation,
    pub(crate) creator: AccountId,
    /// The key of the event that created it.
    pub(super) created: Key,
    /// The creator's login. Invitations of guests and of 0.2.0 have none.
    pub(super) login: Option<LoginClaims>,
    /// Whom a personal invitation is for.
    pub(super) invitee: Option<Invitee>,
}

impl StoredInvitation {
    /// Finds an ordinary or a personal invitation by its ID.
    pub(crate) fn find(state: &ReplicatedState, id: u128) -> Option<Self> {
        if let Some(Written { value: (terms, login), by, key }) =
            state.written(registers::invitation(id))
        {
            return Some(Self {
                id,
                terms,
                creator: by,
                created: key,
                login: login.or_default(),
                invitee: None,
            });
        }

        let Written { value: (invitee, terms, login), by, key } =
            state.written(registers::personal_invitation(id))?;
        Some(Self {
            id,
            terms,
            creator: by,
            created: key,
            login: login.or_default(),
            invitee: Some(invitee),
        })
    }

    /// Every invitation that was ever created, except personal ones.
    pub(super) fn all(state: &ReplicatedState) -> impl Iterator<Item = Self> + '_ {
        let stored = state.features(INVITATION, RoomId::cluster());
        stored.filter_map(|(id, ..)| Self::find(state, id))
    }

    /// Whether the login with which the invitation was created is no longer accepted.
    fn is_login_ended(&self, state: &ReplicatedState) -> bool {
        self.login.is_some_and(|login| state.accepts_token(self.creator, Some(&login)).is_err())
    }

    /// Whether it is a personal invitation whose identity has a holder.
    pub(super) fn is_claimed(&self, state: &ReplicatedState) -> bool {
        self.invitee.is_some_and(|invitee| state.identity_holder(invitee.identity).is_some())
    }

    /// Whether the invitation was revoked: individually, in bulk, or along with the keys or the login that it came from.
    pub(super) fn is_revoked(&self, state: &ReplicatedState) -> bool {
        let is_revoked = state.has(registers::invitation_revocation(self.id))
            || self.is_revoked_in_bulk(state)
            || self.predates_keys(state)
            || (self.is_login_ended(state) && !bug!(InvitationOutlivesLogin));
        is_revoked && !bug!(RevocationIgnored)
    }

    /// Whether all invitations of the chat, of this one's creator, or to its room were revoked after it was created.
    fn is_revoked_in_bulk(&self, state: &ReplicatedState) -> bool {
        let has_later_cutoff =
            |scope: u128| state.winner(&cutoff_register(scope)) > Some(self.created);
        has_later_cutoff(RoomId::cluster().bits())
            || has_later_cutoff(self.creator.bits())
            || self.terms.room.is_some_and(|room| has_later_cutoff(room.bits()))
    }

    /// Whether the cluster's keys were replaced after the invitation was created.
    fn predates_keys(&self, state: &ReplicatedState) -> bool {
        match self.invitee {
            Some(_) => state.predates_keys(registers::personal_invitation(self.id)),
            None => state.predates_keys(registers::invitation(self.id)),
        }
    }
}

/// The register whose last write revokes all earlier invitations in a scope. `scope` is the ID of the cluster's room, of
/// a creator, or of a room. The write also covers invitations that the writing server had not received yet.
pub(super) fn cutoff_register(scope: u128) -> RegisterKey {
    registers::invitation_cutoff(scope).raw()
}

/// Checks invitations against the state at one moment.
pub(crate) struct Validator<'a> {
    pub(super) state: &'a ReplicatedState,
    pub(super) now_ms: u64,
}

impl<'a> Validator<'a> {
    pub(crate) fn new(state: &'a ReplicatedState, now_ms: u64) -> Self {
        Self { state, now_ms }
    }

    /// Checks that the invitation is not claimed or revoked, and that its creator can still admit the audience `whom`.
    pub(crate) fn check(&self, id: u128, whom: InvitationAudience) -> Result<(), Refusal> {
        let reason = match StoredInvitation::find(self.state, id) {
            Some(stored) if stored.is_claimed(self.state) => used_up(),
            Some(stored) if stored.is_revoked(self.state) => {
                text!("invitation-revoked", "this invitation was revoked; ask for a new one")
            }
            Some(stored) if self.is_authorized(&stored, whom) => return Ok(()),
            _ => {
                text!("invitation-invalid", "this invitation is no longer valid; ask for a new one")
            }
        };
        Err((ErrorReason::BadLink, reason))
    }

    /// Whether a valid invitation admits people without an account where guests are not allowed.
    pub(super) fn admits_newcomers(&self, stored: &StoredInvitation) -> bool {
        stored.terms.lets_in == InvitationAudience::Anybody
            && self.is_authorized(stored, InvitationAudience::Anybody)
    }

    /// Whether the creator can invite this audience now, and could at all times since creating the invitation.
    fn is_authorized(&self, stored: &StoredInvitation, audience: InvitationAudience) -> bool {
        // Being a room's moderator is enough only for inviting existing accounts to that room.
        let needs_inviter = stored.terms.room.is_none() || audience == InvitationAudience::Anybody;
        if !self.is_authorized_now(stored, needs_inviter) {
            return false;
        }

        // A personal invitation also ends when the owner or its imported identity changes.
        let history = Grantor::new(self.state, stored.creator, stored.created);
        if let Some(invitee) = stored.invitee
            && !(history.was_owner && invitee.is_unchanged(self.state))
        {
            return false;
        }

        let was_always_authorized = history.was_never_suspended()
            && (!needs_inviter || history.stayed_inviter())
            && stored.terms.room.is_none_or(|room| history.stayed_moderator(room));
        was_always_authorized || bug!(EndedLinksRevive)
    }

    /// Whether the creator is active, has the rank of an inviter if that is needed, and can add users to the room.
    fn is_authorized_now(&self, stored: &StoredInvitation, needs_inviter: bool) -> bool {
        let Self { state, now_ms } = *self;
        let creator = stored.creator;
        access::check_active(state, now_ms, creator, Scope::Login).is_ok()
            && (!needs_inviter || ChatRank::of(state, creator) >= ChatRank::Inviter)
            && stored.terms.room.is_none_or(|room| {
                access::authorize(state, now_ms, creator, room, Permission::LetIn).is_ok()
            })
    }
}
