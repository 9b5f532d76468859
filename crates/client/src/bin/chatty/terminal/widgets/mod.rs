//! The parts of the screen.

pub(crate) mod conversation_list;
pub(crate) mod footer;
pub(crate) mod header;
pub(crate) mod help;
pub(crate) mod member_list;
pub(crate) mod timeline;
