//! What a server tracks about the history of rooms, apart from the messages themselves.
//!
//! - `cache.rs` keeps each room's latest messages in memory, to count the unread ones.
//! - `deleted_creations.rs` deletes a room's messages if a private namesake may outlive the room.
//! - `positions.rs` keeps the cursors and read times of gateway clients, such as IRC clients.
//! - `read_markers.rs` shares and stores how far each user has read in a room.
//! - `retention.rs` makes old messages expire, and erases them.

pub(crate) mod cache;
mod contested;
pub(crate) mod deleted_creations;
pub(crate) mod positions;
pub(crate) mod read_markers;
pub(crate) mod retention;
#[cfg(test)]
mod tests;
