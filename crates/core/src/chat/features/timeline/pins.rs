//! Pinned messages, which a room's moderators keep visible to everyone.

pub use chatty_protocol::features::timeline::pins::{
    ListPins, PINS_MAX, Pin, PinCount, PinnedMessages, Place,
};

use crate::chat::access::{Permission, Scope};
use crate::chat::author::Author;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::message_lookup::MessageLookup;
use crate::chat::registers;
use crate::chat::registers::PINS;
use crate::chat::sessions::PAGE_BYTES_MAX;
use crate::chat::state::ReplicatedState;
use crate::store::is_before_cutoff;
use crate::text;
use crate::types::event::{BODY_BYTES_MAX, EVENT_OVERHEAD_BYTES, Identity};
use crate::types::id::{Mid, RoomId};
use crate::wire::session::ErrorReason;

const _: () = assert!(PINS_MAX * (BODY_BYTES_MAX + EVENT_OVERHEAD_BYTES) <= PAGE_BYTES_MAX);

/// Counts a room's pins.
pub(crate) fn pin_count(state: &ReplicatedState, room: RoomId) -> PinCount {
    PinCount { room, lines: u16::try_from(pinned(state, room).count()).unwrap_or(u16::MAX) }
}

pub(crate) fn pinned_messages(state: &ReplicatedState, room: RoomId) -> Option<PinnedMessages> {
    state.features(PINS, room).next()?;
    Some(PinnedMessages::new(room, pinned(state, room).map(Into::into).collect()))
}

impl FeatureHandler for Pin {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::Pin, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let name = context.name_of(self.room)?;
        let pinned: Vec<Identity> = pinned(context.state(), self.room).collect();
        let message = Identity { room: self.room, account: self.author, mid: self.line };
        let is_up = match self.place {
            Place::Up => pinned.contains(&message),
            // Ignore the author, so that a message that no longer exists can also be unpinned.
            Place::Down => pinned.iter().any(|held| held.mid == self.line),
        };

        let full = text!(
            "limit-pins",
            "{name} has reached the limit of {max} pins; unpin a message first",
            name,
            max = PINS_MAX
        );
        if self.place == Place::Up && !is_up && pinned.len() >= PINS_MAX {
            return Err((ErrorReason::Full, full));
        }

        if is_up != (self.place == Place::Up) || !context.is_caught_up() {
            let register = registers::pin(self.room, self.line);
            context.require_capacity(register, PINS_MAX, full)?;
            if self.place == Place::Up {
                match context.find_message(message) {
                    MessageLookup::Found(_) => {}
                    MessageLookup::Missing | MessageLookup::Deleted => {
                        return Err(missing(&name, context));
                    }
                    MessageLookup::Unknown
                    | MessageLookup::Plans(_)
                    | MessageLookup::Several(_) => return Ok(()),
                }
            }
            let value = (self.author, self.place);
            context.change(register, &value)?;
        }
        context.done();
        Ok(())
    }
}

/// Unpins a message that is being deleted.
pub(super) fn unpin_deleted(
    context: &mut RequestContext<'_>,
    message: Identity,
) -> Result<(), Refusal> {
    if !pinned(context.state(), message.room).any(|held| held == message) {
        return Ok(());
    }
    let by = Author::without_session(context.account());
    let register = registers::pin(message.room, message.mid);
    context.change_as(by, register, &(message.account, Place::Down)).map(drop)
}

impl FeatureHandler for ListPins {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT.and(Scope::Bot),
        Needs::InRoom(Permission::Read, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        // The scan includes unpinned entries.
        let entries = context.state().features(PINS, self.room).count();
        if !context.pay_list(entries) {
            return Ok(());
        }
        let messages = pinned(context.state(), self.room).collect();
        context.read_entries(context.readable(self.room)?, messages);
        Ok(())
    }
}

/// The refusal to pin a message that does not exist.
fn missing(name: &str, context: &RequestContext<'_>) -> Refusal {
    if context.is_caught_up() {
        let reason = text!(
            "pin-no-such-message",
            "that message is not in {name}, or has expired; pin one from its history",
            name
        );
        return (ErrorReason::Unknown, reason);
    }
    // The requester may have seen it on another server.
    (
        ErrorReason::Busy,
        text!("syncing-changes", "this server is still syncing recent changes; try again"),
    )
}

/// The pinned messages that are still retained.
pub(crate) fn pinned(state: &ReplicatedState, room: RoomId) -> impl Iterator<Item = Identity> + '_ {
    state.subjects(PINS, room).filter_map(move |mid| pinned_message(state, room, Mid::new(mid)))
}

/// A register's message, if it is pinned and still retained.
pub(crate) fn pinned_message(
    replicated: &ReplicatedState,
    room: RoomId,
    mid: Mid,
) -> Option<Identity> {
    let (account, state) = replicated.get(registers::pin(room, mid))?;
    let message = Identity { room, account, mid };
    (state == Place::Up
        && !replicated.is_account_erased(account)
        && !is_before_cutoff(message.mid, replicated.cutoff_ms(room)))
    .then_some(message)
}
