//! Deletes an account, with or without its messages. Deleting both is called *erasing* the account.
//!
//! The deletion itself is one event, so no crash can leave half of it. Each server derives the
//! effects, in `state/deleted_accounts.rs` and in the replication crate's
//! `store/deleted_accounts.rs`. Before an account is erased, each imported identity that it holds
//! is erased with an event of its own.
//!
//! The account's sessions end as each server receives the event, with [`DELETED`] or
//! [`DELETED_WITH_MESSAGES`] as the reason. For a user who deletes their own account, that reason
//! is the response. A retry at another server gets the same reason, either when it attaches or when
//! it sends the request.

pub use chatty_protocol::features::account::delete::{
    DELETED, DELETED_WITH_MESSAGES, DeleteAccount, is_deletion,
};

use crate::chat::author::Author;
use crate::chat::features::admin::audit::Draft;
use crate::chat::features::admin::owner;
use crate::chat::features::admin::owner::owner;
use crate::chat::features::moderation::transfer::skip_inactive_heirs;
use crate::chat::features::{CommitContext, FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::ERASED_ACCOUNT;
use crate::chat::state::ownership::{granted_by, owners};
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::AccountId;
use crate::wire::session::ErrorReason;

/// The maximum number of deleted accounts. Each one leaves a small record permanently.
const DELETED_MAX: usize = 1_000_000;

/// The result of the checks before a deletion, if they don't refuse it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Readiness {
    Ready,
    /// The other servers have been asked for their latest events. The request runs again once they
    /// have answered.
    AwaitingPeers,
}

impl FeatureHandler for DeleteAccount {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rule("The owner, except for one's own", authorize_deletion),
        Audit::One(&[AuditAction::AccountDeleted, AuditAction::AccountErased]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let state = context.state();
        let erases_messages = self.messages;
        let needs_erasure = |id: &AccountId| erases_messages && !state.is_account_erased(*id);
        let identities_to_erase: Vec<_> =
            state.identities_of(self.account).filter(needs_erasure).collect();

        if state.is_account_deleted(self.account) {
            // The owner can repeat a deletion to erase the messages too. Otherwise nothing is left
            // to do, as in this request's own second run.
            if !needs_erasure(&self.account) && identities_to_erase.is_empty() {
                context.done();
                return Ok(());
            }
        } else {
            let readiness = check_deletable(self.account, context)?;
            if readiness == Readiness::AwaitingPeers {
                return Ok(());
            }
        }

        // Audit entries are normally derived from the writes. The first write below may be about an
        // imported identity, and the entry would then name that instead of the account.
        let action =
            if erases_messages { AuditAction::AccountErased } else { AuditAction::AccountDeleted };
        context.audit(Draft::new(action, context.account()).target(self.account));

        for identity in identities_to_erase {
            // This author has no change ID. A retry that found the ID on one of these writes would
            // take the whole deletion for complete.
            let by = Author::without_session(context.account());
            context.change_as(by, registers::account_erasure(identity), &())?;
        }

        // Each room that the account founded passes to the member who is next in line, which every
        // server derives by itself. If that member is inactive (suspended, for example), the room
        // skips them. Only such a transfer must be written, because a suspension can end.
        skip_inactive_heirs(context, self.account)?;

        // The request responds in a second run, once the linked servers have this write.
        let register_of =
            if erases_messages { registers::account_erasure } else { registers::account_deletion };
        context.change(register_of(self.account), &())?;
        context.rerun_when_settled();
        Ok(())
    }
}

fn authorize_deletion(
    request: &DeleteAccount,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    let is_own = request.account == context.account();
    if is_own { Ok(()) } else { context.require_rank(ChatRank::Owner) }
}

/// Checks that an account that is not deleted yet can be deleted.
fn check_deletable(
    account: AccountId,
    context: &mut RequestContext<'_>,
) -> Result<Readiness, Refusal> {
    let state = context.state();
    // This also accepts a visitor who has left, and of whom only messages remain.
    if !state.may_be_author(account) {
        let reason = text!("no-such-account", "there is no such account");
        return Err((ErrorReason::NoSuchPerson, reason));
    }

    if owner(state) == Some(account) {
        let reason =
            text!("delete-owner", "the owner's account can't be deleted; transfer ownership first");
        return Err((ErrorReason::Forbidden, reason));
    }

    if state.deleted_accounts() >= DELETED_MAX {
        let reason = text!(
            "limit-deleted-accounts",
            "this cluster has reached the limit of {max} deleted accounts",
            max = DELETED_MAX
        );
        return Err((ErrorReason::Full, reason));
    }

    let is_former_owner = owners(state).contains(&account);
    if is_former_owner {
        return check_former_owner_deletable(context);
    }
    Ok(Readiness::Ready)
}

/// Checks that every server knows who the current owner is, before a former owner is deleted.
///
/// A server that doesn't know could still delete the current owner's account. Ownership would then
/// return to a former owner, whose account must therefore still exist.
fn check_former_owner_deletable(context: &mut RequestContext<'_>) -> Result<Readiness, Refusal> {
    // The grant is the event that made the current owner the owner.
    let Some(grant) = granted_by(context.state()).map(|key| key.event()) else {
        return Ok(Readiness::Ready);
    };

    if context.is_everywhere(grant) {
        // A server may have written such a deletion before the grant reached it, so wait for
        // everything that the others wrote until then.
        let has_earlier_writes = context.has_heard_peers(grant);
        return Ok(if has_earlier_writes { Readiness::Ready } else { Readiness::AwaitingPeers });
    }

    let reason = text!(
        "delete-former-owner",
        "a former owner's account can only be deleted once every server knows the new \
               owner; try again when all servers are connected"
    );
    // If all servers are connected, the grant reaches them soon, so a retry is worthwhile.
    let code = if context.is_linked_to_all() { ErrorReason::Busy } else { ErrorReason::Forbidden };
    Err((code, reason))
}

/// Runs on each server once a deletion is on its disk. Ends the account's sessions, removes it from
/// the member lists, and hides its messages if it was erased.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    let account = context.subject();
    context.review_sessions(account);
    context.forget_account(account);
    if context.change.feature == ERASED_ACCOUNT {
        context.hide_messages_of(account);
    }

    // A deleted account's grant of ownership no longer counts, so the cluster may have another
    // owner now.
    if owners(context.state()).contains(&account) {
        owner::changed(context);
        context.changed_for_all_devices();
    }
}
