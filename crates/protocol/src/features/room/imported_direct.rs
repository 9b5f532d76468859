//! Presents an imported direct conversation as the earlier history of the real one.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::timeline::read_messages::Selection;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::Page;

/// How to present a room that was imported as a direct conversation. It precedes the room in the conversation list.
#[update(112)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ImportedDirect {
    /// The imported room.
    pub room: RoomId,
    /// What it is to the recipient.
    pub state: DirectState,
}

/// What an imported direct conversation is to one of its members.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum DirectState {
    /// The earlier history of their direct messages with a user. See [`ReadDirectHistory`].
    History {
        /// That user.
        peer: AccountId,
        /// Their nickname.
        nick: String,
        /// Their imported identities in it.
        identities: Vec<AccountId>,
    },
    /// It is with an identity that nobody holds yet, which [`GroupMembers`](super::group::GroupMembers) names.
    Waiting,
    /// A group: it had more than two members, or someone has joined or left it.
    Group,
    /// An ordinary room: it was renamed or made public.
    Room,
}

/// Requests direct messages together with their imported history. Answered by a page, in which each message has its own
/// room.
#[request(170, Reads, response = Page)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReadDirectHistory {
    /// The other user.
    pub peer: AccountId,
    /// Which messages.
    pub selection: Selection,
}
