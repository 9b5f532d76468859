//! Opening and closing rooms. A user who joins is a member until they leave or are removed. A user
//! who only watches is present while the room is open.
//!
//! A client may retry a join from before its user was kicked, or a leave from before they rejoined
//! on another device. Neither is therefore applied again.

use serde::{Deserialize, Serialize};

use super::doors::{Door, Rules};
use super::{After, Ask, Refusal, Text, Turn, cost};
use crate::types::event::{Join, Leave};
use crate::types::id::RequestId;
use crate::wire::session::{CloseMode, ClosedWhy, Mode};

/// The cost of watching or closing a room.
const LOOK_IN: u64 = cost::READ / 2;

/// Opens a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Open {
    /// Answered by [`RoomOpened`](crate::wire::session::RoomOpened).
    pub request: RequestId,
    /// The room's name. The room is created if it does not exist.
    pub room: String,
    /// How many recent entries to send first, up to
    /// [`PAGE_LINES_MAX`](crate::wire::session::PAGE_LINES_MAX).
    pub last: u32,
    /// Whether to join, or to watch for this session only.
    pub mode: Mode,
}

/// Closes a room for this session.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Close {
    /// Answered by [`Item::Done`](crate::wire::session::Item::Done).
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// Whether the account leaves the room.
    pub mode: CloseMode,
}

impl Ask for Open {
    fn cost(&self) -> u64 {
        match self.mode {
            Mode::Join => cost::READ,
            Mode::Watch => LOOK_IN,
        }
    }

    fn texts(&self) -> Vec<Text<'_>> {
        vec![Text::name(&self.room)]
    }

    fn is_answered_at_length(&self) -> bool {
        self.last > 0
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        if self.mode == Mode::Join && turn.was_put_out_since(&self.room) {
            return self.answer_again(turn);
        }
        turn.open_room(self.clone())
    }

    /// Opens the room in watch mode. A user who was removed in the meantime is told so.
    fn answer_again(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.open_room(Self { mode: Mode::Watch, ..self.clone() })
    }
}

impl Ask for Close {
    fn cost(&self) -> u64 {
        LOOK_IN
    }

    fn texts(&self) -> Vec<Text<'_>> {
        vec![Text::name(&self.room)]
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.close_room(self)
    }

    fn answer_again(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.close_here(&self.room)?;
        turn.done();
        Ok(())
    }
}

/// Updates the user's conversation list and the room's member list.
pub(super) fn joined(after: &mut After<'_, Join>) {
    after.changed_for(after.event.actor);
    after.changed_for_watchers();
}

/// Closes the room on all of the user's devices.
pub(super) fn left(after: &mut After<'_, Leave>) {
    let (room, account) = (after.event.room, after.event.actor);
    after.close_older(&ClosedWhy::Left);
    // In a public room, the user may have reopened it just to watch.
    if Rules::of(after.rooms(), room).door == Door::Invited {
        after.put_out(account, &ClosedWhy::Left);
    }
    after.changed_for(account);
    after.changed_for_watchers();
}
