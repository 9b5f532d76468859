//! Decides whether two users can exchange messages outside rooms.

use chatty_protocol::features::fixed_texts::needs_shared_room;

use super::apps::is_app_kept_out;
use crate::chat::state::{Refusal, ReplicatedState};
use crate::text;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::ErrorReason;

/// Checks that `from` can send direct messages to `to`. A user who is hidden from the sender is
/// reported as nonexistent.
pub(crate) fn check_direct(
    state: &ReplicatedState,
    now_ms: u64,
    from: AccountId,
    to: AccountId,
) -> Result<(), Refusal> {
    if state.hides_user(from, to) {
        return Err((
            ErrorReason::NoSuchPerson,
            text!("no-such-account", "there is no such account"),
        ));
    }
    check_can_converse(state, now_ms, from, to)
}

/// Refuses unless [`ReplicatedState::can_converse`] holds for the two users. An app doesn't share a
/// room that it is kept out of, although it is still a member.
pub(crate) fn check_can_converse(
    state: &ReplicatedState,
    now_ms: u64,
    one: AccountId,
    other: AccountId,
) -> Result<(), Refusal> {
    let admits_both = |room: RoomId| {
        !is_app_kept_out(state, now_ms, one, room) && !is_app_kept_out(state, now_ms, other, room)
    };
    if state.can_converse(one, other, admits_both) {
        return Ok(());
    }
    Err((ErrorReason::Forbidden, needs_shared_room()))
}
