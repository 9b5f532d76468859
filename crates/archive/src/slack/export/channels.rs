//! Reads the lists of conversations in a Slack export, and works out which conversation each folder
//! of messages belongs to. A folder is named after its conversation's ID or name.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{folder_of, read_list, strings};
use crate::read::source::{Source, normalize};
use crate::read::{Catalog, Error};
use crate::record::{Room, RoomKind};
use crate::slack::layout::join;
use crate::slack::{list, text};

/// The files that list conversations. The private ones come first, because only the first
/// description of a conversation counts.
const LISTS: [(&str, RoomKind); 4] = [
    ("dms.json", RoomKind::Direct),
    ("mpims.json", RoomKind::Direct),
    ("groups.json", RoomKind::Private),
    ("channels.json", RoomKind::Public),
];

#[derive(Default)]
pub(super) struct Channels {
    /// The ID of each folder's conversation. `None` if it could be any of several.
    folders: BTreeMap<String, Option<String>>,
    /// Whether some names in the export are not UTF-8.
    has_legacy_names: bool,
    /// The IDs of each conversation's pinned messages and files.
    pub(super) pins: BTreeMap<String, BTreeSet<String>>,
}

impl Channels {
    /// Reads the lists of all workspaces. Also returns the rooms, whose topics are still in Slack's
    /// markup.
    pub(super) fn load(
        source: &Source,
        workspaces: &BTreeSet<&str>,
        days: &[String],
        catalog: &mut Catalog,
    ) -> Result<(Self, Vec<Room>), Error> {
        let mut channels = Self { has_legacy_names: source.has_legacy_names, ..Self::default() };
        let mut rooms = Vec::new();
        // For each folder that a channel's name would give, the IDs of the channels with that name.
        let mut claims: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for (file, kind) in LISTS {
            for workspace in workspaces {
                read_list(source, &format!("{workspace}{file}"), catalog, |id, channel| {
                    if let Some(name) = channel["name"].as_str() {
                        let folder = format!("{workspace}{}/", normalize(name));
                        claims.entry(folder).or_default().insert(id.to_owned());
                    }

                    channels.folders.insert(format!("{workspace}{id}/"), Some(id.to_owned()));
                    for pin in list(channel, "pins") {
                        let pins = channels.pins.entry(id.to_owned()).or_default();
                        pins.insert(text(pin, "id").to_owned());
                    }
                    rooms.push(room(id, channel, kind));
                })?;
            }
        }
        channels.assign_named_folders(claims, days);
        Ok((channels, rooms))
    }

    /// Assigns the folders that are named after channels. If several channels share a name, the
    /// folder belongs to the one that has no folder under its ID. If that doesn't decide it, the
    /// folder's messages are skipped, because they may be private.
    fn assign_named_folders(
        &mut self,
        claims: BTreeMap<String, BTreeSet<String>>,
        days: &[String],
    ) {
        let with_id_folder = days.iter().filter_map(|day| self.room_of(day).ok());
        let with_id_folder: BTreeSet<_> = with_id_folder.map(str::to_owned).collect();
        for (folder, mut ids) in claims {
            if ids.len() > 1 {
                ids.retain(|id| !with_id_folder.contains(id));
            }
            let only = if ids.len() == 1 { ids.pop_last() } else { None };
            self.folders.entry(folder).or_insert(only);
        }
    }

    /// The ID of the conversation that a day's file belongs to, or why its messages are skipped.
    pub(super) fn room_of(&self, day: &str) -> Result<&str, &'static str> {
        // A folder of comments has a name like `FC:F1:Title`, whose colons Windows replaces.
        let is_comments = |name: &str| name.starts_with("FC:") || name.starts_with("FC_");
        match self.folders.get(folder_of(day)) {
            Some(room) => room.as_deref().ok_or("several channels have its folder's name"),
            None if day.split('/').any(is_comments) => Err("comment on a canvas or a list"),
            None if self.has_legacy_names && !folder_of(day).is_ascii() => Err(
                "its folder's name is in an old Windows encoding; pass the original ZIP file from Slack",
            ),
            None => Err("its folder is not that of a listed channel"),
        }
    }
}

fn room(id: &str, channel: &Value, listed_as: RoomKind) -> Room {
    let kind = match listed_as {
        _ if channel["is_im"] == true || channel["is_mpim"] == true => RoomKind::Direct,
        RoomKind::Public if channel["is_private"] == true => RoomKind::Private,
        kind => kind,
    };

    let [topic, purpose] = ["topic", "purpose"].map(|key| text(&channel[key], "value").to_owned());
    Room {
        id: id.to_owned(),
        kind,
        name: text(channel, "name").to_owned(),
        topic: match kind {
            // Slack generates the topics of direct conversations.
            RoomKind::Direct => String::new(),
            _ if topic == purpose => topic,
            _ => join([topic, purpose], " · "),
        },
        owner: channel["creator"].as_str().filter(|id| !id.is_empty()).map(str::to_owned),
        members: strings(channel, "members"),
        archived: channel["is_archived"] == true && kind != RoomKind::Direct,
        default: channel["is_general"] == true,
        ..Default::default()
    }
}
