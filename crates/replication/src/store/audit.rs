//! Indexes and reads the audit log, which records what administrators and moderators have done.
//!
//! Each record is an event. The keys of all records are listed in one timeline, which an
//! [`AuditQuery`] scans from the newest backwards.
//!
//! If a request is retried on another server, its record may be written twice. The copies have the
//! same identity. As with messages, only the copy with the smallest key is shown, and the retention
//! sweep finds all copies by their identity.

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
    /// Only records of this category, or `None` for all.
    #[doc(hidden)]
    pub category: Option<AuditCategory>,
    /// Only records in which this user is the actor or the target, or `None` for all.
    #[doc(hidden)]
    pub user: Option<AccountId>,
    /// The rooms that the reader moderates. Records about other private rooms are left out. `None`
    /// means that the reader can see all records.
    #[doc(hidden)]
    pub moderated: Option<BTreeSet<RoomId>>,
    /// Only records before this key.
    #[doc(hidden)]
    pub before: Key,
    /// The maximum number of records.
    #[doc(hidden)]
    pub limit: usize,
    /// The events that are on disk. Only records among these are returned.
    #[doc(hidden)]
    pub within: Arc<Vector>,
}

/// The result of an [`AuditQuery`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FoundRecords {
    /// The records with their keys and IDs, newest first.
    #[doc(hidden)]
    pub records: Vec<(Key, Mid, AuditRecord)>,
    /// The `before` of the next page, or `None` if there are no more records.
    #[doc(hidden)]
    pub next: Option<Key>,
}

impl AuditQuery {
    /// Whether a record passes the query's filters, and the reader is allowed to see it.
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

    /// Reads the page. It may be short although more records follow, because at most
    /// [`SCANNED_MAX`] are examined.
    pub(super) fn answer<S: StoreReader>(&self, store: &S) -> Result<FoundRecords, S::Error> {
        // The audit log's retention cutoff is stored under a made-up room.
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
                // The page is full and this record is left over, so there is a next page.
                found.next = found.records.last().map(|(last_key, ..)| *last_key);
                break;
            }
            found.records.push((key, identity.mid, record));
        }
        Ok(found)
    }
}

impl<S: StoreReader> WriteBatch<'_, S> {
    /// Adds an event to the audit log's timeline, if it is an audit record.
    pub(super) fn audit(&mut self, entry: &Entry) -> Result<(), S::Error> {
        let Some((identity, _)) = entry.event.audit_record() else { return Ok(()) };
        self.rows.push(Row::AddToTimeline(timeline::audit(), entry.event.key(entry.log.origin)));

        // List the event under its identity, so that reads and the retention sweep find all copies.
        self.remember(identity, entry, ERASED_MAX)
    }
}
