//! What a front end sends to the view.

use serde::Deserialize;

use super::{AccountAction, ConversationId, EntryId};

/// Something that the user does.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Action {
    /// Replaces the draft of the active conversation with the composer's text.
    SetDraft(String),
    /// Sends the draft, or runs it if it is a command. If it is very long or can't be undone, asks for confirmation
    /// instead; submitting the same draft again confirms.
    Submit,
    /// Like [`Self::Submit`], but never asks.
    SubmitConfirmed,
    /// Handles this text as if it had been submitted and confirmed, and leaves the draft unchanged.
    RunCommand(String),
    /// Changes or loads account data. The result appears in [`View::account`](crate::View::account).
    Account(AccountAction),
    /// Makes a conversation active.
    Open(ConversationId),
    /// Opens a room by name, joining or creating it if necessary. With a leading `@`, opens direct messages.
    OpenByName(String),
    /// Opens the next conversation with mentions, else the next with unread messages, else the one the user came from.
    NextUnread,
    /// Leaves a room, or removes direct messages from the list.
    Leave(ConversationId),
    /// Mutes a conversation.
    Mute(ConversationId),
    /// Unmutes a conversation.
    Unmute(ConversationId),
    /// Reports the lowest entry that has been on screen.
    MarkRead(EntryId),
    /// Fetches a page of older entries.
    LoadOlder,
    /// Fetches older entries until the first unread one is loaded.
    LoadFirstUnread,
    /// Sends a rejected or unconfirmed message again.
    Retry(EntryId),
    /// Removes a rejected or unconfirmed message, or the output of a command.
    Dismiss(EntryId),
    /// Ends the session.
    Quit,
}

/// The part of the active conversation's timeline that a snapshot includes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Viewport {
    /// The maximum number of entries.
    pub count: usize,
    /// The last entry to include. If absent, the newest.
    pub last: Option<EntryId>,
}

impl Viewport {
    /// Up to `count` entries, ending at `last` or at the newest.
    pub const fn new(count: usize, last: Option<EntryId>) -> Self {
        Self { count, last }
    }
}

/// Whether the user can see the front end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Visibility {
    /// It is on screen.
    Visible,
    /// It is not: nothing is marked as read, and mentions cause notifications.
    Hidden,
}
