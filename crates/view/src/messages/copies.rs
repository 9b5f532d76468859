//! Keeps all copies of a message the same: in the timeline, the thread, quotes, the list of pins and search hits.
//!
//! Whatever a server sends about a message is its whole state, and the last one received counts. The exceptions guard
//! against a lagging server: a deletion is final, and an edit never replaces one with a greater ID.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use chatty_protocol::event::Identity;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::Line;
use chatty_protocol::time::Key;
use chatty_protocol::types::message::{Annotations, MessageRef, MessageUpdate};

use crate::composer::modes::Mode;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::{NewerEntries, RawEntry, Timeline};
use crate::conversations::{Conversations, entry_text};
use crate::files::Files;
use crate::messages::Messages;
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::navigation::Navigation;
use crate::search::Searcher;
use crate::session::Session;
use crate::tr;

/// How many deleted messages are remembered, and how many erased accounts.
const DELETED_MAX: usize = 16_384;

/// The messages that are known to be deleted.
#[derive(Clone, Debug, Default)]
pub(crate) struct Deleted {
    messages: BTreeSet<Identity>,
    order: VecDeque<Identity>,
    /// Accounts whose messages were all deleted.
    accounts: BTreeSet<AccountId>,
}

impl Deleted {
    pub(crate) fn contains(&self, message: &Identity) -> bool {
        self.messages.contains(message) || self.accounts.contains(&message.account)
    }

    fn insert(&mut self, message: Identity) {
        if self.messages.insert(message) {
            self.order.push_back(message);
        }
        if self.order.len() > DELETED_MAX
            && let Some(oldest) = self.order.pop_front()
        {
            self.messages.remove(&oldest);
        }
    }

    fn insert_account(&mut self, account: AccountId) {
        if self.accounts.len() >= DELETED_MAX {
            self.accounts.pop_first();
        }
        self.accounts.insert(account);
    }
}

/// The messages that a conversation refers to but has in neither its timeline nor its thread. `None` means that the
/// server did not have it. Messages that nothing refers to any longer are dropped.
pub(crate) type Referenced = BTreeMap<MessageRef, Option<RawEntry>>;

impl Conversation {
    /// Its timeline, and that of its open thread.
    pub(crate) fn timelines(&self) -> impl Iterator<Item = &Timeline> {
        [&self.timeline].into_iter().chain(self.thread.as_ref().map(|thread| &thread.replies))
    }

    pub(crate) fn timelines_mut(&mut self) -> impl Iterator<Item = &mut Timeline> {
        [&mut self.timeline]
            .into_iter()
            .chain(self.thread.as_mut().map(|thread| &mut thread.replies))
    }

    /// Any copy of a message.
    pub(crate) fn message(&self, message: MessageRef) -> Option<&RawEntry> {
        let loaded = self.timelines().find_map(|timeline| timeline.message(message));
        loaded.or_else(|| self.referenced.get(&message)?.as_ref())
    }

    /// The entry that a front end refers to.
    pub(crate) fn entry(&self, id: EntryId) -> Option<&RawEntry> {
        let loaded = self.timelines().find_map(|timeline| timeline.get(id));
        loaded.or_else(|| self.referenced.values().flatten().find(|entry| entry.id == id))
    }

    /// All stored messages of which it has a copy.
    pub(crate) fn held(&self) -> BTreeSet<MessageRef> {
        let loaded = self.timelines().flat_map(Timeline::newest_first);
        loaded.filter_map(RawEntry::message).chain(self.referenced.keys().copied()).collect()
    }
}

impl Messages {
    /// The entry for an event, unless users do not see it or it is known to be deleted.
    pub(crate) fn entry_of(
        &self,
        conv: ConversationId,
        line: &Line,
        files: &mut Files,
        conversations: &mut Conversations,
        session: &Session,
    ) -> Option<RawEntry> {
        if line.identity().is_some_and(|message| self.deleted.contains(&message)) {
            return None;
        }
        let mut entry = entry_text::entry(conversations.next_entry_id(), line, session.account())?;
        if entry.file.is_some() {
            files.tickets.check();
        }
        let conversation = conversations.get(&conv);
        if let Some(held) = entry.message().and_then(|message| conversation?.message(message)) {
            entry.keep_later_edit(held);
        }
        Some(entry)
    }

    /// The entries of a page, whose quotes are then looked up.
    pub(crate) fn entries_of(
        &mut self,
        conv: ConversationId,
        lines: &[Line],
        files: &mut Files,
        conversations: &mut Conversations,
        session: &Session,
    ) -> Vec<(Key, RawEntry)> {
        self.refresher.check(conv);
        lines
            .iter()
            .filter_map(|line| {
                Some((line.key(), self.entry_of(conv, line, files, conversations, session)?))
            })
            .collect()
    }

    /// Updates the copies of a message that the server has sent, for whatever reason.
    pub(crate) fn absorb(
        &self,
        line: &Line,
        files: &mut Files,
        search: &mut Searcher,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let Some(message) = line.identity() else { return };
        let details = line.event.details();
        let annotations = details.annotations.unwrap_or_default();
        conversations.mark_changed(search.update_hit(message, &annotations));
        let Some(conv) = session.conversation_of(line) else { return };
        let conversation = conversations.get(&conv);
        if conversation.is_some_and(|c| c.referenced.get(&message.into()) == Some(&None)) {
            let entry = self.entry_of(conv, line, files, conversations, session);
            if let Some(conversation) = conversations.get_mut(&conv) {
                conversation.referenced.insert(message.into(), entry);
            }
            conversations.mark_changed(true);
        }
        // The user's own copy does not know whom the server found in it.
        if details.attention != Default::default() {
            for timeline in conversations.get_mut(&conv).into_iter().flat_map(|c| c.timelines_mut())
            {
                if let Some(entry) = timeline.message_mut(message.account, message.mid) {
                    entry.attention.clone_from(&details.attention);
                }
            }
        }
        annotate(conv, message.into(), &annotations, conversations);
    }

    pub(crate) fn on_update(
        &mut self,
        update: &MessageUpdate,
        navigation: &mut Navigation,
        search: &mut Searcher,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let MessageUpdate { message, annotations, .. } = update;
        if annotations.is_deleted {
            return self.on_deleted(*message, navigation, search, conversations, session);
        }
        search.update_hit(*message, annotations);
        let Some(conv) = conversations.showing(*message, session) else { return };
        annotate(conv, (*message).into(), annotations, conversations);
        // After a gap, the client holds back the pages that it has read, and this message may be on one.
        if session.client().is_rereading() {
            self.mark_all_stale(conv, conversations);
        }
    }

    pub(crate) fn on_deleted(
        &mut self,
        message: Identity,
        navigation: &mut Navigation,
        search: &mut Searcher,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        self.deleted.insert(message);
        search.drop_deleted_hits(&self.deleted);
        if let Some(conv) = conversations.showing(message, session) {
            remove_copies(conv, message.into(), navigation, conversations, session);
            if session.has_activity() {
                self.refresher.check(conv);
            }
        }
    }

    /// Removes all messages of an account that was deleted with them.
    pub(super) fn on_erased(
        &mut self,
        account: AccountId,
        navigation: &mut Navigation,
        search: &mut Searcher,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        self.deleted.insert_account(account);
        search.drop_deleted_hits(&self.deleted);
        let held = conversations.iter().flat_map(|(conv, conversation)| {
            let theirs = conversation.held().into_iter().filter(|held| held.author == account);
            theirs.map(|message| (*conv, message))
        });
        for (conv, message) in held.collect::<Vec<_>>() {
            remove_copies(conv, message, navigation, conversations, session);
        }
    }

    /// Shows the pinned messages in a note that follows their edits and deletions. It replaces the previous one.
    pub(crate) fn show_pins(
        &mut self,
        conv: ConversationId,
        lines: &[Line],
        files: &mut Files,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let entries = self.entries_of(conv, lines, files, conversations, session);
        let note = entry_text::note(
            conversations.next_entry_id(),
            EntryKind::Info,
            String::new(),
            session.clock_ms(),
        );
        let Some(conversation) = conversations.get_mut(&conv) else { return };
        let mut pinned = Vec::new();
        for (_, entry) in entries {
            if let Some(message) = entry.message() {
                pinned.push(message);
                conversation.referenced.insert(message, Some(entry));
            }
        }
        if let Some((previous, _)) = conversation.pins_note.replace((note.id, pinned)) {
            conversation.timeline.remove(previous);
        }
        conversation.timeline.note(note);
    }
}

fn annotate(
    conv: ConversationId,
    message: MessageRef,
    annotations: &Annotations,
    conversations: &mut Conversations,
) {
    let Some(conversation) = conversations.get_mut(&conv) else { return };
    conversation.staleness.settle(message);
    let mut has_changed = false;
    for timeline in conversation.timelines_mut() {
        if let Some(entry) = timeline.message_mut(message.author, message.mid) {
            has_changed |= entry.annotate(annotations);
        }
    }
    if let Some(Some(entry)) = conversation.referenced.get_mut(&message) {
        has_changed |= entry.annotate(annotations);
    }
    conversations.mark_changed(has_changed);
}

fn remove_copies(
    conv: ConversationId,
    message: MessageRef,
    navigation: &mut Navigation,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    if session.has_activity() {
        conversations.keep_thread_of(conv, message);
    }
    let unsent = session.client().ticket_of(message.mid).filter(|_| message.author == session.me());
    let Some(conversation) = conversations.get_mut(&conv) else { return };
    conversation.timelines_mut().for_each(|timeline| timeline.delete(message));
    conversation.referenced.remove(&message);
    conversation.staleness.settle(message);
    if let Some(ticket) = unsent {
        conversation.timeline.take_outgoing(ticket);
    }
    let timeline = &conversation.timeline;
    let has_lost_position =
        timeline.below() == NewerEntries::Evicted && timeline.newest().is_none();
    if matches!(&conversation.composer_mode, Some(Mode::Edit(edit)) if edit.message == Some(message))
    {
        conversation.end_composer_mode();
        let text =
            tr!("view-edited-message-deleted", "The message that you were editing was deleted.");
        conversations.show_note(conv, EntryKind::Info, text, session);
    }
    if has_lost_position {
        navigation.jump_to_latest(conv, conversations, session);
    }
}
