//! Ends the requester's membership of a room, with a reason that the room's timeline shows.
//! `open.rs` handles leaving without a reason.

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
        // Leaving is only audited if it ends a role in the room.
        Audit::One(&[AuditAction::RoomTransferred, AuditAction::ModeratorRemoved]),
    );
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        let reason = TextField { what: "reason", text: &self.reason, max: TOPIC_BYTES_MAX };
        vec![TextField::name(&self.room), reason]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = context.room(&self.room)?;

        // Everyone in the room sees the reason, so it is dropped if the requester can't post there.
        let can_post = context.authorize(room, Permission::Say).is_ok();
        let reason = if can_post { self.reason.as_str() } else { "" };

        let was_member = context.leave(room, reason)?;
        if !was_member {
            // The request may name the room by an ID together with its name.
            let (_, name) = id_and_name(&self.room);
            return Err((ErrorReason::NotIn, text!("not-in-room", "you are not in {name}", name)));
        }

        context.done();
        Ok(())
    }
}
