//! Reads particular messages of a conversation: quotes, threads, links and what follows them.

pub use chatty_protocol::features::timeline::read_messages::{ReadMessages, SELECTED_MAX};

use crate::chat::access::Permission;
use crate::chat::access::Scope;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::wire::session::ErrorReason;

pub use crate::store::Selection;

impl FeatureHandler for ReadMessages {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API.and(Scope::PostingBot),
        Needs::InConversation(Permission::Read, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_selection(&self.selection)?;
        context.read_selection(context.readable(self.room)?, self.selection.clone());
        Ok(())
    }
}

/// Refuses a selection that is too large.
pub(crate) fn check_selection(selection: &Selection) -> Result<(), Refusal> {
    if matches!(selection, Selection::These(all) if all.len() > SELECTED_MAX) {
        return Err((
            ErrorReason::Invalid,
            format!("request at most {SELECTED_MAX} messages at once").into(),
        ));
    }
    Ok(())
}
