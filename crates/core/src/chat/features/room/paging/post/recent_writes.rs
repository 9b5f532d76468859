//! Remembers where in its own log this server has last written each alert.
//!
//! What a report does depends on a disk read, which misses the writes that were not on disk when it
//! began. Without this record, two requests in quick succession would both see the old state.

use std::collections::BTreeMap;

use crate::types::id::AccountId;

/// The most alerts that are remembered individually.
const ALERTS_MAX: usize = 16_384;

/// The sequence numbers of the newest writes of alerts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct RecentWrites {
    /// The newest write for each webhook and fingerprint.
    by_alert: BTreeMap<(AccountId, u64), u64>,
    /// No alert that is missing from `by_alert` was written later than this.
    forgotten_upto: u64,
}

impl RecentWrites {
    pub(super) fn record(&mut self, webhook: AccountId, fingerprint: u64, seq: u64) {
        if self.by_alert.len() >= ALERTS_MAX {
            // This only makes the requests in progress read the disk once more.
            self.by_alert.clear();
            self.forgotten_upto = seq;
        }
        self.by_alert.insert((webhook, fingerprint), seq);
    }

    /// How far the log must be on disk for a read to include every write of an alert.
    pub(super) fn needed_seq(&self, webhook: AccountId, fingerprint: u64) -> u64 {
        self.by_alert.get(&(webhook, fingerprint)).copied().unwrap_or(self.forgotten_upto)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn forgotten_write_is_still_waited_for() {
        let webhook = AccountId::of_webhook(1);
        let mut writes = RecentWrites::default();
        let count = ALERTS_MAX as u64 + 10;
        for seq in 1..=count {
            writes.record(webhook, seq, seq);
        }
        assert!(writes.by_alert.len() <= ALERTS_MAX);
        assert!((1..=count).all(|seq| writes.needed_seq(webhook, seq) >= seq));
    }
}
