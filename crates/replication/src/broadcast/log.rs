//! This server's state of one log. The broadcast layer has a [`LogState`] for every log that it
//! knows.
//!
//! An event that arrives before its predecessors waits in a buffer. Once it continues the log
//! without a gap, it is applied, and from then on it is *held*. It is *durable* once it is also
//! fsynced. For example, a log may have events 1 to 7 durable, 8 and 9 held but still on their way
//! to disk, and 12 buffered.
//!
//! Sizes of events are those of `Event::cost`: the bytes of the body, plus a fixed overhead.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use chatty_protocol::types::event::{CHAIN_START, Event};

use super::feeds::FeedState;
use super::repair::Repair;
use crate::store::{Entry, LoadedLog};

/// The local state of one log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct LogState {
    /// The sequence number of the next event to apply. All earlier events are held.
    pub(super) next: u64,
    /// The chain value at the last held event.
    pub(super) chain: u64,
    /// How many events are fsynced here.
    pub(super) durable: u64,
    /// The chain value at the last durable event.
    pub(super) durable_chain: u64,
    /// A cache of the newest events, oldest first. Unless it is empty, it ends at the last held
    /// event.
    pub(super) tail: VecDeque<Entry>,
    /// The events that arrived before their predecessors, by sequence number, each with the
    /// sender's chain value. A frame has that value only for its last event, so the others have
    /// `None`.
    pub(super) buffer: BTreeMap<u64, (Arc<Event>, Option<u64>)>,
    /// The total size of the events in `buffer`.
    pub(super) buffer_bytes: usize,
    /// Which links push the log to this server, and to which it is not pushed.
    pub(super) feeding: FeedState,
    /// The timers and the outstanding request for missing events.
    pub(super) repair: Repair,
    /// Whether two different events were seen with the same sequence number. A forked log is
    /// neither accepted nor served.
    pub(super) forked: bool,
}

impl LogState {
    /// The state of a log that was loaded from disk, or of an empty log for `None`.
    pub(super) fn new(loaded: Option<&LoadedLog>) -> Self {
        let (upto, chain) = loaded.map_or((0, CHAIN_START), |loaded| (loaded.upto, loaded.chain));
        Self {
            next: upto + 1,
            chain,
            durable: upto,
            durable_chain: chain,
            tail: VecDeque::new(),
            buffer: BTreeMap::new(),
            buffer_bytes: 0,
            feeding: FeedState::default(),
            repair: Repair::default(),
            forked: false,
        }
    }

    /// How many events are held, durably or not.
    pub(super) const fn held(&self) -> u64 {
        self.next - 1
    }

    /// The chain value at event `upto`, or `None` if that event is not held or its value is no
    /// longer in memory.
    pub(super) fn chain_at(&self, upto: u64) -> Option<u64> {
        if upto == self.held() {
            return Some(self.chain);
        }
        if upto == self.durable {
            return Some(self.durable_chain);
        }

        let first_cached_seq = self.tail.front()?.event.seq;
        let index = usize::try_from(upto.checked_sub(first_cached_seq)?).ok()?;
        self.tail.get(index).map(|entry| entry.chain)
    }

    /// Appends the next event, and caches it in a tail of at most `tail_events_max` events. This
    /// updates `tails_bytes`, the total size of the tails of all logs.
    pub(super) fn append(&mut self, entry: Entry, tail_events_max: usize, tails_bytes: &mut usize) {
        self.chain = entry.chain;
        self.next += 1;

        *tails_bytes += entry.event.cost();
        self.tail.push_back(entry);
        if self.tail.len() > tail_events_max
            && let Some(oldest) = self.tail.pop_front()
        {
            *tails_bytes -= oldest.event.cost();
        }
    }
}
