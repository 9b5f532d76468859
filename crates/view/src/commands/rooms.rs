//! The commands that create and rename a room.
//!
//! Each sends a request on behalf of the active conversation, where an error appears. The request's
//! [`RequestPurpose`] tells the view what to do with the response.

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

/// Executes `/new`: requests a new room with this name, or shows why the name is invalid. The
/// response opens the room.
pub(crate) fn run_new_room(
    active: ConversationId,
    name: String,
    composer: &mut Composer,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    if let Err(error) = validate_room(&name) {
        conversations.show_note(active, EntryKind::Error, translate(&error), session);
        return;
    }

    let purpose = RequestPurpose::Created(name.clone());
    session.request_feature(active, purpose, &MakeRoom { name: name.clone() });

    // What the user types until the response is meant for the new room.
    composer.type_ahead(name, conversations, session);
}

/// Requests that a room be renamed.
pub(crate) fn rename_room(active: ConversationId, room: RoomId, name: &str, session: &mut Session) {
    // Normalize to Unicode NFC, because macOS types accents as separate characters.
    let name = composed(name);
    session.request_feature(
        active,
        RequestPurpose::Renamed(name.clone()),
        &RenameRoom { room, name },
    );
}

/// The error message for a command that names a conversation that is not in the user's list.
pub(crate) fn unlisted() -> String {
    tr!("view-conversation-unlisted", "That conversation is not in your list. Open it first.")
}
