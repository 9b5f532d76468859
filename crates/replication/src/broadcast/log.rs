//! The local state of one log.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use chatty_protocol::types::event::{CHAIN_START, Event};

use super::feeds::FeedState;
use super::repair::Repair;
use crate::store::{Entry, LoadedLog};

/// The local state of one log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct LogState {
    /// The number of the next event to apply. All earlier events are held.
    pub(super) next: u64,
    /// The hash chain at `next - 1`.
    pub(super) chain: u64,
    /// How many events are fsynced here.
    pub(super) durable: u64,
    /// The hash chain at `durable`.
    pub(super) durable_chain: u64,
    /// A cache of the newest events, ending at `next - 1`.
    pub(super) tail: VecDeque<Entry>,
    /// Out-of-order events. The last event of each frame has its chain value.
    pub(super) buffer: BTreeMap<u64, (Arc<Event>, Option<u64>)>,
    pub(super) buffer_bytes: usize,
    /// Who pushes it.
    pub(super) feeding: FeedState,
    /// What is missing.
    pub(super) repair: Repair,
    /// Whether two different events were seen under one id. A forked log is neither accepted nor
    /// served.
    pub(super) forked: bool,
}

impl LogState {
    pub(super) fn new(loaded: Option<&LoadedLog>) -> Self {
        let (upto, chain) = loaded.map_or((0, CHAIN_START), |l| (l.upto, l.chain));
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

    /// The chain at `upto`, if it is still in memory.
    pub(super) fn chain_at(&self, upto: u64) -> Option<u64> {
        if upto == self.held() {
            return Some(self.chain);
        }
        if upto == self.durable {
            return Some(self.durable_chain);
        }

        let first = self.tail.front()?.event.seq;
        let at = usize::try_from(upto.checked_sub(first)?).ok()?;
        self.tail.get(at).map(|entry| entry.chain)
    }

    /// Appends the next event and updates `tails_bytes`, the total size of the caches.
    pub(super) fn append(&mut self, entry: Entry, tail_max: usize, tails_bytes: &mut usize) {
        self.chain = entry.chain;
        self.next += 1;
        *tails_bytes += entry.event.cost();
        self.tail.push_back(entry);
        if self.tail.len() > tail_max
            && let Some(oldest) = self.tail.pop_front()
        {
            *tails_bytes -= oldest.event.cost();
        }
    }
}
