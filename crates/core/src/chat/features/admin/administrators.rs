//! Appointing administrators. `docs/use/administration.md` lists what they can do.

pub use chatty_protocol::features::admin::administrators::{AdministratorStatus, SetAdministrator};

use super::appoint::require_can_administer;
use crate::chat::features::{CommitContext, FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers;
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::AccountId;
use crate::wire::session::ErrorReason;

/// The update that tells a user whether they are an administrator. It is `None` if they were never
/// appointed and never linked to the sign-on provider.
pub(crate) fn administrator_status(
    state: &ReplicatedState,
    account: AccountId,
) -> Option<AdministratorStatus> {
    let was_appointed = state.has(registers::administrator(account));
    if !was_appointed && state.link(account).is_none() {
        return None;
    }
    Some(AdministratorStatus::new(state.is_administrator(account)))
}

impl FeatureHandler for SetAdministrator {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Owner),
        Audit::One(&[AuditAction::AdministratorAdded, AuditAction::AdministratorRemoved]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { account, is_administrator, .. } = *self;
        let state = context.state();
        let Some(nick) = state.nick(account) else {
            return Err((
                ErrorReason::NoSuchPerson,
                text!("no-such-account", "there is no such account"),
            ));
        };

        state.require_account(account)?;
        let is_change = state.is_appointed_administrator(account) != is_administrator;
        if is_administrator {
            require_can_administer(context, account)?;
        } else if !is_change && state.is_provider_admin(account) {
            let reason = text!(
                "administrator-by-group",
                "{nick} is an administrator through single sign-on; remove them from the group at the provider",
                nick
            );
            return Err((ErrorReason::Conflict, reason));
        }

        // A server that lags behind can't be sure that the write is redundant.
        if is_change || !context.is_caught_up() {
            context.change(registers::administrator(account), &is_administrator)?;
        }
        context.done();
        Ok(())
    }
}

/// Tells the user of their new role, in the chat and in each of their rooms.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    context.changed_for_devices_of(context.subject());
    context.changed_everywhere(context.subject());
    context.review_open_rooms(context.subject());
}
