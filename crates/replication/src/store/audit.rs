//! Indexes and reads the audit log's records.
//!
//! A retry on another server may write a record again. As with messages, only the event with the smallest key is shown, and
//! the retention sweep finds all of them by their identity.

use std::collections::BTreeSet;
use std::sync::Arc;

use chatty_protocol::types::audit::{AUDIT_ROOM, AuditAction, AuditCategory, AuditRecord};
use chatty_protocol::types::id::{AccountId, Mid, RoomId};
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;

use super::execute_query::{cutoff_ms, entry_at};
use super::write_batch::{ERASED_MAX, WriteBatch};
use super::{Entry, Row, StoreReader, is_before_cutoff, timeline};

/// The maximum number of records that one query examines.
const SCANNED_MAX: usize = 5000;

/// Selects a page of records.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct AuditQuery {
    #[doc(hidden)]
    pub category: Option<AuditCategory>,
    #[doc(hidden)]
    pub user: Option<AccountId>,
    /// The rooms whose private records the reader can see, or `None` if they can see all.
    #[doc(hidden)]
    pub moderated: Option<BTreeSet<RoomId>>,
    #[doc(hidden)]
    pub before: Key,
    #[doc(hidden)]
    pub limit: usize,
    /// The durable events.
    #[doc(hidden)]
    pub within: Arc<Vector>,
}

/// The result of an [`AuditQuery`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FoundRecords {
    /// Newest first, with their IDs.
    #[doc(hidden)]
    pub records: Vec<(Key, Mid, AuditRecord)>,
    /// Where to continue.
    #[doc(hidden)]
    pub next: Option<Key>,
}

impl AuditQuery {
    fn matches(&self, record: &AuditRecord) -> bool {
        let category = AuditAction::from_code(&record.action).map(AuditAction::category);
        if self.category.is_some() && self.category != category {
            return false;
        }
        if self.user.is_some() && self.user != record.actor && self.user != record.target {
            return false;
        }

        let Some(room) = record.private_room() else { return true };
        self.moderated.as_ref().is_none_or(|moderated| moderated.contains(&room))
    }

    pub(super) fn answer<S: StoreReader>(&self, store: &S) -> Result<FoundRecords, S::Error> {
        let cutoff = cutoff_ms(store, AUDIT_ROOM)?;
        let keys = store.keys_before(timeline::audit(), self.before, SCANNED_MAX)?;
        // If the scan has reached its limit, the next query continues from its last key.
        let next = keys.get(SCANNED_MAX - 1).copied();
        let mut found = FoundRecords { records: Vec::new(), next };

        let is_durable = |key: &Key| self.within.covers(key.event());
        for key in keys.into_iter().filter(is_durable) {
            let Some(entry) = entry_at(store, key)? else { continue };
            let Some((identity, record)) = entry.event.audit_record() else { continue };
            if !self.matches(&record) || is_before_cutoff(identity.mid, cutoff) {
                continue;
            }

            let first_copy = store.keys(&identity)?.into_iter().find(is_durable);
            if first_copy != Some(key) {
                continue;
            }

            if found.records.len() == self.limit {
                found.next = found.records.last().map(|(last, ..)| *last);
                break;
            }
            found.records.push((key, identity.mid, record));
        }
        Ok(found)
    }
}

impl<S: StoreReader> WriteBatch<'_, S> {
    /// Indexes an event if it is a record.
    pub(super) fn audit(&mut self, entry: &Entry) -> Result<(), S::Error> {
        let Some((identity, _)) = entry.event.audit_record() else { return Ok(()) };
        self.rows.push(Row::AddToTimeline(timeline::audit(), entry.event.key(entry.log.origin)));
        self.remember(identity, entry, ERASED_MAX)
    }
}
