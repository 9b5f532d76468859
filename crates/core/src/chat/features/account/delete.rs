//! Deleting an account, with or without its messages.
//!
//! A deletion is one event, so no crash can leave half of it. `state/deleted_accounts.rs` and
//! `store/deleted_accounts.rs` derive its effects. If its messages go too, each imported identity that
//! it holds is first erased in the same way.
//!
//! The account's sessions end as each server receives the event, with [`DELETED`] or
//! [`DELETED_WITH_MESSAGES`] as the reason. For a user who deletes their own account, that is the
//! response. A retry at another server gets the same one, from the attach if not from the request.

pub use chatty_protocol::features::account::delete::{
    DELETED, DELETED_WITH_MESSAGES, DeleteAccount, is_deletion,
};

use crate::chat::author::Author;
use crate::chat::features::admin::audit::Draft;
use crate::chat::features::admin::owner;
use crate::chat::features::admin::owner::owner;
use crate::chat::features::moderation::transfer::transfer_to_heirs;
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

impl FeatureHandler for DeleteAccount {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rule("The owner, except for one's own", authorize_deletion),
        Audit::One(&[AuditAction::AccountDeleted, AuditAction::AccountErased]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let state = context.state();
        let is_unerased = |id: &AccountId| self.messages && !state.is_account_erased(*id);
        let identities: Vec<_> = state.identities_of(self.account).filter(is_unerased).collect();
        if !state.is_account_deleted(self.account) {
            if !check_deletable(*self, context)? {
                return Ok(());
            }
        } else if !is_unerased(&self.account) && identities.is_empty() {
            context.done();
            return Ok(());
        }

        // Otherwise the first identity would be recorded instead.
        let action =
            if self.messages { AuditAction::AccountErased } else { AuditAction::AccountDeleted };
        context.audit(Draft::new(action, context.account()).target(self.account));
        for identity in identities {
            // Without the change's ID, so that a retry is not taken for complete.
            let by = Author::without_session(context.account());
            context.change_as(by, registers::account_erasure(identity), &())?;
        }

        // Other heirs are derived. Skipping a suspended one needs a write, because a suspension ends.
        transfer_to_heirs(context, self.account, |skips_inactive| skips_inactive)?;
        let deletion =
            if self.messages { registers::account_erasure } else { registers::account_deletion };
        context.change(deletion(self.account), &())?;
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

/// Checks that the account can be deleted. `false` means that the request runs again once the
/// other servers have answered.
fn check_deletable(
    request: DeleteAccount,
    context: &mut RequestContext<'_>,
) -> Result<bool, Refusal> {
    let state = context.state();
    if !state.may_be_author(request.account) {
        return Err((
            ErrorReason::NoSuchPerson,
            text!("no-such-account", "there is no such account"),
        ));
    }

    if owner(state) == Some(request.account) {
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

    // A server that has not heard of the current owner could still delete their account, and
    // ownership would then return to a former owner.
    let grant = granted_by(state).filter(|_| owners(state).contains(&request.account));
    let Some(grant) = grant.map(|key| key.event()) else { return Ok(true) };
    if context.is_everywhere(grant) {
        return Ok(context.has_heard_peers(grant));
    }

    let reason = text!(
        "delete-former-owner",
        "a former owner's account can only be deleted once every server knows the new \
               owner; try again when all servers are connected"
    );
    Err((
        if context.is_linked_to_all() { ErrorReason::Busy } else { ErrorReason::Forbidden },
        reason,
    ))
}

/// Ends the account's sessions, and removes it from everyone's lists.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    let account = context.subject();
    context.review_sessions(account);
    context.forget_account(account);
    if context.change.feature == ERASED_ACCOUNT {
        context.hide_messages_of(account);
    }

    if owners(context.state()).contains(&account) {
        owner::changed(context);
        context.changed_for_all_devices();
    }
}
