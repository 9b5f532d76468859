//! The parts of the terminal's screen. `draw.rs` divides the window into areas, and these modules
//! fill them:
//!
//! ```text
//! header            | header                     | member_list
//! conversation_list | timeline                   |
//!                   | status                     |
//!                   | footer (the composer)      |
//! footer (the key hints)                         |
//! ```
//!
//! While open, `activity` or `search_results` replaces the middle column, and both use
//! `result_list` for that. `help` covers the whole window. `message_text`, `attachment` and
//! `annotations` build the parts of a message for the timeline.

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
