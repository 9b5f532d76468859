//! Compaction: erases superseded register writes.
//!
//! Members come and go and topics change, but only a register's last write counts. The others are
//! recorded when they are superseded ([`Row::Superseded`]) and turned into stubs in bounded steps.
//! A write is erased only once its winner is on a majority of disks. Otherwise the winner's only
//! disk could be lost, leaving the register empty on some servers and old on others. Winners are
//! never erased. Timelines do not show register writes, so none changes.

use super::plan::{Plan, void};
use super::{Compacted, Compaction, Row, View};
use crate::bugs::bug;
use crate::types::event::VOID;

/// How many writes one step scans.
const COMPACTION_STEP: usize = 256;

impl<V: View> Plan<'_, V> {
    /// Erases some writes whose winners are now replicated.
    pub(super) fn compact(&mut self, tidy: &Compaction) -> Result<Compacted, V::Error> {
        let found = self.view.superseded(tidy.after, COMPACTION_STEP)?;
        let last = found.last().map(|(key, _)| *key).filter(|_| found.len() == COMPACTION_STEP);
        for (key, register) in found {
            // The current winner may have superseded the write that superseded this one.
            let winner = self.view.register(&register)?.and_then(|held| held.winner());
            let beaten = winner.filter(|winner| *winner != key);
            let safe = beaten.is_some_and(|winner| tidy.replicated.covers(winner.event()));
            if !safe && !bug!(LoserVoidedEarly) {
                continue;
            }
            self.rows.push(Row::ForgetSuperseded(key));
            let entries = self.view.events(key.event().log, key.seq, key.seq, 1)?;
            let whole = entries.first().filter(|entry| entry.event.kind != VOID);
            self.rows.extend(whole.map(|entry| Row::Void(void(entry))));
        }
        Ok(last.map_or(Compacted::All, Compacted::Upto))
    }
}

#[cfg(test)]
mod tests;
