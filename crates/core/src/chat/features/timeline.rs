//! Features about messages: history, edits, reactions, replies, pins, search, typing, read markers and unread
//! counts.

pub mod activity;
pub mod annotations;
pub mod compare;
pub mod conversations;
pub(crate) mod history;
pub mod latest;
pub(crate) mod mark_read;
pub mod file_list;
pub mod files;
pub mod flags;
pub mod pins;
pub mod plans;
pub mod polls;
pub mod previews;
pub mod read_messages;
pub mod replies;
pub mod search;
pub mod signals;
pub mod tagged;
pub mod typing;
pub mod urgent;
#[cfg(test)]
mod tests;
