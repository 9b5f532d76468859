//! Writes another chat's users, rooms and messages.

pub mod messages;
pub mod rooms;
pub(crate) mod users;
