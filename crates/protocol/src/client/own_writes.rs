//! Tells the user if a server lacks what their earlier commands wrote.
//!
//! A token makes the next server wait for the events that its bearer has seen, and report those
//! that don't arrive. That is not enough for a series of short-lived clients. Each server issues
//! its own tokens, so one session at a server that lacks the events replaces the only token that
//! names them.
//!
//! So a client also records the keys of its messages and changes, and the application stores them
//! beside the token. Unlike tokens, these records can be merged. The next client compares them with
//! the events that its server has. It doesn't wait, or every command would be slow during a
//! partition.

use std::collections::BTreeMap;

use super::{Client, Phase};
use crate::text;
use crate::types::id::Origin;
use crate::types::time::{Key, Time};
use crate::types::vector::Vector;

/// The maximum number of logs for which a write is remembered.
const LOGS_MAX: usize = 32;
/// How long a write is remembered. One that was lost with a disk never arrives, and must not cause
/// warnings for ever.
const REMEMBERED_MS: u64 = 24 * 60 * 60 * 1000;

/// The key of a user's latest write in each log. A server that has it also has the earlier ones.
#[doc(hidden)]
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OwnWrites(BTreeMap<Origin, Key>);

impl OwnWrites {
    /// The keys, one for each log.
    pub fn keys(&self) -> impl Iterator<Item = Key> + '_ {
        self.0.values().copied()
    }

    /// Records a write. If there are too many logs, the one with the oldest write is forgotten.
    pub(super) fn insert(&mut self, key: Key) {
        let latest = self.0.entry(key.origin).or_insert(key);
        if key.seq > latest.seq {
            *latest = key;
        }

        if self.0.len() > LOGS_MAX {
            let oldest = self.keys().min().unwrap_or(key);
            self.0.remove(&oldest.origin);
        }
    }

    /// Whether `events` lacks a write that is still remembered at the servers' time `clock_ms`.
    fn is_any_missing(&self, events: &Vector, clock_ms: u64) -> bool {
        self.keys()
            .filter(|key| key.hlc.ms().saturating_add(REMEMBERED_MS) > clock_ms)
            .any(|key| !events.covers(key.event()))
    }
}

impl FromIterator<Key> for OwnWrites {
    fn from_iter<I: IntoIterator<Item = Key>>(keys: I) -> Self {
        let mut writes = Self::default();
        for key in keys {
            writes.insert(key);
        }
        writes
    }
}

impl Client {
    /// The messages and changes that servers have accepted from this client.
    #[doc(hidden)]
    pub const fn own_writes(&self) -> &OwnWrites {
        &self.own_writes
    }

    /// Sets what earlier clients of the account have written. If the first server lacks any of it,
    /// the application gets a notice before any response.
    #[doc(hidden)]
    pub fn expect_writes(&mut self, writes: OwnWrites) {
        self.expected_writes = writes;
    }

    /// Gives that notice if the cursor doesn't cover the expected writes. Call this when a token
    /// has advanced the cursor. The first one says which events the server has.
    pub(super) fn check_expected_writes(&mut self, now: Time) {
        let Phase::Attached(session) = &self.phase else { return };
        let expected = std::mem::take(&mut self.expected_writes);
        if !expected.is_any_missing(&self.base, self.tip.clock_ms(now)) {
            return;
        }

        let server = &session.server;
        let notice = text!(
            "earlier-writes-missing",
            "{server} is missing some of your recent messages or changes; if they don't arrive, run `chatty health`",
            server
        );
        self.notify(notice);
    }
}
