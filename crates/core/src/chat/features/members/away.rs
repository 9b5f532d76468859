//! Setting the away status, which is broadcast but not persisted.

pub use chatty_protocol::features::members::away::{AWAY_BYTES_MAX, SetAway};

use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::text;
use crate::wire::session::ErrorReason;

impl FeatureHandler for SetAway {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);

    // The status costs as much as a write, because it is broadcast to every server.
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        let reason = |text| TextField { what: "reason", text, max: AWAY_BYTES_MAX };
        self.why.as_deref().map(reason).into_iter().collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if self.why.as_deref().is_some_and(|reason| reason.contains(char::is_control)) {
            let reason = text!(
                "away-reason-invalid",
                "the reason can't contain line breaks or control characters"
            );
            return Err((ErrorReason::Invalid, reason));
        }

        context.set_away(self.why.clone());
        context.done();
        Ok(())
    }
}
