//! Keeps all copies of a message the same: in the timeline, the thread, quotes, the list of pins and search hits.
//!
//! Whatever a server sends about a message is its whole state, and the last one received counts. The exceptions guard
//! against a lagging server: a deletion is final, and an edit never replaces one with a greater ID.

use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::annotations::MessagesStale;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::Line;
use chatty_protocol::types::message::{Annotations, MessageRef, MessageUpdate};

use crate::conversations::Conversations;
use crate::conversations::composer_mode::Mode;
use crate::conversations::timeline::NewerEntries;
use crate::file_tickets::Tickets;
use crate::messages::Messages;
use crate::model::{ConversationId, EntryKind};
use crate::navigation::Navigation;
use crate::search::Searcher;
use crate::session::Session;
use crate::tr;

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

impl Messages {
    /// Updates the copies of a message that the server has sent, for whatever reason.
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
        conversations.mark_changed(search.update_hit(message, &annotations));

        let Some(conv) = session.conversation_of(line) else { return };
        let conversation = conversations.get(&conv);
        if conversation.is_some_and(|c| c.referenced.get(&message.into()) == Some(&None)) {
            let entry = self.entry_of(conv, line, tickets, conversations, session);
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
        affected.into_iter().for_each(|conv| self.mark_all_stale(conv, conversations));
        search.repeat(stale.room, session);
    }
}
