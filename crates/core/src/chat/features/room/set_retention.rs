//! Sets a room's retention policy. [`crate::chat::retention`] erases older messages.

use serde::{Deserialize, Serialize};

use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::event::{self, Body, KEEP_MESSAGES_MAX, Retention};
use crate::types::id::RequestId;
use crate::wire::session::Why;

/// Sets how long a room's messages are retained.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Keep {
    /// Echoed in the response.
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// The policy.
    pub keep: Retention,
}

impl FeatureHandler for Keep {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.room)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = context.authorize_named(&self.room, Permission::Keep)?;
        if self.keep.messages > KEEP_MESSAGES_MAX {
            let reason = text!(
                "retention-too-large",
                "a room keeps at most {max} messages, or all of them",
                max = KEEP_MESSAGES_MAX
            );
            return Err((Why::Invalid, reason));
        }
        if context.rooms().retention(room) != Some(self.keep) || !context.is_caught_up() {
            let body = Body::Keep(event::Keep { nick: context.nick(), keep: self.keep });
            context.write(RegisterKey::Keep(room), room, &body)?;
        }
        context.done();
        Ok(())
    }
}
