//! Builds the parts of a snapshot that surround messages: quotes, reactions, the thread and the composer's mode.

use chatty_protocol::id::AccountId;
use chatty_protocol::types::content::Kind;
use chatty_protocol::types::message::{MessageRef, Reaction};

use crate::commands::grammar::password_at;
use crate::conversations::composer_mode::Mode;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::{EntryLocation, RawEntry};
use crate::messages::link;
use crate::model::{
    ComposerMode, ConversationId, DeliveryState, EntryKind, MessageStatus, Quote, ReactionSummary,
    Thread, TimelineEntry, author_label,
};
use crate::text::MentionMatcher;
use crate::tr;
use crate::view::View;

impl View {
    /// Adds an entry's quote, its reactions and what the user can do with it.
    pub(super) fn add_message_details(
        &self,
        conv: ConversationId,
        entry: &RawEntry,
        shown: &mut TimelineEntry,
    ) {
        shown.quote = entry.reply.map(|reply| self.quote(conv, reply.parent));
        let Some(message) = entry.message() else {
            let is_unsent = self.unsent(entry.id).is_some();
            shown.can_edit = is_unsent && entry.message_kind == Kind::Text;
            shown.can_delete = is_unsent;
            return;
        };

        let is_blocked = |user: &&(AccountId, String)| self.preferences.is_ignored(user.0);
        let summary = |reaction: &Reaction| ReactionSummary {
            emoji: reaction.emoji.clone(),
            count: u32::try_from(
                reaction.count().saturating_sub(reaction.users.iter().filter(is_blocked).count()),
            )
            .unwrap_or(u32::MAX),
            is_mine: reaction.includes(self.session.me()),
            names: reaction
                .users
                .iter()
                .filter(|user| !is_blocked(user))
                .map(|(account, nick)| author_label(*account, nick))
                .collect(),
        };
        shown.mid = Some(message.mid);
        shown.link = Some(link::format(self.session.identity(conv, message)));

        // The edit of a call is its ending, which no user wrote.
        shown.is_edited = entry.is_edited && !shown.is_call;
        shown.reactions =
            entry.reactions.iter().map(summary).filter(|reaction| reaction.count > 0).collect();
        shown.reply_count = entry.replies + self.unsent_replies(message);
        shown.can_edit = self.messages.can_edit(conv, message, &self.conversations, &self.session);
        shown.can_delete =
            self.messages.can_delete(conv, message, &self.conversations, &self.session);
        shown.can_react = self.conversations.removal_reason(conv).is_none();
        shown.can_reply = self.conversations.read_only_reason(conv).is_none();

        if self.rooms.is_archived(conv) {
            shown.can_edit = false;
            shown.can_react = false;
            shown.can_reply = false;
        }

        shown.is_pinned = self
            .conversations
            .get(&conv)
            .is_some_and(|conversation| conversation.pinned.contains(&message));
    }

    /// A message that something refers to, or why it can't be shown.
    pub(super) fn referenced(
        &self,
        conv: ConversationId,
        message: MessageRef,
    ) -> Result<&RawEntry, MessageStatus> {
        let conversation = self.conversations.get(&conv).ok_or(MessageStatus::Unavailable)?;
        match conversation.message(message) {
            Some(entry) if self.preferences.is_unblocked(entry) => Ok(entry),
            Some(_) => Err(MessageStatus::Unavailable),
            None if self.messages.deleted().contains(&self.session.identity(conv, message)) => {
                Err(MessageStatus::Deleted)
            }
            None if conversation.referenced.contains_key(&message) => {
                Err(MessageStatus::Unavailable)
            }
            None => Err(MessageStatus::Loading),
        }
    }

    fn quote(&self, conv: ConversationId, message: MessageRef) -> Quote {
        let link = link::format(self.session.identity(conv, message));
        let (state, author, text) = match self.referenced(conv, message) {
            Ok(entry) => (MessageStatus::Loaded, self.session.author_of(entry), entry.preview()),
            Err(state @ MessageStatus::Loading) => {
                (state, None, tr!("view-quote-loading", "Loading…"))
            }
            Err(state @ MessageStatus::Deleted) => {
                (state, None, tr!("view-quote-deleted", "Message deleted"))
            }
            Err(state) => (state, None, tr!("view-quote-unavailable", "Message unavailable")),
        };
        Quote { state, author, text, link }
    }

    pub(super) fn render_composer_mode(&self, conv: ConversationId) -> Option<ComposerMode> {
        Some(match self.composer.mode(&self.conversations)? {
            Mode::Edit(editing) => ComposerMode::Edit(editing.entry),
            Mode::Reply(reply) => ComposerMode::Reply(self.quote(conv, reply.parent)),
        })
    }

    pub(super) fn render_thread(
        &self,
        conv: ConversationId,
        conversation: &Conversation,
        names: &MentionMatcher,
    ) -> Option<Thread> {
        let thread = conversation.thread.as_ref()?;
        let timeline = &conversation.timeline;
        let wanted = |entry: &RawEntry| self.preferences.is_unblocked(entry);
        let window = thread.replies.window(usize::MAX, None, wanted);
        let first_unread =
            thread.position.divider.map(|key| thread.replies.first_from(key, wanted));
        let is_in_thread = |entry: &&RawEntry| entry.reply.is_some_and(|r| r.root == thread.root);

        let render = |entry: &RawEntry| {
            let mut shown = self.render_entry(conv, entry, names);
            shown.quote.take_if(|_| entry.reply.is_some_and(|reply| reply.parent == thread.root));
            shown.is_first_unread = first_unread == Some(EntryLocation::Here(entry.id));

            // Acknowledgements go to the conversation's timeline.
            if let Some(message) = entry.message() {
                let state = timeline.message(message).map(|sent| sent.state.clone());
                shown.set_delivery(state.unwrap_or(DeliveryState::Replicated));
            }
            shown
        };

        let replies = window.lines.into_iter().chain(timeline.unsent().filter(is_in_thread));
        let root = self.referenced(conv, thread.root);
        let mut draft = conversation.thread_drafts.get(thread.root).cloned().unwrap_or_default();
        if self.composer.awaits().is_some() {
            self.composer.draft(&self.conversations).clone_into(&mut draft.text);
        }

        let is_note = |entry: &RawEntry| {
            matches!(entry.kind, EntryKind::Info | EntryKind::Error) || entry.private.is_some()
        };
        let notes = thread.notes_after.into_iter().flat_map(|after| {
            let notes = timeline.newest_first().filter(|entry| entry.id > after && is_note(entry));
            notes.collect::<Vec<_>>().into_iter().rev()
        });

        Some(Thread {
            notes: notes.map(|entry| self.render_entry(conv, entry, names)).collect(),
            composer_mode: draft
                .reply
                .map(|reply| ComposerMode::Reply(self.quote(conv, reply.parent))),
            draft_has_password: password_at(&draft.text).is_some(),
            draft: draft.text,
            root: root.ok().map(|root| self.render_entry(conv, root, names)),
            root_status: root.err().unwrap_or(MessageStatus::Loaded),
            replies: replies.map(render).collect(),
            history: window.older,
            is_following: self.is_following(conv, thread),
            also_sends_to_room: thread.also_sends_to_room
                || self.session.imported.room_of(conv, thread.root).is_some(),
            focus: thread.position.focus.filter(|focus| thread.replies.get(focus.entry).is_some()),
            has_unloaded_newer: thread.replies.has_unloaded_newer(),
        })
    }
}
