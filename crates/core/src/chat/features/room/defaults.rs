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
use crate::chat::rooms::Rooms;
use crate::chat::rooms::rules::is_archived;
use crate::chat::{Chat, access, registers};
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

    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { room, is_default, .. } = *self;
        let rooms = context.rooms();
        if is_default && !can_be_default(rooms, room) {
            let reason = text!(
                "rooms-default-not-public",
                "a default room must be public and listed, without a key, and not archived"
            );
            return Err((ErrorReason::Invalid, reason));
        }
        let is_change = is_chosen(rooms, room) != is_default;
        if is_default && is_change && in_effect(rooms).len() >= DEFAULT_ROOMS_MAX {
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

pub(crate) fn default_rooms(rooms: &Rooms) -> Option<DefaultRooms> {
    rooms
        .features(DEFAULT_ROOM, RoomId::cluster())
        .next()
        .map(|_| DefaultRooms::new(in_effect(rooms)))
}

fn can_be_default(rooms: &Rooms, room: RoomId) -> bool {
    rooms.name(room).is_some() && access::is_public(rooms, room) && !is_archived(rooms, room)
}

fn is_chosen(rooms: &Rooms, room: RoomId) -> bool {
    rooms.get(registers::default_room(room)) == Some(true)
}

/// The chosen rooms that still qualify, earliest choice first.
fn in_effect(rooms: &Rooms) -> Vec<RoomId> {
    let mut chosen: Vec<RoomId> = rooms
        .subjects(DEFAULT_ROOM, RoomId::cluster())
        .map(RoomId::new)
        .filter(|room| is_chosen(rooms, *room) && can_be_default(rooms, *room))
        .collect();
    chosen.sort_by_key(|room| rooms.winner(&registers::default_room(*room).raw()));
    chosen.truncate(DEFAULT_ROOMS_MAX);
    chosen
}

/// Joins the requester to the default rooms that they are new to, and returns whether there were any. If this server
/// can't, it is left to their next connection.
pub(crate) fn join_as_newcomer(context: &mut RequestContext<'_>) -> bool {
    let rooms = context.rooms();
    let account = context.account();
    let mut due = in_effect(rooms);
    due.retain(|room| {
        rooms.written_ms(registers::default_room(*room)) <= rooms.account_created_ms(account)
            && rooms.membership(*room, account).is_none()
            && context.authorize(*room, Permission::Join).is_ok()
            && access::check_entry(rooms, account, *room, "").is_ok()
    });
    // They may have joined and left on another server.
    let may_have_left = !context.is_caught_up();
    if may_have_left
        || rooms.is_visitor(account)
        || Chat::check_writable(context.node, context.request).is_err()
    {
        return false;
    }
    due.retain(|room| context.write_join(*room, account).is_ok());
    !due.is_empty()
}

/// Sends the default rooms again if a setting of one has changed, which decides whether it qualifies.
pub(crate) fn room_changed(context: &mut CommitContext<'_>) {
    if is_chosen(context.rooms(), context.event.room) {
        context.changed_for_all_devices();
    }
}
