//! Finds the messages that an imported reply refers to.
//!
//! A [`Reply`] refers to two messages: its *parent*, which it quotes, and the *root*, which is the
//! first message of its thread. The archive (the export) names them only by their IDs there, which
//! give their [`message_hash`]. A [`MessageRef`] also needs a message's author and time, so the
//! message is looked for in these places, in order:
//!
//! 1. among the messages that this run has already converted,
//! 2. among those that earlier imports have stored in the cluster,
//! 3. later in the archive, because a reply can be dated before its parent.
//!
//! If a root is nowhere, its replies refer to a *stand-in*, which is a message that doesn't exist.
//! They then still form one thread, as they would if the root had been deleted.

use std::collections::{HashMap, HashSet};
use std::io;

use chatty_archive::{Archive, record};
use chatty_core::chat::imported_messages::ImportedMessage;
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::message::{MessageRef, Reply};
use chatty_services::import::protocol::{Request, Response};

use super::connection::{Connection, unexpected};
use super::convert::{Converted, message_hash, message_id};

/// Resolves the replies of one archive. It must be given all messages, oldest first.
pub(super) struct Threads<'a> {
    archive: &'a Archive,
    /// The name of the exported chat, from which IDs are derived.
    source: &'a str,
    /// For each known message that has replies, by its [`message_hash`]: the parent and root of a
    /// reply to it.
    reply_to: HashMap<u128, Reply>,
    /// The imported messages that the cluster has in the archive's rooms, sorted by
    /// [`bits_without_time`]. `None` until they are first needed.
    stored: Option<Vec<MessageRef>>,
}

/// The bits of a message's ID that follow its time. In an imported message, they depend only on
/// the [`message_hash`], so they identify a message whose time is unknown.
const fn bits_without_time(mid: Mid) -> u128 {
    const TIME_BITS: u32 = 48;
    mid.bits() << TIME_BITS
}

impl<'a> Threads<'a> {
    pub(super) fn new(archive: &'a Archive, source: &'a str) -> Self {
        Self { archive, source, reply_to: HashMap::new(), stored: None }
    }

    /// Sets what a converted message replies to, and remembers the message for the replies to it.
    /// This may also change its author: see [`Self::keep_former_author`].
    pub(super) fn resolve(
        &mut self,
        server: &mut Connection<'_>,
        record: &record::Message,
        converted: &mut Converted,
    ) -> io::Result<()> {
        let message = &mut converted.message;
        self.keep_former_author(server, record, message)?;

        // A record that has only one of `thread` and `reply_to` replies directly to the root.
        if let Some(root_id) = record.thread.as_ref().or(record.reply_to.as_ref()) {
            let reply_to_root = match self.find_reply_to(server, &record.room, root_id)? {
                Some(reply) => reply,
                None => {
                    let loss = "the start of a thread is missing; its replies stay together";
                    converted.losses.push(loss);
                    self.add_stand_in(record, message_hash(&record.room, root_id))
                }
            };

            // If the parent is missing, the message replies to the root instead.
            let parent_id = record.reply_to.as_ref().unwrap_or(root_id);
            let reply_to_parent = self.find_reply_to(server, &record.room, parent_id)?;
            let mut reply = reply_to_parent.unwrap_or(reply_to_root);
            reply.root = reply_to_root.root;

            message.extras.reply = Some(reply);
            message.is_thread_only = record.thread_only;
        }

        if self.archive.is_replied_to(&record.room, &record.id) {
            let reply = Reply::to(message.identity.into(), message.extras.reply);
            self.reply_to.insert(message_hash(&record.room, &record.id), reply);
        }
        Ok(())
    }

    /// If an import by an earlier release has stored the message under another author, gives the
    /// message that author. The author is part of a message's identity, by which replies and pins
    /// refer to it.
    fn keep_former_author(
        &mut self,
        server: &mut Connection<'_>,
        record: &record::Message,
        message: &mut ImportedMessage,
    ) -> io::Result<()> {
        let Some(former_author) = message.former_author else { return Ok(()) };

        // If the message was split into parts, the first part decides for all of them.
        let first_part_id = record.part_of.as_ref().unwrap_or(&record.id);
        let stored = self.find_stored(server, message_hash(&record.room, first_part_id))?;
        if stored.is_some_and(|stored| stored.author == former_author) {
            message.identity.account = former_author;
            if let Some(first_part) = &mut message.part_of {
                first_part.account = former_author;
            }
        }
        Ok(())
    }

    /// Makes up a stand-in for the missing root of `record`, and returns a reply to the stand-in.
    ///
    /// The server stores the stand-in's identity with the replies, so later imports find it. If the
    /// record has the root's author and time, it is the identity that the real root gets if that is
    /// ever imported.
    fn add_stand_in(&mut self, record: &record::Message, root_hash: u128) -> Reply {
        let (author_id, time) =
            record.thread_start.clone().unwrap_or_else(|| (String::new(), record.time));
        let author = AccountId::imported(self.source, &author_id);
        let root = MessageRef::new(author, message_id(time, root_hash));
        *self.reply_to.entry(root_hash).or_insert_with(|| Reply::to(root, None))
    }

    /// Looks for the message that the archive calls `id` in `room`, and returns a reply to it.
    /// `None` if neither the archive nor the cluster has the message.
    ///
    /// A message that this run has not converted is taken to be the root of its own thread.
    fn find_reply_to(
        &mut self,
        server: &mut Connection<'_>,
        room: &str,
        id: &str,
    ) -> io::Result<Option<Reply>> {
        let hash = message_hash(room, id);
        if let Some(reply) = self.reply_to.get(&hash) {
            return Ok(Some(*reply));
        }
        if let Some(stored) = self.find_stored(server, hash)? {
            return Ok(Some(Reply::to(stored, None)));
        }

        let later_record = self
            .archive
            .read_parent(room, id)
            .map_err(|error| io::Error::other(error.to_string()))?;
        let Some(parent) = later_record else { return Ok(None) };

        let author = AccountId::imported(self.source, &parent.author);
        let reply = Reply::to(MessageRef::new(author, message_id(parent.time, hash)), None);
        self.reply_to.insert(hash, reply);
        Ok(Some(reply))
    }

    /// Looks for the message with this [`message_hash`] among those that the cluster has.
    fn find_stored(
        &mut self,
        server: &mut Connection<'_>,
        hash: u128,
    ) -> io::Result<Option<MessageRef>> {
        if self.stored.is_none() {
            self.stored = Some(self.load_stored(server)?);
        }
        let stored = self.stored.as_deref().unwrap_or_default();

        // Any time will do for building the ID, because the time is then dropped.
        let wanted = bits_without_time(Mid::at(0, hash));
        let index = stored.partition_point(|message| bits_without_time(message.mid) < wanted);
        let candidate = stored.get(index).copied();
        Ok(candidate.filter(|message| bits_without_time(message.mid) == wanted))
    }

    /// Requests the list for [`Self::stored`] from the server, page by page. It includes deleted
    /// messages and stand-ins.
    fn load_stored(&self, server: &mut Connection<'_>) -> io::Result<Vec<MessageRef>> {
        let ids_in_archive = self.archive.catalog().rooms.keys();
        let rooms: HashSet<RoomId> =
            ids_in_archive.map(|id| RoomId::imported(self.source, id)).collect();

        let mut stored: Vec<MessageRef> = Vec::new();
        let mut after = None;
        loop {
            let Response::Stored { messages, next } =
                server.call(&Request::ListStored { after })?
            else {
                return Err(unexpected());
            };

            let in_rooms = messages.into_iter().filter(|message| rooms.contains(&message.room));
            stored.extend(in_rooms.map(MessageRef::from));
            if next.is_none() {
                break;
            }
            after = next;
        }

        stored.sort_unstable_by_key(|message| (bits_without_time(message.mid), *message));
        Ok(stored)
    }
}
