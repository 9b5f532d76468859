//! Resolves room names to conversations, and creates, renames and deletes rooms.
//!
//! Only the servers know which room a name refers to. Until they respond, a conversation opened by
//! name has an ID guessed from that name, which is usually right. It then moves to the real ID.

use chatty_protocol::features::room::naming::{MakeRoom, RenameRoom};
use chatty_protocol::id::RoomId;
use chatty_protocol::session::validate_room;
use chatty_protocol::types::strings::name::composed;

use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::model::{ConversationId, EntryKind};
use crate::requests::RequestPurpose;
use crate::session::Session;
use crate::tr;
use crate::translation::translate;

pub(crate) fn run_new_room(
    active: ConversationId,
    name: String,
    composer: &mut Composer,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    match validate_room(&name).map_err(|error| translate(&error)) {
        Ok(()) => {
            session.request_feature(
                active,
                RequestPurpose::Created(name.clone()),
                &MakeRoom { name: name.clone() },
            );
            composer.type_ahead(name, conversations, session);
        }
        Err(reason) => conversations.show_note(active, EntryKind::Error, reason, session),
    }
}

pub(crate) fn rename_room(active: ConversationId, room: RoomId, name: &str, session: &mut Session) {
    let name = composed(name);
    session.request_feature(
        active,
        RequestPurpose::Renamed(name.clone()),
        &RenameRoom { room, name },
    );
}

/// The error for naming a conversation that must be opened first.
pub(crate) fn unlisted() -> String {
    tr!("view-conversation-unlisted", "That conversation is not in your list. Open it first.")
}
