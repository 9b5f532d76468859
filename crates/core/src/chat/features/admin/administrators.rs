//! Appointing administrators. `docs/use/administration.md` lists what they can do.

pub use chatty_protocol::features::admin::administrators::{AdministratorStatus, SetAdministrator};

use super::appoint::require_unsuspended;
use super::owner::{not_owner, owner};
use crate::chat::features::{CommitContext, FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::registers;
use crate::chat::rooms::Rooms;
use crate::text;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::Why;

pub(crate) fn administrator_status(
    rooms: &Rooms,
    account: AccountId,
) -> Option<AdministratorStatus> {
    let was_appointed = rooms.has(registers::administrator(account));
    (was_appointed || rooms.link(account).is_some())
        .then(|| AdministratorStatus::new(rooms.is_administrator(account)))
}

/// Checks that a user is the owner or an administrator.
pub(super) fn require_administrator(rooms: &Rooms, account: AccountId) -> Result<(), Refusal> {
    if rooms.can_administer(account) { Ok(()) } else { Err(not_owner(rooms)) }
}

impl RequestContext<'_> {
    /// Checks that the requester is the owner or an administrator.
    pub(crate) fn require_administrator(&self) -> Result<(), Refusal> {
        require_administrator(self.rooms(), self.account())?;
        self.refuse_app_login()
    }

    /// Checks that the requester does not use an administrator's powers on the owner or another administrator.
    /// A moderator of `room` does not need those powers.
    pub(crate) fn require_authority_over(
        &self,
        target: AccountId,
        room: Option<RoomId>,
    ) -> Result<(), Refusal> {
        let (rooms, requester) = (self.rooms(), self.account());
        if !rooms.can_administer(target)
            || owner(rooms) == Some(requester)
            || room.is_some_and(|room| rooms.rank(room, requester) >= Rank::Op)
        {
            return Ok(());
        }
        let reason = text!(
            "administrator-protected",
            "administrators can't do that to the owner or to an administrator"
        );
        Err((Why::Forbidden, reason))
    }
}

impl FeatureHandler for SetAdministrator {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.require_owner()?;
        let (Self { account, is_administrator, .. }, rooms) = (*self, context.rooms());
        let Some(nick) = rooms.nick(account) else {
            return Err((Why::NoSuchPerson, text!("no-such-account", "there is no such account")));
        };
        rooms.require_account(account)?;
        let is_change = rooms.is_appointed_administrator(account) != is_administrator;
        if is_administrator {
            require_unsuspended(context, account)?;
        } else if !is_change && rooms.is_provider_admin(account) {
            let reason = text!(
                "administrator-by-group",
                "{nick} is an administrator through single sign-on; remove them from the group at the provider",
                nick
            );
            return Err((Why::Conflict, reason));
        }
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
}
