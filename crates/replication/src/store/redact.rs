//! Leaves deleted text out of a copy of the logs, such as a backup.
//!
//! A disk erases a deleted or expired message only some time later, so a copy could still contain
//! its text. A [`Redactor`] replaces such an event with a *stub*, which has the event's hash but
//! not its contents. It does so only if the copy also includes the event that deleted the message
//! or made it expire. Otherwise the message would be missing from the copy without a cause.

use std::collections::BTreeSet;
use std::sync::Arc;

use chatty_protocol::types::annotation::{AnnotationKind, ERASED_ACCOUNT};
use chatty_protocol::types::event::{Event, Identity};
use chatty_protocol::types::id::{EventId, RoomId};
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;

use super::register::{Register, RegisterKey};
use super::{Entry, StoreReader, Successor, is_before_cutoff};

/// Replaces deleted and expired events with their stubs, for one copy of the logs.
#[derive(Debug)]
pub struct Redactor<'a> {
    /// The events that the copy includes.
    copied: &'a Vector,
    /// The events that wait to be erased, such as deleted messages and outdated edits, because of
    /// an event that the copy includes.
    queued: BTreeSet<EventId>,
}

impl<'a> Redactor<'a> {
    /// Prepares for a copy that includes the events `copied`.
    ///
    /// # Errors
    /// A read failed.
    pub fn new<S: StoreReader>(store: &S, copied: &'a Vector) -> Result<Self, S::Error> {
        let mut queued = BTreeSet::new();
        let compaction_queue = store.superseded(None, usize::MAX)?;
        for (key, successor) in compaction_queue {
            if let Successor::Event(superseding) = successor
                && copied.covers(superseding)
            {
                queued.insert(key.event());
            }
        }
        Ok(Self { copied, queued })
    }

    /// Returns what to put into the copy for an entry: its event, or the event's stub if it is
    /// deleted or has expired. Both have the same hash.
    ///
    /// # Errors
    /// A read failed.
    pub fn redact<S: StoreReader>(&self, store: &S, entry: Entry) -> Result<Arc<Event>, S::Error> {
        let Entry { log, event, .. } = entry;
        let is_queued = self.queued.contains(&event.id(log));

        // A flag is not a message, but it may hold the text of a scheduled one.
        if is_queued && event.flag().is_some() {
            return Ok(Arc::new(event.void()));
        }
        let Some(message) = owning_message(&event) else { return Ok(event) };

        let is_deleted = is_queued
            || self.is_author_erased(store, &message)?
            || self.has_expired(store, &message)?;
        Ok(if is_deleted { Arc::new(event.void()) } else { event })
    }

    /// Whether the copy includes an event that erased all messages of `message`'s author.
    fn is_author_erased<S: StoreReader>(
        &self,
        store: &S,
        message: &Identity,
    ) -> Result<bool, S::Error> {
        let register =
            RegisterKey::Feature(ERASED_ACCOUNT, RoomId::cluster(), message.account.bits());
        let erasure = store.register(&register)?.as_ref().and_then(Register::winner);
        Ok(erasure.is_some_and(|key| self.is_copied(key)))
    }

    /// Whether the copy includes a retention cutoff that has made the message expire.
    fn has_expired<S: StoreReader>(&self, store: &S, message: &Identity) -> Result<bool, S::Error> {
        let cutoff = store.register(&RegisterKey::Floor(message.room))?;
        let Some(Register::Floor { ms, key }) = cutoff else { return Ok(false) };
        Ok(self.is_copied(key) && is_before_cutoff(message.mid, ms))
    }

    fn is_copied(&self, key: Key) -> bool {
        self.copied.covers(key.event())
    }
}

/// The message with which an event is erased: the message that it is, edits or reacts to. `None`
/// for other events. That includes a tombstone, which must outlast the message that it deletes.
fn owning_message(event: &Event) -> Option<Identity> {
    if let Some((message, _, annotation)) = event.annotation()
        && !matches!(annotation.kind, AnnotationKind::Tombstone { .. })
    {
        return Some(message);
    }
    event.identity()
}
