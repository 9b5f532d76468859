//! Reads an export in any format for an import, and yields its messages in time order.
//!
//! An export may be much larger than memory, so an [`Archive`] reads it in two passes:
//!
//! 1. Opening it checks everything, and collects the users and rooms in a [`Catalog`]. Of each
//!    message, only the time and the position are kept, in an *index* that is sorted by time.
//! 2. [`Messages`] reads the messages again, one *window* at a time. A window is a run of the
//!    index's entries whose messages fit in memory together.
//!
//! A *raw record* is the JSON text of one line or one array element in the export's own format.
//! That format's `Reader` converts it to chatty's [`Record`]s, possibly several. A message with a
//! long text or several files is then split into *parts*, each of which is a [`Message`].

mod catalog;
mod error;
mod files;
mod index;
pub(crate) mod json;
pub(crate) mod normalize;
mod reader;
mod scan;
mod selection;
pub(crate) mod source;
mod spool;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use crate::additions::Additions;
use crate::mattermost::BulkExport;
use crate::record::{FILES_FOLDER, Message, RECORDS_FILE, Record};
use crate::slack::export::Workspace;
pub use catalog::Catalog;
pub use error::Error;
pub use files::Download;
pub(crate) use index::MESSAGES_MAX;
use index::{Index, Position};
use json::Layout;
pub(crate) use reader::{Parsed, Reader};
use scan::Scan;
pub use selection::Selection;
use source::Source;
use spool::Spool;

/// The maximum number of users, rooms and custom emoji together.
pub(crate) const CATALOG_MAX: usize = 1_000_000;

/// The program that wrote an export.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Slack.
    Slack,
    /// chatty, or a converter to its format.
    Chatty,
    /// Mattermost.
    Mattermost,
}

/// The limits that an operator may raise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The maximum size of a ZIP file's contents once they are uncompressed.
    pub expanded_bytes: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Self { expanded_bytes: 20_000_000_000 }
    }
}

/// How to read an export.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Options {
    /// How large the export may be.
    pub limits: Limits,
    /// Which conversations to read.
    pub selection: Selection,
    /// The folder to which the files in [`Catalog::downloads`] are downloaded. Those that are there
    /// count as part of the export. The folder need not exist.
    pub download_cache: Option<PathBuf>,
    /// The operator's name for a Mattermost server, whose exports don't say where they are from.
    /// [`Catalog::source`] is made from this name, or else from the oldest post.
    pub source_name: Option<String>,
    /// Where to put a temporary copy of the messages, instead of the system's temporary folder.
    pub temporary_folder: Option<PathBuf>,
}

/// The parts of one message, in order. Only the first has the message's additions, such as a
/// poll's votes.
type Parts = Vec<(Message, Additions)>;

/// The files of an export, with the reader for their format.
struct Input {
    /// All the files in the export.
    source: Source,
    reader: Box<dyn Reader>,
    /// The names of the files that hold messages. [`Position::file`] is an index into this list.
    message_files: Vec<String>,
}

impl Input {
    /// Lists an export's files. For Slack and Mattermost, it also adds the users and the rooms to
    /// `catalog`.
    fn open(
        path: &Path,
        format: Format,
        options: &Options,
        catalog: &mut Catalog,
    ) -> Result<Self, Error> {
        let mut source = Source::open(path, options.limits)?;
        let reader: Box<dyn Reader> = match format {
            Format::Slack => Box::new(Workspace::open(&mut source, catalog)?),
            Format::Mattermost => {
                let name = options.source_name.as_deref();
                Box::new(BulkExport::open(&mut source, path, name, catalog)?)
            }
            Format::Chatty => {
                // The path may be that of the JSON Lines file itself, whatever its name.
                source.list_single_file(RECORDS_FILE, &[FILES_FOLDER])?;
                let has_records_file = source.enter_folder_of(RECORDS_FILE)?;
                if !has_records_file {
                    let advice = "pass the folder of an export, or use `import slack` or `import mattermost`";
                    return Err(source.invalid(format!("it has no {RECORDS_FILE}; {advice}")));
                }
                Box::new(reader::Native)
            }
        };

        let message_files = reader.files(&source);
        if let Some(cache) = &options.download_cache {
            source.list_cache(cache)?;
        }
        Ok(Self { source, reader, message_files })
    }

    fn file_name(&self, file: u32) -> &str {
        &self.message_files[file as usize]
    }

    /// Calls `visit` with each raw record in one of the message files.
    fn for_each_raw_record(
        &self,
        file: u32,
        mut visit: impl FnMut(Position, &[u8]),
    ) -> Result<(), Error> {
        self.source.read(self.file_name(file), |bytes| {
            json::split(bytes, self.reader.layout(), |number, raw| {
                let number = u32::try_from(number).unwrap_or(u32::MAX);
                visit(Position { file, number }, raw);
            })
        })
    }

    /// Converts a raw record, and looks for the files that are attached to its messages.
    fn parse(&self, position: Position, raw: &[u8]) -> Parsed {
        let mut parsed = Parsed::default();
        self.reader.read(&self.source, self.file_name(position.file), raw, &mut parsed);
        for record in &mut parsed.records {
            if let Ok(Record::Message(message)) = record {
                files::locate_attachments(&self.source, message);
            }
        }
        parsed
    }

    /// A position as the import's report shows it, such as `export.jsonl, line 3`.
    fn describe(&self, position: Position) -> String {
        let unit = if self.reader.layout() == Layout::Array { "entry" } else { "line" };
        format!("{}, {unit} {}", self.file_name(position.file).escape_debug(), position.number)
    }
}

/// An export that was checked and indexed.
pub struct Archive {
    input: Input,
    /// A temporary copy of the raw records that hold messages, from which each can be read
    /// directly. It is only made for JSON Lines. Slack has a file for each day, so a window needs
    /// only a few files, which are simply read again.
    spool: Option<Spool>,
    catalog: Catalog,
    index: Index,
}

impl Archive {
    /// Like [`Self::open_with`], with the default options apart from `limits`.
    ///
    /// # Errors
    /// See [`Self::open_with`].
    pub fn open(path: &Path, format: Format, limits: Limits) -> Result<Self, Error> {
        Self::open_with(path, format, &Options { limits, ..Options::default() })
    }

    /// Checks and indexes an export. `path` is a ZIP file, a folder or a JSON Lines file. In a ZIP
    /// file or a folder, the export may be in a subfolder.
    ///
    /// # Errors
    /// The export can't be read at all. A bad record is only counted in [`Catalog::skipped`].
    pub fn open_with(path: &Path, format: Format, options: &Options) -> Result<Self, Error> {
        let mut catalog = Catalog::default();
        let input = Input::open(path, format, options, &mut catalog)?;

        let folder = options.temporary_folder.clone().unwrap_or_else(std::env::temp_dir);
        let mut spool = match input.reader.layout() {
            Layout::Lines => Some(Spool::new(folder)?),
            Layout::Array => None,
        };

        let index = Scan::new(&input, &options.selection, &mut catalog).run(spool.as_mut())?;
        Ok(Self { input, spool, catalog, index })
    }

    /// The export's users and rooms, and the counts of what is left out.
    pub const fn catalog(&self) -> &Catalog {
        &self.catalog
    }

    /// The name of the section that the room with this ID is listed in, if it has one.
    pub fn section(&self, room: &str) -> Option<&str> {
        self.index.sections.get(room).map(String::as_str)
    }

    /// Whether a user was a guest, who could see only the rooms that they were added to. chatty
    /// calls such a user an external member.
    pub fn is_guest(&self, user: &str) -> bool {
        self.input.reader.is_guest(user) || self.index.external_members.contains(user)
    }

    /// The export's messages, oldest first, with each part as a message of its own. Each has an
    /// author's name, a valid text and valid reactions.
    pub fn messages(&self) -> Messages<'_> {
        Messages { archive: self, next_entry: 0, window: Vec::new().into_iter().flatten() }
    }

    /// The ID of the user whom an import by an earlier release may have stored as a message's
    /// author. `None` if all releases agree on the author. Version 0.3.0 attributed the posts of a
    /// Mattermost webhook to the webhook's creator.
    pub fn former_author<'a>(&self, message: &'a Message) -> Option<&'a str> {
        self.input.reader.former_author(message)
    }

    /// Whether a room was public in its Mattermost team, and is private in the catalog because some
    /// users can't join that team.
    pub fn is_in_closed_team(&self, room: &str) -> bool {
        self.input.reader.is_in_closed_team(room)
    }

    /// Reads the first part of a message that has replies. An import needs it ahead of its turn if
    /// a reply is dated before it. Returns `None` if the export lacks the message, or if nothing
    /// replies to it.
    ///
    /// # Errors
    /// The export can't be read again.
    pub fn read_parent(&self, room: &str, id: &str) -> Result<Option<Message>, Error> {
        let Some(entry) = self.index.parent(room, id) else { return Ok(None) };
        let mut parts = self.read_window(std::slice::from_ref(entry))?.into_iter().flatten();
        Ok(parts.next().map(|(first_part, _)| first_part))
    }

    /// Whether a message in `room` has `id` as its [`Message::reply_to`] or [`Message::thread`].
    pub fn is_replied_to(&self, room: &str, id: &str) -> bool {
        self.index.is_replied_to(room, id)
    }

    /// Opens a file by its path in a record, such as [`File::path`](crate::record::File::path), and
    /// passes its contents to `read`.
    ///
    /// # Errors
    /// The file is not in the export, it is damaged, or `read` failed.
    pub fn read_file<T>(
        &self,
        path: &str,
        read: impl FnOnce(&mut dyn Read) -> io::Result<T>,
    ) -> Result<T, Error> {
        self.input.source.read(path, read)
    }

    /// Reads the messages of these index entries, and returns them in the same order.
    fn read_window(&self, window: &[index::Entry]) -> Result<Vec<Parts>, Error> {
        // The export is read in the order of its files, which differs from the window's. This map
        // leads from a message's location in the export to its index in `window` and `messages`.
        let window_indexes: BTreeMap<(Position, u32), usize> = window
            .iter()
            .enumerate()
            .map(|(index, entry)| ((entry.position, entry.record_index), index))
            .collect();
        let positions: BTreeSet<Position> = window.iter().map(|entry| entry.position).collect();

        let mut messages: Vec<Parts> = vec![Vec::new(); window.len()];
        self.read_raw_records(&positions, |position, raw| {
            let Parsed { records, mut additions, .. } = self.input.parse(position, raw);
            for (record_index, record) in (0..).zip(records) {
                if let Some(&index) = window_indexes.get(&(position, record_index))
                    && let Ok(Record::Message(message)) = record
                    && window[index].is_for(&message)
                    && let Some(author) = self.catalog.users.get(&message.author)
                {
                    let additions = std::mem::take(&mut additions);
                    messages[index] = split_into_parts(message, &author.name, additions);
                }
            }
        })?;

        // The first pass saw every one of these messages.
        if messages.iter().any(Vec::is_empty) {
            return Err(self.input.source.invalid("it changed while it was being read; try again"));
        }
        Ok(messages)
    }

    /// Calls `visit` with the raw record at each of these positions.
    fn read_raw_records(
        &self,
        positions: &BTreeSet<Position>,
        mut visit: impl FnMut(Position, &[u8]),
    ) -> Result<(), Error> {
        if let Some(spool) = &self.spool {
            for &position in positions {
                let raw = spool.read(position)?;
                visit(position, &raw);
            }
            return Ok(());
        }

        let wanted_files: BTreeSet<u32> = positions.iter().map(|position| position.file).collect();
        for file in wanted_files {
            self.input.for_each_raw_record(file, |position, raw| {
                if positions.contains(&position) {
                    visit(position, raw);
                }
            })?;
        }
        Ok(())
    }
}

/// Makes a message valid, and splits it. It gets `author_name` if it names no author itself.
fn split_into_parts(mut message: Message, author_name: &str, mut additions: Additions) -> Parts {
    if message.name.is_empty() {
        author_name.clone_into(&mut message.name);
    }

    // The first pass has already reported the notes about what this changes.
    let parts = normalize::message(message, &mut |_note| {});
    parts.into_iter().map(|part| (part, std::mem::take(&mut additions))).collect()
}

/// An iterator over the messages of an [`Archive`]. It ends after an error.
pub struct Messages<'a> {
    archive: &'a Archive,
    /// The first entry of the index that was not read yet.
    next_entry: usize,
    /// The parts in the current window that were not yielded yet.
    window: std::iter::Flatten<std::vec::IntoIter<Parts>>,
}

impl Iterator for Messages<'_> {
    type Item = Result<Message, Error>;

    fn next(&mut self) -> Option<Self::Item> {
        Some(self.next_with_additions()?.map(|(message, _)| message))
    }
}

impl Messages<'_> {
    /// Like `next`, but also returns the keys of the format that [`Message`] has no fields for.
    #[doc(hidden)]
    pub fn next_with_additions(&mut self) -> Option<Result<(Message, Additions), Error>> {
        if let Some(part) = self.window.next() {
            return Some(Ok(part));
        }

        // Past the end of the index, the window is empty, which ends the iteration.
        let entries = self.archive.index.window(self.next_entry);
        self.next_entry += entries.len();
        match self.archive.read_window(entries) {
            Ok(messages) => self.window = messages.into_iter().flatten(),
            Err(error) => {
                // Move past the end, so that nothing follows the error.
                self.next_entry = usize::MAX;
                return Some(Err(error));
            }
        }
        self.window.next().map(Ok)
    }
}

#[cfg(test)]
pub(crate) mod tests;
