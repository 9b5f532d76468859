//! The owner's commands for all rooms of the cluster: listing them, appointing a moderator for one
//! that has none, and deleting an abandoned one. The owner may know a room only from this list, so
//! names are resolved against it.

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
    /// The name of the room being searched for.
    fn room(&self) -> Option<&str> {
        match self {
            Self::List => None,
            Self::Appoint(_, room) | Self::Delete(room) => Some(room),
        }
    }
}

impl Account {
    /// Starts scanning the cluster's rooms.
    pub(super) fn scan_cluster_rooms(
        &mut self,
        conv: ConversationId,
        action: ClusterRoomAction,
        session: &mut Session,
    ) {
        self.state.rooms.clear();
        let first = GetCensus::Rooms(RoomId::new(0));
        session.request_feature(conv, RequestPurpose::ClusterRooms { action, behind: 0 }, &first);
    }

    /// Continues a scan after a page of rooms has arrived. `behind` is the number of rooms that
    /// earlier pages had. The scan ends when the action's room is found, or after the last page.
    pub(crate) fn on_cluster_rooms(
        &self,
        conv: ConversationId,
        action: ClusterRoomAction,
        behind: usize,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let rooms = &self.state.rooms;
        let is_match = |summary: &&RoomSummary| {
            action.room().is_some_and(|room| fold(&summary.name) == fold(room))
        };
        let found = rooms.iter().find(is_match).map(|summary| summary.id);
        let count = rooms.len();

        // A full page means that there may be more rooms after its last one.
        let is_page_full = count.saturating_sub(behind) >= LIST_ENTRIES_MAX;
        let last = rooms.last().map(|summary| summary.id);

        match (action, found, last) {
            (ClusterRoomAction::Appoint(person, _), Some(room), _) => {
                appoint(conv, room, &person, session)
            }
            (ClusterRoomAction::Delete(name), Some(room), _) => {
                let text = tr!("view-room-deleted", "Deleted {name} and all its messages.", name);
                session.request_feature(conv, RequestPurpose::Done(text), &DeleteRoom { room });
            }
            (action, _, Some(last)) if is_page_full => {
                let next = RequestPurpose::ClusterRooms { action, behind: count };
                session.request_feature(conv, next, &GetCensus::Rooms(last));
            }
            (ClusterRoomAction::List, ..) => self.show_cluster_rooms(conv, conversations, session),
            (ClusterRoomAction::Appoint(_, name) | ClusterRoomAction::Delete(name), ..) => {
                conversations.show_note(
                    conv,
                    EntryKind::Error,
                    tr!("view-no-such-room", "there is no room {name}", name),
                    session,
                );
            }
        }
    }

    /// Shows the rooms, those without moderators first.
    fn show_cluster_rooms(
        &self,
        conv: ConversationId,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let mut rooms: Vec<&RoomSummary> = self.state.rooms.iter().collect();
        rooms.sort_by_cached_key(|summary| (summary.moderators > 0, fold(&summary.name)));
        let mut text = listed(rooms.iter().map(|summary| describe_room(summary)), rooms.len());
        if rooms.first().is_some_and(|summary| summary.moderators == 0) {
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

    /// Deletes a room by name. A room without a conversation here is first looked up in the list of
    /// all rooms.
    pub(crate) fn delete_room(
        &mut self,
        name: &str,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        let conv = conversations.room_named(name);
        match conv {
            ConversationId::Room(room) if conversations.contains_key(&conv) => {
                session.request_feature(conv, RequestPurpose::Leave, &DeleteRoom { room });
            }
            _ => {
                if let Some(active) = conversations.active_id() {
                    self.scan_cluster_rooms(
                        active,
                        ClusterRoomAction::Delete(name.to_owned()),
                        session,
                    );
                }
            }
        }
    }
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

fn describe_room(RoomSummary { name, members, moderators, .. }: &RoomSummary) -> String {
    let members = match members {
        0 => return format!("  {name}, {}", tr!("view-no-members", "no members")),
        1 => tr!("view-one-member", "1 member"),
        _ => tr!("view-members", "{count} members", count = members),
    };
    let no_moderator = if *moderators == 0 {
        format!(", {}", tr!("view-no-moderator", "no moderator"))
    } else {
        String::new()
    };
    format!("  {name}, {members}{no_moderator}")
}
