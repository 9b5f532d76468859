//! Deleting an account, with or without its messages.
//!
//! A deletion is one event, so no crash can leave half of it. `state/deleted_accounts.rs` and
//! `store/deleted_accounts.rs` derive its effects. Deleting an account together with its messages is called erasing it.
//! In that case, each imported identity that the account holds is erased first, in the same way.
//!
//! The account's sessions end as each server receives the event, with [`DELETED`] or
//! [`DELETED_WITH_MESSAGES`] as the reason. For a user who deletes their own account, that reason is the
//! response. A retry at another server gets the same reason, either when it attaches or when it sends the request.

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
        let needs_erasure = |id: &AccountId| self.messages && !state.is_account_erased(*id);
        let identities: Vec<_> = state.identities_of(self.account).filter(needs_erasure).collect();

        if state.is_account_deleted(self.account) {
            // The owner can repeat a deletion to erase the messages too. Otherwise nothing is left to do.
            if !needs_erasure(&self.account) && identities.is_empty() {
                context.done();
                return Ok(());
            }
        } else if !check_deletable(*self, context)? {
            return Ok(());
        }

        // Without an explicit entry, the audit log would name the first identity instead of the account.
        let action =
            if self.messages { AuditAction::AccountErased } else { AuditAction::AccountDeleted };
        context.audit(Draft::new(action, context.account()).target(self.account));

        for identity in identities {
            // These writes don't carry the change's ID, or a retry would take the whole deletion for complete.
            let by = Author::without_session(context.account());
            context.change_as(by, registers::account_erasure(identity), &())?;
        }

        // Each server derives who inherits the account's rooms. Only an heir who skips a suspended member must be
        // written, because a suspension ends.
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
        let reason = text!("no-such-account", "there is no such account");
        return Err((ErrorReason::NoSuchPerson, reason));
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

    if owners(state).contains(&request.account) {
        return check_former_owner_deletable(context);
    }
    Ok(true)
}

/// Checks that every server knows the current owner. A server that doesn't could still delete the current owner's
/// account, and ownership would then return to a former owner. The result is as for [`check_deletable`].
fn check_former_owner_deletable(context: &mut RequestContext<'_>) -> Result<bool, Refusal> {
    let Some(grant) = granted_by(context.state()).map(|key| key.event()) else { return Ok(true) };
    if context.is_everywhere(grant) {
        return Ok(context.has_heard_peers(grant));
    }

    let reason = text!(
        "delete-former-owner",
        "a former owner's account can only be deleted once every server knows the new \
               owner; try again when all servers are connected"
    );
    let code = if context.is_linked_to_all() { ErrorReason::Busy } else { ErrorReason::Forbidden };
    Err((code, reason))
}

/// Ends the account's sessions, and removes it from everyone's lists.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    let account = context.subject();
    context.review_sessions(account);
    context.forget_account(account);
    if context.change.feature == ERASED_ACCOUNT {
        context.hide_messages_of(account);
    }

    // A deleted account's grant of ownership no longer counts, so the cluster may have another owner now.
    if owners(context.state()).contains(&account) {
        owner::changed(context);
        context.changed_for_all_devices();
    }
}
