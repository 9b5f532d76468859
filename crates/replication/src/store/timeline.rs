//! Names the timelines on disk, and reads their keys in order.
//!
//! A *stored timeline* is a sorted set of event keys under a [`RoomId`]. Every room has one under
//! its own ID. The store uses the same structure for other lists, such as the audit log. Their IDs
//! are hashes that belong to no real room, and the functions here compute them.
//!
//! A *thread-only* reply is shown in its thread, but not in its room. A room's thread-only replies
//! have a stored timeline of their own, so that reading a page of the room never has to skip them.
//! A [`Timeline`] reads up to two stored timelines as one, for example to get a room's whole
//! history.

use chatty_protocol::types::event::Identity;
use chatty_protocol::types::id::{AccountId, RoomId};
use chatty_protocol::types::time::Key;
use chatty_protocol::types::{first_sixteen, to_bytes};
use chatty_protocol::wire::session::Line;

use super::{StoreReader, is_before_cutoff};

/// A view of one stored timeline, or of two that are merged in key order.
#[derive(Clone, Copy, Debug)]
pub(super) struct Timeline {
    main_id: RoomId,
    /// The stored timeline that is merged with the main one, if any.
    extra_id: Option<RoomId>,
    /// Whether a thread-only reply is hidden as long as its thread's first message exists.
    hides_threads: bool,
}

/// Derives the ID of a stored timeline that is not a room's own. `purpose` names the kind of list,
/// and `owner` is the room or account that has it, or `()` if the cluster has only one.
fn derived_id(purpose: &str, owner: &impl serde::Serialize) -> RoomId {
    let hash = blake3::derive_key(purpose, &to_bytes(owner));
    RoomId::new(first_sixteen(&hash.into()))
}

/// The ID of the timeline of a room's thread-only replies.
pub(super) fn thread_only(room: RoomId) -> RoomId {
    derived_id("chatty thread-only replies", &room)
}

/// The ID of the timeline that lists the first reply of each of a room's threads, if that reply is
/// thread-only. It keeps a thread reachable from the room when the thread's first message is gone.
pub(super) fn first_replies(room: RoomId) -> RoomId {
    derived_id("chatty first replies", &room)
}

/// The ID of the timeline of all rooms' urgent messages and alert messages.
pub(super) fn urgent() -> RoomId {
    derived_id("chatty urgent messages", &())
}

/// The ID of the timeline of the audit log's records.
pub(super) fn audit() -> RoomId {
    derived_id("chatty audit log", &())
}

/// The ID of the timeline of a user's reminders and scheduled messages.
pub(super) fn plans(account: AccountId) -> RoomId {
    derived_id("chatty plans", &account)
}

/// The ID of the timeline of all users' scheduled messages that are still to be sent.
pub(super) fn outgoing() -> RoomId {
    derived_id("chatty outgoing messages", &())
}

/// The ID of the timeline of all users' reminders, and their scheduled messages that could not be
/// sent. The alert messages in rooms are unrelated, and are listed in [`urgent`].
pub(super) fn alerts() -> RoomId {
    derived_id("chatty alerts", &())
}

impl Timeline {
    /// All messages of a room, including its thread-only replies.
    pub(super) fn whole(room: RoomId) -> Self {
        Self { extra_id: Some(thread_only(room)), ..Self::stored(room) }
    }

    /// The messages that are shown in a room, and the first reply of every thread. Use
    /// [`Self::shows`] to leave out the first replies that are not needed.
    pub(super) fn room(room: RoomId) -> Self {
        Self { main_id: room, extra_id: Some(first_replies(room)), hides_threads: true }
    }

    /// The replies in the thread whose first message is `root`.
    pub(super) fn thread(root: &Identity) -> Self {
        Self::stored(RoomId::thread(root))
    }

    /// The stored timeline with this ID, by itself.
    pub(super) const fn stored(id: RoomId) -> Self {
        Self { main_id: id, extra_id: None, hides_threads: false }
    }

    /// Up to `limit` keys before `below`, newest first.
    pub(super) fn before<S: StoreReader>(
        self,
        store: &S,
        below: Key,
        limit: usize,
    ) -> Result<Vec<Key>, S::Error> {
        let mut keys = store.keys_before(self.main_id, below, limit)?;
        if let Some(extra_id) = self.extra_id {
            keys.extend(store.keys_before(extra_id, below, limit)?);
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
        let mut keys = store.keys_after(self.main_id, above, limit)?;
        if let Some(extra_id) = self.extra_id {
            keys.extend(store.keys_after(extra_id, above, limit)?);
            keys.sort();
            keys.truncate(limit);
        }
        Ok(keys)
    }

    /// Whether a page of this timeline shows `entry`. A room's page shows a thread-only reply only
    /// if the thread's first message is gone. `cutoff_ms` is the room's retention cutoff.
    pub(super) fn shows<S: StoreReader>(
        self,
        store: &S,
        entry: &Line,
        cutoff_ms: u64,
    ) -> Result<bool, S::Error> {
        if !self.hides_threads {
            return Ok(true);
        }
        let details = entry.event.details();
        if !details.attention.is_thread_only {
            return Ok(true);
        }
        let Some(reply) = details.reply else { return Ok(true) };

        // The thread's first message is gone if it has expired, or if the store has no key for it.
        Ok(is_before_cutoff(reply.root.mid, cutoff_ms)
            || store.keys(&reply.root.in_room(entry.event.room))?.is_empty())
    }

    /// Whether this timeline lists `key`.
    pub(super) fn contains<S: StoreReader>(self, store: &S, key: Key) -> Result<bool, S::Error> {
        let at_or_before = self.before(store, just_after(key), 1)?;
        Ok(at_or_before.first() == Some(&key))
    }
}

/// A bound that sorts right after `key`. Reading the keys before this bound includes `key`.
pub(super) const fn just_after(key: Key) -> Key {
    Key { seq: key.seq.saturating_add(1), ..key }
}

/// A bound that sorts right before `key`. Reading the keys after this bound includes `key`.
pub(super) const fn just_before(key: Key) -> Key {
    Key { seq: key.seq.saturating_sub(1), ..key }
}
