//! Makes a quick first pass over a Slack export's messages, before any of them is converted.
//!
//! The pass finds two things:
//!
//! - Users and integrations that `users.json` lacks. A user of another organization is described
//!   only in their own messages, which may come after those that mention them.
//! - Pins whose message or file is not in the export. These are reported to the operator.
//!
//! An *entry* is one message or notice, and a *record* is its unparsed JSON. Most records are
//! parsed only as far as an [`Outline`].

use serde::Deserialize;
use serde_json::{Value, json};

use super::Workspace;
use super::users::Users;
use crate::read::json::{self, Layout};
use crate::read::source::Source;
use crate::read::{CATALOG_MAX, Catalog, Error};
use crate::slack::text;

/// The few fields of an entry that this pass always needs.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Outline {
    /// The entry's time, which is also its ID.
    ts: String,
    /// The author's ID. Empty if the entry names no user.
    user: String,
    /// The kind of entry, such as `bot_add` for the notice that an integration was added.
    subtype: String,
    /// The file of an old message. Newer messages have `files`.
    file: Option<FileId>,
    files: Vec<FileId>,
}

/// A shared file, of which only the ID is parsed.
#[derive(Deserialize)]
struct FileId {
    id: Option<String>,
}

/// Reads every message. Adds the unlisted authors to `users`, and adds a note to the catalog for
/// each pin whose message is missing.
pub(super) fn run(
    workspace: &Workspace,
    source: &Source,
    users: &mut Users,
    catalog: &mut Catalog,
) -> Result<(), Error> {
    // Start with all pins, by room, and remove each one when its message or file is found.
    let mut missing_pins = workspace.channels.pins.clone();
    for day_file in &workspace.day_files {
        let Ok(room) = workspace.channels.room_of(day_file) else { continue };
        let visit = |_position, record: &[u8]| {
            let Ok(outline) = json::parse::<Outline>(record) else { return };
            if let Some(pins) = missing_pins.get_mut(room) {
                let files = outline.files.iter().chain(&outline.file);
                let file_ids = files.filter_map(|file| file.id.as_ref());
                for id in file_ids.chain([&outline.ts]) {
                    pins.remove(id);
                }
            }

            add_unlisted_user(&outline, record, workspace, users);
        };
        source.read(day_file, |file| json::split(file, Layout::Array, visit))?;
    }

    for (room, pins) in missing_pins {
        for pin in pins {
            let note = "pin left out, because the export lacks its message";
            catalog.notes.add(note, || format!("{pin:?} in room {room:?}"));
        }
    }
    Ok(())
}

/// Adds the integration that an entry introduces, or else its author if they are not known yet.
fn add_unlisted_user(outline: &Outline, record: &[u8], workspace: &Workspace, users: &mut Users) {
    let is_unlisted = !outline.user.is_empty() && !users.contains(&outline.user);
    let may_add_user = is_unlisted || outline.subtype == "bot_add";
    if !may_add_user || users.len() >= CATALOG_MAX {
        return;
    }

    let Ok(entry) = json::parse::<Value>(record) else { return };
    if let Some((id, integration)) = added_integration(&entry) {
        users.add(id, &integration, &workspace.uploads);
    } else if is_unlisted && let Some((id, user)) = author(&entry) {
        users.add(id, &user, &workspace.uploads);
    }
}

/// The ID of an entry's author, and their description in the form of an entry of `users.json`.
/// `None` if the entry doesn't describe its author.
fn author(entry: &Value) -> Option<(&str, Value)> {
    let profile = &entry["user_profile"];
    let bot_profile = &entry["bot_profile"];
    let description = if entry["user"] == "USLACKBOT" {
        json!({"name": "slackbot"})
    } else if profile.is_object() {
        json!({"profile": profile, "team_id": profile["team"]})
    } else if bot_profile.is_object() {
        json!({"name": bot_profile["name"], "is_bot": true})
    } else {
        return None;
    };
    Some((text(entry, "user"), description))
}

/// Like [`author`], for the integration that a `bot_add` notice introduces. Old exports name the
/// integration nowhere else. `None` for any other entry.
fn added_integration(entry: &Value) -> Option<(&str, Value)> {
    let id = entry["bot_id"].as_str().filter(|_| entry["subtype"] == "bot_add")?;
    // The notice ends with a link such as `<URL|NAME>`.
    let (_, name) = text(entry, "text").strip_suffix('>')?.rsplit_once('|')?;
    Some((id, json!({"name": name, "is_bot": true})))
}
