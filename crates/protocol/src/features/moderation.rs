//! Features for moderating a room: kicks, bans, roles and admission.

pub mod admit;
pub mod ban;
pub mod kick;
pub mod quiet;
pub mod removed;
pub mod reports;
pub mod roles;
pub mod transfer;
