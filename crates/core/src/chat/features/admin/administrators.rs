//! Handles [`SetAdministrator`], with which the owner appoints and removes administrators.
//!
//! A user is an administrator if the owner has appointed them, or if they are in the
//! administrators' group at the single sign-on provider. This request changes only the appointment.
//! `docs/use/administration.md` lists what administrators can do.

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
    let was_ever_appointed = state.has(registers::administrator(account));
    let was_ever_linked = state.link(account).is_some();
    if !was_ever_appointed && !was_ever_linked {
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
        let Self { account, is_administrator: should_appoint, .. } = *self;
        let state = context.state();
        let Some(nick) = state.nick(account) else {
            return Err((
                ErrorReason::NoSuchPerson,
                text!("no-such-account", "there is no such account"),
            ));
        };

        // This refuses a visitor, who has a nickname but no account.
        state.require_account(account)?;

        let is_appointed = state.is_appointed_administrator(account);
        if should_appoint {
            require_can_administer(context, account)?;
        } else if !is_appointed && state.is_provider_admin(account) {
            let reason = text!(
                "administrator-by-group",
                "{nick} is an administrator through single sign-on; remove them from the group at the provider",
                nick
            );
            return Err((ErrorReason::Conflict, reason));
        }

        // A server that lags behind can't be sure that the write is redundant.
        if is_appointed != should_appoint || !context.is_caught_up() {
            context.change(registers::administrator(account), &should_appoint)?;
        }
        context.done();
        Ok(())
    }
}

/// Runs when a change to a user's role in the chat is on this server's disk. It sends the user
/// their new permissions, and closes the rooms that they could see only through a role they lost.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    let user = context.subject();
    context.changed_for_devices_of(user);
    context.changed_everywhere(user);
    context.review_open_rooms(user);
}
