//! The owner's commands that work on any room of the cluster: `/people rooms` lists the rooms,
//! `/appoint` gives a moderator to a room that has none, and `/delete` deletes a room.
//!
//! The owner need not be a member of such a room, so the view may not know it by name. It therefore
//! *scans* the census, which is the server's list of all rooms: it loads page after page until it
//! finds the name or reaches the end. A [`ClusterRoomAction`] goes along with each request, and
//! says what to do when the scan ends. The result is shown as a note in the conversation `conv`.

use chatty_protocol::event::Rank;
use chatty_protocol::features::admin::appoint::Appoint;
use chatty_protocol::features::admin::census::{GetCensus, LIST_ENTRIES_MAX};
use chatty_protocol::features::room::naming::DeleteRoom;
use chatty_protocol::id::RoomId;
use chatty_protocol::session::Participant;
use chatty_protocol::types::strings::name::fold;

use crate::account::Account;
use crate::commands::format::listed;
use crate::conversations::Conversations;
use crate::model::{ConversationId, EntryKind, RoomSummary};
use crate::requests::RequestPurpose;
use crate::requests::account::ClusterRoomAction;
use crate::session::Session;
use crate::tr;

impl ClusterRoomAction {
    /// The name of the room that the scan looks for, or `None` if it loads all rooms.
    fn room_name(&self) -> Option<&str> {
        match self {
            Self::List => None,
            Self::Appoint(_, name) | Self::Delete(name) => Some(name),
        }
    }
}

impl Account {
    /// Starts a scan of the cluster's rooms, at whose end `action` is executed.
    pub(super) fn scan_cluster_rooms(
        &mut self,
        conv: ConversationId,
        action: ClusterRoomAction,
        session: &mut Session,
    ) {
        self.state.rooms.clear();

        // A census lists the rooms after the given ID, so 0 starts at the beginning. `behind` is
        // the number of rooms on earlier pages.
        let first_page = GetCensus::Rooms(RoomId::new(0));
        let purpose = RequestPurpose::ClusterRooms { action, behind: 0 };
        session.request_feature(conv, purpose, &first_page);
    }

    /// Continues a scan after a page has been appended to `self.state.rooms`: either requests the
    /// next page, or executes the action. `count_before_page` is how many rooms the list had
    /// without that page.
    pub(crate) fn on_cluster_rooms(
        &self,
        conv: ConversationId,
        action: ClusterRoomAction,
        count_before_page: usize,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let rooms = &self.state.rooms;
        let found = action.room_name().and_then(|name| find_room(rooms, name));

        // A full page means that there may be more rooms after its last one.
        let is_page_full = rooms.len().saturating_sub(count_before_page) >= LIST_ENTRIES_MAX;
        if found.is_none()
            && is_page_full
            && let Some(last_room) = rooms.last()
        {
            let purpose = RequestPurpose::ClusterRooms { action, behind: rooms.len() };
            session.request_feature(conv, purpose, &GetCensus::Rooms(last_room.id));
            return;
        }

        match (action, found) {
            (ClusterRoomAction::List, _) => self.show_cluster_rooms(conv, conversations, session),
            (ClusterRoomAction::Appoint(person, _), Some(room)) => {
                appoint(conv, room, &person, session)
            }
            (ClusterRoomAction::Delete(name), Some(room)) => {
                let text = tr!("view-room-deleted", "Deleted {name} and all its messages.", name);
                session.request_feature(conv, RequestPurpose::Done(text), &DeleteRoom { room });
            }
            (ClusterRoomAction::Appoint(_, name) | ClusterRoomAction::Delete(name), None) => {
                let text = tr!("view-no-such-room", "there is no room {name}", name);
                conversations.show_note(conv, EntryKind::Error, text, session);
            }
        }
    }

    /// Shows the scanned rooms: first those without a moderator and then the others, each by name.
    fn show_cluster_rooms(
        &self,
        conv: ConversationId,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let mut rooms: Vec<&RoomSummary> = self.state.rooms.iter().collect();
        rooms.sort_by_cached_key(|summary| (summary.moderators > 0, fold(&summary.name)));
        let mut text = listed(rooms.iter().map(|summary| describe_room(summary)), rooms.len());

        let has_unmoderated_room = rooms.first().is_some_and(|summary| summary.moderators == 0);
        if has_unmoderated_room {
            text.push('\n');
            text += &tr!(
                "view-all-rooms-hint",
                "/appoint NICK ROOM makes a member a moderator. /delete ROOM deletes a room."
            );
        }

        conversations.show_note(
            conv,
            EntryKind::Info,
            tr!("view-all-rooms", "All rooms in the cluster:\n{list}", list = text),
            session,
        );
    }

    /// Deletes the room with this name. If the room is not in the user's conversation list, a scan
    /// has to find its ID first.
    pub(crate) fn delete_room(
        &mut self,
        name: &str,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        // For an unknown name, `room_named` guesses an ID that is not in the conversation list.
        let conv = conversations.room_named(name);
        match conv {
            ConversationId::Room(room) if conversations.contains_key(&conv) => {
                // The view handles the response as if the user had left the room.
                session.request_feature(conv, RequestPurpose::Leave, &DeleteRoom { room });
            }
            _ => {
                if let Some(active) = conversations.active_id() {
                    let action = ClusterRoomAction::Delete(name.to_owned());
                    self.scan_cluster_rooms(active, action, session);
                }
            }
        }
    }
}

/// The ID of the room with this name. Names are compared in their folded form, which ignores case.
fn find_room(rooms: &[RoomSummary], name: &str) -> Option<RoomId> {
    let folded_name = fold(name);
    rooms.iter().find(|room| fold(&room.name) == folded_name).map(|room| room.id)
}

/// Makes a user a moderator of a room.
pub(super) fn appoint(
    conv: ConversationId,
    room: RoomId,
    person: &Participant,
    session: &mut Session,
) {
    let text = tr!(
        "view-moderator-appointed",
        "{nick} is now a moderator of that room.",
        nick = person.nick
    );
    let appoint = Appoint { room, account: person.account, rank: Rank::Op };
    session.request_feature(conv, RequestPurpose::Done(text), &appoint);
}

/// Formats a room's line in the list, such as `lobby, 3 members, no moderator`.
fn describe_room(RoomSummary { name, members, moderators, .. }: &RoomSummary) -> String {
    let member_count = match members {
        0 => return format!("  {name}, {}", tr!("view-no-members", "no members")),
        1 => tr!("view-one-member", "1 member"),
        _ => tr!("view-members", "{count} members", count = members),
    };
    let no_moderator = if *moderators == 0 {
        format!(", {}", tr!("view-no-moderator", "no moderator"))
    } else {
        String::new()
    };
    format!("  {name}, {member_count}{no_moderator}")
}
