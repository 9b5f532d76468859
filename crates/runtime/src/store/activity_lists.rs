//! Stores the [lists](ActivityList) of the Activity view, such as a user's mentions or threads, so
//! that they can be read in order of time.
//!
//! The lists are derived from *records* (`activity_rows.rs`), each of which says how one message
//! concerns one user. A record has a *listing* in each list that shows its message: the list, and a
//! position in it. For example, a new mention is listed in both `Mentions` and `UnseenMentions`.
//! Each listing is one row, whose value is the message's identity.
//!
//! The rows are in the `meta` keyspace. Older releases neither read nor update them, so they are
//! rebuilt after such a release has run.

use chatty_core::event::Identity;
use chatty_core::id::AccountId;
use chatty_core::store::StoreError;
use chatty_core::store::activity::{ActivityList, ActivityRecord};
use chatty_core::time::Key;
use chatty_core::types::to_bytes;
use fjall::Readable as _;

use super::activity_rows::{RECORD_TAG, read_record};
use super::encoding::{identity_key, key_bytes, tag};
use super::tables::{Tables, store_error};

/// How many rows are rebuilt in one batch.
const BATCH_ROWS: usize = 4096;

/// A change to a row of `meta`: its key, and its new value or `None` to delete the row.
type RowChange = (Vec<u8>, Option<Vec<u8>>);

/// The key of a listing's row.
pub(super) fn row_key(list: ActivityList, position: Key) -> Vec<u8> {
    [&[tag::LISTED][..], &to_bytes(&list), &key_bytes(position)].concat()
}

/// Returns the rows to write or delete when a user's record of a message changes from `old` to
/// `new`. `None` means that there is no record.
pub(super) fn row_changes(
    account: AccountId,
    message: &Identity,
    old: Option<&ActivityRecord>,
    new: Option<&ActivityRecord>,
) -> Vec<RowChange> {
    let listings_of = |record: &ActivityRecord| record.listings(account, message.room);
    let old_listings = old.map(listings_of).unwrap_or_default();
    let new_listings = new.map(listings_of).unwrap_or_default();

    // A listing that is in both sets is unchanged. Any other was either added or removed.
    let row_change = |listing: &(ActivityList, Key)| {
        let (list, position) = *listing;
        let is_added = new_listings.contains(listing);
        let value = is_added.then(|| identity_key(message).to_vec());
        (row_key(list, position), value)
    };
    old_listings.symmetric_difference(&new_listings).map(row_change).collect()
}

/// Rebuilds all lists from the records. Nothing is synced here, so the result is durable only after
/// the caller's next synced write.
pub(super) fn rebuild(tables: &Tables) -> Result<(), StoreError> {
    let snapshot = tables.db.snapshot();
    let mut rows = Vec::new();

    // Delete all listings.
    for row in snapshot.prefix(&tables.meta, [tag::LISTED]) {
        rows.push((row.key().map_err(store_error)?.to_vec(), None));
        if rows.len() >= BATCH_ROWS {
            commit_batch(tables, &mut rows)?;
        }
    }
    commit_batch(tables, &mut rows)?;

    // Add the listings of each record, as if the record were new.
    for row in snapshot.prefix(&tables.activity, [RECORD_TAG]) {
        let (key, value) = row.into_inner().map_err(store_error)?;
        let (account, message, record) = read_record(&key, &value)?;
        rows.extend(row_changes(account, &message, None, Some(&record)));
        if rows.len() >= BATCH_ROWS {
            commit_batch(tables, &mut rows)?;
        }
    }
    commit_batch(tables, &mut rows)
}

/// Commits the collected changes as one batch, and leaves `rows` empty.
fn commit_batch(tables: &Tables, rows: &mut Vec<RowChange>) -> Result<(), StoreError> {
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
    tables.apply_backpressure().map_err(store_error)?;
    batch.commit().map_err(store_error)
}
