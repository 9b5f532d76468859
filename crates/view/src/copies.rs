//! Applies edits, reactions and deletions to every copy of a message that the view has.
//!
//! A message can be in its conversation's timeline, in the open thread, among the search hits, and
//! in the conversation's `referenced` map. That map has the messages that are shown outside a
//! timeline, such as quoted and pinned ones.
//!
//! A server always sends a message's whole current state, as [`Annotations`], and the state that
//! arrives last counts. Two exceptions guard against a lagging server: a deletion is final, and an
//! edit never replaces an edit with a greater ID, unless a restore may have lost that one.
//!
//! A copy is *stale* if updates to it may have been missed. [`crate::messages::refresh`] reads
//! stale messages again.

use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::annotations::{MessagesExpired, MessagesStale};
use chatty_protocol::id::AccountId;
use chatty_protocol::session::Line;
use chatty_protocol::types::message::{Annotations, MessageRef, MessageUpdate};

use crate::conversations::composer_mode::Mode;
use crate::conversations::state::join_drafts;
use crate::conversations::timeline::NewerEntries;
use crate::conversations::{Conversations, entry_text};
use crate::file_tickets::Tickets;
use crate::messages::Messages;
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::navigation::Navigation;
use crate::search::Searcher;
use crate::session::Session;
use crate::tr;

/// Applies a message's current state to its copies in a conversation. They are then no longer
/// stale.
fn annotate_copies(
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

    // A value of `None` in `referenced` stands for a message that the server didn't have.
    if let Some(Some(entry)) = conversation.referenced.get_mut(&message) {
        has_changed |= entry.annotate(annotations);
    }
    conversations.mark_changed(has_changed);
}

/// Gives a message's copies the text of a server's copy, if a restore has lost their edit.
fn undo_lost_edit(
    conv: ConversationId,
    message: MessageRef,
    line: &Line,
    conversations: &mut Conversations,
    session: &Session,
) {
    let Some(conversation) = conversations.get_mut(&conv) else { return };
    if !conversation.staleness.from_before_restore.remove(&message) {
        return;
    }

    // The entry only supplies the text, so it needs no ID of its own.
    let Some(restored) = entry_text::entry(EntryId::default(), line, session.account()) else {
        return;
    };
    for timeline in conversation.timelines_mut() {
        if let Some(entry) = timeline.message_mut(message.author, message.mid) {
            entry.undo_later_edit(&restored);
        }
    }
    if let Some(Some(entry)) = conversation.referenced.get_mut(&message) {
        entry.undo_later_edit(&restored);
    }
    conversations.mark_changed(true);
}

/// Removes a deleted message from a conversation, and ends the user's edit of it.
fn remove_copies(
    conv: ConversationId,
    message: MessageRef,
    navigation: &mut Navigation,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    // If Activity is on, a placeholder keeps the replies to the message reachable.
    if session.has_activity() {
        conversations.keep_thread_of(conv, message);
    }

    // The user's own message may also still be shown as outgoing, under the ticket of its request.
    let is_own = message.author == session.me();
    let outgoing_ticket = if is_own { session.client().ticket_of(message.mid) } else { None };

    let Some(conversation) = conversations.get_mut(&conv) else { return };
    let deleted_text = conversation.message(message).map(|entry| entry.text.clone());
    conversation.timelines_mut().for_each(|timeline| timeline.delete(message));
    conversation.referenced.remove(&message);
    conversation.staleness.settle(message);
    if let Some(ticket) = outgoing_ticket {
        conversation.timeline.take_outgoing(ticket);
    }

    // If the user is reading far back and no loaded message is left, there is nothing to page from.
    let timeline = &conversation.timeline;
    let has_lost_position =
        timeline.below() == NewerEntries::Evicted && timeline.newest().is_none();

    let is_being_edited = match &conversation.composer_mode {
        Some(Mode::Edit(edit)) => edit.message == Some(message),
        _ => false,
    };
    if is_being_edited {
        // What the user has written is kept, but not the deleted text by itself.
        let written = std::mem::take(&mut conversation.draft);
        conversation.end_composer_mode();
        if deleted_text.is_none_or(|text| !text.ends_with(written.trim())) {
            conversation.draft = join_drafts(std::mem::take(&mut conversation.draft), written);
        }

        let text =
            tr!("view-edited-message-deleted", "The message that you were editing was deleted.");
        conversations.show_note(conv, EntryKind::Info, text, session);
    }

    if has_lost_position {
        navigation.jump_to_latest(conv, conversations, session);
    }
}

impl Messages {
    /// Updates the existing copies of a message from a new copy that the server has sent, whether
    /// as a live event or in any page.
    pub(crate) fn absorb(
        &self,
        line: &Line,
        tickets: &mut Tickets,
        search: &mut Searcher,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let Some(message) = line.identity() else { return };
        let details = line.event.details();
        let annotations = details.annotations.unwrap_or_default();
        let has_hit_changed = search.update_hit(message, &annotations);
        conversations.mark_changed(has_hit_changed);

        let Some(conv) = session.conversation_of(line) else { return };
        undo_lost_edit(conv, message.into(), line, conversations, session);

        // The conversation may refer to this message, which a server didn't have earlier.
        let was_unavailable = conversations.get(&conv).is_some_and(|conversation| {
            conversation.referenced.get(&message.into()) == Some(&None)
        });
        if was_unavailable {
            let entry = self.entry_of(conv, line, tickets, conversations, session);
            if let Some(conversation) = conversations.get_mut(&conv) {
                conversation.referenced.insert(message.into(), entry);
            }
            conversations.mark_changed(true);
        }

        // `attention` is what the accepting server recorded, such as who must acknowledge an urgent
        // message. A copy that this client made when sending the message lacks that.
        if details.attention != Default::default()
            && let Some(conversation) = conversations.get_mut(&conv)
        {
            for timeline in conversation.timelines_mut() {
                if let Some(entry) = timeline.message_mut(message.account, message.mid) {
                    entry.attention.clone_from(&details.attention);
                }
            }
        }
        annotate_copies(conv, message.into(), &annotations, conversations);
    }

    /// Applies a server's update about one message, such as an edit, a reaction or its deletion.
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
        annotate_copies(conv, (*message).into(), annotations, conversations);

        // While the client refetches entries that it has missed, it holds back the pages that have
        // arrived. One of them may have this message as it was before this update.
        if session.client().is_rereading() {
            self.mark_all_stale(conv, conversations);
        }
    }

    /// Remembers that a message is deleted, and removes its copies.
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

            // The refresher also updates the placeholders of threads whose first message is gone.
            if session.has_activity() {
                self.refresher.check(conv);
            }
        }
    }

    /// Removes all messages of an account that was deleted together with its messages.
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

        let mut erased = Vec::new();
        for (conv, conversation) in conversations.iter() {
            for message in conversation.held() {
                if message.author == account {
                    erased.push((*conv, message));
                }
            }
        }
        for (conv, message) in erased {
            remove_copies(conv, message, navigation, conversations, session);
        }
    }

    /// Removes the messages that a conversation's retention limit has erased.
    pub(crate) fn on_expired(
        &mut self,
        expired: MessagesExpired,
        navigation: &mut Navigation,
        search: &mut Searcher,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        search.drop_expired_hits(expired);

        let Some(conv) = conversations.in_room(expired.room, session) else { return };
        let Some(conversation) = conversations.get(&conv) else { return };
        let mut gone = conversation.held();
        gone.retain(|message| expired.includes(session.identity(conv, *message)));
        for message in gone {
            remove_copies(conv, message, navigation, conversations, session);
        }

        // The replies to an expired message have usually expired too. The refresher restores the
        // placeholders that are still needed, and looks up what the remaining replies quote.
        if let Some(conversation) = conversations.get_mut(&conv) {
            conversation
                .remove_placeholders(|_, root| expired.includes(session.identity(conv, root)));
        }
        self.refresher.check(conv);
    }

    /// Handles a server's notice that updates were missed, in one conversation or in all. Their
    /// messages are read again, and a search with hits in them is repeated.
    pub(crate) fn on_stale(
        &mut self,
        stale: MessagesStale,
        navigation: &mut Navigation,
        search: &mut Searcher,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        if let Some(account) = stale.erased {
            self.on_erased(account, navigation, search, conversations, session);
        }

        let affected = match stale.room {
            Some(room) => conversations.in_room(room, session).into_iter().collect::<Vec<_>>(),
            None => conversations.iter().map(|(conv, _)| *conv).collect(),
        };
        for conv in affected {
            self.mark_all_stale(conv, conversations);
        }
        search.repeat(stale.room, session);
    }
}
