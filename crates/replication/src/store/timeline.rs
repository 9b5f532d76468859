//! The timelines of a room and its threads.
//!
//! Replies that stay in their thread are stored apart from their room's other messages. A page of the room therefore
//! never scans them, no message is stored twice, and the whole history is a merge of the two.

use chatty_protocol::types::event::Identity;
use chatty_protocol::types::id::RoomId;
use chatty_protocol::types::time::Key;
use chatty_protocol::types::{first_sixteen, to_bytes};
use chatty_protocol::wire::session::Line;

use super::{StoreReader, is_before_cutoff};
use chatty_protocol::types::id::AccountId;

/// The keys of one or two stored timelines, in order.
#[derive(Clone, Copy, Debug)]
pub(super) struct Timeline {
    first: RoomId,
    second: Option<RoomId>,
    /// Whether a reply that stays in its thread is shown only if the thread's first message is gone.
    hides_threads: bool,
}

fn pseudo_room(context: &str, of: &impl serde::Serialize) -> RoomId {
    RoomId::new(first_sixteen(&blake3::derive_key(context, &to_bytes(of)).into()))
}

/// Where a room's replies that stay in their thread are stored.
pub(super) fn thread_only(room: RoomId) -> RoomId {
    pseudo_room("chatty thread-only replies", &room)
}

/// Where those of them are listed again that are the first of their thread.
pub(super) fn first_replies(room: RoomId) -> RoomId {
    pseudo_room("chatty first replies", &room)
}

/// Where the urgent messages and alerts of all rooms are listed.
pub(super) fn urgent() -> RoomId {
    pseudo_room("chatty urgent messages", &())
}

/// Where the audit log's records are listed.
pub(super) fn audit() -> RoomId {
    pseudo_room("chatty audit log", &())
}

impl Timeline {
    /// All messages of a room.
    pub(super) fn whole(room: RoomId) -> Self {
        Self { second: Some(thread_only(room)), ..Self::stored(room) }
    }

    /// The messages that are shown in a room, and the first reply of every thread.
    pub(super) fn room(room: RoomId) -> Self {
        Self { first: room, second: Some(first_replies(room)), hides_threads: true }
    }

    /// The replies in a thread.
    pub(super) fn thread(root: &Identity) -> Self {
        Self::stored(RoomId::thread(root))
    }

    /// One stored timeline.
    pub(super) const fn stored(id: RoomId) -> Self {
        Self { first: id, second: None, hides_threads: false }
    }

    /// Up to `limit` keys before `below`, newest first.
    pub(super) fn before<S: StoreReader>(
        self,
        store: &S,
        below: Key,
        limit: usize,
    ) -> Result<Vec<Key>, S::Error> {
        let mut keys = store.keys_before(self.first, below, limit)?;
        if let Some(other) = self.second {
            keys.extend(store.keys_before(other, below, limit)?);
            keys.sort_by(|one, other| other.cmp(one));
            keys.truncate(limit);
        }
        Ok(keys)
    }

    /// Up to `limit` keys after `above`, oldest first.
    pub(super) fn after<S: StoreReader>(
        self,
        store: &S,
        above: Key,
        limit: usize,
    ) -> Result<Vec<Key>, S::Error> {
        let mut keys = store.keys_after(self.first, above, limit)?;
        if let Some(other) = self.second {
            keys.extend(store.keys_after(other, above, limit)?);
            keys.sort();
            keys.truncate(limit);
        }
        Ok(keys)
    }

    /// Whether a page shows one of its entries, given the room's retention cutoff.
    pub(super) fn shows<S: StoreReader>(
        self,
        store: &S,
        entry: &Line,
        cutoff_ms: u64,
    ) -> Result<bool, S::Error> {
        let details = self.hides_threads.then(|| entry.event.details());
        let Some(reply) = details
            .filter(|details| details.attention.is_thread_only)
            .and_then(|details| details.reply)
        else {
            return Ok(true);
        };

        Ok(is_before_cutoff(reply.root.mid, cutoff_ms)
            || store.keys(&reply.root.in_room(entry.event.room))?.is_empty())
    }

    /// Whether it has this key.
    pub(super) fn contains<S: StoreReader>(self, store: &S, key: Key) -> Result<bool, S::Error> {
        Ok(self.before(store, just_after(key), 1)?.first() == Some(&key))
    }
}

/// A bound that sorts right after a key.
pub(super) const fn just_after(key: Key) -> Key {
    Key { seq: key.seq.saturating_add(1), ..key }
}

/// A bound that sorts right before a key.
pub(super) const fn just_before(key: Key) -> Key {
    Key { seq: key.seq.saturating_sub(1), ..key }
}

/// Where a user's reminders and scheduled messages are listed.
pub(super) fn plans(account: AccountId) -> RoomId {
    pseudo_room("chatty plans", &account)
}

/// Where the scheduled messages of all users are listed until they are sent or have failed.
pub(super) fn outgoing() -> RoomId {
    pseudo_room("chatty outgoing messages", &())
}

/// Where the reminders and the failed messages of all users are listed.
pub(super) fn alerts() -> RoomId {
    pseudo_room("chatty alerts", &())
}
