//! Changing a nickname. The first claim wins unless the name is registered; see
//! [`crate::chat::rooms::Rooms::nick`].

use serde::{Deserialize, Serialize};

use super::{After, Ask, Refusal, Text, Turn, cost};
use crate::chat::sessions::claims::Taken;
use crate::types::event;
use crate::types::id::RequestId;
use crate::wire::session::{Why, check_nick};

/// Asks for another name. Answered by [`Named`](crate::wire::session::Named).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Nick {
    /// Echoed in the response.
    pub request: RequestId,
    /// The name asked for.
    pub nick: String,
}

impl Ask for Nick {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<Text<'_>> {
        vec![Text::name(&self.nick)]
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        check_nick(&self.nick).map_err(|why| (Why::Invalid, why))?;
        if turn.take_name(&self.nick)? == Taken::Now {
            turn.answer_with_name();
        }
        Ok(())
    }

    fn answer_again(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        if turn.take_name_again(&self.nick)? == Taken::Now {
            turn.answer_with_name();
        }
        Ok(())
    }
}

/// Shows the change to users who share a room with the account.
pub(super) fn changed(after: &mut After<'_, event::Nick>) {
    after.show_to_neighbours();
}
