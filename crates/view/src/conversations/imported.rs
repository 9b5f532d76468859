//! Keeps the imported direct messages in step with the conversation list.
//!
//! An import from another chat stores each direct conversation as a room. Once the other person,
//! the *peer*, has taken over their imported identity, a server reports that room as
//! [`DirectState::History`]. The view then shows its messages as the earlier history of the
//! ordinary direct conversation with the peer. A *link* is such a pair of peer and room.
//!
//! [`ImportedDirects`] holds the reported state of each imported room, and the links. The methods
//! here are those that also need the conversation list.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use chatty_protocol::features::room::imported_direct::{DirectState, ImportedDirect};
use chatty_protocol::id::RoomId;

use crate::conversations::state::ConversationStatus;
use crate::conversations::{CONVERSATIONS_MAX, Conversations};
use crate::imported::{ImportedDirects, RECENT_MAX};
use crate::model::ConversationId;

/// The number of stored states at which those of unlisted rooms are dropped. They can't be dropped
/// at once, because a server sends a room's state before it lists the room.
const STATES_PRUNED_AT: usize = 2 * CONVERSATIONS_MAX;

/// Whether the user is in a room: a server has listed it, and they have not been removed since.
pub(crate) fn is_member(room: RoomId, conversations: &Conversations) -> bool {
    conversations.get(&ConversationId::Room(room)).is_some_and(|conversation| {
        conversation.listed_at.is_some()
            && !matches!(conversation.status, ConversationStatus::Removed(_))
    })
}

impl ImportedDirects {
    /// Records a server's report of an imported room's state.
    pub(crate) fn on_update(&mut self, update: ImportedDirect, conversations: &Conversations) {
        if self.states.len() >= STATES_PRUNED_AT {
            self.states.retain(|room, _| conversations.contains_key(&ConversationId::Room(*room)));
        }

        match update.state {
            // It has become an ordinary room, by being renamed or made public.
            DirectState::Room => self.states.remove(&update.room),
            state => self.states.insert(update.room, state),
        };
    }

    /// Rebuilds the links from the imported rooms that the user is in. Returns the direct
    /// conversations that have gained or lost a link.
    pub(crate) fn relink(&mut self, conversations: &Conversations) -> BTreeSet<ConversationId> {
        let links = self.states.iter().filter_map(|(room, state)| match state {
            DirectState::History { peer, .. } if is_member(*room, conversations) => {
                Some((*peer, *room))
            }
            _ => None,
        });
        let old_links = std::mem::replace(&mut self.links, links.collect());
        let changed = old_links.symmetric_difference(&self.links);
        changed.map(|(peer, _)| ConversationId::Person(*peer)).collect()
    }

    /// The conversations that the sidebar may leave out, so that a large import doesn't flood it.
    /// They are those with only imported messages, except for the [`RECENT_MAX`] with the newest
    /// messages and those that the user has visited.
    pub(crate) fn dormant(&self, conversations: &Conversations) -> BTreeSet<ConversationId> {
        let only_imported = self.rooms().filter_map(|room| {
            let conv = self.conversation_of(room);
            let conversation = conversations.get(&conv)?;

            // If the newest known entry and the last listed message are both imported, nothing
            // has been sent since the import.
            let newest = conversation.counts.newest;
            let latest_keys = [newest, conversation.last];
            let is_only_imported = latest_keys.iter().flatten().all(|key| key.origin.is_import());
            let was_visited = conversation.visited > 0;
            is_only_imported.then_some((Reverse(newest), conv, was_visited))
        });

        // The set also removes duplicates, because several rooms can belong to one conversation.
        let newest_first: BTreeSet<_> = only_imported.collect();
        newest_first
            .into_iter()
            .skip(RECENT_MAX)
            .filter_map(|(_, conv, was_visited)| (!was_visited).then_some(conv))
            .collect()
    }
}
