//! Cluster ownership. The owner is whoever first redeemed the newest owner link, or received it
//! from the previous owner.
//!
//! Links are created on a server's host ([`OwnerPass`]), including for clusters that predate this
//! feature. The log records who redeemed one. If two users redeem it concurrently on different
//! servers, the register merges so that the first wins everywhere. Ownership is not confirmed while
//! an earlier redemption could still arrive.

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

/// The maximum number of owners that a cluster can ever have. All of them stay stored.
const OWNERS_STORED_MAX: usize = 2000;
/// The number of stored owners at which transfers stop. The rest is reserved for links, so that operators
/// can always recover the cluster.
const TRANSFERS_MAX: usize = 1000;
/// The context string for the keyed hash that identifies a redeemed link.
const REDEEMED_HASH_CONTEXT: &str = "chatty 1 opened links that make an owner";

/// A user's cluster role: [`Rank::Founder`] owns it, and [`Rank::Op`] can invite users.
pub fn cluster_role(state: &ReplicatedState, account: AccountId) -> Rank {
    match owner(state) {
        Some(owner) if owner == account => Rank::Founder,
        _ => state.rank(RoomId::cluster(), account).min(Rank::Op),
    }
}

impl RequestContext<'_> {
    /// Transfers the cluster to another user.
    pub(crate) fn transfer_cluster(&mut self, account: AccountId) -> Result<(), Refusal> {
        self.check_owner_limit(TRANSFERS_MAX)?;

        // The newest grant wins, so this one must be newer even if this server's clock is behind.
        let previous_ms = newest(self.state()).map_or(0, |(_, grant)| grant.since_ms);
        let since_ms = self.clock_ms().max(previous_ms.saturating_add(1));
        let grant_id = account.bits() ^ u128::from(since_ms);
        self.change(registers::ownership(grant_id), &Grant { since_ms, account })
    }

    /// Checks that the cluster has had fewer than `max` owners.
    fn check_owner_limit(&self, max: usize) -> Result<(), Refusal> {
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
        let (Some(pass), Some(bytes)) = (context.pass(&self.secret), self.secret.bytes()) else {
            let reason = text!(
                "link-foreign",
                "this link is incomplete or belongs to another cluster; copy all of it"
            );
            return Err((ErrorReason::Invalid, reason));
        };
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

        context.check_owner_limit(OWNERS_STORED_MAX)?;

        // Everyone who redeems this link writes the same register, in which the first write wins.
        let grant_id = context.token_key().sign(REDEEMED_HASH_CONTEXT, &bytes);
        let grant = Grant { since_ms: pass.made_ms, account: context.account() };
        context.change(registers::ownership(grant_id), &grant)?;

        // The client's retry learns who has won.
        Err(not_replicated_yet())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        answer_claim(context)
    }
}

/// Whether a link has ended because it or a newer link was redeemed, or the cluster was transferred since. A link
/// for the first owner ends as soon as there is any owner.
pub(crate) fn is_redeemed(state: &ReplicatedState, pass: OwnerPass) -> bool {
    let is_spare = pass.number == FIRST_OWNER_NUMBER && owner(state).is_some();
    is_spare || newest(state).is_some_and(|(_, grant)| grant.since_ms >= pass.made_ms)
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

/// Checks that a user without an account can be admitted to redeem this link.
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

/// Confirms that the requester owns the cluster, or says who does.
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

/// The temporary refusal that makes the client retry, with the same change ID, until the grant is settled.
fn not_replicated_yet() -> Refusal {
    (
        ErrorReason::Busy,
        text!("change-pending", "the change has not reached a majority of servers yet"),
    )
}

/// Updates the permissions of the new and former owners in all their rooms, and closes rooms that a
/// former owner could see only as the owner.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    for account in owners(context.state()) {
        context.changed_everywhere(account);
        // Only the owner is exempt from suspension and expiry.
        context.review_sessions(account);
    }

    for room in context.open_rooms() {
        if is_restricted(context.state(), room) {
            let reason = fixed_texts::CLOSED_NOT_OWNER;
            context.evict_unauthorized(room, context.change.nick.clone(), reason);
        }
    }
}
