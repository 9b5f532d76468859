//! Turns an archive's records into the core's messages. The result depends only on the archive, so
//! every run gives a message the same identity.

use std::collections::HashMap;

use chatty_archive::{Archive, record};
use chatty_core::chat::features::timeline::annotations::REACTIONS_MAX;
use chatty_core::chat::imported_messages::ImportedMessage;
use chatty_core::event::{Identity, MENTIONS_MAX};
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::file::{format_size, safe_name};
use chatty_core::types::message::{EMOJI_PER_MESSAGE_MAX, MessageRef, Reply};
use chatty_core::types::to_bytes;

/// The latest time that a message's ID can hold. Later ones would wrap around to the past.
const TIME_MS_MAX: u64 = (1 << 48) - 1;

/// Converts the messages of one archive, oldest first.
pub(super) struct Converter<'a> {
    archive: &'a Archive,
    /// For each message that has replies, by [`hash`]: what a reply to it refers to.
    parents: HashMap<u128, Reply>,
    /// The time of the last message, and the number of events with that time.
    last_time: (u64, usize),
}

/// A message, and what it has lost in the conversion.
pub(super) struct Converted {
    pub(super) message: ImportedMessage,
    /// Where to find it in the archive.
    pub(super) location: String,
    pub(super) losses: Vec<&'static str>,
}

fn hash(room: &str, id: &str) -> u128 {
    let hash = blake3::derive_key("chatty imported message", &to_bytes(&(room, id)));
    u128::from_be_bytes(hash.first_chunk().copied().unwrap_or_default())
}

impl<'a> Converter<'a> {
    pub(super) fn new(archive: &'a Archive) -> Self {
        Self { archive, parents: HashMap::new(), last_time: (0, 0) }
    }

    /// Converts everything but a file's bytes.
    pub(super) fn convert(&mut self, record: &record::Message) -> Converted {
        let catalog = self.archive.catalog();
        let account = |user: &String| AccountId::imported(&catalog.source, user);
        let (key, time_ms) = (hash(&record.room, &record.id), record.time.0.min(TIME_MS_MAX));
        let identity = Identity {
            room: RoomId::imported(&catalog.source, &record.room),
            account: account(&record.author),
            mid: Mid::at(time_ms, key),
        };
        let mut message = ImportedMessage::new(identity, record.name.clone(), record.text.clone());
        let mut losses = Vec::new();
        message.edited_ms = record.edited.map(|time| time.0);
        message.mentions = record.mentions.iter().take(MENTIONS_MAX).map(account).collect();

        if let Some(file) = record.file.as_ref().filter(|file| file.path.is_none()) {
            let (name, size) = (safe_name(&file.name), format_size(file.size));
            message.text = format!("[file: {name}, {size}] {}", record.text).trim_end().into();
            losses.push("the export lacks a file's contents, so the message only names it");
        }

        let reactions = record.reactions.iter().take(EMOJI_PER_MESSAGE_MAX).flat_map(|reaction| {
            let users = reaction.users.iter().filter_map(|user| catalog.users.get(user));
            users.map(|user| (account(&user.id), user.name.clone(), reaction.emoji.clone()))
        });
        message.reactions = reactions.take(REACTIONS_MAX).collect();
        if message.reactions.len() < record.reactions.iter().map(|it| it.users.len()).sum() {
            losses
                .push("a message has more reactions than chatty allows, so the last are left out");
        }

        message.extras.reply = self.reply_of(record);
        if record.reply_to.is_some() && message.extras.reply.is_none() {
            losses.push("the start of a thread is missing, so a reply became an ordinary message");
        }
        if self.archive.is_replied_to(&record.room, &record.id) {
            self.parents.insert(key, Reply::to(MessageRef::from(identity), message.extras.reply));
        }

        let rank = if self.last_time.0 == time_ms { self.last_time.1 } else { 0 };
        self.last_time = (time_ms, rank + message.event_count());
        message.rank = u16::try_from(rank).unwrap_or(u16::MAX);

        let room = catalog.rooms.get(&record.room).filter(|room| !room.name.is_empty());
        let location =
            format!("{} at {}", room.map_or(&record.room, |room| &room.name), record.time);
        Converted { message, location, losses }
    }

    /// A reply whose parent is missing replies to the start of its thread.
    fn reply_of(&self, record: &record::Message) -> Option<Reply> {
        let find =
            |id: &Option<String>| self.parents.get(&hash(&record.room, id.as_ref()?)).copied();
        let thread = find(&record.thread);
        let mut reply = find(&record.reply_to).or(thread)?;
        reply.root = thread.map_or(reply.root, |thread| thread.root);
        Some(reply)
    }
}
