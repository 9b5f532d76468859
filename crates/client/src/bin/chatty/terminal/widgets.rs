//! The parts of the screen.

pub(crate) mod activity;
pub(crate) mod annotations;
mod attachment;
pub(crate) mod conversation_list;
pub(crate) mod footer;
pub(crate) mod header;
pub(crate) mod help;
pub(crate) mod member_list;
pub(crate) mod message_text;
mod result_list;
pub(crate) mod search_results;
pub(crate) mod status;
pub(crate) mod timeline;
