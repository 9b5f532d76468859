//! Handles `CheckMajority`, with which a client asks whether it should move to this server.
//!
//! A client whose own server is cut off sends the request to other servers. It does so without
//! attaching, so it keeps its current session meanwhile. The answer is `Done` only if this server
//! is part of a working majority, and has the events that the client's unsent messages rely on
//! (`needs`).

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
