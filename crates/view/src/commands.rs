//! Slash commands, such as `/join tea`, for all front ends.
//!
//! [`grammar`] parses what the user has typed, and has the table of all commands. [`help`] and
//! [`completion`] are based on that table, and [`confirm`] decides which input needs a second
//! Enter. `format` turns long responses into text. The other modules each parse or execute one
//! group of commands. The view dispatches a parsed command in `view/execute.rs`.

pub mod attention;
pub mod completion;
pub mod confirm;
pub(crate) mod format;
pub mod grammar;
pub mod help;
pub mod messages;
pub mod moderation;
pub use chatty_protocol::types::strings::nearest;
pub(crate) mod restrictions;
pub(crate) mod rooms;
pub(crate) mod typed;
pub(crate) mod preferences;
