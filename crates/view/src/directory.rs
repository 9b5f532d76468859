//! Browsing the room directory, and creating rooms from a form.

use chatty_core::chat::features::room::group::CreateGroup;
use chatty_core::chat::features::room::naming::MakeRoom;
use chatty_core::client::{Answer, Ask, Failure};
use chatty_core::session::{Why, check_room};
use chatty_core::types::strings::name::composed;

use crate::account::NO_CONVERSATION;
use crate::model::{ConversationId, EntryKind, RequestStatus};
use crate::requests::RequestPurpose;
use crate::view::View;

/// A room that is being created.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NewRoom {
    name: String,
    /// The active conversation and its draft at the time of the request.
    origin: (Option<ConversationId>, String),
}

impl View {
    pub(crate) fn load_directory(&mut self) {
        self.account_state.directory.status = RequestStatus::Pending;
        self.request(NO_CONVERSATION, RequestPurpose::Directory, Ask::Rooms);
    }

    pub(crate) fn create_room(&mut self, typed: &str, is_private: bool) {
        let name = composed(typed.trim().trim_start_matches('#'));
        if let Err(reason) = self.check_new_name(&name) {
            self.account_state.status = RequestStatus::Failed(reason);
            return;
        }
        self.account_state.status = RequestStatus::Pending;
        let origin = (self.active, self.draft().to_owned());
        let asked = RequestPurpose::CreateRoom(NewRoom { name: name.clone(), origin });
        if is_private {
            // Unlike a room that is made private afterwards, a group is never public, not even briefly.
            self.request_feature(
                NO_CONVERSATION,
                asked,
                &CreateGroup { name: Some(name), people: Vec::new() },
            );
        } else {
            self.request_feature(NO_CONVERSATION, asked, &MakeRoom { name });
        }
    }

    fn check_new_name(&self, name: &str) -> Result<(), String> {
        let words: Vec<&str> = name.split_whitespace().collect();
        match words.len() {
            0 => return Err("Enter a name for the room.".into()),
            1 => check_room(name)?,
            _ => return Err(format!("Room names can't contain spaces. Try {}.", words.join("-"))),
        }
        // A server takes its founder's request for an existing room as a retry, and reports success.
        let known = self.conversations.get(&self.room_named(name));
        if known.is_some_and(|known| known.listed_at.is_some()) {
            Err(name_taken(name))
        } else {
            Ok(())
        }
    }

    pub(crate) fn on_room_created(&mut self, NewRoom { name, origin }: NewRoom, answer: Answer) {
        self.account_state.status = RequestStatus::Done;
        if let Answer::Opened(opened) = &answer {
            self.on_opened(opened);
        }
        // Whatever the user has started to type since must not end up in the new room.
        if origin != (self.active, self.draft().to_owned()) {
            return self.show_in_active(EntryKind::Info, format!("Created the room {name}."));
        }
        match answer {
            Answer::Opened(opened) => self.activate(ConversationId::Room(opened.room.id)),
            _ => self.join(&name),
        }
    }

    pub(crate) fn on_room_refused(&mut self, room: &NewRoom, why: Option<Why>, failure: &Failure) {
        self.account_state.status = RequestStatus::Failed(match why {
            Some(Why::NameTaken) => name_taken(&room.name),
            _ => failure.to_string(),
        });
    }
}

fn name_taken(name: &str) -> String {
    format!("The name {name} is taken. Choose another one.")
}
