//! Leaves deleted text out of a copy of the logs, although the disk has not erased it yet.
//!
//! Such an event is copied as a *stub*, which has the event's hash but not its contents.

use std::collections::BTreeSet;
use std::sync::Arc;

use chatty_protocol::types::annotation::{AnnotationKind, ERASED_ACCOUNT};
use chatty_protocol::types::event::{Event, Identity};
use chatty_protocol::types::id::{EventId, RoomId};
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;

use super::register::{Register, RegisterKey};
use super::{Entry, StoreReader, Successor, is_before_cutoff};

/// Finds the events that a copy doesn't need, because it also has what deleted them.
#[derive(Debug)]
pub struct Redactor<'a> {
    /// The events that the copy includes.
    copied: &'a Vector,
    /// The deleted messages and outdated annotations that wait for compaction.
    queued: BTreeSet<EventId>,
}

impl<'a> Redactor<'a> {
    /// Prepares for a copy of these events.
    ///
    /// # Errors
    /// A read failed.
    pub fn new<S: StoreReader>(store: &S, copied: &'a Vector) -> Result<Self, S::Error> {
        let mut queued = BTreeSet::new();
        for (key, successor) in store.superseded(None, usize::MAX)? {
            if let Successor::Event(by) = successor
                && copied.covers(by)
            {
                queued.insert(key.event());
            }
        }
        Ok(Self { copied, queued })
    }

    /// An event, or its stub if it is deleted or has expired. Both have the same hash.
    ///
    /// # Errors
    /// A read failed.
    pub fn redact<S: StoreReader>(&self, store: &S, entry: Entry) -> Result<Arc<Event>, S::Error> {
        let Entry { log, event, .. } = entry;
        let is_queued = self.queued.contains(&event.id(log));

        // A flag may hold a scheduled message.
        if is_queued && event.flag().is_some() {
            return Ok(Arc::new(event.void()));
        }
        let Some(message) = message_of(&event) else { return Ok(event) };

        let is_deleted = is_queued
            || self.is_author_erased(store, &message)?
            || self.has_expired(store, &message)?;
        Ok(if is_deleted { Arc::new(event.void()) } else { event })
    }

    /// Whether the copy includes an event that erased all messages of this one's author.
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

/// The message that an event annotates, or else the event's own identity. A tombstone, which is the
/// annotation that deletes a message, is not redacted together with that message.
fn message_of(event: &Event) -> Option<Identity> {
    if let Some((message, _, annotation)) = event.annotation()
        && !matches!(annotation.kind, AnnotationKind::Tombstone { .. })
    {
        return Some(message);
    }
    event.identity()
}
