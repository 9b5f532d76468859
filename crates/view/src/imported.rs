//! Tracks the imported rooms that hold the earlier history of direct conversations.
//!
//! An import from another chat turns each direct conversation there into a room. If Ann and Bob
//! both have accounts here, that room becomes a *history room*: Ann sees its messages in her direct
//! conversation with Bob. The history room stays among the view's conversations, where it holds its
//! subscription and its unread count, but front ends never see it.
//!
//! A request about a message must name the room in which the message is stored, and a
//! [`MessageRef`] has no room. So [`ImportedDirects::room_of`] applies a *default rule*: a message
//! whose author is an imported identity is in the conversation's first history room, and any other
//! message is in the direct conversation itself. Only the exceptions are remembered.

use std::collections::{BTreeMap, BTreeSet};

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
    /// The history rooms that the user is a member of, each paired with the other user of its
    /// direct conversation.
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

    /// The history rooms of a direct conversation, in the order of their IDs. A room has none.
    pub(crate) fn earlier(&self, conv: ConversationId) -> impl Iterator<Item = RoomId> {
        // `links` is sorted by user, so this range has all rooms of one user.
        let range = match conv {
            ConversationId::Person(peer) => {
                Some((peer, RoomId::new(0))..=(peer, RoomId::new(u128::MAX)))
            }
            ConversationId::Room(_) => None,
        };
        range.into_iter().flat_map(|range| self.links.range(range)).map(|(_, room)| *room)
    }

    /// Whether a conversation has a history room.
    pub(crate) fn has_history(&self, conv: ConversationId) -> bool {
        self.earlier(conv).next().is_some()
    }

    /// Whether a history room is known to have messages that were sent after the import.
    pub(crate) fn has_new_messages(&self, room: RoomId) -> bool {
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
        for message in lines.iter().filter_map(Line::identity) {
            if let Some((conv, _)) = self.shown_in(ConversationId::Room(message.room))
                && self.room_of(conv, message.into()) != Some(message.room)
            {
                if self.exceptions.len() >= EXCEPTIONS_MAX {
                    self.exceptions.pop_first();
                }
                self.exceptions.insert(message.into(), message.room);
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
