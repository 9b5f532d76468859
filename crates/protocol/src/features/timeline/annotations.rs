//! Editing, deleting and reacting to messages, in rooms and direct conversations.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::event::Identity;
use crate::types::id::{AccountId, RoomId};
use crate::types::message::EMOJI_PER_MESSAGE_MAX;

/// The maximum number of reactions to one message.
pub const REACTIONS_MAX: usize = 10_000;
/// A user who has this many reactions on a message can only add to those of others.
pub const EMOJI_PER_USER_MAX: usize = EMOJI_PER_MESSAGE_MAX / 2;

/// Replaces the text of one's own message. It mentions and notifies nobody.
///
/// - Response: `Done`, once the linked servers have the change or after at most 0.6 s.
#[request(45, Changes, follows_messages)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct EditMessage {
    /// The message.
    pub message: Identity,
    /// Its new text.
    pub text: String,
}

/// Deletes one's own message, or anyone's as a moderator. Succeeds if it is already deleted.
///
/// - Response: `Done`, once the linked servers have the change or after at most 0.6 s.
#[request(46, Changes, follows_messages)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct DeleteMessage {
    /// The message.
    pub message: Identity,
}

/// Adds or removes one's reaction to a message.
///
/// - Response: `Done`, once the linked servers have the change or after at most 0.6 s.
#[request(47, Changes, follows_messages)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct React {
    /// The message.
    pub message: Identity,
    /// The emoji, in its fully qualified form.
    pub emoji: String,
    /// Whether to add it.
    pub add: bool,
}

/// Removes everyone's reactions with one emoji from a message, as a moderator.
#[request(113, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ClearReaction {
    /// The message.
    pub message: Identity,
    /// The emoji.
    pub emoji: String,
}

/// Updates may have been missed, so the client should read the messages that it shows again.
///
/// Updates were missed. Read the messages that you show again. Also do that after leaving a server whose `Welcome`
/// had `stale` entries.
#[update(31)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MessagesStale {
    /// The affected conversation, or `None` for all.
    pub room: Option<RoomId>,
    /// An account whose messages and reactions were all deleted, if that is the reason.
    pub erased: Option<AccountId>,
}

impl MessagesStale {
    /// Updates of this conversation, or of any, were missed.
    pub const fn missed(room: Option<RoomId>) -> Self {
        Self { room, erased: None }
    }

    /// An account was deleted with its messages.
    pub const fn erased(account: AccountId) -> Self {
        Self { room: None, erased: Some(account) }
    }
}
