//! Setting the away status, which is broadcast but not persisted.

use serde::{Deserialize, Serialize};

use super::{Ask, Effect, Feature, Refusal, Text, Turn, cost};
use crate::wire::session::Why;

/// The maximum length of the reason, in bytes.
pub const AWAY_BYTES_MAX: usize = 200;

/// Marks the requester as away or back. The status lasts until it is changed or the account's last
/// session ends. A client that moves to another server sends it again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Away {
    /// The reason, which may be empty, or `None` if the user is back.
    pub why: Option<String>,
}

impl Feature for Away {
    const EFFECT: Effect = Effect::Changes;
}

impl Ask for Away {
    fn cost(&self) -> u64 {
        // It is broadcast to every server.
        cost::WRITE
    }

    fn texts(&self) -> Vec<Text<'_>> {
        let reason = |text| Text { what: "reason", text, max: AWAY_BYTES_MAX };
        self.why.as_deref().map(reason).into_iter().collect()
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        if self.why.as_deref().is_some_and(|why| why.contains(char::is_control)) {
            let why = "the reason can't contain line breaks or control characters";
            return Err((Why::Invalid, why.into()));
        }
        turn.say_away(self.why.clone());
        turn.done();
        Ok(())
    }
}
