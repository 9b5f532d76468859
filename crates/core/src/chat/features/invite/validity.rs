//! Whether an invitation was revoked, or has ended because its creator lost the permission to invite.
//!
//! An invitation is valid only if its creator has held that permission without interruption. Registers keep only their
//! latest value, so an interruption shows as a register that was written after the invitation. This needs no extra
//! write: it covers invitations of earlier releases, and every server reaches the same result in whatever order the
//! events arrive. A change that may have been harmless, such as a moderator becoming the founder, also ends the link.

use super::used_up;
use crate::bugs::bug;
use crate::chat::access::Permission;
use crate::chat::features::Refusal;
use crate::chat::features::admin::owner::{can_invite, owned_since};
use crate::chat::features::admin::suspend;
use crate::chat::features::moderation::ban::StoredBan;
use crate::chat::features::room::policy::{Door, RoomRules};
use crate::chat::registers::INVITATION;
use crate::chat::registers::values::{Invitation, InvitationAudience, Invitee};
use crate::chat::rooms::Rooms;
use crate::chat::rooms::typed::Written;
use crate::chat::{access, registers};
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;
use crate::types::token::LoginClaims;
use crate::wire::session::Why;

/// An invitation and what its register says about it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StoredInvitation {
    pub(super) id: u128,
    pub(crate) terms: Invitation,
    pub(crate) creator: AccountId,
    pub(super) created: Key,
    /// The creator's login. Invitations of guests and of 0.2.0 have none.
    pub(super) login: Option<LoginClaims>,
    /// Whom a personal invitation is for.
    pub(super) invitee: Option<Invitee>,
}

impl StoredInvitation {
    pub(crate) fn find(rooms: &Rooms, id: u128) -> Option<Self> {
        if let Some(Written { value: (terms, login), by, key }) =
            rooms.written(registers::invitation(id))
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
            rooms.written(registers::personal_invitation(id))?;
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
    pub(super) fn all(rooms: &Rooms) -> impl Iterator<Item = Self> + '_ {
        let stored = rooms.features(INVITATION, RoomId::cluster());
        stored.filter_map(|(id, ..)| Self::find(rooms, id))
    }

    fn is_login_ended(&self, rooms: &Rooms) -> bool {
        self.login.is_some_and(|login| rooms.accepts_token(self.creator, Some(&login)).is_err())
    }

    /// Whether it is a personal invitation whose identity has a holder.
    pub(super) fn is_claimed(&self, rooms: &Rooms) -> bool {
        self.invitee.is_some_and(|invitee| rooms.identity_holder(invitee.identity).is_some())
    }

    /// Whether it was revoked by itself, with all invitations of the chat, of its creator or to its room, or with
    /// the login or keys that it came from.
    pub(super) fn is_revoked(&self, rooms: &Rooms) -> bool {
        let cutoff = |scope| rooms.winner(&cutoff_register(scope));
        let scopes = [RoomId::cluster().bits(), self.creator.bits()];
        let mut scopes = scopes.into_iter().chain(self.terms.room.map(RoomId::bits));
        let predates_keys = match self.invitee {
            Some(_) => rooms.predates_keys(registers::personal_invitation(self.id)),
            None => rooms.predates_keys(registers::invitation(self.id)),
        };
        let is_revoked = rooms.has(registers::invitation_revocation(self.id))
            || scopes.any(|scope| cutoff(scope) > Some(self.created))
            || predates_keys
            || (self.is_login_ended(rooms) && !bug!(InvitationOutlivesLogin));
        is_revoked && !bug!(RevocationIgnored)
    }
}

/// The register whose last write revokes all earlier invitations in a scope: the id of the cluster's room, of a
/// creator, or of a room. It also covers invitations that the writing server had not received yet.
pub(super) fn cutoff_register(scope: u128) -> RegisterKey {
    registers::invitation_cutoff(scope).raw()
}

/// Checks invitations against the state at one moment.
pub(crate) struct Validator<'a> {
    pub(super) rooms: &'a Rooms,
    pub(super) now_ms: u64,
    /// Looked up once, because it takes a pass over all past owners.
    owned_since: Option<(AccountId, Key)>,
}

impl<'a> Validator<'a> {
    pub(crate) fn new(rooms: &'a Rooms, now_ms: u64) -> Self {
        Self { rooms, now_ms, owned_since: owned_since(rooms) }
    }

    /// Checks that the invitation is not revoked and that its creator can still admit such people.
    pub(crate) fn check(&self, id: u128, whom: InvitationAudience) -> Result<(), Refusal> {
        let reason = match StoredInvitation::find(self.rooms, id) {
            Some(stored) if stored.is_claimed(self.rooms) => used_up(),
            Some(stored) if stored.is_revoked(self.rooms) => {
                text!("invitation-revoked", "this invitation was revoked; ask for a new one")
            }
            Some(stored) if self.is_authorized(&stored, whom) => return Ok(()),
            _ => {
                text!("invitation-invalid", "this invitation is no longer valid; ask for a new one")
            }
        };
        Err((Why::BadLink, reason))
    }

    /// Whether a valid invitation admits people without an account where guests are not allowed.
    pub(super) fn admits_newcomers(&self, stored: &StoredInvitation) -> bool {
        stored.terms.lets_in == InvitationAudience::Anybody
            && self.is_authorized(stored, InvitationAudience::Anybody)
    }

    /// Whether the creator can invite such people now, and could at all times since creating the invitation.
    fn is_authorized(&self, stored: &StoredInvitation, whom: InvitationAudience) -> bool {
        let (rooms, now_ms, creator) = (self.rooms, self.now_ms, stored.creator);
        let needs_inviter = stored.terms.room.is_none() || whom == InvitationAudience::Anybody;
        let can_add_to =
            |room| access::authorize(rooms, now_ms, creator, room, Permission::LetIn).is_ok();
        let is_authorized_now = suspend::suspension(rooms, now_ms, creator).is_none()
            && !rooms.is_login_expired(creator)
            && (!needs_inviter || can_invite(rooms, creator))
            && stored.terms.room.is_none_or(can_add_to);
        let was_owner = self
            .owned_since
            .is_some_and(|(owner, since)| owner == creator && since <= stored.created);
        let history = CreatorHistory { rooms, creator, created: stored.created, was_owner };
        let is_uninterrupted = || {
            history.was_never_suspended()
                && (!needs_inviter || history.stayed_inviter())
                && stored.terms.room.is_none_or(|room| history.stayed_moderator(room))
        };
        is_authorized_now
            && stored.invitee.is_none_or(|invitee| was_owner && invitee.is_unchanged(rooms))
            && (is_uninterrupted() || bug!(EndedLinksRevive))
    }
}

/// What happened to an invitation's creator since it was created.
struct CreatorHistory<'a> {
    rooms: &'a Rooms,
    creator: AccountId,
    created: Key,
    /// Whether they have owned the cluster all that time.
    was_owner: bool,
}

impl CreatorHistory<'_> {
    fn is_unchanged(&self, register: RegisterKey) -> bool {
        self.rooms.winner(&register) <= Some(self.created)
    }

    /// A server that had not heard of a suspension may have created the invitation while it was in force.
    fn was_never_suspended(&self) -> bool {
        let register = registers::suspension(self.creator).raw();
        let at_creation = suspend::suspension(self.rooms, self.created.hlc.ms(), self.creator);
        self.was_owner || self.is_unchanged(register) && at_creation.is_none()
    }

    fn kept_role(&self, room: RoomId) -> bool {
        self.rooms.rank(room, self.creator) >= Rank::Op
            && self.is_unchanged(RegisterKey::Role(room, self.creator))
    }

    fn stayed_administrator(&self) -> bool {
        let register = registers::administrator(self.creator).raw();
        self.rooms.is_administrator(self.creator) && self.is_unchanged(register)
    }

    fn stayed_inviter(&self) -> bool {
        self.was_owner || self.stayed_administrator() || self.kept_role(RoomId::cluster())
    }

    fn stayed_moderator(&self, room: RoomId) -> bool {
        let Self { rooms, creator, created, was_owner } = *self;
        let is_policy_unchanged = self.is_unchanged(registers::join_policy(room).raw());
        let never_banned = self.is_unchanged(registers::ban(room, creator).raw())
            && StoredBan::of(rooms, room, creator)
                .is_none_or(|ban| ban.is_expired(created.hlc.ms()));
        // Outside a private room, moderators and the owner have no permissions in it.
        let kept_access = self.is_unchanged(RegisterKey::Member(room, creator))
            && (rooms.is_member(room, creator) || is_policy_unchanged);
        // Nobody can kick the founder, or kick the owner from a public room: they may come and go.
        let stayed_founder = rooms.founder(room) == Some(creator)
            && self.is_unchanged(registers::founder(room).raw())
            && self.is_unchanged(RegisterKey::Role(room, creator))
            && rooms.founder_deletion(room) <= Some(created);
        let stayed_public = RoomRules::of(rooms, room).door == Door::Open && is_policy_unchanged;
        never_banned
            && (stayed_founder
                || was_owner && (stayed_public || kept_access)
                || self.stayed_administrator() && stayed_public
                || self.kept_role(room) && kept_access)
    }
}
