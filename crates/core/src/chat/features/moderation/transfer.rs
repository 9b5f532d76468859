//! Transfers a room to a new founder. The previous founder remains a moderator.

use serde::{Deserialize, Serialize};

use super::roles::set_rank;
use crate::chat::access::Permission;
use crate::chat::features::room::policy;
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{
    Effect, Feature, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::store::register::RegisterKey;
use crate::types::event::{Merge, Rank};
use crate::types::id::RoomId;
use crate::wire::session::Why;

/// Makes a member of a room its founder.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TransferRoom {
    /// The room.
    pub room: RoomId,
    /// The new founder.
    pub to: UserRef,
}

impl TransferRoom {
    /// The register that holds the room's founder.
    const fn founder(&self) -> RegisterKey {
        RegisterKey::Feature(policy::FEATURE_ID, self.room, policy::FOUNDER)
    }
}

impl Feature for TransferRoom {
    const EFFECT: Effect = Effect::Changes;
}

impl FeatureHandler for TransferRoom {
    fn cost(&self) -> u64 {
        2 * cost::WRITE
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        self.to.text().into_iter().collect()
    }

    fn execute(&self, turn: &mut RequestContext<'_>) -> Result<(), Refusal> {
        turn.authorize(self.room, Permission::HandOver)?;
        let account = self.to.resolve(turn)?;
        // The cluster's owner can transfer a room to themselves.
        if turn.rooms().founder(self.room) != Some(account) || !turn.is_caught_up() {
            if !turn.rooms().is_member(self.room, account) {
                let (nick, name) = (turn.nick_of(account), turn.name_of(self.room)?);
                let why = format!("{nick} is not a member of {name}; they must join it first");
                return Err((Why::PersonNotIn, why));
            }
            // Both are written, or neither.
            turn.require_changes_enabled()?;
            turn.require_writable(RegisterKey::Role(self.room, account))?;
            turn.require_writable(self.founder())?;
            // The role makes the transfer visible, and keeps the user a moderator after a later
            // transfer. It is written first, because the server may crash in between.
            set_rank(turn, self.room, account, Rank::Founder)?;
            turn.change(policy::FEATURE_ID, self.room, policy::FOUNDER, Merge::Last, &account)?;
        }
        turn.done();
        Ok(())
    }

    /// Completes the writes of a server that crashed half-way.
    fn execute_retry(&self, turn: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if turn.has_written(&self.founder()) {
            turn.done();
            return Ok(());
        }
        self.execute(turn)
    }
}
