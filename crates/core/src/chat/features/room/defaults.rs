//! Default rooms, which newcomers join when they first load their conversation list.
//!
//! An administrator *chooses* a room, which sets a register. A chosen room is only *in effect*
//! while it qualifies: it must be public and listed, have no key, and not be archived.
//!
//! A user is a *newcomer* to a default room if their account was created after the room was chosen,
//! and they have never been in it. So nothing has to be stored about newcomers, and a user who
//! leaves the room is not added again.

pub use chatty_protocol::features::room::defaults::{
    DEFAULT_ROOMS_MAX, DefaultRooms, SetDefaultRoom,
};

use crate::chat::access::Permission;
use crate::chat::features::{CommitContext, FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers::DEFAULT_ROOM;
use crate::chat::state::ReplicatedState;
use crate::chat::state::rules::is_archived;
use crate::chat::{access, registers};
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::RoomId;
use crate::wire::session::ErrorReason;

impl FeatureHandler for SetDefaultRoom {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Administrator),
        Audit::One(&[AuditAction::DefaultRoomAdded, AuditAction::DefaultRoomRemoved]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { room, is_default, .. } = *self;
        let state = context.state();
        if is_default && !can_be_default(state, room) {
            let reason = text!(
                "rooms-default-not-public",
                "a default room must be public and listed, without a key, and not archived"
            );
            return Err((ErrorReason::Invalid, reason));
        }

        let is_change = is_chosen(state, room) != is_default;
        if is_default && is_change && rooms_in_effect(state).len() >= DEFAULT_ROOMS_MAX {
            let reason = text!(
                "rooms-default-limit",
                "there are {max} default rooms, which is the limit; remove one first",
                max = DEFAULT_ROOMS_MAX
            );
            return Err((ErrorReason::Full, reason));
        }

        // Until this server has caught up with what the requester saw elsewhere, it can't tell
        // whether the write is redundant.
        if is_change || !context.is_caught_up() {
            context.change(registers::default_room(room), &is_default)?;
        }
        context.done();
        Ok(())
    }
}

/// The update that lists the default rooms in effect, or `None` if no room was ever chosen.
pub(crate) fn default_rooms(state: &ReplicatedState) -> Option<DefaultRooms> {
    let was_any_chosen = state.features(DEFAULT_ROOM, RoomId::cluster()).next().is_some();
    was_any_chosen.then(|| DefaultRooms::new(rooms_in_effect(state)))
}

/// Whether a room exists and qualifies as a default room.
fn can_be_default(state: &ReplicatedState, room: RoomId) -> bool {
    state.name(room).is_some() && access::is_public(state, room) && !is_archived(state, room)
}

fn is_chosen(state: &ReplicatedState, room: RoomId) -> bool {
    state.get(registers::default_room(room)) == Some(true)
}

/// The chosen rooms that still qualify, earliest choice first.
fn rooms_in_effect(state: &ReplicatedState) -> Vec<RoomId> {
    // The choices are cluster-wide registers, whose subjects are the rooms' IDs.
    let mut chosen: Vec<RoomId> = state
        .subjects(DEFAULT_ROOM, RoomId::cluster())
        .map(RoomId::new)
        .filter(|room| is_chosen(state, *room) && can_be_default(state, *room))
        .collect();

    // `winner` is the key of the event that made the choice, and keys sort by time.
    chosen.sort_by_key(|room| state.winner(&registers::default_room(*room).raw()));
    chosen.truncate(DEFAULT_ROOMS_MAX);
    chosen
}

/// Makes the requester a member of the default rooms to which they are a newcomer. Returns whether
/// it wrote any join. If this server can't do it now, it is left to their next connection.
pub(crate) fn join_as_newcomer(context: &mut RequestContext<'_>) -> bool {
    let state = context.state();
    let account = context.account();
    let mut rooms_to_join = rooms_in_effect(state);
    rooms_to_join.retain(|room| {
        let chosen_ms = state.written_ms(registers::default_room(*room));
        let is_newcomer = chosen_ms <= state.account_created_ms(account)
            && state.membership(*room, account).is_none();
        let no_key = "";
        is_newcomer
            && context.authorize(*room, Permission::Join).is_ok()
            && access::check_entry(state, account, *room, no_key).is_ok()
    });

    // The user may have joined and left on another server, whose events have not arrived yet.
    let may_have_left = !context.is_caught_up();
    if may_have_left || state.is_visitor(account) || context.require_writable_server().is_err() {
        return false;
    }

    let mut has_joined_any = false;
    for room in rooms_to_join {
        let written = context.write_join(room, account);
        has_joined_any |= written.is_ok();
    }
    has_joined_any
}

/// Runs after a room's settings have changed. A chosen room may then have begun or ceased to
/// qualify, so every connected user is sent the default rooms again.
pub(crate) fn room_changed(context: &mut CommitContext<'_>) {
    if is_chosen(context.state(), context.event.room) {
        context.changed_for_all_devices();
    }
}
