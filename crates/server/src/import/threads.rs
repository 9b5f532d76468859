//! Finds the message that a reply refers to: in the archive, in an earlier import, or nowhere.

use std::collections::{HashMap, HashSet};
use std::io;

use chatty_archive::{Archive, record};
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::message::{MessageRef, Reply};
use chatty_services::import::protocol::{Request, Response};

use super::connection::{Connection, unexpected};
use super::convert::{Converted, hash, message_id};

/// Links the replies of one archive, oldest first.
pub(super) struct Threads<'a> {
    archive: &'a Archive,
    source: &'a str,
    /// For each message that has replies, by [`hash`]: what a reply to it refers to.
    parents: HashMap<u128, Reply>,
    /// The cluster's imported messages in the archive's rooms, by [`hash_bits`]. It is loaded when the archive first
    /// lacks a parent.
    stored: Option<Vec<MessageRef>>,
}

/// The part of an ID that doesn't depend on the message's time, which a reply may not know.
const fn hash_bits(mid: Mid) -> u128 {
    const TIME_BITS: u32 = 48;
    mid.bits() << TIME_BITS
}

impl<'a> Threads<'a> {
    pub(super) fn new(archive: &'a Archive, source: &'a str) -> Self {
        Self { archive, source, parents: HashMap::new(), stored: None }
    }

    /// Sets what a message replies to.
    pub(super) fn link(
        &mut self,
        server: &mut Connection<'_>,
        record: &record::Message,
        converted: &mut Converted,
    ) -> io::Result<()> {
        let message = &mut converted.message;
        // Its replies and its pin must name the author under whom it is stored.
        if let Some(former) = message.former_author {
            let stored = self.find_stored(
                server,
                hash(&record.room, record.part_of.as_ref().unwrap_or(&record.id)),
            )?;
            if stored.is_some_and(|stored| stored.author == former) {
                message.identity.account = former;
                message.part_of.iter_mut().for_each(|first| first.account = former);
            }
        }

        if let Some(root) = record.thread.as_ref().or(record.reply_to.as_ref()) {
            let thread = self.find(server, &record.room, root)?.unwrap_or_else(|| {
                converted
                    .losses
                    .push("the start of a thread is missing; its replies stay together");
                self.stand_in(record, hash(&record.room, root))
            });
            let parent = record.reply_to.as_ref().unwrap_or(root);
            let mut reply = self.find(server, &record.room, parent)?.unwrap_or(thread);
            reply.root = thread.root;
            message.extras.reply = Some(reply);
            message.is_thread_only = record.thread_only;
        }

        if self.archive.is_replied_to(&record.room, &record.id) {
            let reply = Reply::to(message.identity.into(), message.extras.reply);
            self.parents.insert(hash(&record.room, &record.id), reply);
        }
        Ok(())
    }

    /// Names a missing first message. The store records that name with the replies, so later imports find it. If the
    /// reply knows the author and the time, it is the name that the message gets if it is ever imported.
    fn stand_in(&mut self, record: &record::Message, key: u128) -> Reply {
        let (author, time) =
            record.thread_start.clone().unwrap_or_else(|| (String::new(), record.time));
        let root =
            MessageRef::new(AccountId::imported(self.source, &author), message_id(time, key));
        *self.parents.entry(key).or_insert_with(|| Reply::to(root, None))
    }

    fn find(
        &mut self,
        server: &mut Connection<'_>,
        room: &str,
        id: &str,
    ) -> io::Result<Option<Reply>> {
        let key = hash(room, id);
        if let Some(reply) = self.parents.get(&key) {
            return Ok(Some(*reply));
        }
        if let Some(stored) = self.find_stored(server, key)? {
            return Ok(Some(Reply::to(stored, None)));
        }

        let later = self
            .archive
            .read_parent(room, id)
            .map_err(|error| io::Error::other(error.to_string()))?;
        Ok(later.map(|parent| {
            let author = AccountId::imported(self.source, &parent.author);
            let reply = Reply::to(MessageRef::new(author, message_id(parent.time, key)), None);
            *self.parents.entry(key).or_insert(reply)
        }))
    }

    fn find_stored(
        &mut self,
        server: &mut Connection<'_>,
        key: u128,
    ) -> io::Result<Option<MessageRef>> {
        if self.stored.is_none() {
            self.stored = Some(self.load(server)?);
        }
        let stored = self.stored.as_deref().unwrap_or_default();
        let bits = hash_bits(Mid::at(0, key));
        let found = stored.get(stored.partition_point(|other| hash_bits(other.mid) < bits));
        Ok(found.filter(|found| hash_bits(found.mid) == bits).copied())
    }

    fn load(&self, server: &mut Connection<'_>) -> io::Result<Vec<MessageRef>> {
        let rooms = self.archive.catalog().rooms.keys();
        let rooms: HashSet<RoomId> = rooms.map(|id| RoomId::imported(self.source, id)).collect();
        let mut stored: Vec<MessageRef> = Vec::new();
        let mut after = None;
        loop {
            let Response::Stored { messages, next } =
                server.call(&Request::ListStored { after })?
            else {
                return Err(unexpected());
            };

            let messages = messages.into_iter().filter(|message| rooms.contains(&message.room));
            stored.extend(messages.map(MessageRef::from));
            after = next;
            if after.is_none() {
                stored.sort_unstable_by_key(|message| (hash_bits(message.mid), *message));
                return Ok(stored);
            }
        }
    }
}
