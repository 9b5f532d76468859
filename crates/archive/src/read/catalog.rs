//! The [`Catalog`]: an export's users, rooms and custom emoji, and the counts for the import's
//! report. It is filled while the export is opened and, unlike the messages, stays in memory.

use std::collections::BTreeMap;

use super::{Download, normalize};
use crate::record::{self, Room, User};
use crate::tally::Tally;

/// Everything about an export except its messages.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Catalog {
    /// The name that identifies the exported chat, such as `slack:T0SHIP`. An import recognizes
    /// what it already has by this name and the IDs. See [`record::Header::source`].
    pub source: String,
    /// Other values that `source` may have had in earlier imports of the same chat, the likeliest
    /// first. Slack's and Mattermost's exports don't name their chat, so their source is a guess.
    pub other_sources: Vec<String>,
    /// The users by ID, including everyone whom a room or a message names. Their names are valid
    /// nicknames.
    pub users: BTreeMap<String, User>,
    /// The rooms to import, by ID. Their names are valid, but may repeat.
    pub rooms: BTreeMap<String, Room>,
    /// The IDs of the rooms that the operator chose not to import, which are not among `rooms`.
    pub unselected_rooms: Vec<String>,
    /// The direct conversations without messages, which are not among `rooms`.
    pub empty_direct_rooms: Vec<Room>,
    /// The custom emoji, by name.
    pub emoji: BTreeMap<String, record::Emoji>,
    /// The files that the export only links to, and that are not downloaded yet. The key is the
    /// name that a file must get in [`Options::download_cache`](super::Options::download_cache).
    pub downloads: BTreeMap<String, Download>,
    /// How many messages the archive yields. A message that is split, because of a long text or
    /// several files, counts once for each part.
    pub messages: u64,
    /// How many messages the export itself lists, including skipped and malformed ones.
    pub entries: u64,
    /// How many of those `entries` are not imported, by reason.
    pub skipped: Tally,
    /// How often anything else was changed or left out, by reason.
    pub notes: Tally,
}

impl Catalog {
    /// Adds or replaces a user, and makes their name a valid nickname.
    pub(crate) fn add_user(&mut self, user: User) {
        self.users.insert(user.id.clone(), User { name: normalize::nick(&user.name), ..user });
    }

    /// Makes sure that the catalog has the user with this ID, because an export may refer to a user
    /// without describing them. A user who is added is named after their ID.
    pub(crate) fn ensure_user(&mut self, id: &str) {
        self.ensure_author(id, "", false);
    }

    /// Like [`Self::ensure_user`] for a message's author, whose `name` the message may give.
    pub(crate) fn ensure_author(&mut self, id: &str, name: &str, is_bot: bool) {
        if self.users.contains_key(id) {
            return;
        }

        let fallback_name = if is_bot { "bot" } else { id };
        let name = if name.is_empty() { fallback_name } else { name };
        self.add_user(User {
            id: id.to_owned(),
            name: name.to_owned(),
            bot: is_bot,
            ..Default::default()
        });
    }

    /// Makes a room valid, and adds it with its members. If the export describes a room twice, the
    /// second description is ignored, so that it can't make a private room public.
    pub(crate) fn add_room(&mut self, mut room: Room) {
        let id = room.id.clone();
        if self.rooms.contains_key(&id) {
            self.notes.add("room described twice", || format!("{id:?}"));
            return;
        }

        normalize::room(&mut room, &mut |note| self.notes.add(note, || format!("room {id:?}")));
        for member in room.members.iter().chain(&room.owner) {
            self.ensure_user(member);
        }
        self.rooms.insert(id, room);
    }
}
