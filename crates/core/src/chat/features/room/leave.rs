//! Leaving a room with a reason.

pub use chatty_protocol::features::room::leave::LeaveRoom;

use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::text;
use crate::types::audit::AuditAction;
use crate::wire::session::{ErrorReason, TOPIC_BYTES_MAX, id_and_name};

impl FeatureHandler for LeaveRoom {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::Nothing,
        Audit::One(&[AuditAction::RoomTransferred, AuditAction::ModeratorRemoved]),
    );
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        let reason = TextField { what: "reason", text: &self.reason, max: TOPIC_BYTES_MAX };
        vec![TextField::name(&self.room), reason]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = context.room(&self.room)?;
        // The room sees the reason, so it counts as posting.
        let can_post = context.authorize(room, Permission::Say).is_ok();
        if !context.leave(room, if can_post { &self.reason } else { "" })? {
            return Err((
                ErrorReason::NotIn,
                text!("not-in-room", "you are not in {name}", name = id_and_name(&self.room).1),
            ));
        }

        context.done();
        Ok(())
    }
}
