//! Count-based retention: finds a room's newest messages by id.
//!
//! Retention cutoffs apply to message ids, while timelines are ordered by timestamp. A message that
//! waited for a server has a timestamp later than its id, so the last timeline entries need not be
//! the last ones sent. Ids are therefore scanned one by one until no earlier entry can be newer
//! than those retained.
//!
//! An id from an idempotency key is [backdated](Mid::KEYED_PERIOD_MS). Its message counts by its
//! timestamp, and while it is retained the cutoff stays before its id.

use std::collections::BTreeMap;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{Mid, RoomId};
use chatty_protocol::types::time::Key;

use super::StoreReader;
use super::execute_query::entry_at;
use crate::store::timeline::Timeline;

/// How many keys one step scans, so that counting does not block other work.
const STEP_KEYS: usize = 1024;

/// The progress of counting a room's messages, from the newest backwards.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct RetentionCount {
    /// How many messages to retain. At least 1.
    pub keep: u64,
    /// How far an id may be ahead of its message's timestamp, in milliseconds.
    pub ahead_ms: u64,
    /// The last key scanned.
    pub below: Key,
    /// The number of messages for each of the newest id times, in Unix milliseconds. It covers
    /// `keep` messages and all of the oldest millisecond.
    pub newest: BTreeMap<u64, u64>,
    /// How many messages these are.
    pub found: u64,
    /// For each backdated id time, when its last message was sent.
    pub backdated: BTreeMap<u64, u64>,
    /// Whether the scan is complete.
    pub is_finished: bool,
}

impl RetentionCount {
    /// Starts a count at the newest entry.
    pub const fn new(keep: u64, ahead_ms: u64) -> Self {
        let newest = BTreeMap::new();
        Self {
            keep,
            ahead_ms,
            below: Key::MAX,
            newest,
            found: 0,
            backdated: BTreeMap::new(),
            is_finished: false,
        }
    }

    /// The id time, in Unix milliseconds, before which scanned messages may be erased. `None` if
    /// too few were found.
    pub fn retained_from(&self) -> Option<u64> {
        let (oldest, _) = self.newest.first_key_value()?;
        let earlier = self.backdated.range(..oldest).next_back();
        let from =
            earlier.filter(|(_, sent_ms)| *sent_ms >= oldest).map_or(oldest, |(id_ms, _)| id_ms);
        (self.found >= self.keep).then_some(*from)
    }

    fn take(&mut self, mid: Mid, key: Key) {
        let mut ms = mid.unix_ms();
        if ms.is_multiple_of(Mid::KEYED_PERIOD_MS) && !bug!(BackdatedExpiresFirst) {
            ms = key.hlc.ms().clamp(ms, ms + Mid::KEYED_PERIOD_MS - 1);
            self.backdated.entry(mid.unix_ms()).or_insert(ms);
        }

        *self.newest.entry(ms).or_default() += 1;
        self.found += 1;
        while let Some(oldest) = self.newest.first_entry()
            && self.found - oldest.get() >= self.keep
        {
            self.found -= oldest.remove();
        }
    }
}

/// Runs one step of a count.
pub(super) fn advance<S: StoreReader>(
    store: &S,
    room: RoomId,
    mut count: RetentionCount,
) -> Result<RetentionCount, S::Error> {
    let keys = Timeline::whole(room).before(store, count.below, STEP_KEYS)?;
    count.is_finished = keys.len() < STEP_KEYS;
    for key in keys {
        let newest_ms = key.hlc.ms().saturating_add(count.ahead_ms);
        if count.retained_from().is_some_and(|ms| ms > newest_ms) {
            count.is_finished = true;
            break;
        }

        if let Some(entry) = entry_at(store, key)? {
            count.take(entry.event.mid, key);
        }
        count.below = key;
    }
    Ok(count)
}
