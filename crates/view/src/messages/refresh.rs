//! Reads messages in the background: those that are quoted but not loaded, and those whose updates may have been missed.
//!
//! One request is pending at a time, and the active conversation goes first.

use std::collections::BTreeSet;
use std::time::Duration;

use chatty_protocol::client::Failure;
use chatty_protocol::features::timeline::read_messages::{SELECTED_MAX, Selection};
use chatty_protocol::session::Page;
use chatty_protocol::time::Time;
use chatty_protocol::types::message::MessageRef;

use crate::conversations::Conversations;
use crate::conversations::composer_mode::Mode;
use crate::conversations::staleness::Staleness;
use crate::conversations::state::{Conversation, ConversationStatus};
use crate::conversations::timeline::{RawEntry, Timeline};
use crate::file_tickets::Tickets;
use crate::messages::thread::load_replies;
use crate::messages::{Messages, read_messages};
use crate::model::ConversationId;
use crate::requests::is_temporary;
use crate::requests::messages::MessageRequest;
use crate::session::Session;

/// The delay before a read is repeated, and the time that the echo of an acknowledged message has to arrive.
const LATER: Duration = Duration::from_secs(1);

/// Which conversations may have messages to read.
#[derive(Clone, Debug, Default)]
pub(crate) struct Refresher {
    due: BTreeSet<ConversationId>,
    /// Those that are due at `later_at`.
    later: BTreeSet<ConversationId>,
    later_at: Option<Time>,
    is_reading: bool,
}

impl Refresher {
    /// Notes that a conversation may have messages to read.
    pub(crate) fn check(&mut self, conv: ConversationId) {
        self.due.insert(conv);
    }

    pub(crate) fn check_later(&mut self, now: Time, conv: ConversationId) {
        self.later.insert(conv);
        self.later_at.get_or_insert(now + LATER);
    }

    pub(crate) const fn deadline(&self) -> Option<Time> {
        self.later_at
    }

    pub(crate) fn handle_timeout(&mut self, now: Time) {
        if self.later_at.take_if(|at| *at <= now).is_some() {
            self.due.extend(std::mem::take(&mut self.later));
        }
    }
}

impl Conversation {
    /// The messages that it shows as a quote, a thread's root, a pin or in the panel, and that are in neither timeline.
    fn needed(&self) -> BTreeSet<MessageRef> {
        let parents = self.timelines().flat_map(Timeline::replies).map(|reply| reply.parent);
        let answered = match &self.composer_mode {
            Some(Mode::Reply(reply)) => Some(reply.parent),
            _ => None,
        };
        let root = self.thread.as_ref().map(|thread| thread.root);
        let pins = self.pins_note.iter().filter(|(note, _)| self.timeline.get(*note).is_some());
        let pins = pins.flat_map(|(_, pinned)| pinned).chain(&self.in_panel).copied();
        let in_thread = root.and_then(|root| Some(self.thread_drafts.get(root)?.reply?.parent));
        let hidden = self.timeline.newest_first().filter_map(RawEntry::only_in_thread);
        let all = parents.chain(hidden).chain(answered).chain(in_thread).chain(root).chain(pins);
        all.filter(|message| self.timelines().all(|timeline| timeline.message(*message).is_none()))
            .collect()
    }

    /// Marks the messages that it holds now as outdated.
    fn distrust(&mut self) {
        self.staleness.messages = self.held();
        if let Some(thread) = &mut self.thread {
            thread.is_stale = true;
        }
    }
}

impl Messages {
    pub(crate) fn mark_all_stale(
        &mut self,
        conv: ConversationId,
        conversations: &mut Conversations,
    ) {
        if let Some(conversation) = conversations.get_mut(&conv) {
            conversation.staleness.is_all = true;
            self.refresher.check(conv);
        }
    }

    /// Handles a room that the server has opened. No updates arrived while it was closed.
    pub(crate) fn on_subscribed(
        &mut self,
        conv: ConversationId,
        conversations: &mut Conversations,
    ) {
        if let Some(conversation) = conversations.get_mut(&conv) {
            conversation.distrust();
            self.refresher.check(conv);
        }
    }

    /// Asks a new server for the messages that the previous one lacked.
    pub(crate) fn retry_unanswered(&mut self, conversations: &mut Conversations) {
        for (conv, conversation) in conversations.iter_mut() {
            let Staleness { messages, unanswered, .. } = &mut conversation.staleness;
            if !unanswered.is_empty() {
                messages.extend(std::mem::take(unanswered));
                self.refresher.check(*conv);
            }
        }
    }

    /// Sends the next read, if one is due.
    pub(crate) fn refresh(&mut self, conversations: &mut Conversations, session: &mut Session) {
        if self.refresher.due.is_empty()
            || !session.has_annotations()
            || session.client().is_rereading()
        {
            return;
        }
        while !self.refresher.is_reading {
            let active = conversations.active_id().and_then(|conv| self.refresher.due.take(&conv));
            let Some(conv) = active.or_else(|| self.refresher.due.pop_first()) else { return };
            let messages = self.messages_to_read(conv, conversations, session);
            if !messages.is_empty() {
                self.refresher.is_reading = true;
                let selection = Selection::These(messages.clone());
                read_messages(conv, MessageRequest::Refresh(messages), selection, session);
            }
        }
    }

    /// The next messages to read for a conversation, newest first.
    fn messages_to_read(
        &self,
        conv: ConversationId,
        conversations: &mut Conversations,
        session: &mut Session,
    ) -> Vec<MessageRef> {
        if session.has_activity() {
            conversations.update_placeholders(conv, |root| {
                self.deleted.contains(&session.identity(conv, root))
            });
        }
        let Some(c) = conversations.get_mut(&conv) else { return Vec::new() };

        // A room is checked when it opens. Direct conversations always get updates.
        if matches!(conv, ConversationId::Room(_)) && c.status != ConversationStatus::Open {
            return Vec::new();
        }

        let mut needed = c.needed();
        c.referenced.retain(|message, _| needed.contains(message));
        if std::mem::take(&mut c.staleness.is_all) {
            c.distrust();
        }

        if !(c.staleness.messages.is_empty() && c.staleness.unanswered.is_empty()) {
            let held = c.held();
            c.staleness.messages.retain(|message| held.contains(message));
            c.staleness.unanswered.retain(|message| held.contains(message));
        }

        needed.retain(|message| {
            !c.referenced.contains_key(message)
                && !self.deleted.contains(&session.identity(conv, *message))
        });
        needed.extend(&c.staleness.messages);
        if c.thread.as_ref().is_some_and(|thread| thread.is_stale) {
            load_replies(conv, None, conversations, session);
        }
        needed.into_iter().rev().take(SELECTED_MAX).collect()
    }

    /// Handles the response to a read. The messages in it, and the updates before it, are already applied to the copies.
    pub(crate) fn on_refreshed(
        &mut self,
        conv: ConversationId,
        requested: &[MessageRef],
        page: Result<&Page, Option<&Failure>>,
        tickets: &mut Tickets,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        self.refresher.is_reading = false;
        if page.is_err_and(|failure| failure.is_some_and(is_temporary)) {
            return self.refresher.check_later(session.now(), conv);
        }

        let lines = page.map_or(&[][..], |page| page.lines.as_slice());
        let entries = self.entries_of(conv, lines, tickets, conversations, session);
        let Some(conversation) = conversations.get_mut(&conv) else { return };
        let mut missing: BTreeSet<_> = requested.iter().copied().collect();
        for (_, entry) in entries {
            let Some(message) = entry.message().filter(|message| missing.remove(message)) else {
                continue;
            };
            conversation.staleness.settle(message);
            if conversation.message(message).is_none() {
                conversation.referenced.insert(message, Some(entry));
            }
        }

        // The page was cut by size, so the others are requested again.
        if page.is_ok_and(|page| page.more && !page.lines.is_empty()) {
            return;
        }

        for message in missing {
            conversation.staleness.settle(message);
            if self.deleted.contains(&session.identity(conv, message)) {
                continue;
            }

            conversation.staleness.unanswered.insert(message);
            let copy = conversation.referenced.entry(message).or_default();
            // Only a server that has caught up knows that a message has expired.
            if page.is_ok_and(|page| page.complete) {
                *copy = None;
            }
        }
    }
}
