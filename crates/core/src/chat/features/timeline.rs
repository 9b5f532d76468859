//! The handlers of requests about the messages in a conversation, grouped here by what they do:
//!
//! - Sending: `replies`, `urgent`, `tagged`, `files`, and `plans` for scheduled messages and
//!   reminders.
//! - Adding to a message: `annotations` for edits, deletions and reactions, `pins`, `polls`,
//!   `previews`, and `whole_notes` for the record that its file was uploaded in full.
//! - Reading: `history`, `read_messages`, `latest`, `file_list`, `search`, and `compare` for
//!   checking a client's cache.
//! - What is unread: `conversations`, `mark_read`, `activity` and `flags`.
//! - What is never stored: `typing` and `signals`.
//!
//! A plain message is not a feature, and `chat/sessions/messages` handles it.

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
pub(crate) mod whole_notes;
#[cfg(test)]
mod tests;
