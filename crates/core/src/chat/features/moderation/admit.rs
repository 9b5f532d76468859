//! Admits a user to a private room, which allows one join. After leaving or being kicked, they must
//! be admitted again.

use serde::{Deserialize, Serialize};

use crate::chat::access::Permission;
use crate::chat::features::account::settings::ignores;
use crate::chat::features::kept::INVITED;
use crate::chat::features::room::policy::{RoomDetails, RoomRelation};
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{
    CommitContext, Effect, Feature, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
pub(crate) use crate::chat::rooms::members::{is_admitted, was_admitted};
use crate::types::event::Merge;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::Why;

/// The feature number of its registers, which are keyed by account.
pub(crate) const FEATURE_ID: u16 = INVITED;
/// The maximum number of accounts ever admitted to a room.
pub const ADMITTED_STORED_MAX: usize = 100_000;

/// Admits a user. They are notified if they are online and do not ignore the requester.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AdmitUser {
    /// The room.
    pub room: RoomId,
    /// The user.
    pub whom: UserRef,
}

impl Feature for AdmitUser {
    const EFFECT: Effect = Effect::Changes;
}

impl FeatureHandler for AdmitUser {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        self.whom.text().into_iter().collect()
    }

    fn execute(&self, turn: &mut RequestContext<'_>) -> Result<(), Refusal> {
        turn.authorize(self.room, Permission::LetIn)?;
        let account = self.whom.resolve(turn)?;
        if turn.is_banned(self.room, account) {
            let nick = turn.nick_of(account);
            return Err((Why::Conflict, format!("{nick} is banned; lift the ban first")));
        }
        let rooms = turn.rooms();
        if rooms.is_member(self.room, account) && turn.is_caught_up() {
            let (nick, name) = (turn.nick_of(account), turn.name_of(self.room)?);
            return Err((Why::PersonIn, format!("{nick} is already in {name}")));
        }
        admit_user(turn, self.room, account)?;
        turn.done();
        Ok(())
    }
}

/// Admits a user on behalf of a moderator, directly or through a link. Idempotent.
pub(crate) fn admit_user(
    turn: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> Result<(), Refusal> {
    if is_admitted(turn.rooms(), room, account) && turn.is_caught_up() {
        return Ok(());
    }
    let full = format!("this room has reached the limit of {ADMITTED_STORED_MAX} invited users");
    turn.require_capacity(FEATURE_ID, room, account.bits(), ADMITTED_STORED_MAX, full)?;
    turn.change(FEATURE_ID, room, account.bits(), Merge::Last, &())
}

/// Notifies the user that they can join, if someone else admitted them.
pub(crate) fn changed(after: &mut CommitContext<'_>) {
    let (room, account) = (after.event.room, after.subject());
    if account == after.event.actor {
        return; // they joined by a link, which already opens the room
    }
    // The event may be stale and the user banned by now, in which case they must not learn the
    // room's name.
    let may = after.is_allowed(account, Permission::Join) && after.rooms().name(room).is_some();
    if may && !ignores(after.rooms(), account, after.event.actor) {
        let to_you = RoomRelation::Joinable { by: after.change.nick.clone() };
        let told = RoomDetails::of(after.rooms(), room, to_you);
        after.notify(account, &told);
    }
}
