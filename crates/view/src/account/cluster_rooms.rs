//! The owner's commands for all rooms of the cluster: listing them, appointing a moderator for one
//! that has none, and deleting an abandoned one. The owner may know a room only from this list, so
//! names are resolved against it.

use chatty_core::chat::features::admin::appoint::Appoint;
use chatty_core::chat::features::admin::census::{GetCensus, LIST_ENTRIES_MAX};
use chatty_core::chat::features::room::naming::DeleteRoom;
use chatty_core::event::Rank;
use chatty_core::id::RoomId;
use chatty_core::session::Participant;
use chatty_core::types::sort;
use chatty_core::types::strings::name::fold;

use crate::commands::format::listed;
use crate::model::{ConversationId, EntryKind, RoomSummary};
use crate::requests::RequestPurpose;
use crate::view::View;

/// What to do with the room list, which arrives in chunks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ClusterRoomAction {
    /// List them all.
    List,
    /// Make this user a moderator of the named room.
    Appoint(Participant, String),
    /// Delete the named room.
    Delete(String),
}

impl ClusterRoomAction {
    /// The name of the room being searched for.
    fn room(&self) -> Option<&str> {
        match self {
            Self::List => None,
            Self::Appoint(_, room) | Self::Delete(room) => Some(room),
        }
    }
}

impl View {
    /// Starts scanning the cluster's rooms.
    pub(crate) fn scan_cluster_rooms(&mut self, conv: ConversationId, care: ClusterRoomAction) {
        self.account_state.rooms.clear();
        let first = GetCensus::Rooms(RoomId::new(0));
        self.request_feature(conv, RequestPurpose::ClusterRooms { care, behind: 0 }, &first);
    }

    /// Handles the rooms that arrived after the first `behind`.
    pub(crate) fn on_cluster_rooms(
        &mut self,
        conv: ConversationId,
        care: ClusterRoomAction,
        behind: usize,
    ) {
        let rooms = &self.account_state.rooms;
        let is_it =
            |place: &&RoomSummary| care.room().is_some_and(|room| fold(&place.name) == fold(room));
        let found = rooms.iter().find(is_it).map(|place| place.id);
        let (count, last) = (rooms.len(), rooms.last().map(|place| place.id));
        match (care, found, last) {
            (ClusterRoomAction::Appoint(person, _), Some(room), _) => {
                self.appoint(conv, room, &person)
            }
            (ClusterRoomAction::Delete(name), Some(room), _) => {
                let text = format!("Deleted {name} and all its messages.");
                self.request_feature(conv, RequestPurpose::Done(text), &DeleteRoom { room });
            }
            (care, _, Some(last)) if count.saturating_sub(behind) >= LIST_ENTRIES_MAX => {
                let next = RequestPurpose::ClusterRooms { care, behind: count };
                self.request_feature(conv, next, &GetCensus::Rooms(last));
            }
            (ClusterRoomAction::List, ..) => self.show_cluster_rooms(conv),
            (ClusterRoomAction::Appoint(_, name) | ClusterRoomAction::Delete(name), ..) => {
                self.show_note(conv, EntryKind::Error, format!("there is no room {name}"));
            }
        }
    }

    pub(crate) fn appoint(&mut self, conv: ConversationId, room: RoomId, person: &Participant) {
        let text = format!("{} is now a moderator of that room.", person.nick);
        let appoint = Appoint { room, account: person.account, rank: Rank::Op };
        self.request_feature(conv, RequestPurpose::Done(text), &appoint);
    }

    /// Shows the rooms, those without moderators first.
    fn show_cluster_rooms(&mut self, conv: ConversationId) {
        let mut rooms: Vec<&RoomSummary> = self.account_state.rooms.iter().collect();
        sort::by_key(&mut rooms, |place| (place.moderators > 0, fold(&place.name)));
        let mut text = listed(rooms.iter().map(|place| describe_room(place)), rooms.len());
        if rooms.first().is_some_and(|place| place.moderators == 0) {
            text.push_str(
                "\n/appoint NICK ROOM makes a member a moderator. /delete ROOM deletes a room.",
            );
        }
        self.show_note(conv, EntryKind::Info, format!("All rooms in the cluster:\n{text}"));
    }
}

fn describe_room(RoomSummary { name, members, moderators, .. }: &RoomSummary) -> String {
    let members = match members {
        0 => return format!("  {name}, no members"),
        1 => "1 member".to_owned(),
        _ => format!("{members} members"),
    };
    let ops = if *moderators == 0 { ", no moderator" } else { "" };
    format!("  {name}, {members}{ops}")
}
