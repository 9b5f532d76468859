//! Tracks the imported rooms that hold the earlier history of direct conversations.
//!
//! Suppose that Ann and Bob wrote to each other in another chat. An import stores those messages in
//! a room of their own, with imported identities as the authors.
//!
//! If both have accounts here, their new messages go to an ordinary direct conversation. Ann sees
//! the imported messages there too, and the room that stores them is called a *history room*. It
//! stays among the view's conversations, where it holds its subscription and its unread count, but
//! front ends never see it.
//!
//! So one conversation on screen can show messages that are stored in several rooms. A request
//! about a message must name the right room, but a [`MessageRef`] doesn't include it.
//! [`ImportedDirects::room_of`] finds the room by a *default rule*:
//!
//! - A message by an imported identity is in the conversation's first history room.
//! - Any other message is in the direct conversation itself.
//!
//! A message's room is remembered only if this rule is wrong for it.

use std::collections::{BTreeMap, BTreeSet, btree_set};

use chatty_protocol::features::room::imported_direct::DirectState;
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::Line;
use chatty_protocol::types::message::MessageRef;

use crate::model::ConversationId;

/// How many conversations with only imported messages the sidebar shows.
pub(crate) const RECENT_MAX: usize = 10;
/// The maximum number of exceptions to the default rule that are remembered.
const EXCEPTIONS_MAX: usize = 50_000;

/// What this client knows about the rooms that were imported as direct conversations.
/// `conversations/imported.rs` keeps `states` and `links` current.
#[derive(Clone, Debug, Default)]
pub(crate) struct ImportedDirects {
    /// How to present each such room: for example as a history room, or as a group. A server sends
    /// a room's state before it lists the room.
    pub(crate) states: BTreeMap<RoomId, DirectState>,
    /// Links each direct conversation to its history rooms, as pairs of the conversation's other
    /// user and a history room. It has only the rooms that this client's user is a member of.
    pub(crate) links: BTreeSet<(AccountId, RoomId)>,
    /// The history room of each message for which the default rule is wrong: those of a second
    /// import, and those that older clients sent to a history room.
    exceptions: BTreeMap<MessageRef, RoomId>,
}

impl ImportedDirects {
    /// The rooms that were imported as direct conversations.
    pub(crate) fn rooms(&self) -> impl Iterator<Item = RoomId> {
        self.states.keys().copied()
    }

    /// How to present a conversation, or `None` if it is not a room that was imported as a direct
    /// conversation.
    pub(crate) fn state(&self, conv: ConversationId) -> Option<&DirectState> {
        let ConversationId::Room(room) = conv else { return None };
        self.states.get(&room)
    }

    /// If `conv` is a history room, returns the direct conversation that shows its messages, and
    /// the other user's nickname.
    pub(crate) fn shown_in(&self, conv: ConversationId) -> Option<(ConversationId, &str)> {
        let DirectState::History { peer, nick, .. } = self.state(conv)? else { return None };
        Some((ConversationId::Person(*peer), nick))
    }

    /// The conversation that shows a room's messages: the room itself, unless it is a history room.
    pub(crate) fn conversation_of(&self, room: RoomId) -> ConversationId {
        let conv = ConversationId::Room(room);
        self.shown_in(conv).map_or(conv, |(direct, _)| direct)
    }

    /// The history rooms that hold the earlier messages of `conv`, in the order of their IDs. Only
    /// a direct conversation has any.
    pub(crate) fn earlier(&self, conv: ConversationId) -> impl Iterator<Item = RoomId> {
        let links_of_conv = match conv {
            ConversationId::Person(peer) => {
                // `links` is sorted by user first, so this range has all rooms of `peer`.
                let first = (peer, RoomId::new(0));
                let last = (peer, RoomId::new(u128::MAX));
                self.links.range(first..=last)
            }
            // The default range is empty.
            ConversationId::Room(_) => btree_set::Range::default(),
        };
        links_of_conv.map(|(_peer, history_room)| *history_room)
    }

    /// Whether a conversation has a history room.
    pub(crate) fn has_history(&self, conv: ConversationId) -> bool {
        self.earlier(conv).next().is_some()
    }

    /// Whether a history room is known to have messages that were sent after the import.
    pub(crate) fn has_new_messages(&self, room: RoomId) -> bool {
        // A message that was sent after the import has an ordinary account as its author. In a
        // history room, that breaks the default rule, so `observe` records it in `exceptions`.
        self.exceptions
            .iter()
            .any(|(message, stored_in)| *stored_in == room && !message.author.is_imported())
    }

    /// The history room in which a message of `conv` is stored, or `None` if the message is stored
    /// in `conv` itself.
    pub(crate) fn room_of(&self, conv: ConversationId, message: MessageRef) -> Option<RoomId> {
        let mut history_rooms = self.earlier(conv);
        match self.exceptions.get(&message) {
            Some(stored_in) => history_rooms.find(|room| room == stored_in),
            None if message.author.is_imported() => history_rooms.next(),
            None => None,
        }
    }

    /// Records an exception for each of these messages that is in a history room, if
    /// [`Self::room_of`] would not find that room.
    pub(crate) fn observe(&mut self, lines: &[Line]) {
        // `Line::identity` gives a message's full ID, which includes its room, and `None` for other
        // entries. It has nothing to do with imported identities.
        for message_id in lines.iter().filter_map(Line::identity) {
            let message: MessageRef = message_id.into();
            let stored_in = message_id.room;
            if let Some((direct, _nick)) = self.shown_in(ConversationId::Room(stored_in))
                && self.room_of(direct, message) != Some(stored_in)
            {
                if self.exceptions.len() >= EXCEPTIONS_MAX {
                    self.exceptions.pop_first();
                }
                self.exceptions.insert(message, stored_in);
            }
        }
    }

    /// Maps the other users' imported identities in the history rooms to the accounts that have
    /// taken them over.
    pub(crate) fn holders(&self) -> BTreeMap<AccountId, AccountId> {
        let mut holders = BTreeMap::new();
        for (_, room) in &self.links {
            if let Some(DirectState::History { peer, identities, .. }) = self.states.get(room) {
                holders.extend(identities.iter().map(|identity| (*identity, *peer)));
            }
        }
        holders
    }
}
