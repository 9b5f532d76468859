//! What an export holds besides its messages.

use std::collections::BTreeMap;

use super::{Download, normalize};
use crate::record::{self, Room, User};
use crate::tally::Tally;

/// Everything about an export except its messages.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Catalog {
    /// See [`record::Header::source`].
    pub source: String,
    /// The sources that earlier exports of the same chat may have had, the likeliest first.
    pub other_sources: Vec<String>,
    /// By ID. It has everyone whom a room or a message names, with valid nicknames.
    pub users: BTreeMap<String, User>,
    /// By ID. Their names are valid, but may repeat.
    pub rooms: BTreeMap<String, Room>,
    /// The IDs of the rooms that were not selected.
    pub unselected_rooms: Vec<String>,
    /// The direct conversations without messages, which are not among `rooms`.
    pub empty_direct_rooms: Vec<Room>,
    /// The custom emoji, by name.
    pub emoji: BTreeMap<String, record::Emoji>,
    /// The missing files that can be downloaded, by their names in the download cache.
    pub downloads: BTreeMap<String, Download>,
    /// How many messages the archive yields. A long one counts once for each part.
    pub messages: u64,
    /// How many entries the export has for messages, including skipped and malformed ones.
    pub entries: u64,
    /// The entries that yield no message.
    pub skipped: Tally,
    /// What was changed or left out otherwise.
    pub notes: Tally,
}

impl Catalog {
    pub(crate) fn add_user(&mut self, user: User) {
        self.users.insert(user.id.clone(), User { name: normalize::nick(&user.name), ..user });
    }

    /// Adds a user whom the export names without describing them.
    pub(crate) fn mention_user(&mut self, id: &str, name: &str, bot: bool) {
        if !self.users.contains_key(id) {
            let unnamed = if bot { "bot" } else { id };
            let name = if name.is_empty() { unnamed } else { name };
            self.add_user(User {
                id: id.to_owned(),
                name: name.to_owned(),
                bot,
                ..Default::default()
            });
        }
    }

    /// The first description of a room counts, so a later one can't make it public.
    pub(crate) fn add_room(&mut self, mut room: Room) {
        let id = room.id.clone();
        if self.rooms.contains_key(&id) {
            return self.notes.add("room described twice", || format!("{id:?}"));
        }

        normalize::room(&mut room, &mut |note| self.notes.add(note, || format!("room {id:?}")));
        for member in room.members.iter().chain(&room.owner) {
            self.mention_user(member, "", false);
        }
        self.rooms.insert(id, room);
    }
}
