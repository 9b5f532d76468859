//! Slash commands: their grammar, help and completion, and the handlers for each group of commands.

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
