//! Lets the user read and write without a network. A front end turns this on with
//! [`View::with_offline_data`](crate::View::with_offline_data).
//!
//! The view has no storage, so the front end stores two things for it as opaque bytes, and passes
//! them to the next run as [`OfflineData`]:
//!
//! - The *cache* holds copies of the conversations to display. It consists of *records*, each under
//!   a text key, and the view updates it with [`CacheWrite`]s.
//! - The *queue of changes* holds the user's edits, deletions and reactions that no server has
//!   confirmed. Unsent messages are not in it: they are in the client's journal.
//!
//! Of the child modules, `cache` decides what to store, `records` defines the stored form, and
//! `pages` keeps the cached messages current. `changes` queues the changes, and `table` says what
//! each action does offline.

pub(crate) mod cache;
pub(crate) mod changes;
mod pages;
mod records;
pub(crate) mod table;

/// The data that the front end has stored during earlier runs. The view ignores any part that it
/// cannot decode.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct OfflineData {
    /// The unexpired records of the account's cache, in any order.
    pub cache: Vec<Vec<u8>>,
    /// The queues of changes that this run takes over. Each is one result of
    /// [`View::queued_changes`](crate::View::queued_changes) from an earlier run. `None` if the
    /// front end can't store such queues.
    pub changes: Option<Vec<Vec<u8>>>,
}

impl OfflineData {
    /// Combines the stored records of the cache and the stored queues of changes.
    pub const fn new(cache: Vec<Vec<u8>>, changes: Option<Vec<Vec<u8>>>) -> Self {
        Self { cache, changes }
    }
}

/// An instruction to the front end to change the stored cache.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CacheWrite {
    /// Store a record, in place of the one with the same key.
    Put {
        /// The record's key.
        key: String,
        /// The record's content.
        bytes: Vec<u8>,
        /// The number of days after which the front end must delete the record.
        days: u32,
    },
    /// Delete all records except those with these keys. An empty list deletes the whole cache.
    ///
    /// The view also sends this before every `Put` that drops something from a record. A front end
    /// may store data that it derives from the records, such as a rendered first screen, under a
    /// key of its own. That key is never in this list, so the derived data never outlasts its
    /// source.
    Retain(Vec<String>),
}
