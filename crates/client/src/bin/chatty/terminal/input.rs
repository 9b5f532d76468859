//! Handles the user's input in the full-screen terminal.
//!
//! Every event enters through `dispatch`. It has the event translated into `UiAction`s by `keys` or
//! `mouse`, or by `selection` while a message is selected, and then executes those actions. The
//! other modules each handle one part of the screen:
//!
//! - The composer, in which the user types: `editor`, and `completion` for the Tab key.
//! - The timeline of messages: `scroll`, and `message_actions` for the selected message.
//! - The lists that open over the timeline: `switcher` for conversations, `emoji` for reactions,
//!   `search` for search results, and `activity` for mentions, threads and saved messages.

pub(crate) mod activity;
pub(crate) mod completion;
pub(crate) mod dispatch;
pub(crate) mod editor;
pub(crate) mod emoji;
pub(crate) mod keys;
pub(crate) mod message_actions;
pub(crate) mod mouse;
pub(crate) mod scroll;
pub(crate) mod search;
pub(crate) mod selection;
pub(crate) mod switcher;
