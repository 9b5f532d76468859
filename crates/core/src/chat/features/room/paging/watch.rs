//! Handles [`WatchPages`], by which a client without Activity receives its user's pages.

use super::WatchPages;
use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};

impl FeatureHandler for WatchPages {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Filtered(Permission::Read), Audit::None);
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.watch_pages();
        context.done();
        Ok(())
    }
}
