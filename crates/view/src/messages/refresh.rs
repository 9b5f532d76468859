//! Reads messages from the server in the background, to complete a conversation and keep it
//! current.
//!
//! Two kinds of message are read:
//!
//! - *Referenced* messages are shown or needed, but are in neither the conversation's timeline nor
//!   its open thread. An example is the old message that a reply quotes. Their copies go into the
//!   conversation's `referenced` map, where `None` means that the server didn't have the message.
//! - *Stale* messages are loaded, but updates to them may have been missed. The conversation's
//!   [`Staleness`] lists them.
//!
//! Other parts of the view only tell the [`Refresher`] which conversations may have such messages.
//! [`Messages::refresh`] then works out which messages those are. One request is pending at a time,
//! and the active conversation goes first.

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

/// The delay of [`Refresher::check_later`].
const CHECK_DELAY: Duration = Duration::from_secs(1);

/// The conversations that may have messages to read, and whether a read is pending.
#[derive(Clone, Debug, Default)]
pub(crate) struct Refresher {
    /// The conversations to check as soon as no read is pending.
    due: BTreeSet<ConversationId>,
    /// The conversations that become due at `later_at`.
    later: BTreeSet<ConversationId>,
    later_at: Option<Time>,
    is_reading: bool,
}

impl Refresher {
    /// Notes that a conversation may have messages to read. The next [`Messages::refresh`] checks
    /// it.
    pub(crate) fn check(&mut self, conv: ConversationId) {
        self.due.insert(conv);
    }

    /// Like [`Self::check`], but after a delay of up to [`CHECK_DELAY`]. This serves to retry a
    /// failed read, and to give the server time to send the user's new message by itself.
    pub(crate) fn check_later(&mut self, now: Time, conv: ConversationId) {
        self.later.insert(conv);
        self.later_at.get_or_insert(now + CHECK_DELAY);
    }

    pub(crate) const fn deadline(&self) -> Option<Time> {
        self.later_at
    }

    pub(crate) fn handle_timeout(&mut self, now: Time) {
        if self.later_at.is_some_and(|at| at <= now) {
            self.later_at = None;
            self.due.extend(std::mem::take(&mut self.later));
        }
    }

    /// Removes and returns a due conversation: the active one if that is due, or else any.
    fn take_next_due(&mut self, active: Option<ConversationId>) -> Option<ConversationId> {
        let due_active = active.and_then(|conv| self.due.take(&conv));
        due_active.or_else(|| self.due.pop_first())
    }
}

impl Conversation {
    /// The messages that the conversation refers to, but has in neither its timeline nor its open
    /// thread. These are the messages that belong in `referenced`.
    fn references_outside_timelines(&self) -> BTreeSet<MessageRef> {
        // Each reply quotes its parent. A reply that is shown only in its thread needs that
        // thread's root, through which the user reaches it.
        let quoted = self.timelines().flat_map(Timeline::replies).map(|reply| reply.parent);
        let thread_roots = self.timeline.newest_first().filter_map(RawEntry::only_in_thread);

        // The messages that the user is replying to, in the main composer and in the thread's.
        let composer_parent = match &self.composer_mode {
            Some(Mode::Reply(reply)) => Some(reply.parent),
            _ => None,
        };
        let open_root = self.thread.as_ref().map(|thread| thread.root);
        let thread_draft = open_root.and_then(|root| self.thread_drafts.get(root));
        let thread_composer_parent =
            thread_draft.and_then(|draft| draft.reply).map(|reply| reply.parent);

        // The list of pins only counts while the note that shows it is still in the timeline.
        let pinned: &[MessageRef] = match &self.pins_note {
            Some((note_id, pinned)) if self.timeline.get(*note_id).is_some() => pinned.as_slice(),
            _ => &[],
        };

        quoted
            .chain(thread_roots)
            .chain(self.unread_mentions.iter().copied())
            .chain(composer_parent)
            .chain(thread_composer_parent)
            .chain(open_root)
            .chain(pinned.iter().copied())
            .chain(self.in_panel.iter().copied())
            .filter(|message| self.timelines().all(|timeline| timeline.message(*message).is_none()))
            .collect()
    }

    /// Marks as stale every message of which the conversation has a copy now, and the open thread.
    fn mark_copies_stale(&mut self) {
        self.staleness.messages = self.held();
        if let Some(thread) = &mut self.thread {
            thread.is_stale = true;
        }
    }

    /// Brings `staleness` up to date with the copies that the conversation has now.
    fn update_stale_messages(&mut self) {
        if self.staleness.is_all {
            self.staleness.is_all = false;
            self.mark_copies_stale();
        }

        // A message that is no longer loaded need not be read again.
        if !self.staleness.messages.is_empty() || !self.staleness.unanswered.is_empty() {
            let held = self.held();
            self.staleness.messages.retain(|message| held.contains(message));
            self.staleness.unanswered.retain(|message| held.contains(message));
        }
    }
}

impl Messages {
    /// Makes the next check of a conversation treat all its messages as stale, including those that
    /// are loaded between now and then.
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

    /// Handles a room that the server has opened for this session. Its loaded messages are stale,
    /// because no updates arrived while the room was closed.
    pub(crate) fn on_subscribed(
        &mut self,
        conv: ConversationId,
        conversations: &mut Conversations,
    ) {
        if let Some(conversation) = conversations.get_mut(&conv) {
            conversation.mark_copies_stale();
            self.refresher.check(conv);
        }
    }

    /// Marks the messages that the previous server lacked as stale, so that the new server is asked
    /// for them.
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
        // A server without annotations is too old for these reads. While the client refetches
        // entries that it has missed, the reads wait until those entries are loaded.
        if self.refresher.due.is_empty()
            || !session.has_annotations()
            || session.client().is_rereading()
        {
            return;
        }

        while !self.refresher.is_reading {
            let Some(conv) = self.refresher.take_next_due(conversations.active_id()) else {
                return;
            };
            let messages = self.check_conversation(conv, conversations, session);
            if !messages.is_empty() {
                self.refresher.is_reading = true;
                let selection = Selection::These(messages.clone());
                read_messages(conv, MessageRequest::Refresh(messages), selection, session);
            }
        }
    }

    /// Checks a conversation, and returns the messages for its next read, newest first.
    ///
    /// The check also updates the conversation's placeholders, drops the copies that nothing refers
    /// to any longer, and reloads the open thread if that is stale.
    fn check_conversation(
        &self,
        conv: ConversationId,
        conversations: &mut Conversations,
        session: &mut Session,
    ) -> Vec<MessageRef> {
        // If Activity is on, a placeholder stands for the root of a thread when that is gone.
        if session.has_activity() {
            conversations.update_placeholders(conv, |root| {
                self.deleted.contains(&session.identity(conv, root))
            });
        }
        let Some(conversation) = conversations.get_mut(&conv) else { return Vec::new() };

        // A room that is not open gets no updates, and is checked when it opens. Direct
        // conversations always get updates.
        let is_room = matches!(conv, ConversationId::Room(_));
        if is_room && conversation.status != ConversationStatus::Open {
            return Vec::new();
        }

        let references = conversation.references_outside_timelines();
        conversation.referenced.retain(|message, _| references.contains(message));
        conversation.update_stale_messages();

        // Read the referenced messages that were not read yet, and the stale ones.
        let mut to_read = references;
        to_read.retain(|message| {
            !conversation.referenced.contains_key(message)
                && !self.deleted.contains(&session.identity(conv, *message))
        });
        to_read.extend(&conversation.staleness.messages);
        to_read.extend(&conversation.staleness.deleted_before_restore);

        if conversation.thread.as_ref().is_some_and(|thread| thread.is_stale) {
            // `None` requests the newest page.
            load_replies(conv, None, conversations, session);
        }

        // Messages sort by their IDs, which begin with the time.
        to_read.into_iter().rev().take(SELECTED_MAX).collect()
    }

    /// Handles the response to a read of the `requested` messages. `page` is `Err(None)` if the
    /// server answered with something other than a page.
    ///
    /// `copies.rs` has already applied the page's messages to the existing copies, and also the
    /// deletions that the server sent before the page. What remains is to store the referenced
    /// messages, and to note which messages the server lacks.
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
        if let Err(Some(failure)) = page
            && is_temporary(failure)
        {
            return self.refresher.check_later(session.now(), conv);
        }

        // Any other failure counts as an empty page. `entries_of` makes the conversation due again.
        let lines = page.map_or(&[][..], |page| page.lines.as_slice());
        let entries = self.entries_of(conv, lines, tickets, conversations, session);
        let Some(conversation) = conversations.get_mut(&conv) else { return };

        let mut missing: BTreeSet<_> = requested.iter().copied().collect();
        for (key, entry) in entries {
            let Some(message) = entry.message() else { continue };
            let was_requested = missing.remove(&message);
            if !was_requested {
                continue;
            }

            conversation.staleness.settle(message);
            if conversation.staleness.deleted_before_restore.remove(&message) {
                conversation.timeline.insert_live(key, entry.clone());
            }
            if conversation.message(message).is_none() {
                conversation.referenced.insert(message, Some(entry));
            }
        }

        // If the page was cut short by its size, the next check requests the missing messages.
        if page.is_ok_and(|page| page.more && !page.lines.is_empty()) {
            return;
        }

        // The server lacks these messages. Don't ask it again, but leave them for the next server.
        for message in missing {
            conversation.staleness.settle(message);
            conversation.staleness.deleted_before_restore.remove(&message);
            if self.deleted.contains(&session.identity(conv, message)) {
                continue;
            }

            conversation.staleness.unanswered.insert(message);

            // Only a server that has caught up knows that a message has expired. With any other
            // server, an existing copy stays.
            if page.is_ok_and(|page| page.complete) {
                conversation.referenced.insert(message, None);
            } else {
                conversation.referenced.entry(message).or_insert(None);
            }
        }
    }
}
