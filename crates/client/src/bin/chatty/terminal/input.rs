//! Input handling: keys, the mouse, the composer and navigation.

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
