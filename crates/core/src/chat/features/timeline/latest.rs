//! The latest message of each of a user's conversations.

use serde::{Deserialize, Serialize};

use crate::chat::features::{Effect, Feature, FeatureHandler, Refusal, RequestContext, cost};

/// Asks for the latest message of each open room and each direct conversation. Answered by a page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadLatest;

impl Feature for ReadLatest {
    const EFFECT: Effect = Effect::Reads;
}

impl FeatureHandler for ReadLatest {
    fn cost(&self) -> u64 {
        // It scans as much as an attach that looks for unread direct messages.
        10 * cost::READ
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.read_latest();
        Ok(())
    }
}
