//! Creating and using invitations: links that admit a limited number of users for a limited time.
//!
//! An invitation leads to the cluster, or to one room in it. Its *terms* (`Invitation`) are the
//! room, the expiry, the number of users and the *audience*. The audience is either existing
//! accounts only, or also *newcomers*, who have no account yet. The link contains a secret. Disks
//! hold only a keyed hash of the secret, which is the invitation's ID. Each server counts the uses
//! that it sees, so during a partition each side may admit up to the full limit.
//!
//! A kicked user may still hold a multi-use link to the room. A link older than the kick therefore
//! does not readmit them, and a link older than a ban admits no new account from their address. A
//! link also stops working once its creator loses the permission to invite, so a removed user can't
//! return through a link that they made.
//!
//! - `validity.rs`: whether an invitation was revoked, or its creator has lost that permission
//! - `list.rs`, `revoke.rs`: listing and revoking invitations
//! - `preview.rs`: what a link shows before it is used
//! - `personal.rs`, `claim.rs`: *personal* invitations, which hand an imported identity to their
//!   user
//! - `email.rs`: sending invitations by email
//! - `uses.rs`: counting the uses of each invitation

pub(crate) mod uses;
pub(crate) mod claim;
pub(crate) mod email;
pub(crate) mod list;
pub(crate) mod personal;
pub(crate) mod preview;
pub(crate) mod revoke;
pub(crate) mod validity;
#[cfg(test)]
pub(crate) mod tests;

pub use chatty_protocol::features::invite::{
    CreatedInvitation, InvitationIs, Invite, PEOPLE_MAX, UseInvitation, VALIDITY_MS_MAX,
};
use chatty_protocol::features::invite::{CreatedInvitationFields, SECRET_BYTES};

use super::moderation::admit::{admit_user, was_admitted};
use super::{
    CommitContext, FeatureHandler, FeatureUpdate, Refusal, RequestContext, TextField, cost,
};
use crate::bugs::bug;
use crate::chat::access::{Permission, has_room_role};
use crate::chat::features::invite::list::invitation_info;
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::Trailing;
use crate::chat::registers::values::{Invitation, InvitationAudience};
use crate::chat::state::ReplicatedState;
use crate::store::register::Membership;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId, ServerName};
use crate::types::secret::Secret;
use crate::types::secret_link::{LinkPurpose, SECRET_BYTES_MAX};
use crate::types::time::Key;
use crate::types::token::TokenKey;
use crate::types::translatable::Text;
use crate::wire::session::{ErrorReason, Item};

pub use claim::{ClaimIdentity, GetIdentityOffer, IdentityOffer};
pub use list::{InvitationId, InvitationInfo, InvitationList, LISTED_MAX, ListInvitations};
pub use personal::{INVITEES_MAX, InviteIdentities, PersonalInvitation, PersonalInvitations};
pub use preview::LinkPreview;
pub use revoke::RevokeInvitations;
pub(crate) use validity::{StoredInvitation, Validator};

/// The maximum number of active invitations per account. An invitation is active until it expires
/// or is revoked.
const ACTIVE_PER_ACCOUNT_MAX: usize = 1000;
/// The maximum number of invitations per account, including recent ones that are no longer active.
const STORED_PER_ACCOUNT_MAX: usize = 10_000;
/// Once the cluster has this many invitations, a user who only moderates a room cannot create more.
/// A user who can invite newcomers, such as the owner, still can.
const ROOM_INVITATIONS_MAX: usize = 100_000;
/// The context string for the keyed hash that is stored in place of the secret.
const SECRET_HASH_CONTEXT: &str = "chatty 1 invitations";

impl Invitation {
    /// Finds the terms of an invitation by its ID. If this server lacks the invitation, the refusal
    /// names the `unreachable` servers, which may have it.
    pub(crate) fn find(
        state: &ReplicatedState,
        id: u128,
        unreachable: &[ServerName],
    ) -> Result<Self, Refusal> {
        let stored = StoredInvitation::find(state, id);
        stored.map(|stored| stored.terms).ok_or_else(|| unknown_invitation(unreachable))
    }

    /// Checks that the invitation has not expired and is not used up. `uses` is the number of users
    /// who have used it so far.
    pub(crate) fn check(&self, now_ms: u64, uses: usize) -> Result<(), Refusal> {
        let is_full = usize::try_from(self.people).is_ok_and(|uses_max| uses >= uses_max);
        let reason = if self.until_ms <= now_ms {
            text!("invitation-expired", "this invitation has expired; ask for a new one")
        } else if is_full && !bug!(InvitationsUncounted) {
            used_up()
        } else {
            return Ok(());
        };
        Err((ErrorReason::BadLink, reason))
    }

    /// Like [`Self::check`], and also checks that the invitation's audience includes newcomers.
    pub(crate) fn check_newcomer(&self, now_ms: u64, uses: usize) -> Result<(), Refusal> {
        if self.lets_in == InvitationAudience::Accounts {
            let reason = text!(
                "invitation-needs-account",
                "this invitation is for existing accounts only; ask the cluster's owner \
                       for one that allows new users"
            );
            return Err((ErrorReason::BadLink, reason));
        }
        self.check(now_ms, uses)
    }
}

/// The error text for an invitation that has no uses left.
fn used_up() -> Text {
    text!("invitation-used-up", "this invitation has been used up; ask for a new one")
}

/// The refusal for an invitation that this server lacks. It names the `unreachable` servers, which
/// may have the invitation.
fn unknown_invitation(unreachable: &[ServerName]) -> Refusal {
    let reason = if unreachable.is_empty() {
        text!(
            "invitation-unknown",
            "this server has no record of that invitation; copy the whole link, or ask for a new one"
        )
    } else {
        let names: Vec<&str> = unreachable.iter().map(ServerName::as_str).collect();
        text!(
            "invitation-unreachable",
            "this server has no record of that invitation, and cannot reach {servers} to check: try again later",
            servers = names.join(", ")
        )
    };
    (ErrorReason::BadLink, reason)
}

/// The ID of the invitation with this secret, whether or not that invitation exists. A malformed
/// secret is refused.
pub(crate) fn id(secret: &Secret, key: &TokenKey) -> Result<u128, Refusal> {
    match secret.bytes() {
        Some(bytes) if bytes.len() == SECRET_BYTES => Ok(key.sign(SECRET_HASH_CONTEXT, &bytes)),
        // No other server can know a malformed secret either, so the refusal names none.
        _ => Err(unknown_invitation(&[])),
    }
}

/// The ID of the invitation that `account` has used, given the subkey of the `invitation_use`
/// register that records the use. That subkey is the XOR of the invitation's and the account's IDs.
pub(crate) const fn invitation_of_use(subkey: u128, account: AccountId) -> u128 {
    subkey ^ account.bits()
}

/// Checks that a new invitation's number of users and its expiry are in range.
fn check_terms(request: &Invite, now_ms: u64) -> Result<(), Refusal> {
    let reason = if !(1..=PEOPLE_MAX).contains(&request.people) {
        text!("invitation-people-range", "an invitation is for 1 to {max} people", max = PEOPLE_MAX)
    } else if request.until_ms <= now_ms {
        text!(
            "invitation-expiry-past",
            "by the servers' clock this invitation has already expired; check your computer's \
         clock, or choose a later expiry"
        )
    } else if request.until_ms - now_ms > VALIDITY_MS_MAX {
        text!(
            "invitation-expiry-far",
            "an invitation can be valid for at most a year, by the servers' clock"
        )
    } else {
        return Ok(());
    };
    Err((ErrorReason::Invalid, reason))
}

/// Checks that the requester can invite users to the cluster, or to the room that the request
/// names.
pub(crate) fn authorize_invitation(
    request: &Invite,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    let Some(room) = request.room else { return context.require_rank(ChatRank::Inviter) };
    context.authorize(room, Permission::LetIn)?;

    // A user who doesn't moderate the room has the permission only as an administrator or the
    // owner. Their current login must allow them to act as one.
    if has_room_role(context.state(), room, context.account(), Rank::Op) {
        return Ok(());
    }
    context.require_rank(ChatRank::Administrator)
}

/// How many invitations count towards the limits: the active ones, and all that were created in the
/// last `capacity::RECENT_MS`.
#[derive(Default)]
struct InvitationCounts {
    /// The invitations of all accounts.
    total: usize,
    /// The requester's invitations.
    own: usize,
    /// The requester's invitations that have neither expired nor been revoked.
    own_active: usize,
}

impl InvitationCounts {
    fn count(state: &ReplicatedState, now_ms: u64, requester: AccountId) -> Self {
        let mut counts = Self::default();
        for stored in StoredInvitation::all(state) {
            let is_active = stored.terms.until_ms > now_ms && !stored.is_revoked(state);
            let age_ms = now_ms.saturating_sub(stored.created.hlc.ms());
            if !is_active && age_ms >= super::capacity::RECENT_MS {
                continue;
            }

            counts.total += 1;
            if stored.creator == requester {
                counts.own += 1;
                counts.own_active += usize::from(is_active);
            }
        }
        counts
    }
}

/// Checks that the limits allow another invitation.
fn check_capacity(
    context: &RequestContext<'_>,
    audience: InvitationAudience,
) -> Result<(), Refusal> {
    let counts = InvitationCounts::count(context.state(), context.clock_ms(), context.account());
    let reason = if counts.own_active >= ACTIVE_PER_ACCOUNT_MAX {
        text!(
            "limit-active-invitations",
            "you have reached the limit of {max} active invitations; wait for one to \
             expire, or use one for several people",
            max = ACTIVE_PER_ACCOUNT_MAX
        )
    } else if counts.own >= STORED_PER_ACCOUNT_MAX {
        text!(
            "limit-invitations",
            "you have reached the limit of {max} invitations; ask someone else to create this one",
            max = STORED_PER_ACCOUNT_MAX
        )
    } else if audience == InvitationAudience::Accounts && counts.total >= ROOM_INVITATIONS_MAX {
        text!(
            "limit-room-invitations",
            "the limit of {max} room invitations has been reached; people can still join by room name",
            max = ROOM_INVITATIONS_MAX
        )
    } else {
        return Ok(());
    };
    Err((ErrorReason::Full, reason))
}

impl FeatureHandler for Invite {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT,
        Needs::Rule("Inviter, or the room's moderator", authorize_invitation),
        Audit::One(&[AuditAction::InvitationCreated, AuditAction::RoomInvitationCreated]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        create(self, context, |_, _| Ok(()))
    }

    /// Responds with the same links again. `new_secret` derives the secret from the request's ID,
    /// so a retry gets the secret of the first attempt.
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let invitation_id = id(&context.new_secret(), context.token_key())?;
        answer_with_links(context, StoredInvitation::find(context.state(), invitation_id));
        Ok(())
    }
}

/// Creates an invitation and responds with its links. `prepare` is called with the invitation's ID
/// first, so that the caller can write registers that must precede the invitation.
pub(crate) fn create(
    request: &Invite,
    context: &mut RequestContext<'_>,
    prepare: impl FnOnce(&mut RequestContext<'_>, u128) -> Result<(), Refusal>,
) -> Result<(), Refusal> {
    check_terms(request, context.clock_ms())?;
    let can_invite_newcomers = context.chat_rank() >= ChatRank::Inviter;
    let audience = if can_invite_newcomers {
        InvitationAudience::Anybody
    } else {
        InvitationAudience::Accounts
    };

    // Checking the limits scans all invitations. If the server is too busy for that, `pay_scan` has
    // already refused the request.
    if !list::pay_scan(context) {
        return Ok(());
    }
    check_capacity(context, audience)?;

    let Invite { room, until_ms, people } = *request;
    let terms = Invitation { room, until_ms, people, lets_in: audience };
    let invitation_id = id(&context.new_secret(), context.token_key())?;
    prepare(context, invitation_id)?;

    // The creator's login is stored too, because the invitation ends with that login.
    let creator_login = Trailing::of(context.login());
    context.change(registers::invitation(invitation_id), &(terms, creator_login))?;

    // The state doesn't have the invitation until it is on disk, so describe it from the request.
    // `Key::MAX` stands for its event, which will be newer than everything in the state.
    let stored = StoredInvitation {
        id: invitation_id,
        terms,
        creator: context.account(),
        created: Key::MAX,
        invitee: None,
        login: None,
    };
    answer_with_links(context, Some(stored));
    Ok(())
}

/// Whether an invitation's newcomers become external members, who see only their own rooms.
pub(crate) fn admits_external(state: &ReplicatedState, id: u128) -> bool {
    // The register that says so is stored under the invitation's ID. For a personal invitation, it
    // can also be under the ID of the imported identity.
    let invitee = StoredInvitation::find(state, id).and_then(|stored| stored.invitee);
    invitee.is_some_and(|invitee| state.has(registers::admits_external(invitee.identity.bits())))
        || state.has(registers::admits_external(id))
}

/// Responds with the links of the invitation that this request created. The response also has the
/// invitation's details, unless `stored` is `None`.
fn answer_with_links(context: &mut RequestContext<'_>, stored: Option<StoredInvitation>) {
    let validator = Validator::new(context.state(), context.clock_ms());
    let info = stored.map(|stored| invitation_info(context, &validator, &stored));

    // Within one request, `new_secret` always returns the same secret.
    let secret = context.new_secret();
    let links = context.links(LinkPurpose::Join, &secret);
    let local_link =
        context.local_link(LinkPurpose::Join, &secret).filter(|link| !links.contains(link));

    let created = CreatedInvitationFields { secret, links, info, local_link }.build();
    context.answer(Item::Fact(created.to_raw()));
    context.done();
}

/// Whether a user has never been a member of the room, and was never admitted to it.
fn was_never_admitted(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    state.membership(room, account).is_none() && !was_admitted(state, room, account)
}

/// The key of the event that created an invitation, or `None` if this server lacks it.
fn created_at(state: &ReplicatedState, id: u128) -> Option<Key> {
    state.winner(&registers::invitation(id).raw())
}

/// Whether a user was kicked from a room after the invitation was created.
fn was_kicked_since(state: &ReplicatedState, id: u128, room: RoomId, account: AccountId) -> bool {
    match state.membership(room, account) {
        Some((kicked_at, Membership::Kicked { .. })) => created_at(state, id) < Some(kicked_at),
        _ => false,
    }
}

/// Checks that no ban prevents the requester from using this invitation to the room.
fn check_not_banned(context: &RequestContext<'_>, id: u128, room: RoomId) -> Result<(), Refusal> {
    let account = context.account();
    if context.is_banned(room, account) {
        let reason = text!(
            "invitation-banned",
            "you are banned from the room this link is for; ask a moderator to lift the ban"
        );
        return Err((ErrorReason::Banned, reason));
    }

    // A ban also keeps out other accounts from the banned user's IP address for a while. That
    // applies only to links that existed when the ban began, and not to a user who was admitted.
    let created_ms = created_at(context.state(), id).map_or(0, |created| created.hlc.ms());
    let predates_address_ban =
        context.address_banned_since(room).is_some_and(|since_ms| since_ms >= created_ms);
    if predates_address_ban && !was_admitted(context.state(), room, account) {
        let reason = text!(
            "invitation-address-banned",
            "someone at your IP address was banned from this link's room; new accounts \
                      from that address must wait a day, unless a moderator adds them"
        );
        return Err((ErrorReason::AddressBanned, reason));
    }
    Ok(())
}

impl FeatureHandler for UseInvitation {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Secret, Audit::One(&[AuditAction::InvitationUsed]));
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "link", text: self.secret.reveal(), max: SECRET_BYTES_MAX }]
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if let Some(link) = claim::PersonalLink::find(context, &self.secret) {
            // The user must confirm with `ClaimIdentity` that this account gets the identity.
            return link.respond_with_offer(context);
        }

        let invitation_id = id(&self.secret, context.token_key())?;
        let account = context.account();
        let terms = Invitation::find(context.state(), invitation_id, &context.unreachable())?;
        let is_first_use = !context.invitations().has_used(invitation_id, account);
        if is_first_use {
            terms.check(context.clock_ms(), context.invitations().uses(invitation_id))?;
        }
        let room_name = terms.room.map(|room| context.name_of(room)).transpose()?;

        // A link grants each user access only once. But a newcomer's use is recorded when they
        // enter the cluster, so their second use must still admit them to the room.
        let grants_access = is_first_use
            || terms.room.is_some_and(|room| was_never_admitted(context.state(), room, account));
        if grants_access {
            let validator = Validator::new(context.state(), context.clock_ms());
            validator.check_for_accounts(invitation_id)?;
        }

        if let Some(room) = terms.room {
            check_not_banned(context, invitation_id, room)?;
            if grants_access && !was_kicked_since(context.state(), invitation_id, room, account) {
                admit_user(context, room, account)?;
            } else {
                // The user must be able to join without the link. This check goes by the room's ID,
                // so that its refusal doesn't tell a kicked user the new name of a renamed room.
                context.authorize(room, Permission::Join)?;
            }
        }

        // The use is written after the admission, so that a crash in between doesn't spend the link
        // without admitting the user.
        if is_first_use {
            context.change(registers::invitation_use(invitation_id, account), &())?;
            context.record_invitation_use(invitation_id);
        }

        // The response joins and opens the room, if the invitation has one.
        match room_name {
            Some(name) => context.open(name),
            None => context.done(),
        }
        Ok(())
    }

    /// Completes the writes of a server that crashed half-way.
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.execute(context)
    }
}

/// Counts a use of an invitation towards its limit. Every server calls this once the event that
/// records the use is on its disk.
pub(super) fn used(context: &mut CommitContext<'_>) {
    if !bug!(UsesCountedApart) {
        let invitation_id = invitation_of_use(context.change.about, context.event.actor);
        context.record_invitation_use(invitation_id);
    }
}
