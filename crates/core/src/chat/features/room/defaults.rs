//! Default rooms, which newcomers join when they first load their conversation list.
//!
//! A user is a newcomer to a default room if their account is newer than the owner's choice, and they have never been
//! in it. Nothing else is stored about them, and a leave is permanent.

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
        if is_default && is_change && in_effect(state).len() >= DEFAULT_ROOMS_MAX {
            let reason = text!(
                "rooms-default-limit",
                "there are {max} default rooms, which is the limit; remove one first",
                max = DEFAULT_ROOMS_MAX
            );
            return Err((ErrorReason::Full, reason));
        }

        if is_change || !context.is_caught_up() {
            context.change(registers::default_room(room), &is_default)?;
        }
        context.done();
        Ok(())
    }
}

pub(crate) fn default_rooms(state: &ReplicatedState) -> Option<DefaultRooms> {
    state
        .features(DEFAULT_ROOM, RoomId::cluster())
        .next()
        .map(|_| DefaultRooms::new(in_effect(state)))
}

fn can_be_default(state: &ReplicatedState, room: RoomId) -> bool {
    state.name(room).is_some() && access::is_public(state, room) && !is_archived(state, room)
}

fn is_chosen(state: &ReplicatedState, room: RoomId) -> bool {
    state.get(registers::default_room(room)) == Some(true)
}

/// The chosen rooms that still qualify, earliest choice first.
fn in_effect(state: &ReplicatedState) -> Vec<RoomId> {
    let mut chosen: Vec<RoomId> = state
        .subjects(DEFAULT_ROOM, RoomId::cluster())
        .map(RoomId::new)
        .filter(|room| is_chosen(state, *room) && can_be_default(state, *room))
        .collect();
    chosen.sort_by_key(|room| state.winner(&registers::default_room(*room).raw()));
    chosen.truncate(DEFAULT_ROOMS_MAX);
    chosen
}

/// Joins the requester to the default rooms that they are new to, and returns whether there were any. If this server
/// can't, it is left to their next connection.
pub(crate) fn join_as_newcomer(context: &mut RequestContext<'_>) -> bool {
    let state = context.state();
    let account = context.account();
    let mut due = in_effect(state);
    due.retain(|room| {
        state.written_ms(registers::default_room(*room)) <= state.account_created_ms(account)
            && state.membership(*room, account).is_none()
            && context.authorize(*room, Permission::Join).is_ok()
            && access::check_entry(state, account, *room, "").is_ok()
    });

    // They may have joined and left on another server.
    let may_have_left = !context.is_caught_up();
    if may_have_left || state.is_visitor(account) || context.require_writable_server().is_err() {
        return false;
    }
    due.retain(|room| context.write_join(*room, account).is_ok());
    !due.is_empty()
}

/// Sends the default rooms again if a setting of one has changed, which decides whether it qualifies.
pub(crate) fn room_changed(context: &mut CommitContext<'_>) {
    if is_chosen(context.state(), context.event.room) {
        context.changed_for_all_devices();
    }
}
