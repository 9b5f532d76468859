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
use crate::text;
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

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.authorize(self.room, Permission::HandOver)?;
        let account = self.to.resolve(context)?;
        // The cluster's owner can transfer a room to themselves.
        if context.rooms().founder(self.room) != Some(account) || !context.is_caught_up() {
            if !context.rooms().is_member(self.room, account) {
                let (nick, name) = (context.nick_of(account), context.name_of(self.room)?);
                let reason = text!(
                    "transfer-non-member",
                    "{nick} is not a member of {name}; they must join it first",
                    nick,
                    name
                );
                return Err((Why::PersonNotIn, reason));
            }
            // Both are written, or neither.
            context.require_changes_enabled()?;
            context.require_writable(RegisterKey::Role(self.room, account))?;
            context.require_writable(self.founder())?;
            // The role makes the transfer visible, and keeps the user a moderator after a later
            // transfer. It is written first, because the server may crash in between.
            set_rank(context, self.room, account, Rank::Founder)?;
            context.change(
                policy::FEATURE_ID,
                self.room,
                policy::FOUNDER,
                Merge::Last,
                &account,
            )?;
        }
        context.done();
        Ok(())
    }

    /// Completes the writes of a server that crashed half-way.
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if context.has_written(&self.founder()) {
            context.done();
            return Ok(());
        }
        self.execute(context)
    }
}
