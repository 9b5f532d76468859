//! Reads an export in any format, and yields its messages in time order.
//!
//! A first pass checks every record and keeps only its time and its position. The messages are then
//! read again, a window of time at once, so that an export may be much larger than memory.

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

/// The maximum number of users and rooms together.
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
    /// The maximum size of a ZIP file's contents.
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
    /// How large it may be.
    pub limits: Limits,
    /// Which conversations to read.
    pub selection: Selection,
    /// A folder with [`Catalog::downloads`], which count as part of the export. It need not exist.
    pub download_cache: Option<PathBuf>,
    /// Identifies the Mattermost server, which its exports don't.
    pub source_name: Option<String>,
    /// Where to put a temporary copy of the messages, instead of the system's temporary folder.
    pub temporary_folder: Option<PathBuf>,
}

/// The files of an export, with the reader for their format.
struct Input {
    source: Source,
    reader: Box<dyn Reader>,
    /// The files that hold messages.
    files: Vec<String>,
}

impl Input {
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
                source.list_single_file(RECORDS_FILE, &[FILES_FOLDER])?;
                if !source.enter_folder_of(RECORDS_FILE)? {
                    let advice = "pass the folder of an export, or use `import slack` or `import mattermost`";
                    return Err(source.invalid(format!("it has no {RECORDS_FILE}; {advice}")));
                }
                Box::new(reader::Native)
            }
        };

        let files = reader.files(&source);
        if let Some(cache) = &options.download_cache {
            source.list_cache(cache)?;
        }
        Ok(Self { source, reader, files })
    }

    fn split(&self, file: u32, mut visit: impl FnMut(Position, &[u8])) -> Result<(), Error> {
        self.source.read(&self.files[file as usize], |bytes| {
            json::split(bytes, self.reader.layout(), |number, record| {
                visit(Position { file, number: u32::try_from(number).unwrap_or(u32::MAX) }, record);
            })
        })
    }

    fn parse(&self, position: Position, record: &[u8]) -> Parsed {
        let mut parsed = Parsed::default();
        self.reader.read(&self.source, &self.files[position.file as usize], record, &mut parsed);
        for record in &mut parsed.records {
            if let Ok(Record::Message(message)) = record {
                files::locate(&self.source, message);
            }
        }
        parsed
    }

    fn describe(&self, position: Position) -> String {
        let unit = if self.reader.layout() == Layout::Array { "entry" } else { "line" };
        format!("{}, {unit} {}", self.files[position.file as usize].escape_debug(), position.number)
    }
}

/// An export that was checked and indexed.
pub struct Archive {
    input: Input,
    /// Only for JSON Lines. Slack has a file for each day, so a window needs few of them.
    spool: Option<Spool>,
    catalog: Catalog,
    index: Index,
}

impl Archive {
    /// Reads all of an export.
    ///
    /// # Errors
    /// See [`Self::open_with`].
    pub fn open(path: &Path, format: Format, limits: Limits) -> Result<Self, Error> {
        Self::open_with(path, format, &Options { limits, ..Options::default() })
    }

    /// Reads a ZIP file, a folder or a JSON Lines file once. The export may be in a folder within it.
    ///
    /// # Errors
    /// See [`Error`]. Bad records are counted in the [`Catalog`] instead.
    pub fn open_with(path: &Path, format: Format, options: &Options) -> Result<Self, Error> {
        let mut catalog = Catalog::default();
        let input = Input::open(path, format, options, &mut catalog)?;
        let folder = options.temporary_folder.clone().unwrap_or_else(std::env::temp_dir);
        let is_spooled = input.reader.layout() == Layout::Lines;
        let mut spool = is_spooled.then(|| Spool::new(folder)).transpose()?;
        let index = Scan::new(&input, &options.selection, &mut catalog).run(spool.as_mut())?;
        Ok(Self { input, spool, catalog, index })
    }

    /// Its users and rooms, and what is skipped.
    pub const fn catalog(&self) -> &Catalog {
        &self.catalog
    }

    /// The section of the room with this ID.
    pub fn section(&self, room: &str) -> Option<&str> {
        self.index.sections.get(room).map(String::as_str)
    }

    /// Whether a user was a guest, who could see only the rooms that they were added to.
    pub fn is_guest(&self, user: &str) -> bool {
        self.input.reader.is_guest(user) || self.index.external.contains(user)
    }

    /// Its messages, oldest first. Each has an author's name, a valid text and valid reactions.
    pub fn messages(&self) -> Messages<'_> {
        Messages { archive: self, next: 0, window: Vec::new().into_iter().flatten() }
    }

    /// The ID of the author whom an earlier release gave a message, if that may be another.
    pub fn former_author<'a>(&self, message: &'a Message) -> Option<&'a str> {
        self.input.reader.former_author(message)
    }

    /// Whether a room was public in its Mattermost team, and is private because some users can't join that team.
    pub fn is_in_closed_team(&self, room: &str) -> bool {
        self.input.reader.is_in_closed_team(room)
    }

    /// Reads a message that another one replies to, if the export has it. A reply may be dated before it.
    ///
    /// # Errors
    /// The export can't be read again.
    pub fn read_parent(&self, room: &str, id: &str) -> Result<Option<Message>, Error> {
        let Some(entry) = self.index.parent(room, id) else { return Ok(None) };
        let parts = self.read_window(std::slice::from_ref(entry))?.into_iter().flatten();
        Ok(parts.map(|(part, _)| part).next())
    }

    /// Whether any message names this one in [`Message::reply_to`] or [`Message::thread`].
    pub fn is_replied_to(&self, room: &str, id: &str) -> bool {
        self.index.is_replied_to(room, id)
    }

    /// Reads a file that a [`File`](crate::record::File) names.
    ///
    /// # Errors
    /// It is not in the export, it is damaged, or `read` failed.
    pub fn read_file<T>(
        &self,
        path: &str,
        read: impl FnOnce(&mut dyn Read) -> io::Result<T>,
    ) -> Result<T, Error> {
        self.input.source.read(path, read)
    }

    /// Reads these entries of the index again, and returns their messages in the same order.
    fn read_window(
        &self,
        window: &[index::Entry],
    ) -> Result<Vec<Vec<(Message, Additions)>>, Error> {
        let wanted: BTreeMap<(Position, u32), usize> = window
            .iter()
            .enumerate()
            .map(|(at, entry)| ((entry.position, entry.item), at))
            .collect();

        let positions: BTreeSet<Position> = window.iter().map(|entry| entry.position).collect();
        let mut found: Vec<Vec<(Message, Additions)>> = vec![Vec::new(); window.len()];
        self.read_records(&positions, |position, record| {
            let mut parsed = self.input.parse(position, record);
            for (item, record) in (0..).zip(parsed.records) {
                if let Some(at) = wanted.get(&(position, item))
                    && let Ok(Record::Message(mut message)) = record
                    && window[*at].is_for(&message)
                    && let Some(author) = self.catalog.users.get(&message.author)
                {
                    if message.name.is_empty() {
                        message.name.clone_from(&author.name);
                    }
                    let parts = normalize::message(message, &mut |_| {}).into_iter();
                    found[*at] =
                        parts.map(|part| (part, std::mem::take(&mut parsed.additions))).collect();
                }
            }
        })?;

        if found.iter().any(Vec::is_empty) {
            return Err(self.input.source.invalid("it changed while it was being read; try again"));
        }
        Ok(found)
    }

    fn read_records(
        &self,
        positions: &BTreeSet<Position>,
        mut visit: impl FnMut(Position, &[u8]),
    ) -> Result<(), Error> {
        if let Some(spool) = &self.spool {
            return positions
                .iter()
                .try_for_each(|at| spool.read(*at).map(|line| visit(*at, &line)));
        }

        for file in positions.iter().map(|position| position.file).collect::<BTreeSet<_>>() {
            self.input.split(file, |position, record| {
                if positions.contains(&position) {
                    visit(position, record);
                }
            })?;
        }
        Ok(())
    }
}

/// The messages of an [`Archive`]. It ends after an error.
pub struct Messages<'a> {
    archive: &'a Archive,
    /// The first entry of the index that was not read yet.
    next: usize,
    window: std::iter::Flatten<std::vec::IntoIter<Vec<(Message, Additions)>>>,
}

impl Iterator for Messages<'_> {
    type Item = Result<Message, Error>;

    fn next(&mut self) -> Option<Self::Item> {
        Some(self.next_with_additions()?.map(|(message, _)| message))
    }
}

impl Messages<'_> {
    #[doc(hidden)]
    pub fn next_with_additions(&mut self) -> Option<Result<(Message, Additions), Error>> {
        if let Some(message) = self.window.next() {
            return Some(Ok(message));
        }

        let entries = self.archive.index.window(self.next);
        self.next += entries.len();
        match self.archive.read_window(entries) {
            Ok(window) => self.window = window.into_iter().flatten(),
            Err(error) => {
                self.next = usize::MAX;
                return Some(Err(error));
            }
        }
        self.window.next().map(Ok)
    }
}

#[cfg(test)]
pub(crate) mod tests;
