//! Features for moderating a room: admitting, kicking and banning users, making them read-only,
//! changing their roles, and reporting messages.

pub mod admit;
pub mod ban;
pub mod kick;
pub mod quiet;
pub mod removed;
pub mod reports;
pub mod roles;
pub mod transfer;
