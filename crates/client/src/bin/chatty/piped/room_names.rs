//! Resolves room names. Piped sessions aren't notified of renames, so they ask a server: a name may now belong to
//! another room, or be the new name of an open one.

use chatty_client::{Chat, Failure};
use chatty_protocol::id::RoomId;
use chatty_protocol::session::{by_id, id_and_name};
use chatty_protocol::types::strings::name::fold;

/// A room's ID and current name.
pub type RoomName = (RoomId, String);

/// The new name of an open room, if it was renamed. `room` is qualified with its ID.
async fn refresh(chat: &Chat, room: &str) -> Option<RoomName> {
    // Without a response, keep the old name.
    let now = chat.room_name(room).await.ok()?;
    if fold(&now) == fold(id_and_name(room).1) {
        return None;
    }
    // Joining again keeps the room open and updates the name in the client.
    let now = chat.join(room, 0).await.ok()?.room;
    Some((now.id, now.name))
}

/// Like [`refresh`], but only if another room has taken the old name. Until then, the old name still works.
pub async fn refresh_if_replaced(chat: &Chat, room: &str) -> Option<RoomName> {
    let (id, name) = id_and_name(room);
    let found = chat.room_id(name).await.ok()?;
    if Some(found) == id { None } else { refresh(chat, room).await }
}

/// Qualifies a name with the ID of the room that has it now.
pub async fn resolve(chat: &Chat, room: &str) -> Result<String, Failure> {
    Ok(by_id(chat.room_id(room).await?, id_and_name(room).1))
}
