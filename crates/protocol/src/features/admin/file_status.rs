//! How many of the cluster's files a server holds.

use chatty_derive::{Fields, update};
use serde::{Deserialize, Serialize};

/// The files whose messages a server has. If there are any, this precedes the `Status` that a session
/// requests without attaching.
#[update(38)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct FileStatus {
    /// Their number, without those that a site fetches only on demand.
    pub count: u64,
    /// Their size with thumbnails, according to their messages.
    pub bytes: u64,
    /// How many of them the server lacks, although a linked server holds them whole.
    pub to_fetch: u64,
    /// How many of them neither the server nor a linked one holds whole.
    pub incomplete: u64,
}

impl FileStatus {
    /// How many of them the server holds whole.
    pub const fn whole(&self) -> u64 {
        self.count.saturating_sub(self.to_fetch).saturating_sub(self.incomplete)
    }
}
