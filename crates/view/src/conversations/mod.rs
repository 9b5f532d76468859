//! The state of a conversation: its timeline, history paging, topic and outgoing messages.

pub(crate) mod entry_text;
pub(crate) mod paging;
pub(crate) mod sending;
pub(crate) mod state;
pub(crate) mod timeline;
pub(crate) mod topic;
