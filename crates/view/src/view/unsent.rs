//! Edits and deletes messages that were written offline and have not left the outbox. No server knows them, so they are
//! changed in place.

use chatty_protocol::client::Ticket;
use chatty_protocol::event::TEXT_BYTES_MAX;
use chatty_protocol::types::content::Kind;
use chatty_protocol::types::message::MessageRef;

use crate::conversations::composer_mode::Mode;
use crate::conversations::entry_text;
use crate::conversations::timeline::RawEntry;
use crate::model::{EntryId, EntryKind};
use crate::tr;
use crate::view::View;

impl View {
    /// The ticket and entry of a message in the active conversation, if it can be changed in place.
    pub(super) fn unsent(&self, id: EntryId) -> Option<(Ticket, &RawEntry)> {
        let (ticket, entry) = self.conversations.active()?.timeline.outgoing_entry(id)?;
        let is_waiting = self.session.is_offline() && self.session.client().is_unsent(ticket);
        // An upload is cancelled instead.
        (is_waiting && entry.file.is_none()).then_some((ticket, entry))
    }

    /// The last outgoing message of the open thread or else of the room, if it can be edited in place.
    pub(super) fn last_unsent(&self) -> Option<EntryId> {
        let conversation = self.conversations.active()?;
        let last = conversation.timeline.outgoing().rfind(|entry| match &conversation.thread {
            Some(thread) => entry.reply.is_some_and(|reply| reply.root == thread.root),
            None => self.preferences.is_wanted(entry),
        })?;
        (last.message_kind == Kind::Text && self.unsent(last.id).is_some()).then_some(last.id)
    }

    /// The number of replies in a thread that wait for a server. Without it, nothing in the room might lead to them.
    pub(super) fn unsent_replies(&self, root: MessageRef) -> u32 {
        let active = self.conversations.active().filter(|_| self.session.is_offline());
        let outgoing = active.into_iter().flat_map(|conversation| conversation.timeline.outgoing());
        outgoing.map(|entry| u32::from(entry.reply.is_some_and(|reply| reply.root == root))).sum()
    }

    pub(super) fn start_unsent_edit(&mut self, id: EntryId) {
        let text = self.unsent(id).map(|(_, entry)| entry_text::as_typed(entry.kind, &entry.text));
        if let Some(text) = text.filter(|_| self.composer.awaits().is_none())
            && let Some(conversation) = self.conversations.active_mut()
        {
            conversation.start_edit(id, None, text);
        }
    }

    /// Saves an edit of a message that was unsent when the edit began. Returns whether the text was accepted. If not, it
    /// shows an error.
    pub(super) fn edit_unsent(&mut self, id: EntryId, text: &str) -> bool {
        if self.conversations.target(id).is_some() {
            return self.messages.edit_entry(id, text, &mut self.conversations, &mut self.session);
        }

        let text = text.trim_end().trim_start_matches(['\r', '\n']);
        let is_outgoing = self
            .conversations
            .active()
            .is_some_and(|conversation| conversation.timeline.outgoing_entry(id).is_some());

        let problem = match self.unsent(id) {
            Some((ticket, _)) if (1..=TEXT_BYTES_MAX).contains(&text.len()) => {
                self.session.rewrite_unsent(ticket, text.to_owned());
                let active = self.conversations.active_mut();
                active
                    .into_iter()
                    .for_each(|conversation| conversation.timeline.rewrite_outgoing(ticket, text));
                return true;
            }
            Some(_) => {
                tr!(
                    "view-unsent-too-long",
                    "A message must have a text of at most {kilobytes} KB.",
                    kilobytes = TEXT_BYTES_MAX / 1000
                )
            }
            None if is_outgoing => {
                tr!(
                    "view-unsent-being-sent",
                    "That message is being sent. Save your edit once it has arrived."
                )
            }
            None => {
                tr!(
                    "view-unsent-gone",
                    "That message is no longer here. Copy your text, and cancel the edit."
                )
            }
        };
        self.show_in_active(EntryKind::Error, problem);
        false
    }

    pub(super) fn withdraw_unsent(&mut self, id: EntryId) {
        let Some((ticket, _)) = self.unsent(id) else { return };
        self.session.withdraw_unsent(ticket);
        self.conversations.outbox.withdraw(ticket);
        let Some(conversation) = self.conversations.active_mut() else { return };
        conversation.timeline.take_outgoing(ticket);
        if matches!(&conversation.composer_mode, Some(Mode::Edit(edit)) if edit.entry == id) {
            conversation.end_composer_mode();
        }
    }
}
