//! Handles the two ways to become the cluster's owner: redeeming an owner link, and receiving the
//! cluster from the previous owner.
//!
//! Either way, a *grant* is written to a register. It names an account and a time, and the grant
//! with the latest time decides who the owner is (`state/ownership.rs`). Old grants stay stored.
//!
//! An operator creates an owner link on a server's host. Its secret is an [`OwnerPass`], which a
//! user redeems with [`ClaimOwnership`]. The grant gets the time at which the link was created, so
//! a newer link replaces the owner and an older one does not.
//!
//! Two users may redeem one link concurrently on different servers. Both write the same register,
//! in which the first write wins. So a claim is refused as busy, and the client retries, until the
//! grant is *settled*: no earlier write can still arrive.

pub use chatty_protocol::features::admin::owner::ClaimOwnership;

use crate::chat::access::is_restricted;
use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost, fixed_texts,
};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::OWNER;
use crate::chat::state::ReplicatedState;
use crate::chat::state::ownership::{Grant, newest, owners};
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::types::secret_link::{OwnerPass, SECRET_BYTES_MAX};
use crate::wire::session::ErrorReason;

pub use crate::chat::state::ownership::owner;

/// The [`OwnerPass::number`] of a link that works only while the chat has no owner. The commands
/// that set a chat up print such links, so that a spare one cannot depose the first owner.
#[doc(hidden)]
pub const FIRST_OWNER_NUMBER: u64 = u64::MAX;

/// The maximum number of grants that a cluster can ever store.
const GRANTS_MAX: usize = 2000;
/// The number of stored grants at which transfers stop. The rest is reserved for links, so that
/// operators can always recover the cluster.
const TRANSFERS_MAX: usize = 1000;
/// The context string for the keyed hash that identifies a redeemed link.
const REDEEMED_HASH_CONTEXT: &str = "chatty 1 opened links that make an owner";

/// A user's role in the cluster, expressed as a room's rank: [`Rank::Founder`] is the owner, and
/// [`Rank::Op`] can invite users.
pub fn cluster_role(state: &ReplicatedState, account: AccountId) -> Rank {
    match owner(state) {
        Some(owner) if owner == account => Rank::Founder,
        // Only a grant makes an owner, whatever rank is stored.
        _ => state.rank(RoomId::cluster(), account).min(Rank::Op),
    }
}

impl RequestContext<'_> {
    /// Transfers the cluster to another user.
    pub(crate) fn transfer_cluster(&mut self, account: AccountId) -> Result<(), Refusal> {
        self.check_grant_limit(TRANSFERS_MAX)?;

        // The newest grant wins, so this one must be newer even if this server's clock is behind.
        let previous_ms = newest(self.state()).map_or(0, |(_, grant)| grant.since_ms);
        let since_ms = self.clock_ms().max(previous_ms.saturating_add(1));

        // Each transfer needs a register of its own, so the ID mixes the account with the time.
        let grant_id = account.bits() ^ u128::from(since_ms);
        self.change(registers::ownership(grant_id), &Grant { since_ms, account })
    }

    /// Checks that the cluster has stored fewer than `max` grants.
    fn check_grant_limit(&self, max: usize) -> Result<(), Refusal> {
        if self.state().features(OWNER, RoomId::cluster()).count() < max {
            return Ok(());
        }
        let reason =
            text!("limit-owners", "this cluster has reached the limit of {max} owners", max);
        Err((ErrorReason::Full, reason))
    }
}

impl FeatureHandler for ClaimOwnership {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rule("Its link, and a full member", |_, context| {
            context.require_rank(ChatRank::Member)
        }),
        Audit::One(&[AuditAction::OwnershipClaimed]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "link", text: self.secret.reveal(), max: SECRET_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let (Some(pass), Some(secret_bytes)) = (context.pass(&self.secret), self.secret.bytes())
        else {
            let reason = text!(
                "link-foreign",
                "this link is incomplete or belongs to another cluster; copy all of it"
            );
            return Err((ErrorReason::Invalid, reason));
        };

        // The link can make no new owner, but the requester may be the owner already.
        if is_redeemed(context.state(), pass) {
            return answer_claim(context);
        }

        check_unexpired(pass, context.clock_ms())?;
        if !context.has_quorum() {
            let reason = text!(
                "owner-link-needs-majority",
                "this server can't reach enough other servers to tell who opened the link first"
            );
            return Err((ErrorReason::NotReady, reason));
        }

        context.check_grant_limit(GRANTS_MAX)?;

        // Everyone who redeems this link writes the same register, in which the first write wins.
        let grant_id = context.token_key().sign(REDEEMED_HASH_CONTEXT, &secret_bytes);
        let grant = Grant { since_ms: pass.made_ms, account: context.account() };
        context.change(registers::ownership(grant_id), &grant)?;

        // The grant is not settled yet. The client retries, and `execute_retry` says who has won.
        Err(not_replicated_yet())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        answer_claim(context)
    }
}

/// Whether a link is used up: it or a newer link was redeemed, or the cluster was transferred after
/// the link was created. A link for the first owner is used up as soon as there is any owner.
pub(crate) fn is_redeemed(state: &ReplicatedState, pass: OwnerPass) -> bool {
    let is_spare_first_link = pass.number == FIRST_OWNER_NUMBER && owner(state).is_some();
    is_spare_first_link || newest(state).is_some_and(|(_, grant)| grant.since_ms >= pass.made_ms)
}

fn check_unexpired(pass: OwnerPass, now_ms: u64) -> Result<(), Refusal> {
    if pass.is_valid(now_ms) {
        return Ok(());
    }
    let reason = text!(
        "owner-link-expired",
        "this link expired after a day; run `chatty-server owner` on a server to get a new one"
    );
    Err((ErrorReason::BadLink, reason))
}

/// Checks that a link is neither used up nor expired. A user without an account is admitted to the
/// chat with such a link, so that they can redeem it.
pub(crate) fn check_unredeemed(
    state: &ReplicatedState,
    pass: OwnerPass,
    now_ms: u64,
) -> Result<(), Refusal> {
    if is_redeemed(state, pass) {
        let reason = text!(
            "owner-link-beaten",
            "someone else opened a link first and owns this cluster; ask for an invitation"
        );
        return Err((ErrorReason::BadLink, reason));
    }
    check_unexpired(pass, now_ms)
}

/// Responds to a claim. It succeeds if the newest grant names the requester and is settled. If that
/// grant names someone else, the refusal says who.
fn answer_claim(context: &mut RequestContext<'_>) -> Result<(), Refusal> {
    let Some((grant_id, grant)) = newest(context.state()) else { return Err(not_replicated_yet()) };
    if grant.account != context.account() {
        let owner = context.nick_of(grant.account);
        let reason = text!(
            "owner-link-beaten-by",
            "{owner} opened a link first and owns this cluster; ask {owner} or the server operator",
            owner
        );
        return Err((ErrorReason::Forbidden, reason));
    }

    // Until the grant is settled, an earlier redemption could still arrive from another server.
    if !context.is_settled(&registers::ownership(grant_id).raw()) {
        return Err(not_replicated_yet());
    }

    context.done();
    Ok(())
}

/// The temporary refusal that makes the client retry, with the same change ID, until the grant is
/// settled.
fn not_replicated_yet() -> Refusal {
    (
        ErrorReason::Busy,
        text!("change-pending", "the change has not reached a majority of servers yet"),
    )
}

/// Runs when a grant is on this server's disk. It updates the permissions of the new and former
/// owners in all their rooms, and closes the rooms that a former owner could see only as the owner.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    for account in owners(context.state()) {
        context.changed_everywhere(account);
        // Only the owner is exempt from suspension and expiry.
        context.review_sessions(account);
    }

    for room in context.open_rooms() {
        if is_restricted(context.state(), room) {
            let changed_by = context.change.nick.clone();
            context.evict_unauthorized(room, changed_by, fixed_texts::CLOSED_NOT_OWNER);
        }
    }
}
