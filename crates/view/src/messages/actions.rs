//! Edits, deletes, reacts and replies to messages.
//!
//! A change is shown when the server's update arrives, so the screen never shows a state that no server has.

use chatty_core::chat::features::timeline::annotations::{DeleteMessage, EditMessage, React};
use chatty_core::chat::features::timeline::pins::{Pin, Place};
use chatty_core::client::Failure;
use chatty_core::event::{Identity, Rank, TEXT_BYTES_MAX};
use chatty_core::id::Mid;
use chatty_core::types::annotation::check_emoji;
use chatty_core::types::message::{MessageRef, Reply};

use super::{MessageRequest, link};
use crate::conversations::entry_text;
use crate::conversations::state::room_of;
use crate::conversations::timeline::RawEntry;
use crate::emoji;
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::requests::RequestPurpose;
use crate::view::View;

/// The confirmation of a pin.
pub(crate) const PINNED: &str = "Message pinned. /pins lists all pins.";

/// A change to a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    /// Its new text.
    Edit(String),
    Delete,
    React {
        emoji: String,
        add: bool,
    },
}

impl View {
    /// The active conversation, and the stored message that an entry of it shows.
    fn target(&self, id: EntryId) -> Option<(ConversationId, MessageRef, &RawEntry)> {
        let conv = self.active?;
        let entry = self.conversations.get(&conv)?.entry(id)?;
        Some((conv, entry.message()?, entry))
    }

    pub(crate) fn identity(&self, conv: ConversationId, message: MessageRef) -> Identity {
        message.in_room(room_of(conv, self.me()))
    }

    fn is_own(&self, message: MessageRef) -> bool {
        message.author == self.me() || self.own_identities.contains(&message.author)
    }

    pub(crate) fn can_edit(&self, conv: ConversationId, message: MessageRef) -> bool {
        self.is_own(message) && self.read_only_reason(conv).is_none()
    }

    pub(crate) fn can_delete(&self, conv: ConversationId, message: MessageRef) -> bool {
        let is_moderator = self.conversations.get(&conv).is_some_and(|c| c.rank >= Some(Rank::Op));
        (self.is_own(message) || is_moderator) && self.removal_reason(conv).is_none()
    }

    pub(super) fn editable(&self, id: EntryId) -> Option<(ConversationId, MessageRef)> {
        let (conv, message, _) = self.target(id)?;
        self.can_edit(conv, message).then_some((conv, message))
    }

    /// What a reply to this entry replies to.
    pub(super) fn reply_to(&self, id: EntryId) -> Option<(ConversationId, Reply)> {
        let (conv, message, entry) = self.target(id)?;
        Some((conv, Reply::to(message, entry.reply)))
    }

    /// The active conversation's last loaded message that fits. While a thread is open, only its messages count.
    /// `None` if that message is still being sent, because the user doesn't mean an earlier one.
    pub(crate) fn last_message(
        &self,
        fits: impl Fn(MessageRef, &RawEntry) -> bool,
    ) -> Option<&RawEntry> {
        let conversation = self.conversations.get(&self.active?)?;
        let unsent = MessageRef::new(self.me(), Mid::default());
        if conversation.lines.outgoing().any(|entry| fits(unsent, entry)) {
            return None;
        }
        let thread = conversation.thread.as_ref();
        let lines = thread.map_or(&conversation.lines, |thread| &thread.replies);
        let root = thread.and_then(|thread| conversation.message(thread.root));
        let mut shown = lines.newest_first().chain(root).filter(|entry| self.is_wanted(entry));
        shown.find(|entry| entry.message().is_some_and(|message| fits(message, entry)))
    }

    /// The entry of the user's last loaded message in the active conversation, if they can edit it. While a thread is
    /// open, only its messages count.
    pub fn last_editable(&self) -> Option<EntryId> {
        let conv = self.active?;
        self.last_message(|message, _| self.can_edit(conv, message)).map(|entry| entry.id)
    }

    /// Returns whether the text was accepted. If not, it shows an error.
    pub(crate) fn edit_entry(&mut self, id: EntryId, text: &str) -> bool {
        let Some((conv, message)) = self.editable(id) else {
            self.show_in_active(EntryKind::Error, format!("You can't edit that message: {text}"));
            return false;
        };
        self.edit_message(conv, message, text)
    }

    pub(super) fn edit_message(
        &mut self,
        conv: ConversationId,
        message: MessageRef,
        text: &str,
    ) -> bool {
        let text = text.trim_end().trim_start_matches(['\r', '\n']);
        let held = self.conversations.get(&conv).and_then(|c| c.message(message));
        let problem = match held.map_or(text.len(), |held| held.labelled(text).len()) {
            0 => Some("A message can't be empty. To remove it, delete it instead.".to_owned()),
            1..=TEXT_BYTES_MAX => self.read_only_reason(conv),
            _ => Some(format!("An edit can have at most {} KB.", TEXT_BYTES_MAX / 1000)),
        };
        if let Some(problem) = problem {
            self.show_note(conv, EntryKind::Error, problem);
            return false;
        }
        let is_same = held.is_some_and(|held| entry_text::as_typed(held.kind, &held.text) == text);
        let is_edit = |change: &Change| matches!(change, Change::Edit(_));
        if !is_same || self.pending_changes(conv, message).any(is_edit) {
            self.change(conv, message, Change::Edit(text.to_owned()));
        }
        true
    }

    pub(crate) fn delete_entry(&mut self, id: EntryId) {
        if let Some((conv, message, _)) = self.target(id) {
            self.change(conv, message, Change::Delete);
        }
    }

    pub(crate) fn pin_entry(&mut self, id: EntryId) {
        if let Some((conv @ ConversationId::Room(room), message, _)) = self.target(id) {
            let pin = Pin { room, author: message.author, line: message.mid, place: Place::Up };
            self.request_feature(conv, RequestPurpose::Done(PINNED.into()), &pin);
        }
    }

    /// Adds or removes a reaction. `None` toggles it.
    pub(crate) fn react(&mut self, id: EntryId, typed: &str, add: Option<bool>) {
        let Some((conv, message, entry)) = self.target(id) else { return };
        // The message may have this emoji in a form that is not fully qualified.
        let is_shown = entry.reactions.iter().any(|reaction| reaction.emoji == typed);
        let emoji = emoji::lookup(typed).filter(|_| !is_shown).unwrap_or(typed).to_owned();
        if check_emoji(&emoji).is_err() {
            let text = "A reaction must be one emoji, such as 👍. Type : and a name to find one.";
            return self.show_note(conv, EntryKind::Error, text.into());
        }
        let pending = self.pending_changes(conv, message).filter_map(|change| match change {
            Change::React { emoji: other, add } if *other == emoji => Some(*add),
            _ => None,
        });
        let has_reacted = pending.last().unwrap_or_else(|| {
            entry.reactions.iter().any(|other| other.emoji == emoji && other.includes(self.me()))
        });
        self.change(conv, message, Change::React { emoji, add: add.unwrap_or(!has_reacted) });
    }

    /// Returns whether the text was accepted. If not, it shows an error.
    pub(crate) fn reply_to_entry(&mut self, id: EntryId, text: &str) -> bool {
        self.send_reply(self.reply_to(id), text)
    }

    pub(crate) fn send_reply(&mut self, to: Option<(ConversationId, Reply)>, text: &str) -> bool {
        let Some((conv, reply)) = to else {
            let text = format!("The message that you replied to is gone. Not sent: {text}");
            self.show_in_active(EntryKind::Error, text);
            return false;
        };
        self.send(conv, text.trim_end(), Some(reply))
    }

    pub(crate) fn show_link(&mut self, id: EntryId) {
        let Some((conv, message, _)) = self.target(id) else { return };
        let link = link::format(self.identity(conv, message));
        let text = format!(
            "To open that message, add this to the web app's address, or pass it to /goto:\n#{link}"
        );
        self.show_note(conv, EntryKind::Info, text);
    }

    /// The unanswered changes to a message, oldest first.
    fn pending_changes(
        &self,
        conv: ConversationId,
        message: MessageRef,
    ) -> impl Iterator<Item = &Change> {
        self.requests.values().filter_map(move |(of, purpose)| match purpose {
            RequestPurpose::Messages(MessageRequest::Change(changed, change)) => {
                ((*of, *changed) == (conv, message)).then_some(change)
            }
            _ => None,
        })
    }

    fn change(&mut self, conv: ConversationId, message: MessageRef, change: Change) {
        self.change_in(conv, self.identity(conv, message), change);
    }

    pub(crate) fn change_in(&mut self, conv: ConversationId, identity: Identity, change: Change) {
        let purpose = MessageRequest::Change(identity.into(), change.clone());
        let purpose = RequestPurpose::Messages(purpose);
        match change {
            Change::Edit(text) => {
                self.request_feature(conv, purpose, &EditMessage::new(identity, text));
            }
            Change::Delete => self.request_feature(conv, purpose, &DeleteMessage::new(identity)),
            Change::React { emoji, add } => {
                self.request_feature(conv, purpose, &React::new(identity, emoji, add));
            }
        }
    }

    pub(super) fn on_changed(
        &mut self,
        conv: ConversationId,
        message: MessageRef,
        change: Change,
        failure: Option<&Failure>,
    ) {
        let identity = self.identity(conv, message);
        let Some(failure) = failure else {
            // No update follows if the message was already deleted.
            if change == Change::Delete {
                self.on_deleted(identity);
            }
            return;
        };
        let not = if failure.is_certain() { "was not" } else { "may not have been" };
        let text = match change {
            Change::Edit(text) if !self.deleted.contains(&identity) => {
                format!("Your edit {not} saved ({failure}): {text}")
            }
            Change::Edit(_) => format!("Your edit {not} saved: {failure}"),
            Change::Delete => format!("The message {not} deleted: {failure}"),
            Change::React { .. } => format!("Your reaction {not} saved: {failure}"),
        };
        self.show_in_active(EntryKind::Error, text);
    }
}
