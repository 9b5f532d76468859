//! Local notes: responses and errors that appear in a timeline.

use chatty_protocol::event::Body;

use crate::conversations::state::{Conversation, ConversationStatus};
use crate::conversations::timeline::RawEntry;
use crate::conversations::{Conversations, entry_text};
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::session::Session;
use crate::tr;

/// The maximum number of notes held until the first conversation opens.
const EARLY_MAX: usize = 8;

impl Conversations {
    pub(crate) fn show_needs_room(&mut self, active: ConversationId, session: &Session) {
        let text = tr!(
            "view-needs-room",
            "That command only works in a room. Open one first (Ctrl-K, or /join ROOM)."
        );
        self.show_note(active, EntryKind::Error, text, session);
    }

    /// Removes local responses and errors from the timeline. Messages stay.
    pub(crate) fn clear_notes(&mut self, active: ConversationId) {
        let Some(conversation) = self.listed.get_mut(&active) else { return };
        let notes = conversation.timeline.newest_first();
        let notes = notes.filter(|entry| matches!(entry.kind, EntryKind::Info | EntryKind::Error));
        let notes: Vec<EntryId> = notes.map(|entry| entry.id).collect();
        for line in notes {
            conversation.timeline.remove(line);
        }
    }

    /// Applies a room's new name and announces it there, if the room is open.
    pub(crate) fn on_room_renamed(&mut self, conv: ConversationId, name: &str, session: &Session) {
        let known = self.listed.get_mut(&conv).filter(|c| c.status == ConversationStatus::Open);
        let Some(known) =
            known.filter(|c| matches!(conv, ConversationId::Room(_)) && c.name != name)
        else {
            return;
        };

        let before = std::mem::replace(&mut known.name, name.to_owned());
        self.show_note(
            conv,
            EntryKind::Info,
            tr!("view-room-renamed", "{before} was renamed to {name}.", before, name),
            session,
        );
    }

    pub(crate) fn show_early_notes(&mut self, conv: ConversationId, session: &Session) {
        for (kind, text) in std::mem::take(&mut self.early_notes) {
            self.show_note(conv, kind, text, session);
        }
    }

    /// Adds a local note to a conversation.
    pub(crate) fn show_note(
        &mut self,
        conv: ConversationId,
        kind: EntryKind,
        text: String,
        session: &Session,
    ) {
        if kind == EntryKind::Error
            && let Some(errors) = &mut self.diverted_errors
        {
            return errors.push(text);
        }

        // The answer to a link can arrive before the first conversation is chosen.
        if self.active.is_none() && !self.listed.contains_key(&conv) {
            return self.show_in_active(kind, text, session);
        }

        let entry = entry_text::note(self.next_entry_id(), kind, text, session.clock_ms());
        if let Some(conversation) = self.listed.get_mut(&conv) {
            conversation.timeline.note(entry);
        }
        self.changed = true;
    }

    pub(crate) fn show_in_active(&mut self, kind: EntryKind, text: String, session: &Session) {
        match self.active {
            Some(active) => self.show_note(active, kind, text, session),
            None if self.early_notes.len() < EARLY_MAX => self.early_notes.push((kind, text)),
            None => {}
        }
    }

    /// Shows an error that quotes what the user wrote. It stays when the timeline jumps.
    pub(crate) fn show_unsaved_text(&mut self, text: String, session: &Session) {
        let id = self.next_entry_id();
        let Some(conversation) = self.active_mut() else {
            return self.show_in_active(EntryKind::Error, text, session);
        };
        let note = entry_text::note(id, EntryKind::Error, text, session.clock_ms());
        conversation.timeline.note(RawEntry { has_unsaved_text: true, ..note });
    }

    /// Shows a nickname change where that user is visible.
    pub(crate) fn on_nick_changed(
        &mut self,
        line: &chatty_protocol::session::Line,
        entry: RawEntry,
    ) {
        let account = line.event.actor;
        // If the servers list the conversation, use their name for it: this event may be late and
        // carry an older one.
        if let Some(conversation) = self.listed.get_mut(&ConversationId::Person(account))
            && conversation.listed_at.is_none()
            && let Some(Body::Nick(body)) = line.event.body()
        {
            conversation.name = body.nick;
        }

        let is_there =
            |c: &Conversation| c.members.people.iter().any(|person| person.account == account);
        let Some(active) = self.active else { return };
        let Some(conversation) = self.listed.get_mut(&active) else { return };
        if active == ConversationId::Person(account) || is_there(conversation) {
            conversation.timeline.note(RawEntry { key: None, mid: None, ..entry });
        }
    }
}
