//! Use without a network, for front ends that ask for it with [`View::with_offline_data`](crate::View::with_offline_data).
//!
//! `cache` keeps copies of the conversations to display, in the form that `records` defines. `changes` queues edits,
//! deletions and reactions. The front end stores the bytes of both. Unsent messages are in the client's journal.

pub(crate) mod cache;
pub(crate) mod changes;
mod pages;
mod records;
pub(crate) mod table;

/// What earlier runs have stored. Anything unreadable in it is ignored.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct OfflineData {
    /// The unexpired records of the account's cache, in any order.
    pub cache: Vec<Vec<u8>>,
    /// The queues of changes from [`View::queued_changes`](crate::View::queued_changes), which this run takes over.
    /// `None` if the front end can't store them.
    pub changes: Option<Vec<Vec<u8>>>,
}

impl OfflineData {
    /// The data with these fields.
    pub const fn new(cache: Vec<Vec<u8>>, changes: Option<Vec<Vec<u8>>>) -> Self {
        Self { cache, changes }
    }
}

/// A change to the stored cache.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CacheWrite {
    /// Store a record, in place of the one with the same key.
    Put {
        /// Its key.
        key: String,
        /// Its content.
        bytes: Vec<u8>,
        /// The days after which it must be deleted.
        days: u32,
    },
    /// Delete all records except those with these keys. Without any, delete the whole cache.
    ///
    /// It also precedes every write that drops something from a record. So what a front end has derived from the
    /// records, and stored under a key of its own, never outlasts its source.
    Retain(Vec<String>),
}
