//! The latest message of each of a user's conversations.

pub use chatty_protocol::features::timeline::latest::ReadLatest;

use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};

impl FeatureHandler for ReadLatest {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Filtered(Permission::Read), Audit::None);

    // It scans as much as an attach that looks for unread direct messages.
    const COST: u64 = 10 * cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.read_latest();
        Ok(())
    }
}
