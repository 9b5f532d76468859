//! Count-based retention: finds a room's newest messages by id.
//!
//! Retention cutoffs apply to message ids, while timelines are ordered by timestamp. A message that
//! waited for a server has a timestamp later than its id, so the last timeline entries need not be
//! the last ones sent. Ids are therefore scanned one by one until no earlier entry can be newer
//! than those retained.

use std::collections::BTreeMap;

use super::View;
use super::execute_query::entry_at;
use crate::types::id::RoomId;
use crate::types::time::Key;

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
    /// Whether the scan is complete.
    pub is_finished: bool,
}

impl RetentionCount {
    /// Starts a count at the newest entry.
    pub const fn new(keep: u64, ahead_ms: u64) -> Self {
        let newest = BTreeMap::new();
        Self { keep, ahead_ms, below: Key::MAX, newest, found: 0, is_finished: false }
    }

    /// The id time, in Unix milliseconds, before which scanned messages may be erased. `None` if
    /// too few were found.
    pub fn retained_from(&self) -> Option<u64> {
        let (oldest, _) = self.newest.first_key_value()?;
        (self.found >= self.keep).then_some(*oldest)
    }

    fn take(&mut self, ms: u64) {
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
pub(super) fn advance<V: View>(
    view: &V,
    room: RoomId,
    mut count: RetentionCount,
) -> Result<RetentionCount, V::Error> {
    let keys = view.keys_before(room, count.below, STEP_KEYS)?;
    count.is_finished = keys.len() < STEP_KEYS;
    for key in keys {
        let newest_ms = key.hlc.ms().saturating_add(count.ahead_ms);
        if count.retained_from().is_some_and(|ms| ms > newest_ms) {
            count.is_finished = true;
            break;
        }
        if let Some(entry) = entry_at(view, key)? {
            count.take(entry.event.mid.unix_ms());
        }
        count.below = key;
    }
    Ok(count)
}
