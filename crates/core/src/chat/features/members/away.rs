//! Handles `SetAway`, which marks the requester as away, or as back if its reason (`why`) is
//! `None`.
//!
//! The status is broadcast to the other servers, but never written to disk. `presence/away.rs`
//! holds it.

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
        let Some(reason) = self.why.as_deref() else { return Vec::new() };
        vec![TextField { what: "reason", text: reason, max: AWAY_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if self.why.as_deref().is_some_and(|reason| reason.contains(char::is_control)) {
            let error = text!(
                "away-reason-invalid",
                "the reason can't contain line breaks or control characters"
            );
            return Err((ErrorReason::Invalid, error));
        }

        context.set_away(self.why.clone());
        context.done();
        Ok(())
    }
}
