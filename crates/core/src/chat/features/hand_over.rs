//! Handing a room over: it gets another founder, and the one before him stays an op.

use serde::{Deserialize, Serialize};

use super::doors;
use super::roles::set_rank;
use super::whom::Whom;
use super::{Ask, Effect, Feature, Refusal, Text, Turn, cost};
use crate::chat::access::Deed;
use crate::store::register::RegisterKey;
use crate::types::event::{Merge, Rank};
use crate::types::id::RoomId;
use crate::wire::session::Why;

/// Makes a member of a room its founder.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HandOver {
    /// The room.
    pub room: RoomId,
    /// Whom.
    pub to: Whom,
}

impl HandOver {
    /// The register that says whose the room is.
    const fn founder(&self) -> RegisterKey {
        RegisterKey::Feature(doors::KEPT, self.room, doors::FOUNDER)
    }
}

impl Feature for HandOver {
    const EFFECT: Effect = Effect::Changes;
}

impl Ask for HandOver {
    fn cost(&self) -> u64 {
        2 * cost::WRITE
    }

    fn texts(&self) -> Vec<Text<'_>> {
        self.to.text().into_iter().collect()
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.may(self.room, Deed::HandOver)?;
        let account = self.to.find(turn)?;
        // The owner of the cluster may take it himself.
        if turn.rooms().founder(self.room) != Some(account) || !turn.is_abreast() {
            if !turn.rooms().is_member(self.room, account) {
                let (nick, name) = (turn.nick_of(account), turn.name_of(self.room)?);
                let why = format!("{nick} is not a member of {name}; they must join it first");
                return Err((Why::PersonNotIn, why));
            }
            // Both are written, or neither.
            turn.may_change()?;
            turn.must_reach(RegisterKey::Role(self.room, account))?;
            turn.must_reach(self.founder())?;
            // For everybody to see, and so that he stays an op when he hands the room on. It comes first: a server may
            // die in between.
            set_rank(turn, self.room, account, Rank::Founder)?;
            turn.change(doors::KEPT, self.room, doors::FOUNDER, Merge::Last, &account)?;
        }
        turn.done();
        Ok(())
    }

    /// A server may have died after a part of it.
    fn answer_again(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        if turn.has_written(&self.founder()) {
            turn.done();
            return Ok(());
        }
        self.carry_out(turn)
    }
}
