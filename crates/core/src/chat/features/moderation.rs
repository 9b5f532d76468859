//! Handlers of the requests that moderate a room: admitting, kicking and banning users, making them
//! read-only, giving them roles, transferring the room, and reporting messages.

pub mod admit;
pub mod ban;
pub(crate) mod kick;
pub mod quiet;
pub mod removed;
pub mod reports;
pub(crate) mod roles;
pub mod transfer;
#[cfg(test)]
pub(crate) mod tests;
