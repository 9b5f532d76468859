//! Reads a Slack workspace's export for an import.
//!
//! The export has lists of users and channels, and a folder for each channel with one file of
//! messages for each day. Enterprise Grid repeats that layout for each workspace, in `teams/NAME/`.

mod channels;
mod custom_emoji;
mod message;
mod survey;
mod uploads;
mod users;

use std::collections::BTreeSet;

use serde_json::Value;

use super::mrkdwn::{Converter, Names};
use super::{list, text};
use crate::read::json::{self, Layout};
use crate::read::source::{Source, is_metadata};
use crate::read::{Catalog, Error, Parsed, Reader};
use crate::record::{Record, Room, RoomKind};
use channels::Channels;
use uploads::Uploads;
use users::Users;

/// Every export has one of these.
const USER_LISTS: [&str; 2] = ["org_users.json", "users.json"];
/// Lists of things that chatty doesn't have, with the note for each entry.
const IGNORED_LISTS: [(&str, &str); 6] = [
    ("canvases.json", "canvas left out, unless a message shares it"),
    ("lists.json", "list left out, unless a message shares it"),
    ("huddle_transcripts.json", "huddle's transcript left out"),
    ("file_conversations.json", "discussion of a canvas or a list left out"),
    ("integration_logs.json", "entry in the apps' activity log left out"),
    ("content_flags.json", "report about a message left out"),
];
const EMPTY_FILE: &str = "file is empty, so the export may be incomplete";

/// What is needed to read the messages of a workspace, or of all in an organization.
pub(crate) struct Workspace {
    names: Names,
    channels: Channels,
    uploads: Uploads,
    /// The files that hold messages.
    days: Vec<String>,
    guests: BTreeSet<String>,
}

impl Workspace {
    /// Finds the export's folder, and adds everything but its messages to the catalog.
    pub(crate) fn open(source: &mut Source, catalog: &mut Catalog) -> Result<Self, Error> {
        enter_root(source)?;
        let source = &*source;
        let folders = workspace_folders(source);
        let is_grid = folders.len() > 1 || source.contains(USER_LISTS[0]);
        let uploads = Uploads::new(source);
        let mut users = read_users(source, &folders, &uploads, catalog)?;

        let days: Vec<_> =
            source.names().filter(|path| is_day(path, &folders)).map(str::to_owned).collect();
        let (channels, rooms) = Channels::load(source, &folders, &days, catalog)?;
        for creator in rooms.iter().flat_map(|room| &room.owner) {
            users.count_channel_of(creator);
        }

        let names = Names { emoji: custom_emoji::load(source, catalog)?, ..Names::default() };
        let mut workspace = Self { names, channels, uploads, days, guests: BTreeSet::new() };
        survey::run(&workspace, source, &mut users, catalog)?;
        workspace.names.users = users.finish(is_grid, &mut workspace.guests, catalog);
        workspace.add_rooms(rooms, catalog);
        workspace.note_unread_days(source, catalog);

        for folder in folders.iter().filter(|folder| !folder.is_empty()) {
            let note = "workspace whose public channels become public to the whole organization";
            catalog.notes.add(note, || folder.escape_debug().to_string());
        }
        Ok(workspace)
    }

    /// Records the names of the public channels, and adds all rooms to the catalog.
    fn add_rooms(&mut self, rooms: Vec<Room>, catalog: &mut Catalog) {
        // As in the catalog, only the first description of a room counts.
        let mut seen = BTreeSet::new();
        let first_descriptions = rooms.iter().filter(|room| seen.insert(room.id.clone()));
        let public = first_descriptions.filter(|room| room.kind == RoomKind::Public);
        self.names.channels = public.map(|room| (room.id.clone(), room.name.clone())).collect();

        for room in rooms {
            let topic = Converter::new(&self.names).mrkdwn(&room.topic);
            catalog.add_room(Room { topic, ..room });
        }
    }

    /// Reports the folders whose messages are skipped, and the files that are empty.
    fn note_unread_days(&self, source: &Source, catalog: &mut Catalog) {
        let skipped = self.days.iter().filter(|day| self.channels.room_of(day).is_err());
        let folders: BTreeSet<_> = skipped.map(|day| folder_of(day)).collect();
        catalog.notes.add_paths(
            "folder whose messages are skipped",
            &folders.into_iter().collect::<Vec<_>>(),
        );
        let empty = self.days.iter().filter(|day| source.size(day) == Some(0));
        catalog.notes.add_paths(EMPTY_FILE, &empty.map(String::as_str).collect::<Vec<_>>());
    }
}

impl Reader for Workspace {
    fn is_guest(&self, user: &str) -> bool {
        self.guests.contains(user)
    }

    fn layout(&self) -> Layout {
        Layout::Array
    }

    fn files(&self, _: &Source) -> Vec<String> {
        self.days.clone()
    }

    fn read(&self, _: &Source, file: &str, record: &[u8], out: &mut Parsed) {
        let message = json::parse(record).and_then(|entry| {
            self.message(file, &entry, &mut out.notes).map_err(|reason| (reason, String::new()))
        });
        out.records.push(message.map(Record::Message));
    }

    fn is_bot(&self, id: &str) -> bool {
        message::is_bot_id(id)
    }
}

/// Reads the users of all workspace folders, and reports the lists there that are not imported.
fn read_users(
    source: &Source,
    folders: &BTreeSet<&str>,
    uploads: &Uploads,
    catalog: &mut Catalog,
) -> Result<Users, Error> {
    let mut users = Users::default();
    for folder in folders {
        for file in USER_LISTS {
            read_list(source, &format!("{folder}{file}"), catalog, |id, user| {
                users.add_listed(id, user, uploads)
            })?;
        }
        note_ignored_lists(source, folder, catalog)?;
    }

    if users.len() == 0 {
        return Err(source
            .invalid("its users.json is missing or lists no users; download the export again"));
    }
    Ok(users)
}

/// Makes the outermost folder that has a list of users or channels the root of the export.
fn enter_root(source: &mut Source) -> Result<(), Error> {
    let lists = source.names().filter_map(|path| {
        let list = USER_LISTS
            .into_iter()
            .chain(["channels.json"])
            .find(|list| path.rsplit('/').next() == Some(list))?;
        Some((path.matches('/').count(), list))
    });
    let Some((_, list)) = lists.min() else {
        let advice = "pass the ZIP file of Slack's JSON export, or use `import chatty` or `import mattermost`";
        return Err(source.invalid(format!("it has no users.json; {advice}")));
    };
    source.enter_folder_of(list).map(drop)
}

/// The folders of the workspaces: the root, whose path is empty, and each `teams/NAME/` that has a
/// list of users or channels.
fn workspace_folders(source: &Source) -> BTreeSet<&str> {
    let is_list = |path: &&str| {
        matches!(
            Vec::from_iter(path.split('/'))[..],
            ["teams", _, "users.json" | "channels.json" | "groups.json"]
        )
    };
    source.names().filter(is_list).map(folder_of).chain([""]).collect()
}

/// A path up to and including its last slash.
fn folder_of(path: &str) -> &str {
    path.trim_end_matches(|c| c != '/')
}

/// Whether a file holds messages. A file that is named after a date counts even outside a channel's
/// folder, so that its messages are at least reported as skipped.
fn is_day(path: &str, workspaces: &BTreeSet<&str>) -> bool {
    let Some((folder, name)) = path.strip_suffix(".json").and_then(|stem| stem.rsplit_once('/'))
    else {
        return false;
    };

    let is_in_channel = workspaces.contains(folder_of(folder));
    if name.parse::<jiff::civil::Date>().is_ok() {
        return is_in_channel || uploads::file_id(path).is_none();
    }
    is_in_channel && uploads::file_id(path).is_none() && !is_metadata(path)
}

fn note_ignored_lists(source: &Source, folder: &str, catalog: &mut Catalog) -> Result<(), Error> {
    for (file, note) in IGNORED_LISTS {
        let path = format!("{folder}{file}");
        split_list(source, &path, |_, _| {
            catalog.notes.add(note, || path.escape_debug().to_string())
        })?;
    }
    Ok(())
}

/// Calls `add` for each object of a list that has an ID, with that ID.
fn read_list(
    source: &Source,
    path: &str,
    catalog: &mut Catalog,
    mut add: impl FnMut(&str, &Value),
) -> Result<(), Error> {
    if source.size(path) == Some(0) {
        catalog.notes.add_paths(EMPTY_FILE, &[path]);
    }
    split_list(source, path, |number, record| match json::parse::<Value>(record) {
        Ok(object) if !text(&object, "id").is_empty() => add(text(&object, "id"), &object),
        // Programs in Go write this for an empty list.
        Ok(Value::Null) => {}
        _ => catalog.notes.add("malformed user or channel left out", || {
            format!("{}, entry {number}", path.escape_debug())
        }),
    })
}

/// Calls `visit` with the number and the bytes of each entry of a list, if the export has the list.
fn split_list(source: &Source, path: &str, visit: impl FnMut(u64, &[u8])) -> Result<(), Error> {
    if !source.contains(path) {
        return Ok(());
    }
    source.read(path, |file| json::split(file, Layout::Array, visit))
}

fn strings(object: &Value, key: &str) -> Vec<String> {
    list(object, key).iter().filter_map(Value::as_str).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests;
