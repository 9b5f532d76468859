//! The durability of changes. A change is answered once it is on one disk, and its client is told
//! separately when it is replicated, or that this is taking too long.

pub use chatty_protocol::features::durability::{
    ChangeLost, ChangeStatus, Dependents, RESTRICTED_NAMES_MAX, RESTRICTED_ROOMS_MAX,
    ResendRestriction, RestrictedRoomNames, STORED_WARNING, UnreplicatedRestriction, WatchChange,
    WatchRestriction,
};

use super::{FeatureHandler, FeatureUpdate as _, Refusal, RequestContext, cost};
use crate::chat::access::Permission;
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::types::id::Mid;

impl FeatureHandler for WatchChange {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.watch_change(self.mid, self.key);
        context.done();
        Ok(())
    }
}

impl FeatureHandler for WatchRestriction {
    // The status must arrive even if the user can no longer read a room, so the rooms are checked one by one.
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let rooms = self.rooms.iter().copied().take(RESTRICTED_ROOMS_MAX);
        let readable =
            rooms.filter(|room| context.authorize(*room, Permission::Read).is_ok()).collect();
        let mut names = context.state().names_leading_to(&readable);
        names.truncate(RESTRICTED_NAMES_MAX);
        context.answer(RestrictedRoomNames::new(self.key, names).to_item());

        context.watch_change(Mid::default(), self.key);
        context.done();
        Ok(())
    }
}

impl FeatureHandler for ResendRestriction {
    // The server that sealed it has authorized it, and replication would bring it here anyway.
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Secret, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.resend_restriction(&self.sealed)
    }
}
