//! Opening and closing rooms. A user who joins is a member until they leave or are removed. A user
//! who only watches is present while the room is open.
//!
//! A client may retry a join from before its user was kicked, or a leave from before they rejoined
//! on another device. Neither is therefore applied again.

pub use chatty_protocol::features::room::open::{Close, Open};

use super::entry::check_entry;
use crate::chat::access::{Permission, is_restricted};
use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::types::audit::AuditAction;
use crate::types::event::{Join, Leave};
use crate::wire::session::{ClosedWhy, Mode};

/// The cost of watching or closing a room.
const WATCH_COST: u64 = cost::READ / 2;

/// Executes the request for a user who presents this key, which may be empty.
pub(super) fn open_with_key(
    open: &Open,
    context: &mut RequestContext<'_>,
    key: &str,
) -> Result<(), Refusal> {
    if open.mode == Mode::Join {
        if context.was_kicked_since_request(&open.room) {
            return open.execute_retry(context);
        }
        check_entry(context, &open.room, key)?;
    }
    context.open_room(open.clone())
}

impl FeatureHandler for Open {
    const ACCESS: Access<Self> =
        Access::new(Scopes::API, Needs::Permit(Permission::Join), Audit::None);
    const COST: u64 = cost::READ;

    fn cost(&self) -> u64 {
        match self.mode {
            Mode::Join => Self::COST,
            Mode::Watch => WATCH_COST,
        }
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.room)]
    }

    fn has_long_response(&self) -> bool {
        self.last > 0
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        open_with_key(self, context, "")
    }

    /// Opens the room in watch mode. A user who was removed in the meantime is told so.
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.open_room(Self { mode: Mode::Watch, ..self.clone() })
    }
}

impl FeatureHandler for Close {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API,
        Needs::Nothing,
        Audit::One(&[AuditAction::RoomTransferred, AuditAction::ModeratorRemoved]),
    );
    const COST: u64 = WATCH_COST;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.room)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.close_room(self)
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.close_in_session(&self.room)?;
        context.done();
        Ok(())
    }
}

/// Updates the user's conversation list and the room's member list.
pub(crate) fn joined(context: &mut CommitContext<'_, Join>) {
    context.changed_for(context.event.actor);
    if context.event.room.is_conversation() {
        // All its messages notify its members.
        context.changed_for_devices_of(context.event.actor);
    }
    context.changed_for_subscribers();
}

/// Closes the room on all of the user's devices.
pub(crate) fn left(context: &mut CommitContext<'_, Leave>) {
    let room = context.event.room;
    let account = context.event.actor;
    context.close_older(&ClosedWhy::Left);

    // In a public room, the user may have reopened it just to watch.
    if is_restricted(context.state(), room) {
        context.evict(account, &ClosedWhy::Left);
    }
    context.changed_for(account);
    context.changed_for_subscribers();
}
