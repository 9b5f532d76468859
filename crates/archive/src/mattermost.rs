//! Reads Mattermost's bulk export for an import. The export is one JSON Lines file, and a folder
//! with the files that its lines name. A line has a `type`, and its contents under that same key:
//!
//! ```text
//! {"type":"version","version":1}
//! {"type":"post","post":{"team":"ship","channel":"deck","user":"ann","message":"Ahoy", …}}
//! ```
//!
//! [`BulkExport::open`] makes a first pass over all lines, which collects everything except the
//! posts' contents. The import then converts the posts line by line, through the [`Reader`] trait.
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

/// The folder beside the JSON Lines file that most paths in its lines are relative to.
const DATA_FOLDER: &str = "data";
/// Where an export that is not a ZIP file has its emoji.
const EMOJI_FOLDER: &str = "exported_emoji";
/// How the name of the JSON Lines file may end, best first. The order decides between several files
/// in one folder. The name is fixed only in a ZIP file.
const FILE_ENDINGS: [&str; 3] = ["import.jsonl", ".jsonl", ".json"];
const NO_VERSION: &str = r#"it must have one JSON object per line, and its first line must look like {"type":"version","version":1}; pass the file from `mmctl export download`, or use `import slack` or `import chatty`"#;

/// The reader for a Mattermost export. It holds what is needed to convert the posts.
pub(crate) struct BulkExport {
    /// The name of the JSON Lines file.
    file: String,
    /// The users, channels and emoji that posts can mention.
    names: Names,
    post_ids: PostIds,
    /// The IDs of the public channels that become private, because some users can't join their
    /// team.
    closed_channels: BTreeSet<String>,
    /// The usernames of the guests.
    guests: BTreeSet<String>,
}

impl BulkExport {
    /// Finds the JSON Lines file among the files in `source`, and adds the users, rooms and emoji
    /// to `catalog`. That takes a pass over all lines, because emoji and direct conversations come
    /// after the posts.
    ///
    /// `path` is the export's own path. `server_name` is the operator's name for the Mattermost
    /// server, if they gave one with `--source`.
    pub(crate) fn open(
        source: &mut Source,
        path: &Path,
        server_name: Option<&str>,
        catalog: &mut Catalog,
    ) -> Result<Self, Error> {
        let file = enter_export(source, path)?;
        let source = &*source;

        // `split` can't stop early, so the lines after the first error are ignored.
        let mut first_pass = FirstPass::default();
        let mut result = Ok(());
        source.read(&file, |bytes| {
            json::split(bytes, Layout::Lines, |number, raw| {
                if result.is_ok() {
                    result = first_pass.add_line(source, &file, number, raw, catalog);
                }
            })
        })?;
        result.map_err(|problem| source.invalid(problem))?;

        let FirstPass { has_first_line, mut directory, survey } = first_pass;
        if !has_first_line {
            return Err(source.invalid(NO_VERSION));
        }

        let guests = std::mem::take(&mut directory.guests);
        let (names, closed_channels) = directory.finish(catalog);
        survey.identify_server(server_name, catalog).map_err(|problem| source.invalid(problem))?;
        Ok(Self { file, names, post_ids: survey.into_ids(), closed_channels, guests })
    }
}

/// What the first pass has collected so far.
#[derive(Default)]
struct FirstPass {
    has_first_line: bool,
    /// The teams, channels, users and emoji.
    directory: Directory,
    /// What is needed of the posts to make IDs for them.
    survey: Survey,
}

impl FirstPass {
    /// Adds line `number` of `file`. An error refuses the whole export.
    fn add_line(
        &mut self,
        source: &Source,
        file: &str,
        number: u64,
        raw: &[u8],
        catalog: &mut Catalog,
    ) -> Result<(), String> {
        // A malformed line becomes `null`, which has no type. `Reader::read` reports it later.
        let line: Value = json::parse(raw).unwrap_or_default();
        let kind = text(&line, "type");

        if !self.has_first_line {
            self.has_first_line = true;
            return check_version(&line);
        }
        if kind == "version" {
            return Err("it joins several exports; import them one by one".into());
        }

        if let Some(thread) = Thread::from_line(&line) {
            self.directory.add_conversation_of(&thread);
            self.survey.add(&thread)?;
        } else if !kind.is_empty() {
            let note = self.directory.add(source, kind, &line[kind]);
            if let Some(note) = note {
                let example = || format!("{}, line {number}: {kind:.40}", file.escape_debug());
                catalog.notes.add(note, example);
            }
        }

        if self.directory.size() > CATALOG_MAX {
            return Err(format!("it has over {CATALOG_MAX} users and rooms; export it in parts"));
        }
        Ok(())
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

    fn read(&self, source: &Source, _: &str, raw: &[u8], out: &mut Parsed) {
        match json::parse::<Value>(raw) {
            Err(malformed) => out.records.push(Err(malformed)),
            Ok(line) if text(&line, "type").is_empty() => {
                out.records.push(Err(("malformed", "it has no type".into())));
            }
            Ok(line) => {
                // The first pass has handled the lines that are not posts.
                if let Some(thread) = Thread::from_line(&line) {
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
        self.closed_channels.contains(room)
    }
}

/// Checks that the first line declares a version of the format that this program can read.
fn check_version(line: &Value) -> Result<(), String> {
    if line["type"] != "version" {
        return Err(NO_VERSION.into());
    }

    match line["version"].as_u64() {
        Some(1) => Ok(()),
        Some(version) => Err(format!("it has format version {version}; upgrade chatty to read it")),
        None => Err(NO_VERSION.into()),
    }
}

/// A file that may be the export's JSON Lines file. Candidates sort best first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Candidate<'a> {
    /// How many folders it is in. Users' attachments may look like exports, but are deeper.
    depth: usize,
    /// The index of its ending in [`FILE_ENDINGS`].
    ending: usize,
    path: &'a str,
    /// The last component of `path`.
    file_name: &'a str,
}

impl<'a> Candidate<'a> {
    /// Returns `None` for a hidden file, and for one without any of the [`FILE_ENDINGS`].
    fn from_path(path: &'a str) -> Option<Self> {
        let file_name = path.rsplit('/').next().filter(|name| !name.starts_with('.'))?;
        let ending = FILE_ENDINGS.iter().position(|ending| file_name.ends_with(ending))?;
        Some(Self { depth: path.matches('/').count(), ending, path, file_name })
    }
}

/// Finds the JSON Lines file, makes its folder the root of `source`, and returns the file's name.
fn enter_export(source: &mut Source, export_path: &Path) -> Result<String, Error> {
    // The operator may have passed the JSON Lines file itself.
    let given_name = export_path.file_name().unwrap_or_default().to_string_lossy();
    let is_single_file = source.list_single_file(&given_name, &[DATA_FOLDER, EMOJI_FOLDER])?;
    if is_single_file {
        return Ok(given_name.into_owned());
    }

    let mut candidates: Vec<_> = source.names().filter_map(Candidate::from_path).collect();
    candidates.sort_unstable();

    let file_name = match candidates.as_slice() {
        [] => {
            return Err(source
                .invalid("it has no import.jsonl; pass the file from `mmctl export download`"));
        }
        [best, second, ..] if best.depth == second.depth && best.ending == second.ending => {
            return Err(source.invalid(format!(
                "it holds several JSON files ({:?}, {:?}); pass one, or for Slack's export use `import slack`",
                best.path, second.path
            )));
        }
        [best, ..] => best.file_name.to_owned(),
    };
    source.enter_folder_of(&file_name)?;
    Ok(file_name)
}

/// Converts a path in a line to a path in the export. The file is in [`DATA_FOLDER`], or else in a
/// folder beside it, such as [`EMOJI_FOLDER`].
fn file_path(source: &Source, path: &str) -> String {
    let relative_path = path.trim_start_matches("./").trim_start_matches('/');
    let path_in_data = format!("{DATA_FOLDER}/{relative_path}");
    let is_in_other_folder = !source.contains(&path_in_data) && path.contains('/');
    if is_in_other_folder { path.to_owned() } else { path_in_data }
}

/// Reads a field with a time in Unix milliseconds. Returns `None` if it is missing or zero, which
/// Mattermost writes for "never".
fn time_ms(object: &Value, key: &str) -> Option<u64> {
    object[key].as_u64().filter(|ms| *ms > 0)
}

/// Reads a field with the name of a user, a team, a channel or an emoji. Such names are
/// case-insensitive. The result is empty if the field is missing.
fn lowercase_name(object: &Value, key: &str) -> String {
    text(object, key).to_lowercase()
}

#[cfg(test)]
mod tests;
