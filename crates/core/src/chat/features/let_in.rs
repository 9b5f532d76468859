//! Admits a user to a private room, which allows one join. After leaving or being kicked, they must
//! be admitted again.

use serde::{Deserialize, Serialize};

use super::doors::{RoomIs, ToYou};
use super::kept::INVITED;
use super::settings::ignores;
use super::whom::Whom;
use super::{After, Ask, Effect, Feature, Refusal, Text, Turn, cost};
use crate::chat::access::Deed;
pub(crate) use crate::chat::rooms::members::{is_let_in, was_let_in};
use crate::types::event::Merge;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::Why;

/// The feature number of its registers, which are keyed by account.
pub(crate) const KEPT: u16 = INVITED;
/// The maximum number of accounts ever admitted to a room.
pub const INVITED_KEPT_MAX: usize = 100_000;

/// Admits a user. They are notified if they are online and do not ignore the requester.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LetIn {
    /// The room.
    pub room: RoomId,
    /// The user.
    pub whom: Whom,
}

impl Feature for LetIn {
    const EFFECT: Effect = Effect::Changes;
}

impl Ask for LetIn {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<Text<'_>> {
        self.whom.text().into_iter().collect()
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.may(self.room, Deed::LetIn)?;
        let account = self.whom.find(turn)?;
        if turn.is_banned(self.room, account) {
            let nick = turn.nick_of(account);
            return Err((Why::Conflict, format!("{nick} is banned; lift the ban first")));
        }
        let rooms = turn.rooms();
        if rooms.is_member(self.room, account) && turn.is_abreast() {
            let (nick, name) = (turn.nick_of(account), turn.name_of(self.room)?);
            return Err((Why::PersonIn, format!("{nick} is already in {name}")));
        }
        let_in(turn, self.room, account)?;
        turn.done();
        Ok(())
    }
}

/// Admits a user on behalf of a moderator, directly or through a link. Idempotent.
pub(super) fn let_in(turn: &mut Turn<'_>, room: RoomId, account: AccountId) -> Result<(), Refusal> {
    if is_let_in(turn.rooms(), room, account) && turn.is_abreast() {
        return Ok(());
    }
    let full = format!("this room has reached the limit of {INVITED_KEPT_MAX} invited users");
    turn.must_fit(KEPT, room, account.bits(), INVITED_KEPT_MAX, full)?;
    turn.change(KEPT, room, account.bits(), Merge::Last, &())
}

/// Notifies the user that they can join, if someone else admitted them.
pub(super) fn changed(after: &mut After<'_>) {
    let (room, account) = (after.event.room, after.whom());
    if account == after.event.actor {
        return; // he came by a link, and is shown the room
    }
    // The event may be stale and the user banned by now, in which case they must not learn the
    // room's name.
    let may = after.may(account, Deed::Join) && after.rooms().name(room).is_some();
    if may && !ignores(after.rooms(), account, after.event.actor) {
        let to_you = ToYou::Joinable { by: after.change.nick.clone() };
        let told = RoomIs::of(after.rooms(), room, to_you);
        after.tell(account, &told);
    }
}
