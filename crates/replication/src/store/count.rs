//! Finds the retention cutoff for a room that retains only a certain number of messages.
//!
//! A message has two times. Its ID contains the time at which the client made it, the *ID time*.
//! Its timestamp says when a server accepted it, which is much later if the client was offline.
//! Messages expire by ID time, but a timeline is ordered by timestamp. So the last entries of a
//! timeline need not be the messages to retain.
//!
//! A count therefore scans the timeline backwards, and collects the newest ID times. It ends when
//! the timestamps are so old that no further message can have an ID time that is retained. The scan
//! runs in steps, each of which is a query that takes a [`RetentionCount`] and returns it updated.
//!
//! An ID that is derived from an idempotency key is *backdated*: its time is rounded down to the
//! start of a period of [`Mid::KEYED_PERIOD_MS`]. Such a message is counted at its timestamp
//! instead. If it is retained, the cutoff must still be before its ID time. The same goes for an
//! alert, whose ID time comes from its start and can be a day before its timestamp.

use std::collections::BTreeMap;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::Event;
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
    /// How far an ID time may be ahead of its message's timestamp, in milliseconds.
    pub ahead_ms: u64,
    /// The last key that was scanned. The scan continues before it.
    pub below: Key,
    /// The newest messages so far, as a map from a time in Unix milliseconds to the number of
    /// messages that are counted at that time. It has as few of the newest times as add up to
    /// `keep` messages or more.
    pub newest: BTreeMap<u64, u64>,
    /// The total number of messages in `newest`.
    pub found: u64,
    /// A map from each backdated ID time to the time at which its newest message is counted. Both
    /// are in Unix milliseconds. The first entry is always that of a message in `newest`.
    pub backdated: BTreeMap<u64, u64>,
    /// Whether the scan is complete.
    pub is_finished: bool,
}

impl RetentionCount {
    /// Starts a count at the newest entry.
    pub const fn new(keep: u64, ahead_ms: u64) -> Self {
        Self {
            keep,
            ahead_ms,
            below: Key::MAX,
            newest: BTreeMap::new(),
            found: 0,
            backdated: BTreeMap::new(),
            is_finished: false,
        }
    }

    /// The oldest ID time to retain, in Unix milliseconds, going by the messages scanned so far.
    /// `None` if fewer than `keep` were found.
    pub fn retained_from(&self) -> Option<u64> {
        if self.found < self.keep {
            return None;
        }
        let (&oldest_ms, _) = self.newest.first_key_value()?;

        // A retained message may be backdated to before `oldest_ms`.
        let oldest_id_ms = self.backdated.keys().next().copied().unwrap_or(oldest_ms);
        Some(oldest_id_ms.min(oldest_ms))
    }

    /// Counts a message.
    fn add(&mut self, message: &Event) {
        let id_ms = message.mid.unix_ms();
        let counted_ms = counted_ms(message);
        if counted_ms > id_ms {
            let newest_ms = self.backdated.entry(id_ms).or_default();
            *newest_ms = counted_ms.max(*newest_ms);
        }

        *self.newest.entry(counted_ms).or_default() += 1;
        self.found += 1;

        // Drop the oldest times for as long as `keep` messages remain without them.
        while let Some(oldest) = self.newest.first_entry()
            && self.found - oldest.get() >= self.keep
        {
            self.found -= oldest.remove();
        }

        // A backdated message that is not among the newest must not hold the cutoff back.
        let oldest_ms = self.newest.keys().next().copied().unwrap_or_default();
        while let Some(first) = self.backdated.first_entry()
            && *first.get() < oldest_ms
        {
            first.remove();
        }
    }
}

/// The time at which a message is counted, in Unix milliseconds. It is never before the ID time.
fn counted_ms(message: &Event) -> u64 {
    let id_ms = message.mid.unix_ms();
    if message.is_alert() {
        return message.hlc.ms().max(id_ms);
    }

    // Only its round time shows that an ID is derived from an idempotency key.
    if id_ms.is_multiple_of(Mid::KEYED_PERIOD_MS) && !bug!(BackdatedExpiresFirst) {
        let period_end_ms = id_ms + Mid::KEYED_PERIOD_MS - 1;
        return message.hlc.ms().clamp(id_ms, period_end_ms);
    }
    id_ms
}

/// Runs one step of a count, and returns the progress after it.
pub(super) fn advance<S: StoreReader>(
    store: &S,
    room: RoomId,
    mut count: RetentionCount,
) -> Result<RetentionCount, S::Error> {
    let keys = Timeline::whole(room).before(store, count.below, STEP_KEYS)?;
    count.is_finished = keys.len() < STEP_KEYS;
    for key in keys {
        // Neither this message nor any before it can have a later ID time than this.
        let latest_id_ms = key.hlc.ms().saturating_add(count.ahead_ms);
        if count.retained_from().is_some_and(|retained_ms| retained_ms > latest_id_ms) {
            count.is_finished = true;
            break;
        }

        if let Some(entry) = entry_at(store, key)? {
            count.add(&entry.event);
        }
        count.below = key;
    }
    Ok(count)
}
