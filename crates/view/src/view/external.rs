//! Handles the special cases of a user who is an *external member*.
//!
//! An external member gets into a room only by being added, and the servers hide the other rooms
//! and their people. So the view drops its loaded lists when the user becomes one.
//!
//! An ordinary user without any room joins a default room, the *landing room*. An external member
//! can't, and waits in their *notes* instead, which is their direct conversation with themselves.

use chatty_protocol::features::admin::external::ExternalStatus;

use super::View;
use crate::model::{ConversationId, EntryKind};
use crate::requests::RequestPurpose;
use crate::tr;

impl View {
    /// Handles the update that says whether the user is an external member.
    pub(super) fn on_external_status(&mut self, status: ExternalStatus) {
        let has_become_external = self.session.external.is_none() && status.external.is_some();
        self.session.external = status.external.map(Into::into);

        // Servers send no further updates about the people and rooms that are now hidden, so what
        // is loaded has to be dropped. That is not needed without a server: this status then comes
        // from the offline cache, like everything else that is loaded.
        let is_connected = self.session.client().server().is_some();
        if is_connected && has_become_external {
            self.people.reload(&self.session);
            self.account.forget_directory();
            self.user_groups = Default::default();
        }
    }

    /// Opens the notes of an external member who is in no room, and explains why they are there.
    pub(super) fn open_without_rooms(&mut self) {
        let notes = ConversationId::Person(self.session.me());
        let my_nick = self.session.client().called();
        self.conversations.get_or_insert(notes, my_nick);
        self.activate(notes);
        self.navigation.awaits_room = true;

        // An invitation may be about to bring the user into a room.
        let is_accepting_invitation =
            self.session.pending().any(|(_, purpose)| matches!(purpose, RequestPurpose::Accept(_)));
        if is_accepting_invitation {
            return;
        }

        let text = tr!(
            "external-no-rooms",
            "You aren't in any room. As an external member, you have to be added to one."
        );
        self.show_note(notes, EntryKind::Info, text);
    }

    /// Ends the wait that [`Self::open_without_rooms`] began, if the user now has another
    /// conversation. The notes are then removed, unless the user has written in them.
    pub(super) fn stop_waiting_for_room(&mut self) {
        if !self.navigation.awaits_room {
            return;
        }

        let notes = ConversationId::Person(self.session.me());
        let has_only_notes = self.conversations.iter().all(|(conv, _)| *conv == notes);
        if has_only_notes {
            return;
        }
        self.navigation.awaits_room = false;

        // A server lists the notes, which sets `listed_at`, only if they have a message.
        let are_notes_unused = self.conversations.get(&notes).is_some_and(|conversation| {
            conversation.listed_at.is_none() && conversation.draft.is_empty()
        });
        if are_notes_unused {
            self.remove_conversation(notes);
        }
    }
}
