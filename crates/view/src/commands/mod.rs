//! Slash commands: their grammar, help and completion, and the handlers for each group of commands.

pub(crate) mod admin;
pub mod completion;
pub mod confirm;
pub(crate) mod execute;
pub(crate) mod format;
pub mod grammar;
pub mod help;
pub(crate) mod invitations;
pub mod messages;
pub mod moderation;
pub mod nearest;
pub(crate) mod restrictions;
pub(crate) mod rooms;
pub(crate) mod typed;
