//! Transfers a room to a new founder. The previous founder remains a moderator.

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
    /// The new founder.
    pub to: Whom,
}

impl HandOver {
    /// The register that holds the room's founder.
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
        // The cluster's owner can transfer a room to themselves.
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
            // The role makes the transfer visible, and keeps the user a moderator after a later
            // transfer. It is written first, because the server may crash in between.
            set_rank(turn, self.room, account, Rank::Founder)?;
            turn.change(doors::KEPT, self.room, doors::FOUNDER, Merge::Last, &account)?;
        }
        turn.done();
        Ok(())
    }

    /// Completes the writes of a server that crashed half-way.
    fn answer_again(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        if turn.has_written(&self.founder()) {
            turn.done();
            return Ok(());
        }
        self.carry_out(turn)
    }
}
