//! Read-only (quieted) users, who can read a room but not post in it.

use serde::{Deserialize, Serialize};

use super::kept::QUIET;
use super::settings::Switch;
use super::whom::Whom;
use super::{After, Ask, Effect, Feature, Refusal, Tell, Text, Turn, cost};
use crate::chat::access::{Deed, is_founder};
pub(crate) use crate::chat::rooms::members::is_quiet;
use crate::types::event::Merge;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::{Item, Why};

/// The feature number of its registers, which are keyed by account.
pub(crate) const KEPT: u16 = QUIET;

/// The maximum number of accounts ever made read-only in a room. Lifted restrictions stay stored.
pub const QUIET_KEPT_MAX: usize = 10_000;

/// Makes a user read-only, or lifts the restriction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quiet {
    /// The room.
    pub room: RoomId,
    /// The user.
    pub whom: Whom,
    /// `On` makes the user read-only.
    pub to: Switch,
}

/// Asks whether someone is read-only in a room. For those who can change that. Answered by [`ReadOnlyStatus`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetReadOnly {
    /// The room.
    pub room: RoomId,
    /// The user in question.
    pub account: AccountId,
}

/// The answer to [`GetReadOnly`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ReadOnlyStatus {
    /// The room.
    pub room: RoomId,
    /// The user in question.
    pub account: AccountId,
    /// Whether a moderator has made them read-only.
    pub is_read_only: bool,
}

impl Tell for ReadOnlyStatus {}

impl Feature for GetReadOnly {
    const EFFECT: Effect = Effect::Reads;
}

impl Ask for GetReadOnly {
    fn cost(&self) -> u64 {
        cost::LOOK
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        let Self { room, account } = *self;
        turn.may(room, Deed::Quiet)?;
        let is_read_only = is_quiet(turn.rooms(), room, account);
        turn.answer(Item::Fact(ReadOnlyStatus { room, account, is_read_only }.fact()));
        turn.done();
        Ok(())
    }
}

impl Feature for Quiet {
    const EFFECT: Effect = Effect::Changes;
}

impl Ask for Quiet {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<Text<'_>> {
        self.whom.text().into_iter().collect()
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.may(self.room, Deed::Quiet)?;
        let account = self.whom.find(turn)?;
        if is_founder(turn.rooms(), self.room, account) {
            let why = "the founder of a room can't be made read-only";
            return Err((Why::Forbidden, why.into()));
        }
        let is_so = is_quiet(turn.rooms(), self.room, account) == (self.to == Switch::On);
        if !is_so || !turn.is_abreast() {
            let full =
                format!("this room has reached the limit of {QUIET_KEPT_MAX} read-only users");
            turn.must_fit(KEPT, self.room, account.bits(), QUIET_KEPT_MAX, full)?;
            turn.change(KEPT, self.room, account.bits(), Merge::Last, &self.to)?;
        }
        turn.done();
        Ok(())
    }
}

/// Tells the user whether they can post.
pub(super) fn changed(after: &mut After<'_>) {
    after.changed_for(after.whom());
}
