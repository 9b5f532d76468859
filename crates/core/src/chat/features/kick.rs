//! Kicks a user from a room. They can rejoin, but a private room must admit them again first. A
//! user who posts in a room without being a member can also be kicked.

use serde::{Deserialize, Serialize};

use super::let_in::is_let_in;
use super::{After, Ask, Refusal, Text, Turn, cost};
use crate::chat::access::{Deed, is_founder, judge};
use crate::store::register::{Membership, RegisterKey};
use crate::types::event::{self, Body};
use crate::types::id::{AccountId, RequestId, RoomId};
use crate::wire::session::{ClosedWhy, TOPIC_BYTES_MAX, Why};

/// Kicks a user from a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Kick {
    /// Echoed in the response.
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// The user's nickname.
    pub nick: String,
    /// The reason, which may be empty.
    pub reason: String,
}

impl Ask for Kick {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<Text<'_>> {
        let reason = Text { what: "reason", text: &self.reason, max: TOPIC_BYTES_MAX };
        vec![Text::name(&self.room), Text::name(&self.nick), reason]
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        let room = turn.may_in(&self.room, Deed::Kick)?;
        let account = turn.person(&self.nick)?;
        check_kickable(turn, room, account)?;
        // This may be a retry after a failover. A user who was admitted since must still be kicked,
        // or they could join.
        let membership = turn.rooms().membership(room, account);
        let is_out = matches!(membership, Some((_, Membership::Kicked { .. })))
            && !is_let_in(turn.rooms(), room, account);
        if is_out && turn.is_abreast() {
            turn.done();
            return Ok(());
        }
        // A kicked user is told by whom and why, but a user who was never in a private room must
        // not learn of it.
        let finds = judge(turn.rooms(), turn.clock_ms(), (account, room), None, Deed::Find);
        if membership.is_none() && finds.is_err() && turn.is_abreast() {
            let (nick, name) = (turn.nick_of(account), turn.name_of(room)?);
            return Err((Why::PersonNotIn, format!("{nick} is not in {name}")));
        }
        let kick = kick(turn, account, &self.reason);
        turn.write(RegisterKey::Member(room, account), room, &Body::Kick(kick.clone()))?;
        turn.put_out_from_now_on(room, kick);
        turn.done();
        Ok(())
    }
}

/// Builds the event that the room sees.
pub(super) fn kick(turn: &Turn<'_>, account: AccountId, reason: &str) -> event::Kick {
    let (nick, account_nick) = (turn.nick(), turn.nick_of(account));
    event::Kick { nick, account, account_nick, reason: reason.to_string() }
}

/// Removes the user, unless they have rejoined since.
pub(super) fn changed(after: &mut After<'_, event::Kick>) {
    let event::Kick { nick, account, reason, .. } = after.change.clone();
    after.put_out(account, &ClosedWhy::Kicked { by: nick, reason });
    after.changed_for(account);
    after.changed_for_watchers();
}

/// Nobody can kick a room's founder, and users cannot kick themselves.
pub(super) fn check_kickable(
    turn: &Turn<'_>,
    room: RoomId,
    account: AccountId,
) -> Result<(), Refusal> {
    if account == turn.account() {
        return Err((Why::Invalid, "you can't kick yourself; leave the room instead".into()));
    }
    if is_founder(turn.rooms(), room, account) {
        let why = "the founder of a room can't be removed from it";
        return Err((Why::Forbidden, why.into()));
    }
    Ok(())
}
