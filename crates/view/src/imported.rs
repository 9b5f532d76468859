//! Imported direct conversations, and the room in which each message of a direct conversation is stored.
//!
//! An imported room that is the earlier history of a direct conversation stays among the conversations, where it holds
//! its subscription and its unread count. Front ends never see it: its messages belong to the direct conversation.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::features::room::imported_direct::DirectState;
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::Line;
use chatty_protocol::types::message::MessageRef;

use crate::model::ConversationId;

/// How many conversations with only imported messages the sidebar shows.
pub(crate) const RECENT_MAX: usize = 10;
/// The maximum number of messages whose room is remembered.
const EXCEPTIONS_MAX: usize = 50_000;

#[derive(Clone, Debug, Default)]
pub(crate) struct ImportedDirects {
    /// Servers send these before the room itself.
    pub(crate) states: BTreeMap<RoomId, DirectState>,
    /// The rooms that are shown as the history with each user.
    pub(crate) links: BTreeSet<(AccountId, RoomId)>,
    /// The messages for which the rule in [`Self::room_of`] fails: those of a second import, and those that older
    /// clients sent to an imported room.
    exceptions: BTreeMap<MessageRef, RoomId>,
}

impl ImportedDirects {
    pub(crate) fn rooms(&self) -> impl Iterator<Item = RoomId> {
        self.states.keys().copied()
    }

    pub(crate) fn state(&self, conv: ConversationId) -> Option<&DirectState> {
        let ConversationId::Room(room) = conv else { return None };
        self.states.get(&room)
    }

    /// The direct conversation that shows this one's messages instead, and its name.
    pub(crate) fn shown_in(&self, conv: ConversationId) -> Option<(ConversationId, &str)> {
        let DirectState::History { peer, nick, .. } = self.state(conv)? else { return None };
        Some((ConversationId::Person(*peer), nick))
    }

    /// The conversation that shows a room's messages.
    pub(crate) fn conversation_of(&self, room: RoomId) -> ConversationId {
        let conv = ConversationId::Room(room);
        self.shown_in(conv).map_or(conv, |(direct, _)| direct)
    }

    /// The rooms with a conversation's earlier history.
    pub(crate) fn earlier(&self, conv: ConversationId) -> impl Iterator<Item = RoomId> {
        let peer = if let ConversationId::Person(peer) = conv { Some(peer) } else { None };
        let all = peer.map(|peer| (peer, RoomId::new(0))..=(peer, RoomId::new(u128::MAX)));
        all.into_iter().flat_map(|all| self.links.range(all)).map(|(_, room)| *room)
    }

    pub(crate) fn has_history(&self, conv: ConversationId) -> bool {
        self.earlier(conv).next().is_some()
    }

    /// Whether a room is known to have messages that were sent after the import.
    pub(crate) fn has_new_messages(&self, room: RoomId) -> bool {
        self.exceptions.iter().any(|(message, of)| *of == room && !message.author.is_imported())
    }

    /// The imported room of a direct conversation's message. As a rule that is the first, if its author is imported.
    pub(crate) fn room_of(&self, conv: ConversationId, message: MessageRef) -> Option<RoomId> {
        let known = self.exceptions.get(&message);
        self.earlier(conv)
            .find(|room| known.map_or(message.author.is_imported(), |known| known == room))
    }

    /// Remembers the rooms of these messages, where necessary.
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

    /// Who holds each identity in the histories.
    pub(crate) fn holders(&self) -> BTreeMap<AccountId, AccountId> {
        let mut holders = BTreeMap::new();
        for state in self.links.iter().filter_map(|(_, room)| self.states.get(room)) {
            if let DirectState::History { peer, identities, .. } = state {
                holders.extend(identities.iter().map(|identity| (*identity, *peer)));
            }
        }
        holders
    }
}
