//! Turns an archive's records into the core's messages. The result depends only on the archive, so
//! every run gives a message the same identity.

use chatty_archive::additions::Additions;
use chatty_archive::{Archive, record};
use chatty_core::chat::features::timeline::annotations::REACTIONS_MAX;
use chatty_core::chat::imported_messages::ImportedMessage;
use chatty_core::event::{Identity, MENTIONS_MAX};
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::file::{format_size, safe_name};
use chatty_core::types::message::EMOJI_PER_MESSAGE_MAX;
use chatty_core::types::to_bytes;

use super::attachments::CheckedFile;

/// The latest time that a message's ID can hold. Later ones would wrap around to the past.
const TIME_MS_MAX: u64 = (1 << 48) - 1;

/// Converts the messages of one archive, oldest first.
pub(super) struct Converter<'a> {
    archive: &'a Archive,
    source: &'a str,
    /// The time of the last message.
    last_time_ms: u64,
    /// How many events so far have that time.
    events_at_last_time: usize,
}

/// A message, and what it has lost in the conversion.
pub(super) struct Converted {
    pub(super) message: ImportedMessage,
    /// Where to find it in the archive.
    pub(super) location: String,
    pub(super) losses: Vec<&'static str>,
    pub(super) file: Option<CheckedFile>,
    pub(super) is_pinned: bool,
}

/// The ID of the message with this time and [`hash`].
pub(super) fn message_id(time: record::Timestamp, hash: u128) -> Mid {
    Mid::at(time.0.min(TIME_MS_MAX), hash)
}

/// Hashes the IDs that a room and one of its messages have in the archive.
pub(super) fn hash(room: &str, id: &str) -> u128 {
    let hash = blake3::derive_key("chatty imported message", &to_bytes(&(room, id)));
    u128::from_be_bytes(hash.first_chunk().copied().unwrap_or_default())
}

impl<'a> Converter<'a> {
    pub(super) const fn new(archive: &'a Archive, source: &'a str) -> Self {
        Self { archive, source, last_time_ms: 0, events_at_last_time: 0 }
    }

    /// Converts a message, apart from its file and its thread.
    pub(super) fn convert(&mut self, record: &record::Message, additions: &Additions) -> Converted {
        let catalog = self.archive.catalog();
        let source = self.source;
        let account = |user: &String| AccountId::imported(source, user);
        let identity = |id: &String| Identity {
            room: RoomId::imported(source, &record.room),
            account: account(&record.author),
            mid: message_id(record.time, hash(&record.room, id)),
        };
        let mut message =
            ImportedMessage::new(identity(&record.id), record.name.clone(), record.text.clone());
        message.edited_ms = record.edited.map(|time| time.0);
        message.mentions = record.mentions.iter().take(MENTIONS_MAX).map(account).collect();

        let recipients = record.urgent_for.iter().filter_map(|user| catalog.users.get(user));
        message.urgent_for = recipients
            .take(MENTIONS_MAX)
            .map(|recipient| (account(&recipient.id), recipient.name.clone()))
            .collect();

        message.former_author =
            self.archive.former_author(record).map(|id| AccountId::imported(source, id));
        message.part_of = record.part_of.as_ref().map(identity);

        let reactions = record.reactions.iter().take(EMOJI_PER_MESSAGE_MAX).flat_map(|reaction| {
            let users = reaction.users.iter().filter_map(|user| catalog.users.get(user));
            users.map(|user| (account(&user.id), user.name.clone(), reaction.emoji.clone()))
        });
        message.reactions = reactions.take(REACTIONS_MAX).collect();

        let mut losses = Vec::new();
        let recorded_reactions: usize =
            record.reactions.iter().map(|reaction| reaction.users.len()).sum();
        if message.reactions.len() < recorded_reactions {
            losses
                .push("a message has more reactions than chatty allows, so the last are left out");
        }

        message.notes = super::content::notes(&message, additions, catalog, source);
        message.rank = self.next_rank(&message);

        let room = catalog.rooms.get(&record.room).filter(|room| !room.name.is_empty());
        let room_name = room.map_or(&record.room, |room| &room.name);
        let location = format!("{room_name} at {}", record.time);
        Converted { message, location, losses, file: None, is_pinned: record.pinned }
    }

    /// Returns how many events precede the message in its millisecond, and counts its own events.
    fn next_rank(&mut self, message: &ImportedMessage) -> u16 {
        let time_ms = message.identity.mid.unix_ms();
        let rank = if self.last_time_ms == time_ms { self.events_at_last_time } else { 0 };
        self.last_time_ms = time_ms;
        self.events_at_last_time = rank + message.event_count();
        u16::try_from(rank).unwrap_or(u16::MAX)
    }
}

impl Converted {
    /// Adds the message's file. If that can't be read, the text names it instead.
    ///
    /// # Errors
    /// What is wrong with a file that the archive claims to have.
    pub(super) fn attach(
        &mut self,
        archive: &Archive,
        record: &record::File,
    ) -> Result<(), String> {
        let Some(path) = &record.path else {
            self.losses.push("the export lacks a file's contents, so the message only names it");
            self.name_file(record);
            return Ok(());
        };

        let file =
            CheckedFile::read(archive, record, path).inspect_err(|_| self.name_file(record))?;
        if record.thumbnail.is_some() && file.attachment.thumbnail.is_none() {
            self.losses.push("a thumbnail is missing or too large, so it is left out");
        }

        self.message.extras.file = Some(Box::new(file.attachment.clone()));
        self.file = Some(file);
        Ok(())
    }

    /// Puts the name and size of a file that can't be imported at the start of the text.
    fn name_file(&mut self, file: &record::File) {
        let name = safe_name(&file.name);
        let size = format_size(file.size);
        let message = &mut self.message;
        message.text = format!("[file: {name}, {size}] {}", message.text).trim_end().into();
        message.lacks_file = true;
    }
}
