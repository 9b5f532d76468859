//! Compaction: erases superseded register writes, deleted messages and outdated annotations.
//!
//! Members come and go and topics change, but only a register's last write counts. The others are
//! recorded when they are superseded ([`Row::Superseded`](super::Row::Superseded)) and turned into stubs in bounded steps.
//! A write is erased only once its winner is on a majority of disks. Otherwise the winner's only
//! disk could be lost, leaving the register empty on some servers and old on others. Winners are
//! never erased. Timelines do not show register writes, so none changes. A deleted message waits
//! for its tombstone in the same way.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::time::Key;

use super::write_batch::WriteBatch;
use super::{Compacted, Compaction, StoreReader, Successor};

/// How many writes one step scans.
const COMPACTION_STEP: usize = 256;

impl<S: StoreReader> WriteBatch<'_, S> {
    /// Erases some writes whose winners are now replicated.
    pub(super) fn compact(&mut self, tidy: &Compaction) -> Result<Compacted, S::Error> {
        let found = self.store.superseded(tidy.after, COMPACTION_STEP)?;
        let last = found.last().map(|(key, _)| *key).filter(|_| found.len() == COMPACTION_STEP);
        for (key, successor) in found {
            if self.superseded.contains_key(&key) {
                continue; // this batch has changed it
            }

            let winner = match successor {
                // The current winner may have superseded the write that superseded this one.
                Successor::Register(register) => {
                    let winner = match self.store.register(&register)? {
                        Some(held) => held.winner(),
                        // The register was removed with the account that wrote it.
                        None => match self.event(key)? {
                            Some(event) => self.account_deletion(event.actor)?,
                            None => None,
                        },
                    };
                    winner.filter(|winner| *winner != key).map(Key::event)
                }
                Successor::Event(event) => Some(event),
                Successor::Account(..) | Successor::Activity(_) => Some(key.event()),
            };

            let safe = winner.is_some_and(|winner| tidy.replicated.covers(winner));
            if !safe && !bug!(LoserVoidedEarly) {
                continue;
            }

            if let Successor::Account(account, after) = successor {
                let next = self.erase_account(account, key, after)?;
                self.superseded.insert(key, next.map(|_| Successor::Account(account, next)));
                // What it has queued sorts anywhere, so start again.
                return Ok(Compacted::Upto(Key::MIN));
            }
            if let Successor::Activity(after) = successor {
                let next = self.index_older(key, after)?;
                self.superseded.insert(key, next.map(|_| Successor::Activity(next)));
                return Ok(Compacted::Upto(Key::MIN));
            }

            self.superseded.insert(key, None);
            self.erase(key)?;
        }
        Ok(last.map_or(Compacted::All, Compacted::Upto))
    }
}

#[cfg(test)]
mod tests;
