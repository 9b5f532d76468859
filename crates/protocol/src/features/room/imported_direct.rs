//! The update and the request that let a client show imported direct messages as the earlier
//! history of a direct conversation in this chat.
//!
//! An import stores another chat's direct conversation as a private room, whose members are
//! imported identities. Once accounts have taken over both identities, [`ImportedDirect`] tells
//! their clients whose history that room is. [`ReadDirectHistory`] then reads the old and the new
//! messages together.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::timeline::read_messages::Selection;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::Page;

/// Says how to present a room that was imported as a direct conversation. This update is sent
/// before the room's entry in the conversation list.
#[update(112)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ImportedDirect {
    /// The imported room.
    pub room: RoomId,
    /// How the recipient's client should present the room.
    pub state: DirectState,
}

/// How an imported direct conversation is presented to one of its members.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum DirectState {
    /// As the earlier history of the member's direct conversation with another user. See
    /// [`ReadDirectHistory`].
    History {
        /// The other user.
        peer: AccountId,
        /// The other user's nickname.
        nick: String,
        /// The imported identities in the room that the other user has taken over.
        identities: Vec<AccountId>,
    },
    /// As a conversation with an imported identity that no account has taken over yet.
    /// [`GroupMembers`](super::group::GroupMembers) gives that identity's name.
    Waiting,
    /// As a group, because it had more than two members, or someone has joined or left it.
    Group,
    /// As an ordinary room, because it was renamed or made public.
    Room,
}

/// Requests the direct messages with a user, together with their imported history. The response is
/// a `Page`, in which an imported message has the ID of its imported room.
#[request(170, Reads, response = Page)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReadDirectHistory {
    /// The other user.
    pub peer: AccountId,
    /// Which messages to read.
    pub selection: Selection,
}
