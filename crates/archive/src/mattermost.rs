//! Reads Mattermost's bulk export for an import. The export is one JSON Lines file, and a folder
//! with the files that its lines name.
//!
//! - `directory.rs`: teams, channels, users and emoji
//! - `identity.rs`: IDs for the server and its posts, which the export lacks
//! - `post.rs`: posts and their replies
//! - `markup.rs`: mentions and emoji codes

mod directory;
mod identity;
mod markup;
mod post;

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::Value;

use crate::read::json::{self, Layout};
use crate::read::source::Source;
use crate::read::{CATALOG_MAX, Catalog, Error, Parsed, Reader};
use crate::record::Message;
use crate::slack::text;
use directory::Directory;
use identity::{PostIds, Survey};
use markup::Names;
use post::Thread;

/// The folder that paths are relative to.
const DATA_FOLDER: &str = "data";
/// Where an export that is not a ZIP file has its emoji.
const EMOJI_FOLDER: &str = "exported_emoji";
/// How the name of the JSON Lines file may end, best first. The order decides between several files
/// in one folder. The name is fixed only in a ZIP file.
const FILE_ENDINGS: [&str; 3] = ["import.jsonl", ".jsonl", ".json"];
const NO_VERSION: &str = r#"it must have one JSON object per line, and its first line must look like {"type":"version","version":1}; pass the file from `mmctl export download`, or use `import slack` or `import chatty`"#;

/// What is needed to read a server's posts.
pub(crate) struct BulkExport {
    /// The name of the JSON Lines file.
    file: String,
    names: Names,
    ids: PostIds,
    /// The public channels of teams that some users can't join.
    closed: BTreeSet<String>,
    guests: BTreeSet<String>,
}

impl BulkExport {
    /// Reads everything but the posts' contents. That takes a pass over all lines, because emoji
    /// and direct conversations come after the posts.
    pub(crate) fn open(
        source: &mut Source,
        path: &Path,
        source_name: Option<&str>,
        catalog: &mut Catalog,
    ) -> Result<Self, Error> {
        let file = find_lines(source, path)?;
        let mut directory = Directory::default();
        let mut survey = Survey::default();
        let mut has_version = false;
        let mut add_line = |number: u64, record: &[u8]| {
            let line: Value = json::parse(record).unwrap_or_default();
            let kind = text(&line, "type");
            if kind == "version" || !has_version {
                let is_repeated = has_version;
                has_version = true;
                return check_version(&line, is_repeated);
            }

            if let Some(thread) = Thread::of(&line) {
                directory.add_conversation_of(&thread);
                survey.add(&thread)?;
            } else if !kind.is_empty()
                && let Some(note) = directory.add(source, kind, &line[kind])
            {
                catalog
                    .notes
                    .add(note, || format!("{}, line {number}: {kind:.40}", file.escape_debug()));
            }

            if directory.size() > CATALOG_MAX {
                return Err(format!(
                    "it has over {CATALOG_MAX} users and rooms; export it in parts"
                ));
            }
            Ok(())
        };

        // `split` can't stop early, so the lines after the first error are ignored.
        let mut result = Ok(());
        source.read(&file, |bytes| {
            json::split(bytes, Layout::Lines, |number, record| {
                if result.is_ok() {
                    result = add_line(number, record);
                }
            })
        })?;
        result.map_err(|problem| source.invalid(problem))?;
        if !has_version {
            return Err(source.invalid(NO_VERSION));
        }

        let guests = std::mem::take(&mut directory.guests);
        let (names, closed) = directory.finish(catalog);
        survey.name_source(source_name, catalog).map_err(|problem| source.invalid(problem))?;
        Ok(Self { file, names, ids: survey.into_ids(), closed, guests })
    }
}

impl Reader for BulkExport {
    fn is_guest(&self, user: &str) -> bool {
        self.guests.contains(user)
    }

    fn layout(&self) -> Layout {
        Layout::Lines
    }

    fn files(&self, _: &Source) -> Vec<String> {
        vec![self.file.clone()]
    }

    fn read(&self, source: &Source, _: &str, record: &[u8], out: &mut Parsed) {
        match json::parse::<Value>(record) {
            Err(malformed) => out.records.push(Err(malformed)),
            Ok(line) if text(&line, "type").is_empty() => {
                out.records.push(Err(("malformed", "it has no type".into())));
            }
            Ok(line) => {
                if let Some(thread) = Thread::of(&line) {
                    thread.convert(self, source, out);
                }
            }
        }
    }

    fn is_bot(&self, id: &str) -> bool {
        id.starts_with(post::WEBHOOK_PREFIX)
    }

    fn former_author<'a>(&self, message: &'a Message) -> Option<&'a str> {
        post::webhook_creator(message)
    }

    fn is_in_closed_team(&self, room: &str) -> bool {
        self.closed.contains(room)
    }
}

/// Checks the line that must come first, and only once.
fn check_version(line: &Value, is_repeated: bool) -> Result<(), String> {
    if is_repeated {
        return Err("it joins several exports; import them one by one".into());
    }
    if line["type"] != "version" {
        return Err(NO_VERSION.into());
    }

    match line["version"].as_u64() {
        Some(1) => Ok(()),
        Some(version) => Err(format!("it has format version {version}; upgrade chatty to read it")),
        None => Err(NO_VERSION.into()),
    }
}

/// Makes the folder of the JSON Lines file the root, and returns the file's name. Users'
/// attachments may look like exports, but are in deeper folders.
fn find_lines(source: &mut Source, path: &Path) -> Result<String, Error> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    if source.list_single_file(&name, &[DATA_FOLDER, EMOJI_FOLDER])? {
        return Ok(name.into_owned());
    }

    let mut candidates: Vec<_> = source
        .names()
        .filter_map(|path| {
            let name = path.rsplit('/').next().filter(|name| !name.starts_with('.'))?;
            let ending = FILE_ENDINGS.iter().position(|ending| name.ends_with(ending))?;
            // The outermost file wins, and then the one with the best ending.
            let depth = path.matches('/').count();
            Some(((depth, ending), path, name))
        })
        .collect();
    candidates.sort_unstable();

    let name = match candidates.as_slice() {
        [] => {
            return Err(source
                .invalid("it has no import.jsonl; pass the file from `mmctl export download`"));
        }
        [(rank, one, _), (other_rank, other, _), ..] if rank == other_rank => {
            return Err(source.invalid(format!(
                "it holds several JSON files ({one:?}, {other:?}); pass one, or for Slack's export use `import slack`"
            )));
        }
        [(_, _, name), ..] => (*name).to_owned(),
    };
    source.enter_folder_of(&name)?;
    Ok(name)
}

/// Converts a path in a line to a path in the export. The file is in [`DATA_FOLDER`], or else in a
/// folder beside it, such as [`EMOJI_FOLDER`].
fn file_path(source: &Source, path: &str) -> String {
    let in_data =
        format!("{DATA_FOLDER}/{}", path.trim_start_matches("./").trim_start_matches('/'));
    let is_beside = !source.contains(&in_data) && path.contains('/');
    if is_beside { path.to_owned() } else { in_data }
}

/// A time in Unix milliseconds. Zero stands for none.
fn time(object: &Value, key: &str) -> Option<u64> {
    object[key].as_u64().filter(|ms| *ms > 0)
}

/// The name of a user, a team or a channel, in lower case, because such names are case-insensitive.
fn name(object: &Value, key: &str) -> String {
    text(object, key).to_lowercase()
}

#[cfg(test)]
mod tests;
