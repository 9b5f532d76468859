//! Features for reading conversations: history, pins, read markers and unread counts.

pub mod conversations;
pub(crate) mod history;
pub(crate) mod mark_read;
pub mod pins;
pub(crate) mod read_state;
