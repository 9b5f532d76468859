//! Writes what an operator imports from another chat, such as Slack: first its users, then its
//! rooms, and then their messages.
//!
//! The importing program, `crates/server/src/import`, reads the other chat's export and sends its
//! contents to a running server. They arrive here through `replica/room_import.rs` and
//! `replica/import_log.rs`. Only what is missing is written, so an import can be repeated or
//! resumed.

pub mod messages;
pub mod rooms;
pub(crate) mod users;
