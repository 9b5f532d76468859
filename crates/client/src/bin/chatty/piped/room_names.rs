//! Asks a server what a room's name means now, for `/join` and `/leave` in piped mode.
//!
//! A piped session is not notified when a room is renamed. Suppose that it has joined `tea`, which
//! is then renamed to `soup`, and that someone creates a new `tea`. Now `/join tea` must go to the
//! new room, and `/leave soup` must leave the old one.
//!
//! A *qualified* name has the form `#ID name`, and means the room with that ID whatever it is
//! called by now. [`by_id`] builds such a name, and [`id_and_name`] splits it.

use chatty_client::{Chat, Failure};
use chatty_protocol::id::RoomId;
use chatty_protocol::session::{by_id, id_and_name};
use chatty_protocol::types::strings::name::fold;

/// A room's ID and current name.
pub type RoomName = (RoomId, String);

/// Checks whether another room has taken the name of an open room, given by its `qualified` name.
/// If so, returns the open room's ID and new name.
///
/// Returns `None` if the old name still leads to the open room, which it does even after a rename
/// until another room takes it. Also returns `None` if a request fails.
pub async fn refresh_if_replaced(chat: &Chat, qualified: &str) -> Option<RoomName> {
    let (open_id, known_name) = id_and_name(qualified);
    let id_with_that_name = chat.room_id(known_name).await.ok()?;
    if Some(id_with_that_name) == open_id {
        return None;
    }

    // `fold` ignores differences such as case.
    let current_name = chat.room_name(qualified).await.ok()?;
    if fold(&current_name) == fold(known_name) {
        return None;
    }

    // Joining again keeps the room open, and updates its name in `chat`.
    let entries_to_fetch = 0;
    let renamed = chat.join(qualified, entries_to_fetch).await.ok()?.room;
    Some((renamed.id, renamed.name))
}

/// Qualifies a name with the ID of the room that has the name now. A name that is already qualified
/// keeps its ID.
pub async fn resolve(chat: &Chat, room: &str) -> Result<String, Failure> {
    let id = chat.room_id(room).await?;
    let (_, name) = id_and_name(room);
    Ok(by_id(id, name))
}
