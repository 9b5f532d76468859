//! The first pass over an export. It checks every record, completes the [`Catalog`] of users and
//! rooms, and builds the [`Index`] from which the messages are later read in time order.
//!
//! The files are read as *raw records*: the JSON text of one line or one array element. Each is
//! converted to any number of [`Record`]s. In chatty's format, those include the header, the users
//! and the rooms. In the other formats they are all messages, and the catalog is already filled.
//!
//! A problem is handled in one of three ways:
//!
//! - An `Err(String)` refuses the whole export. It is shown after the export's path, so "it" in its
//!   text means the export.
//! - A message that can't be imported is counted in [`Catalog::skipped`].
//! - Anything else that is changed or left out is counted in [`Catalog::notes`].

use std::collections::{HashMap, HashSet};

use super::index::{Index, Position};
use super::json::Malformed;
use super::spool::Spool;
use super::{CATALOG_MAX, Catalog, Error, Input, Parsed, Selection, files, normalize};
use crate::additions::Additions;
use crate::record::{self, Message, Record, Room, RoomKind, User};

/// How much the report shows of a parser's error, or of a text from the export.
const DETAIL_CHARS_MAX: usize = 200;
/// How many different texts from [`Additions::left_out`] the report shows.
const LEFT_OUT_TEXTS_MAX: usize = 32;
const OLD_EXPORT: &str = "not in an export from before 0.5.0: who is an external member, so everyone becomes a full member; export again with this version";
const NO_HEADER: &str = r#"it must have one JSON object per line, and its first line must look like {"type":"export","version":1,"source":"NAME"}; for other exports, use `import slack` or `import mattermost`"#;

/// The state of the first pass.
pub(super) struct Scan<'a> {
    input: &'a Input,
    /// The operator's choice of rooms to import.
    selection: &'a Selection,
    catalog: &'a mut Catalog,
    index: Index,
    /// The IDs of the rooms that have messages, each with whether `selection` includes the room.
    rooms_with_messages: HashMap<String, bool>,
    /// The texts from [`Additions::left_out`] that the report shows.
    left_out_texts: HashSet<String>,
}

impl<'a> Scan<'a> {
    pub(super) fn new(
        input: &'a Input,
        selection: &'a Selection,
        catalog: &'a mut Catalog,
    ) -> Self {
        Self {
            input,
            selection,
            catalog,
            index: Index::default(),
            rooms_with_messages: HashMap::new(),
            left_out_texts: HashSet::new(),
        }
    }

    /// Scans all files. Raw records that have messages to import are also copied to `spool`, the
    /// temporary file from which they are read again.
    pub(super) fn run(mut self, mut spool: Option<&mut Spool>) -> Result<Index, Error> {
        let input = self.input;
        for (file, _) in (0..).zip(&input.message_files) {
            // The callback can't stop the reading, so it ignores everything after the first error.
            let mut result = Ok(());
            input.for_each_raw_record(file, |position, raw| {
                if result.is_err() {
                    return;
                }
                match self.add_raw_record(position, raw) {
                    Ok(has_message) => {
                        if has_message && let Some(spool) = &mut spool {
                            result = spool.push(position, raw);
                        }
                    }
                    Err(problem) => result = Err(input.source.invalid(problem)),
                }
            })?;
            result?;
        }
        self.finish().map_err(|problem| input.source.invalid(problem))
    }

    /// Completes the catalog and the index after the last record.
    fn finish(mut self) -> Result<Index, String> {
        self.require_header()?;
        self.selection.check(&self.catalog.rooms)?;
        self.remove_unwanted_rooms();

        let Self { input, catalog, mut index, .. } = self;
        index.finish(|position| {
            catalog.skipped.add("repeats an earlier ID", || input.describe(position));
        });
        catalog.messages = index.part_count();

        files::locate_images(&input.source, catalog);
        input.source.note_unused(&mut catalog.notes);
        Ok(index)
    }

    /// Removes the rooms that were not selected, and the direct conversations without messages.
    fn remove_unwanted_rooms(&mut self) {
        let Catalog { rooms, unselected_rooms, empty_direct_rooms, notes, .. } = &mut *self.catalog;
        let selection = self.selection;
        let rooms_with_messages = &self.rooms_with_messages;

        rooms.retain(|id, room| {
            let label = if room.name.is_empty() { id } else { &room.name };
            if !selection.contains(room) {
                unselected_rooms.push(id.clone());
                notes.add("conversation left out, because it was not selected", || label.clone());
                return false;
            }
            if room.kind == RoomKind::Direct && !rooms_with_messages.contains_key(id) {
                empty_direct_rooms.push(room.clone());
                let note = "direct conversation left out, because it has no messages";
                notes.add(note, || label.clone());
                return false;
            }
            true
        });
    }

    /// Converts a raw record, and adds its records to the catalog and the index. Returns whether it
    /// has a message to import.
    fn add_raw_record(&mut self, position: Position, raw: &[u8]) -> Result<bool, String> {
        let Parsed { records, mut notes, additions } = self.input.parse(position, raw);
        let mut has_message = false;
        for (record_index, record) in (0..).zip(records) {
            self.check_catalog_size()?;
            self.note_left_out(&additions.left_out, &record, position);
            if !matches!(record, Ok(Record::Export(_))) {
                self.require_header()?;
            }

            match record {
                Ok(Record::Export(header)) => self.add_header(header, &additions, position)?,
                Ok(Record::User(user)) => self.add_user(user, &additions),
                Ok(Record::Room(room)) => self.add_room(room, &additions),
                Ok(Record::Emoji(emoji)) => {
                    self.catalog.emoji.insert(emoji.name.clone(), emoji);
                }
                Ok(Record::Message(message)) => match self.admit_message(&message) {
                    Ok(()) => {
                        let parts = self.add_message(message, &mut notes);
                        self.index.add(position, record_index, &parts)?;
                        for voter in additions.votes().iter().flatten() {
                            self.catalog.ensure_user(voter);
                        }
                        has_message = true;
                    }
                    Err(reason) => self.skip(position, reason, ""),
                },
                Err((reason, detail)) => self.skip(position, reason, &detail),
            }
        }

        // What the conversion changed doesn't matter if everything was skipped.
        if has_message {
            for note in notes {
                self.catalog.notes.add(note, || self.input.describe(position));
            }
        }
        Ok(has_message)
    }

    fn check_catalog_size(&self) -> Result<(), String> {
        let size = self.catalog.users.len() + self.catalog.rooms.len() + self.catalog.emoji.len();
        if size > CATALOG_MAX {
            return Err(format!("it has over {CATALOG_MAX} users and rooms; export it in parts"));
        }
        Ok(())
    }

    /// Fails unless [`Catalog::source`], the name of the exported chat, is known. In chatty's
    /// format, the header sets it. The other formats have set it before the scan.
    fn require_header(&self) -> Result<(), String> {
        if self.catalog.source.is_empty() { Err(NO_HEADER.to_owned()) } else { Ok(()) }
    }

    fn add_header(
        &mut self,
        header: record::Header,
        additions: &Additions,
        position: Position,
    ) -> Result<(), String> {
        // Since 0.5.0, chatty's header always lists what the export leaves out.
        if header.source.starts_with("chatty:") && additions.left_out.is_empty() {
            self.catalog.notes.add(OLD_EXPORT, || self.input.describe(position));
        }

        check_header(&header, self.catalog)?;
        self.catalog.source = header.source;
        Ok(())
    }

    fn add_user(&mut self, user: User, additions: &Additions) {
        if additions.external {
            self.catalog.notes.add(crate::GUEST_NOTE, || normalize::nick(&user.name));
            self.index.external_members.insert(user.id.clone());
        }
        self.catalog.add_user(user);
    }

    fn add_room(&mut self, room: Room, additions: &Additions) {
        if !additions.section.is_empty() {
            self.index.sections.insert(room.id.clone(), additions.section.clone());
        }
        self.catalog.add_room(room);
    }

    /// Reports what the export says that it has left out of a record.
    fn note_left_out(
        &mut self,
        left_out: &[String],
        record: &Result<Record, Malformed>,
        position: Position,
    ) {
        for original in left_out.iter().take(LEFT_OUT_TEXTS_MAX) {
            let text: String =
                original.chars().filter(|c| !c.is_control()).take(DETAIL_CHARS_MAX).collect();

            // These texts come from the export, so the number of different ones must be bounded.
            if self.left_out_texts.len() < LEFT_OUT_TEXTS_MAX {
                self.left_out_texts.insert(text.clone());
            }
            let shown =
                if self.left_out_texts.contains(&text) { text.as_str() } else { "other things" };

            // The closure gives the example that the report shows beside the count.
            self.catalog.notes.add(&format!("not in the export: {shown}"), || match record {
                Ok(Record::Room(room)) => normalize::room_name(&room.name),
                _ => self.input.describe(position),
            });
        }
    }

    /// Decides whether a message is imported, and fails with the reason if it is skipped. The room
    /// of a valid message is added to `rooms_with_messages`, even if it was not selected.
    fn admit_message(&mut self, message: &Message) -> Result<(), &'static str> {
        let room =
            self.catalog.rooms.get(&message.room).ok_or("its room is not described before it")?;
        if !is_valid_id(&message.id) || !is_valid_id(&message.author) {
            return Err("its ID or its author is missing or too long");
        }
        if message.text.is_empty() && message.file.is_none() && message.files.is_empty() {
            return Err("empty");
        }

        let entry = self.rooms_with_messages.entry(room.id.clone());
        let is_selected = *entry.or_insert_with(|| self.selection.contains(room));
        if !is_selected {
            return Err("its conversation was not selected");
        }
        Ok(())
    }

    /// Adds a message's users and missing files to the catalog. Returns the message's parts: a long
    /// text and further files become messages of their own. Any changes are described in `notes`.
    fn add_message(&mut self, message: Message, notes: &mut Vec<&'static str>) -> Vec<Message> {
        let catalog = &mut *self.catalog;
        catalog.entries += 1;
        let is_bot = self.input.reader.is_bot(&message.author);
        catalog.ensure_author(&message.author, &message.name, is_bot);

        // A file has no path if the export lacks it, and the size 0 if its size is unknown.
        for file in message.files.iter().filter(|file| file.path.is_none()) {
            let size = Some(file.size).filter(|size| *size > 0);
            files::add_download(&mut catalog.downloads, file.url.as_deref(), &file.name, size);
        }

        let parts = normalize::message(message, &mut |note| notes.push(note));
        if let Some(first) = parts.first() {
            let reactors = first.reactions.iter().flat_map(|reaction| &reaction.users);
            for user in reactors.chain(&first.mentions) {
                catalog.ensure_user(user);
            }
        }
        parts
    }

    /// Counts a message that is not imported. `detail` may be empty.
    fn skip(&mut self, position: Position, reason: &str, detail: &str) {
        self.catalog.entries += 1;
        self.catalog.skipped.add(reason, || {
            let mut example = self.input.describe(position);
            if !detail.is_empty() {
                example.push_str(": ");
                example.extend(detail.chars().take(DETAIL_CHARS_MAX).flat_map(char::escape_debug));
            }
            example
        });
    }
}

fn is_valid_id(id: &str) -> bool {
    (1..=normalize::ID_BYTES_MAX).contains(&id.len())
}

/// Checks a header's version and source. A further header is allowed if it has the same source.
fn check_header(header: &record::Header, catalog: &Catalog) -> Result<(), String> {
    if header.version != record::VERSION {
        return Err(format!("it has format version {}; upgrade chatty to read it", header.version));
    }
    if !is_valid_id(&header.source) {
        return Err("its source must have 1 to 256 bytes".into());
    }
    if !catalog.source.is_empty() && catalog.source != header.source {
        return Err("it joins exports from several sources; import them one by one".into());
    }
    Ok(())
}
