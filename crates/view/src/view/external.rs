//! What changes for a user who is an external member.

use chatty_protocol::features::admin::external::ExternalStatus;

use super::View;
use crate::model::{ConversationId, EntryKind};
use crate::requests::RequestPurpose;
use crate::tr;

impl View {
    pub(super) fn on_external_status(&mut self, status: ExternalStatus) {
        let before = std::mem::replace(&mut self.session.external, status.external.map(Into::into));
        // Servers say nothing more about the people and rooms that are now hidden. Without a server, this status is
        // from the cache, and so is everything else.
        let is_connected = self.session.client().server().is_some();
        if is_connected && before.is_none() && status.external.is_some() {
            self.people.reload(&self.session);
            self.account.forget_directory();
            self.user_groups = Default::default();
        }
    }

    /// Opens the user's notes, because an external member can't join the landing room.
    pub(super) fn open_without_rooms(&mut self) {
        let notes = ConversationId::Person(self.session.me());
        self.conversations.get_or_insert(notes, self.session.client().called());
        self.activate(notes);
        self.navigation.awaits_room = true;
        if self.session.pending().any(|(_, purpose)| matches!(purpose, RequestPurpose::Accept(_))) {
            return;
        }

        let text = tr!(
            "external-no-rooms",
            "You aren't in any room. As an external member, you have to be added to one."
        );
        self.show_note(notes, EntryKind::Info, text);
    }

    /// Closes those notes once a room is listed, unless the user has written in them.
    pub(super) fn on_first_room(&mut self) {
        let notes = ConversationId::Person(self.session.me());
        if !self.navigation.awaits_room || self.conversations.iter().all(|(conv, _)| *conv == notes)
        {
            return;
        }

        self.navigation.awaits_room = false;
        let listed = self.conversations.get(&notes);
        if listed.is_some_and(|listed| listed.listed_at.is_none() && listed.draft.is_empty()) {
            self.remove_conversation(notes);
        }
    }
}
