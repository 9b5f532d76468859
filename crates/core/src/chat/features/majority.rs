//! Lets a client find out whether a server is better than its own, without leaving its own.

pub use chatty_protocol::features::majority::{CUT_OFF_NOTICE, CheckMajority, MajorityStatus};

use super::{FeatureHandler, Refusal, RequestContext, cost};
use crate::bugs::bug;
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::wire::session::ErrorReason;

impl FeatureHandler for CheckMajority {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !context.confirms_majority(&self.needs) && !bug!(MovesUnconfirmed) {
            return Err((
                ErrorReason::NotReady,
                "this server is not part of a working majority".into(),
            ));
        }
        context.done();
        Ok(())
    }
}
