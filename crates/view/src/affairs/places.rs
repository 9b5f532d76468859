//! The rooms of the whole cluster, for its owner: a list of them, an op for one that has none, and the end of one that
//! everybody has left. He may know a room from this list alone, so he can name it here.

use chatty_core::chat::features::appoint::Appoint;
use chatty_core::chat::features::census::{PeopleOfCluster, TOLD_MAX};
use chatty_core::chat::features::names::DeleteRoom;
use chatty_core::event::Rank;
use chatty_core::id::RoomId;
use chatty_core::session::Participant;
use chatty_core::types::name::fold;

use crate::asked::Asked;
use crate::lists::listed;
use crate::model::{ConversationId, EntryKind, RoomSummary};
use crate::view::View;

/// What to do with the rooms, which come piece by piece.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Care {
    /// List them all.
    List,
    /// Make him op of that one.
    Appoint(Participant, String),
    /// Delete that one.
    Delete(String),
}

impl Care {
    /// The room that is looked for.
    fn room(&self) -> Option<&str> {
        match self {
            Self::List => None,
            Self::Appoint(_, room) | Self::Delete(room) => Some(room),
        }
    }
}

impl View {
    /// Goes through the rooms of the cluster.
    pub(crate) fn look_after(&mut self, conv: ConversationId, care: Care) {
        self.affairs.rooms.clear();
        let first = PeopleOfCluster::Rooms(RoomId::new(0));
        self.ask_feature(conv, Asked::Places { care, behind: 0 }, &first);
    }

    /// More rooms have come: those after the first `behind`.
    pub(crate) fn on_places(&mut self, conv: ConversationId, care: Care, behind: usize) {
        let rooms = &self.affairs.rooms;
        let is_it =
            |place: &&RoomSummary| care.room().is_some_and(|room| fold(&place.name) == fold(room));
        let found = rooms.iter().find(is_it).map(|place| place.id);
        let (count, last) = (rooms.len(), rooms.last().map(|place| place.id));
        match (care, found, last) {
            (Care::Appoint(person, _), Some(room), _) => self.appoint(conv, room, &person),
            (Care::Delete(name), Some(room), _) => {
                let text = format!("Deleted {name} and all its messages.");
                self.ask_feature(conv, Asked::Done(text), &DeleteRoom { room });
            }
            (care, _, Some(last)) if count.saturating_sub(behind) >= TOLD_MAX => {
                let next = Asked::Places { care, behind: count };
                self.ask_feature(conv, next, &PeopleOfCluster::Rooms(last));
            }
            (Care::List, ..) => self.tell_places(conv),
            (Care::Appoint(_, name) | Care::Delete(name), ..) => {
                self.tell(conv, EntryKind::Error, format!("there is no room {name}"));
            }
        }
    }

    pub(crate) fn appoint(&mut self, conv: ConversationId, room: RoomId, person: &Participant) {
        let text = format!("{} is now a moderator of that room.", person.nick);
        let appoint = Appoint { room, account: person.account, rank: Rank::Op };
        self.ask_feature(conv, Asked::Done(text), &appoint);
    }

    /// Those without ops come first.
    fn tell_places(&mut self, conv: ConversationId) {
        let mut rooms: Vec<&RoomSummary> = self.affairs.rooms.iter().collect();
        rooms.sort_by_cached_key(|place| (place.moderators > 0, fold(&place.name)));
        let mut text = listed(rooms.iter().map(|place| line(place)), rooms.len());
        if rooms.first().is_some_and(|place| place.moderators == 0) {
            text.push_str(
                "\n/appoint NICK ROOM makes a member a moderator. /delete ROOM deletes a room.",
            );
        }
        self.tell(conv, EntryKind::Info, format!("All rooms in the cluster:\n{text}"));
    }
}

fn line(RoomSummary { name, members, moderators, .. }: &RoomSummary) -> String {
    let members = match members {
        0 => return format!("  {name}, no members"),
        1 => "1 member".to_owned(),
        _ => format!("{members} members"),
    };
    let ops = if *moderators == 0 { ", no moderator" } else { "" };
    format!("  {name}, {members}{ops}")
}
