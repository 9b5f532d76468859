//! Setting the away status, which is broadcast but not persisted.

use serde::{Deserialize, Serialize};

use crate::chat::features::{
    Effect, Feature, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::text;
use crate::wire::session::Why;

/// The maximum length of the reason, in bytes.
pub const AWAY_BYTES_MAX: usize = 200;

/// Marks the requester as away or back. The status lasts until it is changed or the account's last
/// session ends. A client that moves to another server sends it again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetAway {
    /// The reason, which may be empty, or `None` if the user is back.
    pub why: Option<String>,
}

impl Feature for SetAway {
    const EFFECT: Effect = Effect::Changes;
}

impl FeatureHandler for SetAway {
    fn cost(&self) -> u64 {
        // It is broadcast to every server.
        cost::WRITE
    }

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
            return Err((Why::Invalid, reason));
        }
        context.set_away(self.why.clone());
        context.done();
        Ok(())
    }
}
