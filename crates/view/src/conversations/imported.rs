//! Links imported direct conversations to the listed ones whose earlier history they hold.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use chatty_protocol::features::room::imported_direct::{DirectState, ImportedDirect};
use chatty_protocol::id::RoomId;

use crate::conversations::state::ConversationStatus;
use crate::conversations::{CONVERSATIONS_MAX, Conversations};
use crate::imported::{ImportedDirects, RECENT_MAX};
use crate::model::ConversationId;

pub(crate) fn is_member(room: RoomId, conversations: &Conversations) -> bool {
    conversations.get(&ConversationId::Room(room)).is_some_and(|conversation| {
        conversation.listed_at.is_some()
            && !matches!(conversation.status, ConversationStatus::Removed(_))
    })
}

impl ImportedDirects {
    pub(crate) fn on_update(&mut self, update: ImportedDirect, conversations: &Conversations) {
        if self.states.len() >= 2 * CONVERSATIONS_MAX {
            self.states.retain(|room, _| conversations.contains_key(&ConversationId::Room(*room)));
        }
        match update.state {
            DirectState::Room => self.states.remove(&update.room),
            state => self.states.insert(update.room, state),
        };
    }

    /// Links the rooms that the user is in, and returns the direct conversations that have gained or lost one.
    pub(crate) fn relink(&mut self, conversations: &Conversations) -> BTreeSet<ConversationId> {
        let links = self.states.iter().filter_map(|(room, state)| match state {
            DirectState::History { peer, .. } if is_member(*room, conversations) => {
                Some((*peer, *room))
            }
            _ => None,
        });
        let before = std::mem::replace(&mut self.links, links.collect());
        let changed = before.symmetric_difference(&self.links);
        changed.map(|(peer, _)| ConversationId::Person(*peer)).collect()
    }

    /// The conversations that have only imported messages, apart from the most recent and those that the user opened.
    pub(crate) fn dormant(&self, conversations: &Conversations) -> BTreeSet<ConversationId> {
        let idle = self.rooms().filter_map(|room| {
            let conv = self.conversation_of(room);
            let shown = conversations.get(&conv)?;
            let newest = shown.counts.newest;
            let is_idle = [newest, shown.last].iter().flatten().all(|key| key.origin.is_import());
            is_idle.then_some((Reverse(newest), conv, shown.visited))
        });
        let older = idle.collect::<BTreeSet<_>>().into_iter().skip(RECENT_MAX);
        older.filter(|(.., visited)| *visited == 0).map(|(_, conv, _)| conv).collect()
    }
}
