//! Reads the lists of channels in a Slack export, and works out which channel each folder of
//! messages belongs to. As in Slack's data, "channel" includes direct conversations. Each channel
//! becomes a [`Room`] with the same ID.
//!
//! A channel's messages are in *day files*, such as `general/2024-05-01.json`. Their folder is
//! named after the channel's ID or its name. An ID is unique, but a public and a private channel
//! may share a name. If a folder's channel is uncertain, its messages are skipped, because they may
//! be private.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{folder_of, read_list, strings};
use crate::read::source::{Source, normalize};
use crate::read::{Catalog, Error};
use crate::record::{Room, RoomKind};
use crate::slack::layout::join;
use crate::slack::{list, text};

/// The files that list channels, each with the kind of room that its entries become. `mpims` are
/// direct conversations of several people. The private lists come first, because only the first
/// description of a channel counts.
const LISTS: [(&str, RoomKind); 4] = [
    ("dms.json", RoomKind::Direct),
    ("mpims.json", RoomKind::Direct),
    ("groups.json", RoomKind::Private),
    ("channels.json", RoomKind::Public),
];

/// What the conversion of messages needs to know about the export's channels.
#[derive(Default)]
pub(super) struct Channels {
    /// The ID of each folder's channel, by the folder's path with its final slash. `None` if the
    /// folder could belong to any of several channels.
    folders: BTreeMap<String, Option<String>>,
    /// Whether some file names in the export are not UTF-8, and so may not match their channels.
    has_legacy_names: bool,
    /// The IDs of the pinned messages and files, by the ID of their channel.
    pub(super) pins: BTreeMap<String, BTreeSet<String>>,
}

impl Channels {
    /// Reads the lists in all `workspaces`, which are the paths of folders. Also returns a room for
    /// each entry, whose topic is still in Slack's markup.
    pub(super) fn load(
        source: &Source,
        workspaces: &BTreeSet<&str>,
        day_files: &[String],
        catalog: &mut Catalog,
    ) -> Result<(Self, Vec<Room>), Error> {
        let mut channels = Self { has_legacy_names: source.has_legacy_names, ..Self::default() };
        let mut rooms = Vec::new();
        // For a path such as `general/`, the IDs of all channels with that name.
        let mut ids_by_named_folder: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for (file, kind) in LISTS {
            for workspace in workspaces {
                read_list(source, &format!("{workspace}{file}"), catalog, |id, channel| {
                    if let Some(name) = channel["name"].as_str() {
                        let folder = format!("{workspace}{}/", normalize(name));
                        ids_by_named_folder.entry(folder).or_default().insert(id.to_owned());
                    }

                    channels.folders.insert(format!("{workspace}{id}/"), Some(id.to_owned()));
                    for pin in list(channel, "pins") {
                        let pins = channels.pins.entry(id.to_owned()).or_default();
                        pins.insert(text(pin, "id").to_owned());
                    }
                    rooms.push(to_room(id, channel, kind));
                })?;
            }
        }
        channels.assign_named_folders(ids_by_named_folder, day_files);
        Ok((channels, rooms))
    }

    /// Assigns the folders that are named after channels. If several channels share a name, the
    /// folder belongs to the one that has no folder under its ID. If that doesn't decide it, the
    /// folder gets no channel.
    fn assign_named_folders(
        &mut self,
        ids_by_named_folder: BTreeMap<String, BTreeSet<String>>,
        day_files: &[String],
    ) {
        // So far, `room_of` knows only the folders that are named after IDs.
        let with_id_folder = day_files.iter().filter_map(|day| self.room_of(day).ok());
        let with_id_folder: BTreeSet<_> = with_id_folder.map(str::to_owned).collect();
        for (folder, mut ids) in ids_by_named_folder {
            if ids.len() > 1 {
                ids.retain(|id| !with_id_folder.contains(id));
            }
            let only_id = if ids.len() == 1 { ids.pop_last() } else { None };
            // If the name is also a channel's ID, the folder stays with that channel.
            self.folders.entry(folder).or_insert(only_id);
        }
    }

    /// The ID of the room that a day file belongs to, or the reason why its messages are skipped.
    pub(super) fn room_of(&self, day_file: &str) -> Result<&str, &'static str> {
        // The comments on a canvas or a list have a folder such as `FC:F1:Title`. On Windows, its
        // colons become underscores.
        let is_comment_folder = |name: &str| name.starts_with("FC:") || name.starts_with("FC_");
        match self.folders.get(folder_of(day_file)) {
            Some(room) => room.as_deref().ok_or("several channels have its folder's name"),
            None if day_file.split('/').any(is_comment_folder) => {
                Err("comment on a canvas or a list")
            }
            None if self.has_legacy_names && !folder_of(day_file).is_ascii() => Err(
                "its folder's name is in an old Windows encoding; pass the original ZIP file from Slack",
            ),
            None => Err("its folder is not that of a listed channel"),
        }
    }
}

/// Converts an entry of a list. `listed_as` is the list's kind, which the entry's own flags can
/// make more private.
fn to_room(id: &str, channel: &Value, listed_as: RoomKind) -> Room {
    let kind = if channel["is_im"] == true || channel["is_mpim"] == true {
        RoomKind::Direct
    } else if listed_as == RoomKind::Public && channel["is_private"] == true {
        RoomKind::Private
    } else {
        listed_as
    };

    let topic = text(&channel["topic"], "value").to_owned();
    let purpose = text(&channel["purpose"], "value").to_owned();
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
