//! Being away: told, not kept.

use serde::{Deserialize, Serialize};

use super::{Ask, Effect, Feature, Refusal, Text, Turn, cost};
use crate::wire::session::Why;

/// The most bytes that the reason may have.
pub const AWAY_BYTES_MAX: usize = 200;

/// Says that the asker is away, or back. It holds for the account until it says otherwise, or until its last
/// session is over; whoever comes to another server says it again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Away {
    /// Why he is away, may be empty; `None`: he is back.
    pub why: Option<String>,
}

impl Feature for Away {
    const EFFECT: Effect = Effect::Changes;
}

impl Ask for Away {
    fn cost(&self) -> u64 {
        // Every server is told.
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
