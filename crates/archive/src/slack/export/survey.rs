//! A quick pass over a Slack export's messages, to find what its lists of users and channels lack.
//!
//! It runs before any message is converted, because a user of another organization is described
//! only in their own messages, which may come after those that mention them.

use serde::Deserialize;
use serde_json::{Value, json};

use super::Workspace;
use super::users::Users;
use crate::read::json::{self, Layout};
use crate::read::source::Source;
use crate::read::{CATALOG_MAX, Catalog, Error};
use crate::slack::text;

/// The few fields that are parsed of every entry.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Outline {
    ts: String,
    user: String,
    subtype: String,
    file: Option<FileId>,
    files: Vec<FileId>,
}

#[derive(Deserialize)]
struct FileId {
    id: Option<String>,
}

/// Adds the unlisted authors, and notes the pins whose messages are missing.
pub(super) fn run(
    workspace: &Workspace,
    source: &Source,
    users: &mut Users,
    catalog: &mut Catalog,
) -> Result<(), Error> {
    let mut missing_pins = workspace.channels.pins.clone();
    for day in &workspace.days {
        let Ok(room) = workspace.channels.room_of(day) else { continue };
        let visit = |_, record: &[u8]| {
            let Ok(outline) = json::parse::<Outline>(record) else { return };
            if let Some(pins) = missing_pins.get_mut(room) {
                let files = outline.files.iter().chain(&outline.file).flat_map(|file| &file.id);
                for id in files.chain([&outline.ts]) {
                    pins.remove(id);
                }
            }

            add_unlisted_user(&outline, record, workspace, users);
        };
        source.read(day, |file| json::split(file, Layout::Array, visit))?;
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

/// An author's ID, and their description in the form of an entry of `users.json`.
fn author(entry: &Value) -> Option<(&str, Value)> {
    let user = match (&entry["user_profile"], &entry["bot_profile"]) {
        _ if entry["user"] == "USLACKBOT" => json!({"name": "slackbot"}),
        (profile @ Value::Object(_), _) => json!({"profile": profile, "team_id": profile["team"]}),
        (_, bot @ Value::Object(_)) => json!({"name": bot["name"], "is_bot": true}),
        _ => return None,
    };
    Some((text(entry, "user"), user))
}

/// The integration that a notice introduces. Old exports name it nowhere else.
fn added_integration(entry: &Value) -> Option<(&str, Value)> {
    let id = entry["bot_id"].as_str().filter(|_| entry["subtype"] == "bot_add")?;
    // The notice ends with a link such as `<URL|NAME>`.
    let (_, name) = text(entry, "text").strip_suffix('>')?.rsplit_once('|')?;
    Some((id, json!({"name": name, "is_bot": true})))
}
