//! The request for a page of message history, from a room or a direct conversation.
//!
//! A page has the newest entries before a given key, so a client scrolls back by passing the oldest
//! key that it has. A room that doesn't exist, or is hidden from the requester, has an empty
//! history.

pub use chatty_protocol::features::timeline::history::History;

use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::types::time::Key;
use crate::wire::session::{PAGE_LINES_MAX, Target};

impl FeatureHandler for History {
    const ACCESS: Access<Self> =
        Access::new(Scopes::API, Needs::Permit(Permission::Read), Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        match &self.of {
            Target::Room(name) | Target::Nick(name) => vec![TextField::name(name)],
            Target::Account(_) => Vec::new(),
        }
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let conversation = match &self.of {
            Target::Room(name) => context.room_to_read(name)?,
            Target::Nick(nick) => context.direct_to_read(context.account_named(nick)?),
            Target::Account(other) => context.direct_to_read(*other),
        };

        // Without a key, the page ends with the newest entry.
        let before = self.before.unwrap_or(Key::MAX);
        let limit = self.limit.clamp(1, PAGE_LINES_MAX) as usize;
        // The response is sent when the disk read is done.
        context.read_page(conversation, before, limit);
        Ok(())
    }
}
