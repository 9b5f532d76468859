//! The request with which a client reports the timeline entries that it has displayed. That has
//! three effects:
//!
//! - Direct messages among them no longer wait to be delivered.
//! - The read marker of each room advances, which lowers its unread count.
//! - Mentions and thread replies up to those entries count as seen in the user's Activity list.
//!
//! `MarkPosition` in `flags.rs` has only the first two.

pub use chatty_protocol::features::timeline::mark_read::Mark;

use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::types::id::RoomId;
use crate::types::time::Key;
use crate::wire::session::{ErrorReason, MARKS_MAX};

impl FeatureHandler for Mark {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ / 2;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_count(&self.shown)?;

        // What an unattended client, such as a script, displays has not been seen by a person.
        let seen_by_person = context.mark(&self.shown)?;
        context.clear_activity_upto(&seen_by_person);
        context.done();
        Ok(())
    }
}

/// Refuses a request that reports too many entries. `shown` has the conversation and key of each.
pub(super) fn check_count(shown: &[(RoomId, Key)]) -> Result<(), Refusal> {
    if shown.len() > MARKS_MAX {
        return Err((
            ErrorReason::Invalid,
            format!("a request can contain at most {MARKS_MAX} read markers").into(),
        ));
    }
    Ok(())
}
