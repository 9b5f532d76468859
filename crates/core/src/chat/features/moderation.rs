//! Features for moderating a room: kicks, bans, roles and admission.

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
