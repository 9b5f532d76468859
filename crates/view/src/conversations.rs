//! The listed conversations: their timelines, history paging, topics and outgoing messages.

pub(crate) mod entry_text;
pub(crate) mod divider;
mod lookup;
mod notes;
pub(crate) mod opening;
mod outbox;
pub(crate) mod paging;
mod placeholders;
pub(crate) mod removal;
pub(crate) mod sending;
pub(crate) mod state;
pub(crate) mod timeline;
pub(crate) mod topic;
pub(crate) mod composer_mode;
pub(crate) mod send_options;
pub(crate) mod staleness;
pub(crate) mod thread;
mod highlights;
pub(crate) mod imported;

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::id::RoomId;

use crate::conversations::composer_mode::Mode;
use crate::conversations::outbox::Outbox;
use crate::conversations::state::{Conversation, join_drafts};
use crate::conversations::timeline::ACTIVE_ENTRIES_MAX;
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::saved_state::SavedState;

/// The maximum number of listed conversations, far more than any user has.
pub(crate) const CONVERSATIONS_MAX: usize = 20_000;

/// The listed conversations, and which of them is active.
#[derive(Clone, Debug, Default)]
pub(crate) struct Conversations {
    listed: BTreeMap<ConversationId, Conversation>,
    active: Option<ConversationId>,
    /// Direct and group conversations that the user closed, up to [`CONVERSATIONS_MAX`]. A new message reopens one.
    closed: BTreeSet<ConversationId>,
    /// Groups without messages that the user has opened, up to [`CONVERSATIONS_MAX`]. They are no longer new.
    opened_groups: BTreeSet<RoomId>,
    pub(crate) outbox: Outbox,
    /// Notes held until the first conversation opens.
    early_notes: Vec<(EntryKind, String)>,
    /// While this is set, it receives the errors that would become notes.
    pub(crate) diverted_errors: Option<Vec<String>>,
    last_entry: u64,
    changed: bool,
}

impl Conversations {
    pub(crate) fn get(&self, conv: &ConversationId) -> Option<&Conversation> {
        self.listed.get(conv)
    }

    pub(crate) fn get_mut(&mut self, conv: &ConversationId) -> Option<&mut Conversation> {
        self.listed.get_mut(conv)
    }

    pub(crate) fn contains_key(&self, conv: &ConversationId) -> bool {
        self.listed.contains_key(conv)
    }

    pub(crate) fn iter(&self) -> impl ExactSizeIterator<Item = (&ConversationId, &Conversation)> {
        self.listed.iter()
    }

    pub(crate) fn iter_mut(
        &mut self,
    ) -> impl Iterator<Item = (&ConversationId, &mut Conversation)> {
        self.listed.iter_mut()
    }

    pub(crate) const fn active_id(&self) -> Option<ConversationId> {
        self.active
    }

    pub(crate) fn active(&self) -> Option<&Conversation> {
        self.listed.get(&self.active?)
    }

    pub(crate) fn active_mut(&mut self) -> Option<&mut Conversation> {
        self.listed.get_mut(&self.active?)
    }

    /// Sets the active conversation, and returns the previous one.
    pub(crate) const fn set_active(
        &mut self,
        conv: Option<ConversationId>,
    ) -> Option<ConversationId> {
        std::mem::replace(&mut self.active, conv)
    }

    /// Records whether something that is shown has changed.
    pub(crate) const fn mark_changed(&mut self, has_changed: bool) {
        self.changed |= has_changed;
    }

    pub(crate) fn take_changed(&mut self) -> bool {
        std::mem::take(&mut self.changed)
    }

    pub(crate) const fn closed(&self) -> &BTreeSet<ConversationId> {
        &self.closed
    }

    /// Keeps a conversation off the list until its next message.
    pub(crate) fn close(&mut self, conv: ConversationId) {
        if self.closed.len() < CONVERSATIONS_MAX {
            self.closed.insert(conv);
        }
    }

    /// Lets a server list these closed conversations again. Returns whether there were any.
    pub(crate) fn reopen(&mut self, is_wanted: impl Fn(ConversationId) -> bool) -> bool {
        let before = self.closed.len();
        self.closed.retain(|conv| !is_wanted(*conv));
        self.closed.len() < before
    }

    pub(crate) const fn opened_groups(&self) -> &BTreeSet<RoomId> {
        &self.opened_groups
    }

    /// Forgets that a group was opened, once it has a message or is gone.
    pub(crate) fn forget_opened(&mut self, room: RoomId) {
        self.opened_groups.remove(&room);
    }

    pub(crate) fn reset(&mut self) {
        self.listed.clear();
        self.closed.clear();
        self.opened_groups.clear();
        self.outbox.clear();
        self.active = None;
    }

    /// Lists the conversations of the previous run.
    pub(crate) fn restore(&mut self, saved: SavedState) {
        self.closed.extend(saved.closed_directs.into_iter().map(ConversationId::Person));
        self.closed.extend(saved.closed_groups.into_iter().map(ConversationId::Room));
        self.opened_groups.extend(saved.opened_groups);
        for (conv, name, draft) in saved.drafts {
            self.get_or_insert(conv, &name).draft = draft;
        }

        for replies in saved.replies {
            let conversation = self.get_or_insert(replies.conversation.into(), &replies.name);
            conversation.composer_mode = replies.reply.map(Mode::Reply);
            conversation.thread_drafts = replies.threads;
        }

        if let Some((conv, name)) = saved.active {
            self.get_or_insert(conv, &name);
            self.active = Some(conv);
        }

        for conv in saved.urgent {
            if let Some(conversation) = self.listed.get_mut(&conv.into()) {
                conversation.is_draft_urgent = true;
            }
        }

        for room in saved.names.rooms {
            if let Some(conversation) = self.listed.get_mut(&ConversationId::Room(room)) {
                conversation.has_its_id = true;
            }
        }
    }

    /// Moves a conversation to another ID, and merges it with the one that may be there.
    pub(crate) fn change_id(&mut self, guessed: ConversationId, room: ConversationId) {
        let Some(mut conversation) = self.listed.remove(&guessed) else { return };
        let own = self.outbox.redirect(guessed, room);
        match self.listed.get_mut(&room) {
            Some(known) => {
                known.draft = join_drafts(std::mem::take(&mut known.draft), conversation.draft);
                for ticket in &own {
                    if let Some(entry) = conversation.timeline.take_outgoing(*ticket) {
                        known.timeline.push_outgoing(*ticket, entry);
                    }
                }
            }
            None => {
                // Anything loaded under the guessed ID belongs to another room.
                conversation.timeline.clear();
                let Conversation {
                    name, timeline, draft, status, is_newly_created, visited, ..
                } = conversation;
                let fresh = Conversation {
                    timeline,
                    draft,
                    status,
                    is_newly_created,
                    visited,
                    ..Conversation::new(name)
                };
                self.listed.insert(room, fresh);
            }
        }

        if self.active == Some(guessed) {
            self.active = Some(room);
        }
    }

    /// Removes a conversation. Its pending messages are remembered until answered, because a
    /// refusal would otherwise be invisible.
    pub(crate) fn forget(&mut self, conv: ConversationId) {
        if let Some(conversation) = self.listed.remove(&conv) {
            self.outbox.orphan(conv, conversation);
        }
    }

    pub(crate) const fn next_entry_id(&mut self) -> EntryId {
        self.last_entry += 1;
        EntryId(self.last_entry)
    }

    /// How many entries a conversation retains.
    pub(crate) fn entries_max(&self, conv: ConversationId) -> usize {
        let inactive = self.listed.get(&conv).filter(|_| self.active != Some(conv));
        inactive.map_or(ACTIVE_ENTRIES_MAX, |conversation| conversation.entries_max)
    }

    /// Returns a conversation, adding it to the list if necessary.
    pub(crate) fn get_or_insert(&mut self, conv: ConversationId, name: &str) -> &mut Conversation {
        self.closed.remove(&conv);
        if self.listed.len() >= CONVERSATIONS_MAX && !self.listed.contains_key(&conv) {
            let idle = self.listed.iter().filter(|(conv, _)| Some(**conv) != self.active);
            let idle = idle.min_by_key(|(_, c)| (!c.draft.is_empty(), c.visited));
            if let Some(idle) = idle.map(|(conv, _)| *conv) {
                self.forget(idle);
            }
        }
        self.listed.entry(conv).or_insert_with(|| Conversation::new(name.to_owned()))
    }

    /// Removes conversations that the account no longer has. One that is active or has a draft or
    /// an outgoing message stays, with no unread messages.
    pub(crate) fn unlist(&mut self, is_gone: impl Fn(&ConversationId, &Conversation) -> bool) {
        let all = self.listed.iter().filter(|(conv, c)| is_gone(conv, c));
        let gone: Vec<ConversationId> = all.map(|(conv, _)| *conv).collect();
        for conv in gone {
            let is_used = self.is_used(conv);
            let Some(conversation) = self.listed.get_mut(&conv) else { continue };
            if is_used {
                conversation.counts.clear();
                conversation.listed_at = None;
            } else {
                self.listed.remove(&conv);
            }
        }
    }
}

/// The number of entries per history page.
pub(crate) const PAGE: u32 = 50;
