//! The events that a linked peer *claims*: those that it has announced or sent, whether or not they
//! are on its disk yet.
//!
//! A server constantly measures how far it is behind its peers. That must not get slower as the
//! cluster ages, so the few logs in which a peer is ahead are tracked separately.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::types::id::Log;
use chatty_protocol::types::vector::Vector;

/// One peer's claims.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Claims {
    /// How many events of each log the peer holds.
    lengths: BTreeMap<Log, u64>,
    /// The logs of which the peer holds more events than this server's disk.
    ahead: BTreeSet<Log>,
}

impl Claims {
    /// How many events of a log the peer holds.
    pub(super) fn upto(&self, log: Log) -> u64 {
        self.lengths.get(&log).copied().unwrap_or(0)
    }

    /// All claims. This visits every log of the cluster.
    pub(super) fn all(&self) -> impl Iterator<Item = (Log, u64)> + '_ {
        self.lengths.iter().map(|(log, upto)| (*log, *upto))
    }

    /// The claims that go beyond this server's disk.
    pub(super) fn ahead(&self) -> impl Iterator<Item = (Log, u64)> + '_ {
        self.ahead.iter().map(|log| (*log, self.upto(*log)))
    }

    /// Records that the peer holds at least the first `upto` events of a log. `durable` is what this
    /// server's disk has.
    pub(super) fn raise(&mut self, log: Log, upto: u64, durable: &Vector) {
        let length = self.lengths.entry(log).or_insert(0);
        if upto <= *length {
            return;
        }

        *length = upto;
        if upto > durable.upto(log) {
            self.ahead.insert(log);
        }
    }

    /// Records that this server's disk now has the first `upto` events of a log.
    pub(super) fn on_durable(&mut self, log: Log, upto: u64) {
        if self.upto(log) <= upto {
            self.ahead.remove(&log);
        }
    }

    /// Forgets the claims for which `keep` is false.
    #[cfg(any(test, feature = "models"))]
    pub(super) fn retain(&mut self, keep: impl Fn(Log, u64) -> bool) {
        self.lengths.retain(|log, upto| keep(*log, *upto));
        self.ahead.retain(|log| self.lengths.contains_key(log));
    }

    /// Panics if the list of logs in which the peer is ahead is wrong.
    pub(super) fn assert_invariants(&self, durable: &Vector) {
        let ahead = self.all().filter(|(log, upto)| *upto > durable.upto(*log));
        assert!(ahead.eq(self.ahead()), "the logs in which a peer is ahead are listed");
    }
}
