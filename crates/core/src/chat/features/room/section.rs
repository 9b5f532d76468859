//! Sets a room's *section*, a label such as "Projects" by which clients group their lists of rooms.
//!
//! A section is not stored by itself. Each room only stores the label, so changes to different
//! rooms can't conflict. An empty label removes the room from its section.

pub use chatty_protocol::features::room::section::{RoomSection, SECTION_CHARS_MAX, SetSection};
use chatty_protocol::text;

use crate::chat::access::Permission;
use crate::chat::features::TextField;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::types::audit::AuditAction;
use crate::types::strings::invisible::visible_label;
use crate::wire::session::ErrorReason;

/// Returns a section's name as it is stored, with single spaces between its words. Returns `None`
/// if it is too long, has control characters, or has only invisible ones.
pub(crate) fn normalize(typed: &str) -> Option<String> {
    visible_label(typed).filter(|name| name.chars().count() <= SECTION_CHARS_MAX)
}

impl FeatureHandler for SetSection {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::SetRoom, |request| request.room),
        Audit::One(&[AuditAction::RoomSectionChanged]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.section)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Some(name) = normalize(&self.section) else {
            let reason = text!(
                "section-invalid",
                "a section's name can have up to {max} characters, which must be visible",
                max = SECTION_CHARS_MAX
            );
            return Err((ErrorReason::Invalid, reason));
        };

        context.change(registers::section(self.room), &name.as_str())?;
        context.done();
        Ok(())
    }
}
