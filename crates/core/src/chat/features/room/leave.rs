//! Leaving a room with a reason.

use serde::{Deserialize, Serialize};

use crate::chat::features::{Effect, Feature, FeatureHandler, Refusal, RequestContext, cost};

/// Leaves a room on all of the user's devices. Answered by done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaveRoom {
    /// The room's name.
    pub room: String,
    /// The reason, which may be empty.
    pub reason: String,
}

impl Feature for LeaveRoom {
    const EFFECT: Effect = Effect::Changes;
}

impl FeatureHandler for LeaveRoom {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn execute(&self, _: &mut RequestContext<'_>) -> Result<(), Refusal> {
        Err((crate::wire::session::Why::UnknownRequest, "not supported".into()))
    }
}
