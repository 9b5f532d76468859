//! Marks messages as displayed: direct messages stop being pending, a room's read marker advances, and the items in
//! Activity that the server has up to there are cleared.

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
        let seen = context.mark(&self.shown)?;
        context.clear_activity_upto(&seen);
        context.done();
        Ok(())
    }
}

/// Checks the number of markers in a request.
pub(super) fn check_count(shown: &[(RoomId, Key)]) -> Result<(), Refusal> {
    if shown.len() > MARKS_MAX {
        return Err((
            ErrorReason::Invalid,
            format!("a request can contain at most {MARKS_MAX} read markers").into(),
        ));
    }
    Ok(())
}
