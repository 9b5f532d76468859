//! Stores the [lists](ActivityList) of the Activity view, such as a user's mentions or threads.
//!
//! The lists are derived from the records in `activity_rows.rs`. A row's key is the list and a
//! position in it, and its value names the message. The rows are in the `meta` keyspace, where
//! older releases neither read nor update them, so they are rebuilt after such a release has run.

use chatty_core::event::Identity;
use chatty_core::id::AccountId;
use chatty_core::store::StoreError;
use chatty_core::store::activity::{ActivityList, ActivityRecord};
use chatty_core::time::Key;
use chatty_core::types::to_bytes;
use fjall::Readable as _;

use super::activity_rows::{RECORD, read_record};
use super::encoding::{identity_key, key_bytes, tag};
use super::tables::{Tables, store_error};

/// How many rows are rebuilt in one batch.
const BATCH_ROWS: usize = 4096;

/// A row's key, and its value unless it is deleted.
type RowChange = (Vec<u8>, Option<Vec<u8>>);

pub(super) fn row_key(list: ActivityList, key: Key) -> Vec<u8> {
    [&[tag::LISTED][..], &to_bytes(&list), &key_bytes(key)].concat()
}

/// Returns the rows to write or delete when a record changes. `records` is `[before, after]`.
pub(super) fn changes(
    (account, message): (AccountId, &Identity),
    records: [Option<&ActivityRecord>; 2],
) -> Vec<RowChange> {
    let [before, after] = records.map(|record| {
        record.map(|record| record.listings(account, message.room)).unwrap_or_default()
    });
    let change = |listing: &(ActivityList, Key)| {
        let (list, key) = *listing;
        let value = after.contains(listing).then(|| identity_key(message).to_vec());
        (row_key(list, key), value)
    };
    before.symmetric_difference(&after).map(change).collect()
}

/// Replaces all rows. The caller's next synced write makes that durable.
pub(super) fn rebuild(tables: &Tables) -> Result<(), StoreError> {
    let before = tables.db.snapshot();
    let mut rows = Vec::new();

    for row in before.prefix(&tables.meta, [tag::LISTED]) {
        rows.push((row.key().map_err(store_error)?.to_vec(), None));
        if rows.len() >= BATCH_ROWS {
            flush(tables, &mut rows)?;
        }
    }
    flush(tables, &mut rows)?;

    for row in before.prefix(&tables.activity, [RECORD]) {
        let (key, value) = row.into_inner().map_err(store_error)?;
        let (account, message, record) = read_record(&key, &value)?;
        rows.extend(changes((account, &message), [None, Some(&record)]));
        if rows.len() >= BATCH_ROWS {
            flush(tables, &mut rows)?;
        }
    }
    flush(tables, &mut rows)
}

/// Commits the collected changes as one batch, and leaves `rows` empty.
fn flush(tables: &Tables, rows: &mut Vec<RowChange>) -> Result<(), StoreError> {
    if rows.is_empty() {
        return Ok(());
    }

    let mut batch = tables.db.batch();
    for (key, value) in rows.drain(..) {
        match value {
            Some(value) => batch.insert(&tables.meta, key, value),
            None => batch.remove(&tables.meta, key),
        }
    }
    tables.make_room().map_err(store_error)?;
    batch.commit().map_err(store_error)
}
