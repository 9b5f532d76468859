//! Compaction: erases the events that no longer count, by replacing them with their hashes.
//!
//! An event is *superseded* when another one makes it obsolete. For example, a new topic supersedes
//! the old one, and a tombstone supersedes its message. The superseded event is then added to a
//! queue on disk, with a [`Successor`] that leads to the other event. Compaction goes through that
//! queue in bounded steps. No timeline changes, because none shows a superseded event.
//!
//! An event is erased only once the event that superseded it is replicated. Otherwise the only disk
//! with the new topic could be lost, leaving the topic empty on some servers and old on others.
//!
//! The queue also holds two long *jobs*, each at the key of the event that started it:
//!
//! - finding and queueing the messages and reactions of an account that was deleted with them
//! - adding older messages to the Activity index, after its first use
//!
//! A job runs once its event is replicated, and that event is not erased.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::EventId;
use chatty_protocol::types::time::Key;

use super::register::RegisterKey;
use super::write_batch::WriteBatch;
use super::{Compacted, Compaction, StoreReader, Successor};

/// How many entries of the queue one step scans.
const COMPACTION_STEP: usize = 256;

impl<S: StoreReader> WriteBatch<'_, S> {
    /// Runs one step of compaction, and returns where the next one resumes.
    ///
    /// `self.superseded` collects this batch's changes to the queue: inserting `Some` sets an
    /// entry, and inserting `None` removes it.
    pub(super) fn compact(&mut self, step: &Compaction) -> Result<Compacted, S::Error> {
        let queued = self.store.superseded(step.after, COMPACTION_STEP)?;
        let progress = match queued.last() {
            Some((last_key, _)) if queued.len() == COMPACTION_STEP => Compacted::Upto(*last_key),
            _ => Compacted::All,
        };

        for (key, successor) in queued {
            // If this batch has changed the entry, what was read from disk is outdated.
            if self.superseded.contains_key(&key) {
                continue;
            }

            let awaited = self.awaited_event(key, successor)?;
            let is_ready = awaited.is_some_and(|event| step.replicated.covers(event));
            if !is_ready && !bug!(LoserVoidedEarly) {
                continue;
            }

            let rest_of_job = match successor {
                Successor::Register(_) | Successor::Event(_) => {
                    self.superseded.insert(key, None);
                    self.erase(key)?;
                    continue;
                }
                Successor::Account(account, after) => {
                    let next = self.erase_account(account, key, after)?;
                    next.is_some().then_some(Successor::Account(account, next))
                }
                Successor::Activity(after) => {
                    let next = self.index_older(key, after)?;
                    next.is_some().then_some(Successor::Activity(next))
                }
            };
            self.superseded.insert(key, rest_of_job);

            // A part of a job ends the step. The job may be unfinished, and may have queued events
            // with any keys, so the next step starts from the beginning.
            return Ok(Compacted::Upto(Key::MIN));
        }
        Ok(progress)
    }

    /// The event that must be replicated before the queue's entry at `key` is handled. `None` means
    /// that no such event is known, so the entry stays.
    fn awaited_event(
        &mut self,
        key: Key,
        successor: Successor,
    ) -> Result<Option<EventId>, S::Error> {
        Ok(match successor {
            Successor::Register(register) => self.replacement_of(key, register)?.map(Key::event),
            Successor::Event(event) => Some(event),
            Successor::Account(..) | Successor::Activity(_) => Some(key.event()),
        })
    }

    /// The event that counts instead of the write at `key`. That is usually the register's current
    /// winner, which need not be the event that first superseded the write.
    fn replacement_of(&mut self, key: Key, register: RegisterKey) -> Result<Option<Key>, S::Error> {
        if let Some(value) = self.store.register(&register)? {
            // A register's winner is never erased.
            return Ok(value.winner().filter(|winner| *winner != key));
        }

        // The register was removed when the account that wrote it was deleted.
        let Some(write) = self.event(key)? else { return Ok(None) };
        let deletion = self.account_deletion(write.actor)?;
        Ok(deletion.filter(|deletion| *deletion != key))
    }
}

#[cfg(test)]
mod tests;
