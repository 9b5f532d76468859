//! Bounded in-memory caches of the newest timeline entries and message identities.
//!
//! Both know exactly what they cover: an older cursor or message ID goes to the disk, and is never
//! guessed at.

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

/// The smallest limit on the cached entries' bytes. A read from disk starts again if it is overtaken by that much.
const ENTRIES_BYTES_MIN: usize = 2 << 20;

/// The caches of what was delivered and written most recently.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct RecentCaches {
    pub(crate) entries: RecentEntries,
    pub(crate) mids: RecentMids,
    pub(crate) changes: RecentChanges,
}

impl RecentCaches {
    /// Empty caches for a server with `durable` on its disk, covering no message IDs before
    /// `mids_floor_ms`.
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
    /// The sessions that receive the conversation's messages, if their clients know updates.
    Updates,
}

/// An entry that was delivered.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct CachedEntry {
    pub(crate) entry: Line,
    pub(crate) audience: Audience,
    /// Its previous position, if it moved.
    pub(crate) from: Option<Key>,
    /// Other keys under which a client may have seen it.
    aliases: Vec<Key>,
    /// Its size when it was cached.
    bytes: usize,
}

impl CachedEntry {
    /// Whether a client with this cursor has received the message.
    pub(crate) fn is_covered(&self, cursor: &Vector) -> bool {
        let own = [self.entry.key()];
        let keys = own.iter().chain(&self.from).chain(&self.aliases);
        keys.into_iter().any(|key| cursor.covers(key.event()))
    }
}

/// The newest entries, in the order in which this server delivered them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct RecentEntries {
    entries: VecDeque<CachedEntry>,
    /// The number of entries evicted so far.
    base: u64,
    max: usize,
    bytes: usize,
    bytes_max: usize,
    /// What a cursor must cover for the cache to hold everything that it misses.
    min_cursor: Vector,
    /// The position after the newest update.
    updates_end: u64,
}

impl RecentEntries {
    pub(crate) const fn new(max: usize, durable: Vector) -> Self {
        Self {
            entries: VecDeque::new(),
            base: 0,
            max,
            bytes: 0,
            bytes_max: usize::MAX,
            min_cursor: durable,
            updates_end: 0,
        }
    }

    pub(crate) fn push(&mut self, timeline_entry: Line, audience: Audience, from: Option<Key>) {
        let mut aliases = Vec::new();
        // A message that moves has an entry for each position, and each needs all of its keys.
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

    fn evict_beyond(&mut self, max: usize) {
        while (self.entries.len() > max || self.bytes > self.bytes_max)
            && let Some(dropped) = self.entries.pop_front()
        {
            self.bytes -= dropped.bytes;
            self.base += 1;
            let event = dropped.entry.key().event();
            self.min_cursor.raise(event.log, event.seq);
        }
    }

    /// Evicts everything, and makes the reads in progress start again.
    pub(crate) fn clear(&mut self) {
        self.evict_beyond(0);
        self.base += 1;
        self.updates_end = self.base;
    }

    /// Applies the annotations that `current` has for the cached entries.
    pub(crate) fn refresh<'a>(&mut self, current: impl Fn(&Identity) -> Option<&'a Annotations>) {
        for entry in &mut self.entries {
            if entry.entry.refresh(&current) && entry.entry.event.is_update() {
                entry.audience = Audience::Updates;
            }
        }
    }

    /// The state of the messages that were updated from a position on, or `None` if some of those
    /// updates were evicted.
    pub(crate) fn updated_since(&self, position: u64) -> Option<BTreeMap<Identity, Annotations>> {
        if self.updates_end <= position {
            return Some(BTreeMap::new());
        }
        let updates = self.from(position)?.filter_map(|cached| cached.entry.event.update());
        Some(updates.map(|update| (update.message, update.annotations)).collect())
    }

    /// Records another key of a message, also at the positions that it moved from. The search starts
    /// at the newest entry, because senders retry recent messages.
    pub(crate) fn alias(&mut self, mut of: Key, alias: Key) {
        for entry in self.entries.iter_mut().rev() {
            if entry.entry.key() == of {
                entry.aliases.push(alias);
                let Some(from) = entry.from else { return };
                of = from;
            }
        }
    }

    /// The position after the newest entry.
    pub(crate) fn end(&self) -> u64 {
        self.base + self.entries.len() as u64
    }

    /// The entries from a position on, or `None` if some were evicted.
    pub(crate) fn from(&self, position: u64) -> Option<impl Iterator<Item = &CachedEntry>> {
        let skip = usize::try_from(position.checked_sub(self.base)?).ok()?;
        Some(self.entries.iter().skip(skip))
    }

    /// The position from which the cache holds everything that a cursor misses, if it does.
    pub(crate) fn since(&self, cursor: &Vector) -> Option<u64> {
        cursor.covers_all(&self.min_cursor).then_some(self.base)
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.entries.len() <= self.max, "recent lines over their bound");
    }
}

/// An identity ordered by message ID, which starts with a time, so that recent ones are adjacent.
type ByMid = (Mid, AccountId, RoomId);

const fn by_mid(identity: &Identity) -> ByMid {
    (identity.mid, identity.account, identity.room)
}

/// The newest identities of messages and changes. It is exact for every message ID from `cutoff_ms`
/// on.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct RecentMids {
    known: BTreeMap<ByMid, KnownMessage>,
    order: VecDeque<Identity>,
    evicted: EvictedIds,
    max: usize,
    cutoff_ms: u64,
    /// The same bound for change IDs. It is separate because they can hold any time, which must not
    /// send messages to the disk.
    changes_cutoff_ms: u64,
}

/// What is cached about a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct KnownMessage {
    pub(crate) key: Key,
    /// A hash of its content.
    pub(crate) content: u64,
}

impl KnownMessage {
    /// The content of a deleted message.
    const DELETED: u64 = u64::MAX;
}

/// The result of looking up a message identity in the cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MidLookup {
    KnownMessage(KnownMessage),
    New,
    /// Only the disk knows.
    TooOld,
}

impl RecentMids {
    pub(crate) fn new(max: usize, cutoff_ms: u64) -> Self {
        Self {
            // Sixteen times as many, and none for a tiny cache.
            evicted: EvictedIds::new(max / 8 * 128),
            known: BTreeMap::new(),
            order: VecDeque::new(),
            max,
            cutoff_ms,
            changes_cutoff_ms: cutoff_ms,
        }
    }

    pub(crate) fn lookup(&self, identity: &Identity) -> MidLookup {
        let ms = identity.mid.unix_ms();
        let may_be_on_disk = if identity.is_of_change() {
            // An ID without a time is never stored on disk: see `indexes_change_id`.
            (1..self.changes_cutoff_ms).contains(&ms)
        } else {
            ms < self.cutoff_ms || identity.mid.is_scheduled() || self.evicted.may_contain(identity)
        };
        match self.known.get(&by_mid(identity)) {
            Some(known) if known.content == KnownMessage::DELETED => MidLookup::TooOld,
            Some(known) => MidLookup::KnownMessage(*known),
            None if may_be_on_disk => MidLookup::TooOld,
            None => MidLookup::New,
        }
    }

    /// Records that a message is deleted, so that a retry is looked up on disk.
    pub(crate) fn record_deleted(&mut self, identity: Identity, tombstone: Key) {
        self.record(identity, tombstone, || KnownMessage::DELETED);
        if let Some(known) = self.known.get_mut(&by_mid(&identity)) {
            known.content = KnownMessage::DELETED;
        }
    }

    /// Records a message. Among duplicates the smallest key wins. `content` is called only when
    /// needed.
    pub(crate) fn record(&mut self, identity: Identity, key: Key, content: impl FnOnce() -> u64) {
        match self.known.entry(by_mid(&identity)) {
            btree_map::Entry::Occupied(mut held) => {
                if key < held.get().key && held.get().content != KnownMessage::DELETED {
                    held.insert(KnownMessage { key, content: content() });
                }
                return;
            }
            btree_map::Entry::Vacant(none) => {
                none.insert(KnownMessage { key, content: content() });
            }
        }

        self.order.push_back(identity);
        if self.order.len() > self.max
            && let Some(oldest) = self.order.pop_front()
            && let Some(known) = self.known.remove(&by_mid(&oldest))
        {
            let is_of_change = oldest.is_of_change();
            if is_of_change && !indexes_change_id(oldest.mid, known.key.hlc) {
                return; // the store does not index it either
            }
            if !is_of_change && oldest.mid.is_scheduled() {
                return; // it may be a year ahead
            }

            let (cutoff_ms, forgotten_ms) = match is_of_change {
                true => (&mut self.changes_cutoff_ms, Some(oldest.mid.unix_ms())),
                false => (&mut self.cutoff_ms, self.evicted.insert(&oldest)),
            };
            *cutoff_ms = (*cutoff_ms).max(forgotten_ms.map_or(0, |ms| ms.saturating_add(1)));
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
        // A cursor that covers everything earlier misses at most these.
        assert_eq!((recent.since(&vector(10)), recent.since(&vector(9))), (Some(0), None));
        recent.push(timeline_entry(14), Audience::Room, None);
        recent.push(timeline_entry(15), Audience::Room, None);
        assert_eq!((recent.end(), seqs(&recent, 1)), (5, None), "some after it are gone");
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
        let of = |origin, upto| [(Log::of(Origin::new(origin)), upto)].into_iter().collect();
        let covered = |cursor: &Vector| -> Vec<bool> {
            recent.from(0).into_iter().flatten().map(|cached| cached.is_covered(cursor)).collect()
        };
        assert_eq!(covered(&of(1, 4)), [false, false]);
        assert_eq!(covered(&of(1, 5)), [true, false]);
        assert_eq!(covered(&of(2, 9)), [true, false], "where it stood before");
        assert_eq!(covered(&of(3, 6)), [false, false]);
        assert_eq!(covered(&of(3, 7)), [true, false], "another key");
    }

    #[test]
    fn any_copy_covers_every_position_of_a_moved_message() {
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
        let mut newest = RecentCaches::new(&Limits::default(), Vector::new(), 0);
        newest.entries.push(timeline_entry(1), Audience::Room, None);
        newest.entries.max = 0;
        newest.assert_invariants();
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
        let of = |ms: u64| Identity {
            room: RoomId::new(1),
            account: AccountId::new(1),
            mid: Mid::at(ms, 1),
        };
        let known = |seq| KnownMessage { key: timeline_entry(seq).key(), content: seq };
        assert_eq!(
            (mids.lookup(&of(99)), mids.lookup(&of(100))),
            (MidLookup::TooOld, MidLookup::New)
        );
        mids.record(of(200), timeline_entry(5).key(), || 5);
        mids.record(of(200), timeline_entry(9).key(), || 9);
        assert_eq!(
            mids.lookup(&of(200)),
            MidLookup::KnownMessage(known(5)),
            "the smallest key counts"
        );
        mids.record(of(200), timeline_entry(3).key(), || 3);
        assert_eq!(mids.lookup(&of(200)), MidLookup::KnownMessage(known(3)));
        mids.record(of(300), timeline_entry(6).key(), || 6);
        assert_eq!(mids.lookup(&of(150)), MidLookup::New);
        mids.record(of(250), timeline_entry(7).key(), || 7);
        assert_eq!(
            (mids.lookup(&of(200)), mids.lookup(&of(201))),
            (MidLookup::TooOld, MidLookup::New)
        );
        assert_eq!(mids.lookup(&of(300)), MidLookup::KnownMessage(known(6)));
        mids.assert_invariants();
    }

    const fn change(ms: u64) -> Identity {
        Identity::of_change(AccountId::new(1), Mid::at(ms, 1))
    }

    /// A cache with space for one ID, after these two changes.
    fn after(names: [u64; 2]) -> RecentMids {
        let mut mids = RecentMids::new(1, 100);
        let key = Key { hlc: Hlc::at_ms(6000), ..timeline_entry(1).key() };
        names.into_iter().for_each(|ms| mids.record(change(ms), key, || 0));
        mids
    }

    #[test]
    fn evicted_changes_send_only_older_changes_to_the_disk() {
        let mids = after([5000, 6000]);
        let message = Identity { room: RoomId::new(1), ..change(200) };
        let recalled = [message, change(5000), change(5001)].map(|identity| mids.lookup(&identity));
        assert_eq!(recalled, [MidLookup::New, MidLookup::TooOld, MidLookup::New]);
    }

    #[test]
    fn timeless_or_far_future_change_ids_cause_no_disk_lookup() {
        let mids = after([9_000_000, 6000]);
        let recalled = [change(0), change(99), change(7000)].map(|identity| mids.lookup(&identity));
        assert_eq!(recalled, [MidLookup::New, MidLookup::TooOld, MidLookup::New]);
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
