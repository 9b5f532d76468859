//! Turns the message records of an archive (an export) into the messages that the server imports.
//!
//! An archive names its users, rooms and messages by strings. chatty's IDs are derived from those:
//!
//! - The ID of an account or a room comes from that string and the *source*, which is the name of
//!   the exported chat.
//! - The ID of a message consists of its time and its [`message_hash`].
//!
//! Nothing here is random, so every run gives a message the same identity. That is how the server
//! recognizes a message that it already has.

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

/// The latest time that fits into the 48 bits that a message's ID has for it. A later time would
/// wrap around to the past.
const TIME_MS_MAX: u64 = (1 << 48) - 1;

/// Converts the messages of one archive, oldest first.
pub(super) struct Converter<'a> {
    archive: &'a Archive,
    source: &'a str,
    /// The time of the last converted message, in Unix milliseconds.
    last_time_ms: u64,
    /// The total number of events of the converted messages that have that time.
    events_at_last_time: usize,
}

/// A converted message, with what the later steps of the import need to know about it.
pub(super) struct Converted {
    pub(super) message: ImportedMessage,
    /// The message's room and time, by which the operator can find it in the archive.
    pub(super) location: String,
    /// Describes each thing that was left out of the message, for the import's summary.
    pub(super) losses: Vec<&'static str>,
    /// The message's file, which is uploaded after the server has stored the message.
    pub(super) file: Option<CheckedFile>,
    pub(super) is_pinned: bool,
}

/// The ID of the message with this time and [`message_hash`].
pub(super) fn message_id(time: record::Timestamp, hash: u128) -> Mid {
    Mid::at(time.0.min(TIME_MS_MAX), hash)
}

/// Hashes the IDs that a room and one of its messages have in the archive. Replies and links find
/// a message by this hash, because they may not know its time or its author.
pub(super) fn message_hash(room: &str, id: &str) -> u128 {
    let hash = blake3::derive_key("chatty imported message", &to_bytes(&(room, id)));
    u128::from_be_bytes(hash.first_chunk().copied().unwrap_or_default())
}

impl<'a> Converter<'a> {
    pub(super) const fn new(archive: &'a Archive, source: &'a str) -> Self {
        Self { archive, source, last_time_ms: 0, events_at_last_time: 0 }
    }

    /// Converts a message, apart from its file and its thread. [`Converted::attach_file`] and the
    /// `threads` module add those.
    pub(super) fn convert(&mut self, record: &record::Message, additions: &Additions) -> Converted {
        let catalog = self.archive.catalog();
        let source = self.source;
        let account_of = |user_id: &String| AccountId::imported(source, user_id);

        // A record may be a further part of a message that was split. All parts have the same room,
        // author and time, so this gives the identity of the first part too.
        let identity_of = |record_id: &String| Identity {
            room: RoomId::imported(source, &record.room),
            account: account_of(&record.author),
            mid: message_id(record.time, message_hash(&record.room, record_id)),
        };
        let mut message =
            ImportedMessage::new(identity_of(&record.id), record.name.clone(), record.text.clone());
        message.edited_ms = record.edited.map(|time| time.0);
        message.mentions = record.mentions.iter().take(MENTIONS_MAX).map(account_of).collect();

        let recipients = record.urgent_for.iter().filter_map(|user_id| catalog.users.get(user_id));
        message.urgent_for = recipients
            .take(MENTIONS_MAX)
            .map(|recipient| (account_of(&recipient.id), recipient.name.clone()))
            .collect();

        // An import by an earlier release may have stored the message under another author.
        message.former_author =
            self.archive.former_author(record).map(|id| AccountId::imported(source, id));
        message.part_of = record.part_of.as_ref().map(identity_of);

        // The record lists the users of each emoji. The message has an entry for each such pair.
        let reactions = record.reactions.iter().take(EMOJI_PER_MESSAGE_MAX).flat_map(|reaction| {
            let users = reaction.users.iter().filter_map(|user_id| catalog.users.get(user_id));
            users.map(|user| (account_of(&user.id), user.name.clone(), reaction.emoji.clone()))
        });
        message.reactions = reactions.take(REACTIONS_MAX).collect();

        let mut losses = Vec::new();
        let reactions_in_record: usize =
            record.reactions.iter().map(|reaction| reaction.users.len()).sum();
        if message.reactions.len() < reactions_in_record {
            losses
                .push("a message has more reactions than chatty allows, so the last are left out");
        }

        message.notes = super::content::notes(&message, additions, catalog, source);
        message.rank = self.assign_rank(&message);

        // A room without a name is shown by its ID.
        let room = catalog.rooms.get(&record.room).filter(|room| !room.name.is_empty());
        let room_name = room.map_or(&record.room, |room| &room.name);
        let location = format!("{room_name} at {}", record.time);
        Converted { message, location, losses, file: None, is_pinned: record.pinned }
    }

    /// Returns a message's *rank*, which orders the messages of one millisecond: the number of
    /// earlier events in that millisecond. The message's own events, such as its edit and its
    /// reactions, are then counted for the next message.
    fn assign_rank(&mut self, message: &ImportedMessage) -> u16 {
        let time_ms = message.identity.mid.unix_ms();
        let rank = if self.last_time_ms == time_ms { self.events_at_last_time } else { 0 };
        self.last_time_ms = time_ms;
        self.events_at_last_time = rank + message.event_count();
        u16::try_from(rank).unwrap_or(u16::MAX)
    }
}

impl Converted {
    /// Reads and checks the message's file, and attaches it. If the file can't be read, the
    /// message's text names it instead.
    ///
    /// # Errors
    /// The archive claims to have the file, but it is missing, damaged or too large. The message
    /// can still be imported.
    pub(super) fn attach_file(
        &mut self,
        archive: &Archive,
        record: &record::File,
    ) -> Result<(), String> {
        let Some(path) = &record.path else {
            self.losses.push("the export lacks a file's contents, so the message only names it");
            self.name_file_in_text(record);
            return Ok(());
        };

        let file = match CheckedFile::read(archive, record, path) {
            Ok(file) => file,
            Err(error) => {
                self.name_file_in_text(record);
                return Err(error);
            }
        };
        if record.thumbnail.is_some() && file.attachment.thumbnail.is_none() {
            self.losses.push("a thumbnail is missing or too large, so it is left out");
        }

        self.message.extras.file = Some(Box::new(file.attachment.clone()));
        self.file = Some(file);
        Ok(())
    }

    /// Puts the name and size of a file that can't be imported at the start of the text.
    fn name_file_in_text(&mut self, file: &record::File) {
        let name = safe_name(&file.name);
        let size = format_size(file.size);
        let message = &mut self.message;
        message.text = format!("[file: {name}, {size}] {}", message.text).trim_end().into();
        message.lacks_file = true;
    }
}
