//! Bounded in-memory caches of what this server has most recently delivered and written.
//!
//! [`RecentEntries`] holds the newest timeline entries. It lets a reconnecting client catch up
//! without a disk read, and supplies what was delivered while a disk read ran. Entries are numbered
//! in the order of their delivery, and that number is their *position*. An *update* is an entry
//! that gives the new state of a message after an annotation, such as an edit.
//!
//! A message can have several keys, because a client may resend it to another server, which writes
//! a second event for it. The smallest key decides where the message is in the timeline. If that
//! key arrives later, the message *moves* to it. The other keys are its *aliases*.
//!
//! [`RecentMids`] holds the identities of the newest messages and changes, so that a retry is
//! recognized without a disk read.
//!
//! Both caches know exactly what they cover. For an older cursor or ID, they tell the caller to
//! read the disk, and never guess.

use std::collections::{BTreeMap, VecDeque, btree_map};

use super::evicted::EvictedIds;
use crate::chat::sessions::delivery::change_dedup::RecentChanges;
use crate::config::Limits;
use crate::store::indexes_change_id;
use crate::types::event::Identity;
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::message::Annotations;
use crate::types::time::Key;
use crate::types::vector::Vector;
use crate::wire::session::Line;

/// The lowest value for the limit on the cached entries' total size. A disk read has to start again
/// if more is delivered while it runs than the cache can hold.
const ENTRIES_BYTES_MIN: usize = 2 << 20;

/// How many evicted message IDs the Bloom filter remembers for each ID that fits in the cache.
const EVICTED_PER_CACHED_ID: usize = 16;

/// The caches of what was delivered and written most recently.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct RecentCaches {
    pub(crate) entries: RecentEntries,
    pub(crate) mids: RecentMids,
    /// The change of each register that was last shown in a timeline.
    pub(crate) changes: RecentChanges,
}

impl RecentCaches {
    /// Creates empty caches for a server that has the events `durable` on its disk. IDs with a time
    /// before `mids_floor_ms` may be on that disk, so they are always looked up there.
    pub(crate) fn new(limits: &Limits, durable: Vector, mids_floor_ms: u64) -> Self {
        Self {
            entries: RecentEntries {
                bytes_max: limits.tails_bytes.max(ENTRIES_BYTES_MIN),
                ..RecentEntries::new(limits.recent_lines, durable)
            },
            mids: RecentMids::new(limits.recent_mids, mids_floor_ms),
            changes: RecentChanges::default(),
        }
    }

    pub(crate) fn assert_invariants(&self) {
        self.entries.assert_invariants();
        self.mids.assert_invariants();
        self.changes.assert_invariants();
    }
}

/// The recipients of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Audience {
    /// The sessions that have its room open.
    Room,
    /// The two parties of a direct conversation.
    Direct(AccountId, AccountId),
    /// For an update: the sessions that receive the conversation's messages, if their clients
    /// understand updates.
    Updates,
}

/// An entry that was delivered.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct CachedEntry {
    pub(crate) entry: Line,
    pub(crate) audience: Audience,
    /// The key that the message had before, if this entry moves it.
    pub(crate) from: Option<Key>,
    /// Other keys under which a client may have received the same entry.
    aliases: Vec<Key>,
    /// The size of the entry when it was cached. [`RecentEntries::refresh`] may replace it later.
    bytes: usize,
}

impl CachedEntry {
    /// Whether a client with this cursor has received the entry, under any of its keys.
    pub(crate) fn is_covered(&self, cursor: &Vector) -> bool {
        let current_key = [self.entry.key()];
        let keys = current_key.iter().chain(&self.from).chain(&self.aliases);
        keys.into_iter().any(|key| cursor.covers(key.event()))
    }
}

/// The newest entries, in the order in which this server delivered them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct RecentEntries {
    entries: VecDeque<CachedEntry>,
    /// The position of the oldest cached entry.
    first_position: u64,
    /// The maximum number of entries.
    max: usize,
    /// The total size of the entries.
    bytes: usize,
    bytes_max: usize,
    /// The events that are too old for the cache: those evicted, and those on disk at the start. If
    /// a client's cursor covers them, the cache has everything that the client lacks.
    min_cursor: Vector,
    /// The position after the newest update. No entry from here on was delivered as an update.
    updates_end: u64,
}

impl RecentEntries {
    /// Creates a cache for up to `max` entries of any size. `durable` is what the disk already has.
    pub(crate) const fn new(max: usize, durable: Vector) -> Self {
        Self {
            entries: VecDeque::new(),
            first_position: 0,
            max,
            bytes: 0,
            bytes_max: usize::MAX,
            min_cursor: durable,
            updates_end: 0,
        }
    }

    /// Adds an entry that was just delivered, and evicts the oldest ones if necessary. `from` is
    /// the previous key of a message that this entry moves.
    pub(crate) fn push(&mut self, timeline_entry: Line, audience: Audience, from: Option<Key>) {
        let mut aliases = Vec::new();
        // A message that moves is cached once for each key that it has had. Each of those entries
        // needs all of the message's keys, so exchange them with the previous entry.
        if let Some(from) = from
            && let Some(previous) = self.entries.iter().rfind(|cached| cached.entry.key() == from)
        {
            aliases.extend(previous.from.iter().chain(&previous.aliases));
            self.alias(from, timeline_entry.key());
        }

        let bytes = timeline_entry.event.cost();
        self.bytes += bytes;
        self.entries.push_back(CachedEntry {
            entry: timeline_entry,
            audience,
            from,
            aliases,
            bytes,
        });
        if audience == Audience::Updates {
            self.updates_end = self.end();
        }
        self.evict_beyond(self.max);
    }

    /// Evicts the oldest entries until at most `max` are left, and they fit in `bytes_max`.
    fn evict_beyond(&mut self, max: usize) {
        while (self.entries.len() > max || self.bytes > self.bytes_max)
            && let Some(dropped) = self.entries.pop_front()
        {
            self.bytes -= dropped.bytes;
            self.first_position += 1;
            let event = dropped.entry.key().event();
            self.min_cursor.raise(event.log, event.seq);
        }
    }

    /// Evicts everything, and makes the disk reads in progress start again.
    pub(crate) fn clear(&mut self) {
        self.evict_beyond(0);

        // Skip a position, as if an update had been delivered and evicted. Even a read that began
        // after the newest entry then finds that it has missed something.
        self.first_position += 1;
        self.updates_end = self.first_position;
    }

    /// Brings the cached messages up to date. `current` returns a message's new annotations, or
    /// `None` to leave it as it is.
    pub(crate) fn refresh<'a>(&mut self, current: impl Fn(&Identity) -> Option<&'a Annotations>) {
        for cached in &mut self.entries {
            let was_refreshed = cached.entry.refresh(&current);
            // A message that is now deleted has become an update.
            if was_refreshed && cached.entry.event.is_update() {
                cached.audience = Audience::Updates;
            }
        }
    }

    /// The newest annotations of each message that was updated at or after `position`. Returns
    /// `None` if such an update may have been evicted.
    pub(crate) fn updated_since(&self, position: u64) -> Option<BTreeMap<Identity, Annotations>> {
        if self.updates_end <= position {
            return Some(BTreeMap::new());
        }
        let updates = self.from(position)?.filter_map(|cached| cached.entry.event.update());
        Some(updates.map(|update| (update.message, update.annotations)).collect())
    }

    /// Records `alias` as another key of the entry that has `key`. If the message has moved, the
    /// entries for its earlier keys get the alias too.
    pub(crate) fn alias(&mut self, key: Key, alias: Key) {
        // Search from the newest entry, because senders retry recent messages. After each match, go
        // on with the key that the message had before.
        let mut wanted_key = key;
        for cached in self.entries.iter_mut().rev() {
            if cached.entry.key() == wanted_key {
                cached.aliases.push(alias);
                let Some(previous_key) = cached.from else { return };
                wanted_key = previous_key;
            }
        }
    }

    /// The position after the newest entry.
    pub(crate) fn end(&self) -> u64 {
        self.first_position + self.entries.len() as u64
    }

    /// The entries from a position on, or `None` if some were evicted.
    pub(crate) fn from(&self, position: u64) -> Option<impl Iterator<Item = &CachedEntry>> {
        let skip = usize::try_from(position.checked_sub(self.first_position)?).ok()?;
        Some(self.entries.iter().skip(skip))
    }

    /// The position from which to replay entries to a client with this cursor. Returns `None` if
    /// the client may lack an entry that is too old for the cache.
    pub(crate) fn since(&self, cursor: &Vector) -> Option<u64> {
        cursor.covers_all(&self.min_cursor).then_some(self.first_position)
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.entries.len() <= self.max, "recent lines over their bound");
    }
}

/// An [`Identity`] with its message ID first. That ID begins with a time, so recent identities are
/// adjacent in a map.
type ByMid = (Mid, AccountId, RoomId);

const fn by_mid(identity: &Identity) -> ByMid {
    (identity.mid, identity.account, identity.room)
}

/// The identities of the newest messages and changes. A change has an identity like a message's,
/// with a reserved room ID.
///
/// An identity that is not cached is certainly new, unless its time is before a cutoff, it may be
/// in `evicted`, or it belongs to a scheduled message. The time of an ID is the one with which it
/// begins, in Unix milliseconds.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct RecentMids {
    known: BTreeMap<ByMid, KnownMessage>,
    /// The identities in `known`, in the order in which they were recorded and will be evicted.
    order: VecDeque<Identity>,
    /// A Bloom filter of the messages that were most recently evicted.
    evicted: EvictedIds,
    /// The maximum number of identities in `known`.
    max: usize,
    /// A message ID before this time may be on disk although neither `known` nor `evicted` has it.
    cutoff_ms: u64,
    /// The same cutoff for change IDs. It is separate because a client can put any time in a
    /// change's ID, which must not cause disk reads for messages.
    changes_cutoff_ms: u64,
}

/// What is cached about a message or a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct KnownMessage {
    pub(crate) key: Key,
    /// The hash of a message's text, or 0 for a change.
    pub(crate) content_hash: u64,
}

impl KnownMessage {
    /// The value of `content_hash` that marks a deleted message.
    const DELETED: u64 = u64::MAX;

    const fn is_deleted(&self) -> bool {
        self.content_hash == Self::DELETED
    }
}

/// The result of looking up a message identity in the cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MidLookup {
    /// The message or change was written before.
    KnownMessage(KnownMessage),
    /// This server has no message or change with the identity.
    New,
    /// The caller must read the disk. Usually the ID is too old for the cache, but this is also the
    /// result for a deleted message and for an uncached scheduled one.
    TooOld,
}

impl RecentMids {
    /// Creates a cache for up to `max` identities, which leaves IDs before `cutoff_ms` to the disk.
    pub(crate) fn new(max: usize, cutoff_ms: u64) -> Self {
        // Round down to a multiple of 8, so that a tiny cache has no filter.
        let rounded_max = max / 8 * 8;
        Self {
            evicted: EvictedIds::new(rounded_max * EVICTED_PER_CACHED_ID),
            known: BTreeMap::new(),
            order: VecDeque::new(),
            max,
            cutoff_ms,
            changes_cutoff_ms: cutoff_ms,
        }
    }

    /// Finds out whether a message or change was written before, as far as the cache can tell.
    pub(crate) fn lookup(&self, identity: &Identity) -> MidLookup {
        let id_ms = identity.mid.unix_ms();
        let may_be_on_disk = if identity.is_of_change() {
            // A change ID with the time 0 is never indexed on disk: see `indexes_change_id`.
            (1..self.changes_cutoff_ms).contains(&id_ms)
        } else {
            // A scheduled message is stored long before the time in its ID, so the cutoff says
            // nothing about it.
            id_ms < self.cutoff_ms
                || identity.mid.is_scheduled()
                || self.evicted.may_contain(identity)
        };

        match self.known.get(&by_mid(identity)) {
            Some(known) if known.is_deleted() => MidLookup::TooOld,
            Some(known) => MidLookup::KnownMessage(*known),
            None if may_be_on_disk => MidLookup::TooOld,
            None => MidLookup::New,
        }
    }

    /// Records that a message is deleted, so that a retry is looked up on disk.
    pub(crate) fn record_deleted(&mut self, identity: Identity, tombstone: Key) {
        self.record(identity, tombstone, || KnownMessage::DELETED);

        // If the message was cached already, `record` may have left it unchanged.
        if let Some(known) = self.known.get_mut(&by_mid(&identity)) {
            known.content_hash = KnownMessage::DELETED;
        }
    }

    /// Records a message or a change. If the identity is cached already, the smaller key wins, and
    /// a deleted message stays deleted. `hash_content` is called only if its result is stored.
    pub(crate) fn record(
        &mut self,
        identity: Identity,
        key: Key,
        hash_content: impl FnOnce() -> u64,
    ) {
        match self.known.entry(by_mid(&identity)) {
            btree_map::Entry::Occupied(mut cached) => {
                if key < cached.get().key && !cached.get().is_deleted() {
                    cached.insert(KnownMessage { key, content_hash: hash_content() });
                }
            }
            btree_map::Entry::Vacant(vacant) => {
                vacant.insert(KnownMessage { key, content_hash: hash_content() });
                self.order.push_back(identity);
                if self.order.len() > self.max {
                    self.evict_oldest();
                }
            }
        }
    }

    /// Evicts the identity that was recorded first, and makes sure that a later lookup of it goes
    /// to the disk.
    fn evict_oldest(&mut self) {
        let Some(oldest) = self.order.pop_front() else { return };
        let Some(known) = self.known.remove(&by_mid(&oldest)) else { return };

        if oldest.is_of_change() {
            // If the disk doesn't index this ID, a read would not find it either.
            if indexes_change_id(oldest.mid, known.key.hlc) {
                let after_oldest_ms = oldest.mid.unix_ms().saturating_add(1);
                self.changes_cutoff_ms = self.changes_cutoff_ms.max(after_oldest_ms);
            }
            return;
        }

        // The ID of a scheduled message may be a year ahead, so it must not raise the cutoff.
        // `lookup` leaves such IDs to the disk anyway.
        if oldest.mid.is_scheduled() {
            return;
        }

        // The filter may forget older IDs to make space. The cutoff must then cover those.
        let newest_forgotten_ms = self.evicted.insert(&oldest);
        if let Some(forgotten_ms) = newest_forgotten_ms {
            self.cutoff_ms = self.cutoff_ms.max(forgotten_ms.saturating_add(1));
        }
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.known.len() <= self.max, "recent message ids over their bound");
        assert_eq!(self.known.len(), self.order.len(), "each is known once");
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::types::event::Event;
    use crate::types::id::{Log, Origin};
    use crate::types::time::Hlc;

    const LOG: Log = Log::of(Origin::new(1));

    fn timeline_entry(seq: u64) -> Line {
        let event = Event {
            seq,
            hlc: Hlc::from_bits(seq),
            wall_ms: 0,
            room: RoomId::new(1),
            actor: AccountId::new(1),
            mid: Mid::new(seq.into()),
            kind: 2,
            body: Vec::new(),
        };
        Line { origin: LOG.origin, event: Arc::new(event) }
    }

    fn vector(upto: u64) -> Vector {
        [(LOG, upto)].into_iter().collect()
    }

    /// The sequence numbers of the entries from `position` on, or `None` if some were evicted.
    fn seqs(recent: &RecentEntries, position: u64) -> Option<Vec<u64>> {
        recent.from(position).map(|entries| entries.map(|cached| cached.entry.event.seq).collect())
    }

    #[test]
    fn cache_keeps_newest_entries_and_detects_eviction() {
        let mut recent = RecentEntries::new(3, vector(10));
        assert_eq!((recent.end(), seqs(&recent, 0)), (0, Some(vec![])));
        for seq in 11..=13 {
            recent.push(timeline_entry(seq), Audience::Room, None);
        }
        recent.assert_invariants();
        assert_eq!((seqs(&recent, 0), seqs(&recent, 2)), (Some(vec![11, 12, 13]), Some(vec![13])));
        // The cache suffices only for a cursor that covers the ten events that were on disk.
        assert_eq!((recent.since(&vector(10)), recent.since(&vector(9))), (Some(0), None));
        recent.push(timeline_entry(14), Audience::Room, None);
        recent.push(timeline_entry(15), Audience::Room, None);
        assert_eq!(
            (recent.end(), seqs(&recent, 1)),
            (5, None),
            "the entry at position 1 was evicted"
        );
        assert_eq!(seqs(&recent, 2), Some(vec![13, 14, 15]));
        assert_eq!((recent.since(&vector(12)), recent.since(&vector(11))), (Some(2), None));
    }

    #[test]
    fn entry_is_covered_under_any_of_its_keys() {
        let mut recent = RecentEntries::new(3, Vector::new());
        let key =
            |origin: u128, seq| Key { origin: Origin::new(origin), ..timeline_entry(seq).key() };
        recent.push(timeline_entry(5), Audience::Room, Some(key(2, 9)));
        recent.push(timeline_entry(6), Audience::Room, None);
        recent.alias(timeline_entry(5).key(), key(3, 7));
        let cursor_at = |origin, upto| [(Log::of(Origin::new(origin)), upto)].into_iter().collect();
        let covered = |cursor: &Vector| -> Vec<bool> {
            recent.from(0).into_iter().flatten().map(|cached| cached.is_covered(cursor)).collect()
        };
        assert_eq!(covered(&cursor_at(1, 4)), [false, false]);
        assert_eq!(covered(&cursor_at(1, 5)), [true, false]);
        assert_eq!(covered(&cursor_at(2, 9)), [true, false], "the key before the move counts");
        assert_eq!(covered(&cursor_at(3, 6)), [false, false]);
        assert_eq!(covered(&cursor_at(3, 7)), [true, false], "an alias counts");
    }

    #[test]
    fn any_copy_covers_every_position_of_a_moved_message() {
        // Each server has written a copy of the same message. A smaller origin gives a smaller key.
        let copy = |origin| Line { origin: Origin::new(origin), ..timeline_entry(1) };
        let mut recent = RecentEntries::new(3, Vector::new());
        recent.push(copy(3), Audience::Room, None);
        recent.alias(copy(3).key(), copy(4).key());
        recent.push(copy(2), Audience::Room, Some(copy(3).key()));
        recent.push(copy(1), Audience::Room, Some(copy(2).key()));
        recent.alias(copy(1).key(), copy(5).key());
        let replayed = [1, 2, 3, 4, 5, 6].map(|origin| {
            let cursor = Vector::from_iter([(Log::of(Origin::new(origin)), 1)]);
            recent.entries.iter().filter(|entry| !entry.is_covered(&cursor)).count()
        });
        assert_eq!(replayed, [0, 0, 0, 0, 0, 3]);
    }

    #[test]
    #[should_panic(expected = "recent lines over their bound")]
    fn too_many_entries_violate_invariant() {
        let mut caches = RecentCaches::new(&Limits::default(), Vector::new(), 0);
        caches.entries.push(timeline_entry(1), Audience::Room, None);
        caches.entries.max = 0;
        caches.assert_invariants();
    }

    #[test]
    fn long_messages_are_evicted_by_their_size() {
        let mut recent = RecentEntries::new(100, Vector::new());
        recent.bytes_max = 2 * timeline_entry(1).event.cost();
        (1..=3).for_each(|seq| recent.push(timeline_entry(seq), Audience::Room, None));
        assert_eq!((seqs(&recent, 0), seqs(&recent, 1)), (None, Some(vec![2, 3])));
    }

    #[test]
    fn old_message_ids_are_left_to_the_disk() {
        let mut mids = RecentMids::new(2, 100);
        let message = |ms: u64| Identity {
            room: RoomId::new(1),
            account: AccountId::new(1),
            mid: Mid::at(ms, 1),
        };
        let known = |seq| KnownMessage { key: timeline_entry(seq).key(), content_hash: seq };
        assert_eq!(
            (mids.lookup(&message(99)), mids.lookup(&message(100))),
            (MidLookup::TooOld, MidLookup::New)
        );
        mids.record(message(200), timeline_entry(5).key(), || 5);
        mids.record(message(200), timeline_entry(9).key(), || 9);
        assert_eq!(
            mids.lookup(&message(200)),
            MidLookup::KnownMessage(known(5)),
            "the smallest key counts"
        );
        mids.record(message(200), timeline_entry(3).key(), || 3);
        assert_eq!(mids.lookup(&message(200)), MidLookup::KnownMessage(known(3)));
        mids.record(message(300), timeline_entry(6).key(), || 6);
        assert_eq!(mids.lookup(&message(150)), MidLookup::New);
        mids.record(message(250), timeline_entry(7).key(), || 7);
        assert_eq!(
            (mids.lookup(&message(200)), mids.lookup(&message(201))),
            (MidLookup::TooOld, MidLookup::New)
        );
        assert_eq!(mids.lookup(&message(300)), MidLookup::KnownMessage(known(6)));
        mids.assert_invariants();
    }

    const fn change(ms: u64) -> Identity {
        Identity::of_change(AccountId::new(1), Mid::at(ms, 1))
    }

    /// A cache with space for one ID, which has recorded two changes with these times in their IDs.
    /// The first has therefore been evicted.
    fn cache_after_changes(times_ms: [u64; 2]) -> RecentMids {
        let mut mids = RecentMids::new(1, 100);
        let key = Key { hlc: Hlc::at_ms(6000), ..timeline_entry(1).key() };
        times_ms.into_iter().for_each(|ms| mids.record(change(ms), key, || 0));
        mids
    }

    #[test]
    fn evicted_changes_send_only_older_changes_to_the_disk() {
        let mids = cache_after_changes([5000, 6000]);
        let message = Identity { room: RoomId::new(1), ..change(200) };
        let lookups = [message, change(5000), change(5001)].map(|identity| mids.lookup(&identity));
        assert_eq!(lookups, [MidLookup::New, MidLookup::TooOld, MidLookup::New]);
    }

    #[test]
    fn timeless_or_far_future_change_ids_cause_no_disk_lookup() {
        let mids = cache_after_changes([9_000_000, 6000]);
        let lookups = [change(0), change(99), change(7000)].map(|identity| mids.lookup(&identity));
        assert_eq!(lookups, [MidLookup::New, MidLookup::TooOld, MidLookup::New]);
    }

    #[test]
    #[should_panic(expected = "each is known once")]
    fn duplicate_identity_violates_invariant() {
        let mut mids = RecentMids::new(2, 0);
        let identity =
            Identity { room: RoomId::new(1), account: AccountId::new(1), mid: Mid::new(1) };
        mids.record(identity, timeline_entry(1).key(), || 0);
        mids.order.push_back(identity);
        mids.assert_invariants();
    }
}
