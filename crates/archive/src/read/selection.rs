//! The operator's choice of which conversations to import from an export.

use std::collections::BTreeMap;

use super::normalize::room_name;
use crate::record::{Room, RoomKind};

/// Chooses channels by their names or IDs. The default is everything.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Selection {
    /// Unless this is empty, only these channels are imported, and no direct conversations.
    pub include: Vec<String>,
    /// These channels are left out.
    pub exclude: Vec<String>,
    /// Whether direct and group conversations are left out.
    pub without_direct: bool,
}

/// Whether `name` is the room's name or ID.
///
/// Mattermost's IDs look like `team/name-in-url`, and the team may be left out.
fn is_named(room: &Room, name: &str) -> bool {
    let id = name.trim().trim_start_matches(['#', '~']);
    room.id == id
        || room.id.split_once('/').is_some_and(|(_, channel)| channel == id)
        || room.name.to_lowercase() == room_name(name).to_lowercase()
}

impl Selection {
    pub(super) fn contains(&self, room: &Room) -> bool {
        let is_in = |names: &[String]| names.iter().any(|name| is_named(room, name));
        let is_excluded =
            is_in(&self.exclude) || (self.without_direct && room.kind == RoomKind::Direct);
        !is_excluded && (self.include.is_empty() || is_in(&self.include))
    }

    /// Refuses an unknown name, because a typo would import a channel that was to be left out.
    pub(super) fn check(&self, rooms: &BTreeMap<String, Room>) -> Result<(), String> {
        let mut names = self.include.iter().chain(&self.exclude);
        match names.find(|name| !rooms.values().any(|room| is_named(room, name))) {
            Some(name) => Err(format!(
                "it has no channel named {name:?}; to list them, run `--dry-run --json` without choosing any"
            )),
            None => Ok(()),
        }
    }
}
