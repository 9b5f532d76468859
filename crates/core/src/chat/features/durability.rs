//! The durability of changes. A change is answered once it is on one disk, and its client is told
//! separately when it is replicated, or that this is taking too long.

pub use chatty_protocol::features::durability::{
    ChangeLost, ChangeStatus, Dependents, ResendRestriction, STORED_WARNING,
    UnreplicatedRestriction, WatchChange,
};

use super::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};

impl FeatureHandler for WatchChange {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);

    fn cost(&self) -> u64 {
        cost::LOOKUP
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.watch_change(self.mid, self.key);
        context.done();
        Ok(())
    }
}

impl FeatureHandler for ResendRestriction {
    // The server that sealed it has authorized it, and replication would bring it here anyway.
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Secret, Audit::None);

    fn cost(&self) -> u64 {
        cost::LOOKUP
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.resend_restriction(&self.sealed)
    }
}
