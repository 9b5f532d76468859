//! The request for the latest message of each room that the session has open, and of each of its
//! user's direct conversations. The response is one page with all of those messages, and is sent
//! when they have been read from disk.

pub use chatty_protocol::features::timeline::latest::ReadLatest;

use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};

impl FeatureHandler for ReadLatest {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Filtered(Permission::Read), Audit::None);

    // This reads from every conversation, like an attach that looks for unread direct messages, so
    // it costs more than reading one page.
    const COST: u64 = 10 * cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.read_latest();
        Ok(())
    }
}
