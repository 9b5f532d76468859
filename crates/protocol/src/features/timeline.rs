//! The requests and updates about a conversation's messages: sending and reading them, edits,
//! reactions, files, polls, pins, search, typing indicators, read markers and unread counts.

pub mod activity;
pub mod annotations;
pub mod compare;
pub mod conversations;
pub mod history;
pub mod latest;
pub mod mark_read;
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
