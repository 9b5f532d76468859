//! What a user has seen, follows, saved or marked as unread. Only they can read these flags.
//!
//! Flags are stored on disk with the Activity index (`store/activity.rs`), not in registers.

pub use chatty_protocol::features::timeline::flags::{
    CHANGES_MAX, FlagChange, MarkAllRead, MarkPosition, SetFlags,
};

use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::notifications::activity::requests;

impl FeatureHandler for SetFlags {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API,
        Needs::InConversation(Permission::Read, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn has_bounded_list(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        requests::set_flags(context, self)
    }
}

impl FeatureHandler for MarkAllRead {
    const ACCESS: Access<Self> =
        Access::new(Scopes::API, Needs::Permit(Permission::Read), Audit::None);
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        requests::mark_all_read(context, *self)
    }
}

impl FeatureHandler for MarkPosition {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ / 2;

    fn has_bounded_list(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        super::mark_read::check_count(&self.shown)?;
        context.mark(&self.shown)?;
        context.done();
        Ok(())
    }
}
