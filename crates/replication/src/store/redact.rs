//! Leaves deleted text out of a copy of the logs, although the disk has not erased it yet.

use std::collections::BTreeSet;
use std::sync::Arc;

use chatty_protocol::types::annotation::{AnnotationKind, ERASED_ACCOUNT};
use chatty_protocol::types::event::Event;
use chatty_protocol::types::id::{EventId, RoomId};
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;

use super::register::{Register, RegisterKey};
use super::{Entry, StoreReader, Successor, is_before_cutoff};

/// Finds the events that a copy doesn't need, because it also has what deleted them.
#[derive(Debug)]
pub struct Redactor<'a> {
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
        let queue = store.superseded(None, usize::MAX)?.into_iter();
        let queued =
            queue.filter(|(_, by)| matches!(by, Successor::Event(by) if copied.covers(*by)));
        Ok(Self { copied, queued: queued.map(|(key, _)| key.event()).collect() })
    }

    /// An event, or its stub if it is deleted or has expired. Both have the same hash.
    ///
    /// # Errors
    /// A read failed.
    pub fn redact<S: StoreReader>(&self, store: &S, entry: Entry) -> Result<Arc<Event>, S::Error> {
        let Entry { log, event, .. } = entry;
        // A flag may hold a scheduled message.
        if self.queued.contains(&event.id(log)) && event.flag().is_some() {
            return Ok(Arc::new(event.void()));
        }

        let annotation = event.annotation().filter(|(.., annotation)| {
            !matches!(annotation.kind, AnnotationKind::Tombstone { .. })
        });
        let Some(message) = annotation.map(|(message, ..)| message).or(event.identity()) else {
            return Ok(event);
        };

        let is_copied = |key: Key| self.copied.covers(key.event());
        let erasure =
            RegisterKey::Feature(ERASED_ACCOUNT, RoomId::cluster(), message.account.bits());
        let is_deleted = self.queued.contains(&event.id(log))
            || store.register(&erasure)?.as_ref().and_then(Register::winner).is_some_and(is_copied)
            || match store.register(&RegisterKey::Floor(message.room))? {
                Some(Register::Floor { ms, key }) => {
                    is_copied(key) && is_before_cutoff(message.mid, ms)
                }
                _ => false,
            };
        Ok(if is_deleted { Arc::new(event.void()) } else { event })
    }
}
