//! The first pass over an export. It checks every record, completes the [`Catalog`] of users and
//! rooms, and builds the [`Index`] from which the messages are later read in time order.

use std::collections::{HashMap, HashSet};

use super::index::{Index, Position};
use super::json::Malformed;
use super::spool::Spool;
use super::{CATALOG_MAX, Catalog, Error, Input, Selection, files, normalize};
use crate::record::{self, Message, Record, RoomKind};

/// How much of a parser's error is shown.
const DETAIL_CHARS_MAX: usize = 200;
/// How many different things that the export lacks are reported by name.
const LOSSES_MAX: usize = 32;
const OLD_EXPORT: &str = "not in an export from before 0.5.0: who is an external member, so everyone becomes a full member; export again with this version";

pub(super) struct Scan<'a> {
    input: &'a Input,
    selection: &'a Selection,
    catalog: &'a mut Catalog,
    index: Index,
    /// For each room that has messages, whether it is selected.
    active_rooms: HashMap<String, bool>,
    /// What the export says that it lacks.
    losses: HashSet<String>,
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
            active_rooms: HashMap::new(),
            losses: HashSet::new(),
        }
    }

    /// Scans all files. Records that have messages are also copied to `spool`, the temporary file
    /// from which they are read again.
    pub(super) fn run(mut self, mut spool: Option<&mut Spool>) -> Result<Index, Error> {
        let input = self.input;
        for (file, _) in (0..).zip(&input.files) {
            // `split` can't stop early, so the records after the first error are ignored.
            let mut result = Ok(());
            input.split(file, |position, record| {
                if result.is_err() {
                    return;
                }
                match self.add_record(position, record) {
                    Ok(has_message) => {
                        if has_message && let Some(spool) = &mut spool {
                            result = spool.push(position, record);
                        }
                    }
                    Err(problem) => result = Err(input.source.invalid(problem)),
                }
            })?;
            result?;
        }
        self.finish().map_err(|problem| input.source.invalid(problem))
    }

    fn finish(self) -> Result<Index, String> {
        let Self { input, selection, catalog, mut index, active_rooms, .. } = self;
        if catalog.source.is_empty() {
            return Err(NO_HEADER.to_owned());
        }

        selection.check(&catalog.rooms)?;
        catalog.rooms.retain(|id, room| {
            let note = if !selection.contains(room) {
                catalog.unselected_rooms.push(id.clone());
                "conversation left out, because it was not selected"
            } else if room.kind == RoomKind::Direct && !active_rooms.contains_key(id) {
                catalog.empty_direct_rooms.push(room.clone());
                "direct conversation left out, because it has no messages"
            } else {
                return true;
            };
            let label = if room.name.is_empty() { id } else { &room.name };
            catalog.notes.add(note, || label.clone());
            false
        });

        index.finish(|position| {
            catalog.skipped.add("repeats an earlier ID", || input.describe(position));
        });
        catalog.messages = index.messages();
        files::locate_images(&input.source, catalog);
        input.source.note_unused(&mut catalog.notes);
        Ok(index)
    }

    /// Returns whether the record has a message to import. Fails if the whole export must be
    /// refused.
    fn add_record(&mut self, position: Position, record: &[u8]) -> Result<bool, String> {
        let mut parsed = self.input.parse(position, record);
        let mut has_message = false;
        for (item, record) in (0..).zip(parsed.records) {
            let size =
                self.catalog.users.len() + self.catalog.rooms.len() + self.catalog.emoji.len();
            if size > CATALOG_MAX {
                return Err(format!(
                    "it has over {CATALOG_MAX} users and rooms; export it in parts"
                ));
            }

            self.note_losses(&parsed.additions.left_out, &record, position);

            let catalog = &mut *self.catalog;
            match record {
                Ok(Record::Export(header)) => {
                    // Since 0.5.0, chatty's header always lists what the export leaves out.
                    if header.source.starts_with("chatty:") && parsed.additions.left_out.is_empty()
                    {
                        catalog.notes.add(OLD_EXPORT, || self.input.describe(position));
                    }
                    check_header(header, catalog)?;
                }
                _ if catalog.source.is_empty() => return Err(NO_HEADER.to_owned()),
                Ok(Record::User(user)) => {
                    if parsed.additions.external {
                        catalog.notes.add(crate::GUEST_NOTE, || normalize::nick(&user.name));
                        self.index.external.insert(user.id.clone());
                    }
                    catalog.add_user(user);
                }
                Ok(Record::Room(room)) => {
                    if !parsed.additions.section.is_empty() {
                        self.index
                            .sections
                            .insert(room.id.clone(), parsed.additions.section.clone());
                    }
                    catalog.add_room(room);
                }
                Ok(Record::Emoji(emoji)) => {
                    catalog.emoji.insert(emoji.name.clone(), emoji);
                }
                Ok(Record::Message(message)) => match self.check_message(&message) {
                    Ok(()) => {
                        let parts = self.add_message(message, &mut parsed.notes);
                        self.index.add(position, item, &parts)?;
                        for voter in parsed.additions.votes().iter().flatten() {
                            self.catalog.mention_user(voter, "", false);
                        }
                        has_message = true;
                    }
                    Err(reason) => self.skip(position, (reason, String::new())),
                },
                Err(malformed) => self.skip(position, malformed),
            }
        }

        if has_message {
            for note in parsed.notes {
                self.catalog.notes.add(note, || self.input.describe(position));
            }
        }
        Ok(has_message)
    }

    /// Reports what the export says that it has left out of a record.
    fn note_losses(
        &mut self,
        left_out: &[String],
        record: &Result<Record, Malformed>,
        position: Position,
    ) {
        for what in left_out.iter().take(LOSSES_MAX) {
            let what: String =
                what.chars().filter(|c| !c.is_control()).take(DETAIL_CHARS_MAX).collect();
            if self.losses.len() < LOSSES_MAX {
                self.losses.insert(what.clone());
            }

            // These texts come from the export, so the number of different ones must be bounded.
            let what = if self.losses.contains(&what) { what.as_str() } else { "other things" };
            self.catalog.notes.add(&format!("not in the export: {what}"), || match record {
                Ok(Record::Room(room)) => normalize::room_name(&room.name),
                _ => self.input.describe(position),
            });
        }
    }

    /// Fails with the reason if a message is to be skipped.
    fn check_message(&mut self, message: &Message) -> Result<(), &'static str> {
        let is_id = |id: &String| (1..=normalize::ID_BYTES_MAX).contains(&id.len());
        let room =
            self.catalog.rooms.get(&message.room).ok_or("its room is not described before it")?;
        if ![&message.id, &message.author].into_iter().all(is_id) {
            return Err("its ID or its author is missing or too long");
        }
        if message.text.is_empty() && message.file.is_none() && message.files.is_empty() {
            return Err("empty");
        }

        let active = self.active_rooms.entry(room.id.clone());
        let is_selected = *active.or_insert_with(|| self.selection.contains(room));
        if !is_selected {
            return Err("its conversation was not selected");
        }
        Ok(())
    }

    /// Adds a message's users and missing files to the catalog, and returns the message's parts.
    fn add_message(&mut self, message: Message, notes: &mut Vec<&'static str>) -> Vec<Message> {
        let catalog = &mut *self.catalog;
        catalog.entries += 1;
        let is_bot = self.input.reader.is_bot(&message.author);
        catalog.mention_user(&message.author, &message.name, is_bot);
        for file in message.files.iter().filter(|file| file.path.is_none()) {
            let size = Some(file.size).filter(|size| *size > 0);
            files::add_download(&mut catalog.downloads, file.url.as_deref(), &file.name, size);
        }

        let parts = normalize::message(message, &mut |note| notes.push(note));
        if let Some(first) = parts.first() {
            let reactors = first.reactions.iter().flat_map(|reaction| &reaction.users);
            for user in reactors.chain(&first.mentions) {
                catalog.mention_user(user, "", false);
            }
        }
        parts
    }

    fn skip(&mut self, position: Position, malformed: Malformed) {
        let (reason, detail) = malformed;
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

const NO_HEADER: &str = r#"it must have one JSON object per line, and its first line must look like {"type":"export","version":1,"source":"NAME"}; for other exports, use `import slack` or `import mattermost`"#;

fn check_header(header: record::Header, catalog: &mut Catalog) -> Result<(), String> {
    if header.version != record::VERSION {
        return Err(format!("it has format version {}; upgrade chatty to read it", header.version));
    }
    if header.source.is_empty() || header.source.len() > normalize::ID_BYTES_MAX {
        return Err("its source must have 1 to 256 bytes".into());
    }
    if !catalog.source.is_empty() && catalog.source != header.source {
        return Err("it joins exports from several sources; import them one by one".into());
    }

    catalog.source = header.source;
    Ok(())
}
