//! Browsing the room directory, and creating rooms from a form.

use std::collections::BTreeSet;

use chatty_protocol::client::Failure;
use chatty_protocol::features::room::directory::{DirectoryMarks, ListAllRooms};
use chatty_protocol::features::room::group::CreateGroup;
use chatty_protocol::features::room::naming::MakeRoom;
use chatty_protocol::id::RoomId;
use chatty_protocol::session::{ErrorReason, RoomInfo, validate_room};
use chatty_protocol::types::strings::name::composed;

use crate::account::Account;
use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::model::{Directory, DirectoryRoom, RequestStatus};
use crate::requests::RequestPurpose;
use crate::requests::account::NewRoom;
use crate::session::{NO_CONVERSATION, Session};
use crate::tr;
use crate::translation::translate;

impl Account {
    pub(super) fn load_directory(&mut self, session: &mut Session) {
        self.state.directory.status = RequestStatus::Pending;
        session.request_feature(
            NO_CONVERSATION,
            RequestPurpose::FullDirectory,
            &ListAllRooms::default(),
        );
    }

    pub(super) fn create_room(
        &mut self,
        typed: &str,
        is_private: bool,
        composer: &Composer,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        let name = composed(typed.trim().trim_start_matches('#'));
        if let Err(reason) = check_new_name(&name, conversations) {
            self.state.status = RequestStatus::Failed(reason);
            return;
        }

        self.state.status = RequestStatus::Pending;
        let origin = (conversations.active_id(), composer.draft(conversations).to_owned());
        let purpose = RequestPurpose::CreateRoom(NewRoom { name: name.clone(), origin });
        if is_private {
            // A private room is created as a named group. Unlike a room that is made private
            // afterwards, a group is never public, not even briefly.
            session.request_feature(
                NO_CONVERSATION,
                purpose,
                &CreateGroup { name: Some(name), people: Vec::new() },
            );
        } else {
            session.request_feature(NO_CONVERSATION, purpose, &MakeRoom { name });
        }
    }

    pub(crate) fn on_room_refused(
        &mut self,
        room: &NewRoom,
        reason: Option<ErrorReason>,
        failure: &Failure,
    ) {
        self.state.status = RequestStatus::Failed(match reason {
            Some(ErrorReason::NameTaken) => name_taken(&room.name),
            _ => translate(&failure),
        });
    }

    pub(crate) fn forget_directory(&mut self) {
        self.state.directory.rooms.clear();
    }

    /// Collects which rooms are archived or restricted, until [`Self::on_directory`] applies that.
    pub(crate) fn on_directory_marks(&mut self, marks: DirectoryMarks) {
        self.directory_marks.archived.extend(marks.archived);
        self.directory_marks.restricted.extend(marks.restricted);
    }

    pub(crate) fn mark_default_rooms(&mut self, defaults: &[RoomId]) {
        for room in &mut self.state.directory.rooms {
            room.is_default = defaults.contains(&room.id);
        }
    }

    pub(crate) fn on_directory(&mut self, rooms: Vec<RoomInfo>) {
        let marks = std::mem::take(&mut self.directory_marks);
        let archived = BTreeSet::from_iter(marks.archived);
        let restricted = BTreeSet::from_iter(marks.restricted);

        let marked = |room: RoomInfo| DirectoryRoom {
            is_archived: archived.contains(&room.id),
            can_be_default: !archived.contains(&room.id) && !restricted.contains(&room.id),
            ..room.into()
        };
        let rooms = rooms.into_iter().map(marked).collect();
        self.state.directory = Directory { rooms, status: RequestStatus::Done };
    }

    pub(crate) fn on_directory_failed(&mut self, failure: &Failure) {
        self.directory_marks = DirectoryMarks::default();
        self.state.directory.status = RequestStatus::Failed(translate(&failure));
    }
}

fn check_new_name(name: &str, conversations: &Conversations) -> Result<(), String> {
    let words: Vec<&str> = name.split_whitespace().collect();
    match words.len() {
        0 => return Err(tr!("view-room-name-empty", "Enter a name for the room.")),
        1 => validate_room(name).map_err(|error| translate(&error))?,
        _ => {
            return Err(tr!(
                "view-room-name-spaces",
                "Room names can't contain spaces. Try {suggestion}.",
                suggestion = words.join("-")
            ));
        }
    }

    // This must be checked here: if a room's founder asks to create it again, the server takes that
    // for a retry and reports success.
    let known = conversations.get(&conversations.room_named(name));
    if known.is_some_and(|known| known.listed_at.is_some()) {
        Err(name_taken(name))
    } else {
        Ok(())
    }
}

fn name_taken(name: &str) -> String {
    tr!("view-room-name-taken", "The name {name} is taken. Choose another one.", name)
}
