//! The requests with which a user records what they have seen, followed, saved or marked as unread.
//!
//! Two things track what a user has read. A conversation's *read marker* determines its unread
//! count. The user's *Activity* lists their mentions and followed threads, and each item there
//! stays unread until a flag says that it was seen.
//!
//! - [`SetFlags`] changes the flags of single messages.
//! - [`MarkAllRead`] marks all of Activity as read, or whole conversations together with their
//!   items.
//! - [`MarkPosition`] only advances read markers. `Mark` in `mark_read.rs` also clears Activity.
//!
//! Only the user can read their flags. They are stored on disk with the Activity index
//! (`store/activity.rs`), not in registers.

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
        // `shown` has the conversation and key of each entry that the client has displayed.
        context.mark(&self.shown)?;
        context.done();
        Ok(())
    }
}
