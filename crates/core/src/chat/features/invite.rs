//! Invitations: links that admit a limited number of users to the cluster or a room for a limited
//! time.
//!
//! Disks hold only a keyed hash of the secret. Each server counts the uses that it sees, so during
//! a partition each side may admit up to the full limit.
//!
//! A kicked user may still hold a multi-use link to the room. A link older than the kick therefore
//! does not readmit them, and after a ban it admits no new account from their address. A link also
//! stops working once its creator loses the permission to invite, so a removed user leaves no way
//! in behind.
//!
//! - `validity.rs`: when an invitation is revoked or has ended
//! - `list.rs`, `revoke.rs`: who can list and revoke which
//! - `preview.rs`: what a link shows before it is used
//! - `personal.rs`, `claim.rs`: invitations that carry an imported identity
//! - `email.rs`: mailing them
//! - `uses.rs`: counting their uses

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

/// The maximum number of active invitations per account.
const ACTIVE_PER_ACCOUNT_MAX: usize = 1000;
/// The maximum number of invitations per account, including recent ones that have ended.
const STORED_PER_ACCOUNT_MAX: usize = 10_000;
/// Once this many invitations exist, moderators cannot create more for their rooms. The cluster's
/// owner still can.
const ROOM_INVITATIONS_MAX: usize = 100_000;
/// The context string for the keyed hash that is stored in place of the secret.
const SECRET_HASH_CONTEXT: &str = "chatty 1 invitations";

impl Invitation {
    /// Finds an invitation by ID. If it is missing, the unreachable servers in `away` may know it.
    pub(crate) fn find(
        state: &ReplicatedState,
        id: u128,
        away: &[ServerName],
    ) -> Result<Self, Refusal> {
        StoredInvitation::find(state, id).map(|stored| stored.terms).ok_or_else(|| unknown(away))
    }

    /// Checks that the invitation has not expired, and that `uses` is still below its limit of users.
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

    /// Like `check`, for a user who has no account yet.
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

fn used_up() -> Text {
    text!("invitation-used-up", "this invitation has been used up; ask for a new one")
}

/// The refusal for an invitation that this server lacks. The unreachable servers in `away` may know it.
fn unknown(away: &[ServerName]) -> Refusal {
    let reason = if away.is_empty() {
        text!(
            "invitation-unknown",
            "this server has no record of that invitation; copy the whole link, or ask for a new one"
        )
    } else {
        let away: Vec<&str> = away.iter().map(ServerName::as_str).collect();
        text!(
            "invitation-unreachable",
            "this server has no record of that invitation, and cannot reach {servers} to check: try again later",
            servers = away.join(", ")
        )
    };
    (ErrorReason::BadLink, reason)
}

/// The ID under which the invitation with this secret is stored.
pub(crate) fn id(secret: &Secret, key: &TokenKey) -> Result<u128, Refusal> {
    match secret.bytes() {
        Some(bytes) if bytes.len() == SECRET_BYTES => Ok(key.sign(SECRET_HASH_CONTEXT, &bytes)),
        _ => Err(unknown(&[])),
    }
}

/// Recovers an invitation's ID from `about`, the subkey of the `invitation_use` register that `account` wrote.
pub(crate) const fn invitation_of_use(about: u128, account: AccountId) -> u128 {
    about ^ account.bits()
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

/// Checks that the requester can invite users to the cluster, or to the room that the request names.
pub(crate) fn authorize_invitation(
    request: &Invite,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    let Some(room) = request.room else { return context.require_rank(ChatRank::Inviter) };
    context.authorize(room, Permission::LetIn)?;

    // A user without a role in the room has the permission through their role in the chat, which is administration.
    if has_room_role(context.state(), room, context.account(), Rank::Op) {
        return Ok(());
    }
    context.require_rank(ChatRank::Administrator)
}

/// How many invitations count towards the limits. Those are the active ones, and recent ones that have ended.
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
    fn of(state: &ReplicatedState, now_ms: u64, requester: AccountId) -> Self {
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
    let counts = InvitationCounts::of(context.state(), context.clock_ms(), context.account());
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

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let id = id(&context.new_secret(), context.token_key())?;
        answer_with_links(context, StoredInvitation::find(context.state(), id));
        Ok(())
    }
}

/// Creates an invitation and responds with its links. `prepare` is called with the invitation's ID first, so that the
/// caller can write registers that must precede it.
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

    // Checking the limits scans all invitations.
    if !list::pay_scan(context) {
        return Ok(());
    }
    check_capacity(context, audience)?;

    let Invite { room, until_ms, people } = *request;
    let terms = Invitation { room, until_ms, people, lets_in: audience };
    let id = id(&context.new_secret(), context.token_key())?;
    prepare(context, id)?;
    context.change(registers::invitation(id), &(terms, Trailing::of(context.login())))?;

    // The register is not on disk yet. It will be newer than everything that is.
    let stored = StoredInvitation {
        id,
        terms,
        creator: context.account(),
        created: Key::MAX,
        invitee: None,
        login: None,
    };
    answer_with_links(context, Some(stored));
    Ok(())
}

/// Whether an invitation's newcomers become external members.
pub(crate) fn admits_external(state: &ReplicatedState, id: u128) -> bool {
    // For a personal invitation, the mark can also be on the imported identity that it carries.
    let invitee = StoredInvitation::find(state, id).and_then(|stored| stored.invitee);
    invitee.is_some_and(|invitee| state.has(registers::admits_external(invitee.identity.bits())))
        || state.has(registers::admits_external(id))
}

/// Responds with the links of the invitation that this request created, and with its details if `stored` is known.
fn answer_with_links(context: &mut RequestContext<'_>, stored: Option<StoredInvitation>) {
    let validator = Validator::new(context.state(), context.clock_ms());
    let info = stored.map(|stored| invitation_info(context, &validator, &stored));

    let secret = context.new_secret();
    let links = context.links(LinkPurpose::Join, &secret);
    let local_link =
        context.local_link(LinkPurpose::Join, &secret).filter(|link| !links.contains(link));

    let created = CreatedInvitationFields { secret, links, info, local_link }.build();
    context.answer(Item::Fact(created.to_raw()));
    context.done();
}

/// Whether a user was never admitted to the room. If so, the link with which they joined the
/// cluster still admits them once.
fn was_never_admitted(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    state.membership(room, account).is_none() && !was_admitted(state, room, account)
}

/// When an invitation was created.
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

    // A ban of the address applies only to links that already existed at the time.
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
            return link.offer(context);
        }

        let id = id(&self.secret, context.token_key())?;
        let account = context.account();
        let invitation = Invitation::find(context.state(), id, &context.unreachable())?;
        let is_first_use = !context.invitations().has_used(id, account);
        if is_first_use {
            invitation.check(context.clock_ms(), context.invitations().uses(id))?;
        }
        let room_name = invitation.room.map(|room| context.name_of(room)).transpose()?;

        // Using a link again grants nothing, unless it has only admitted the user to the cluster so far.
        let grants_access = is_first_use
            || invitation
                .room
                .is_some_and(|room| was_never_admitted(context.state(), room, account));
        if grants_access {
            Validator::new(context.state(), context.clock_ms())
                .check(id, InvitationAudience::Accounts)?;
        }

        if let Some(room) = invitation.room {
            check_not_banned(context, id, room)?;
            if grants_access && !was_kicked_since(context.state(), id, room, account) {
                admit_user(context, room, account)?;
            } else {
                // Authorizing by ID keeps a kicked user from learning the room's new name.
                context.authorize(room, Permission::Join)?;
            }
        }

        // The use is written after the admission, because the server may crash in between.
        if is_first_use {
            context.change(registers::invitation_use(id, account), &())?;
            context.record_invitation_use(id);
        }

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

/// Counts a committed use of an invitation on this server, which later checks of its limit rely on.
pub(super) fn used(context: &mut CommitContext<'_>) {
    if !bug!(UsesCountedApart) {
        context.record_invitation_use(invitation_of_use(context.change.about, context.event.actor));
    }
}
