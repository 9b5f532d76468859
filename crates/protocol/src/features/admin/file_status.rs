//! How many of the cluster's uploaded files a server holds.
//!
//! A file belongs to a message, but its bytes are replicated separately. A server can therefore
//! know of a file that it still has to fetch. It holds a file *whole* once it has all the bytes.

use chatty_derive::{Fields, update};
use serde::{Deserialize, Serialize};

use crate::types::id::Mid;

/// The most lost files that a server names at a time, in [`IncompleteFiles`] or in its log.
pub const LOST_LISTED_MAX: usize = 20;

/// Counts the files that a server knows of from their messages, and those that it lacks. If there
/// are any files, this precedes the `Status` that a session requests without attaching.
#[update(38)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct FileStatus {
    /// The number of files that the server should hold. That excludes files which stay at another
    /// site until a user here asks for them.
    pub count: u64,
    /// The total size of the files and their thumbnails, according to their messages.
    pub bytes: u64,
    /// How many files the server lacks, but can fetch from a linked server that holds them whole.
    pub to_fetch: u64,
    /// How many files are whole neither on this server nor on any server that it is linked to.
    pub incomplete: u64,
}

impl FileStatus {
    /// How many files the server holds whole.
    pub const fn whole(&self) -> u64 {
        self.count.saturating_sub(self.to_fetch).saturating_sub(self.incomplete)
    }
}

/// Says why the files that `FileStatus` counts as `incomplete` are so. It follows that update if
/// there are any. It also precedes the `Status` that a full member requests after attaching.
#[update(164)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct IncompleteFiles {
    /// How many are not known to have ever been uploaded in full.
    pub unfinished: u64,
    /// How many were uploaded in full, and have no good copy on any server of the cluster.
    pub lost: u64,
    /// How many the server can't judge, usually because it has not heard from every other server.
    pub undecided: u64,
    /// The room and the message ID of up to [`LOST_LISTED_MAX`] lost files. Anyone can ask for the
    /// status, so only public rooms are included. If the chat has external members, only a session
    /// of a full member receives any.
    pub listed: Vec<(String, Mid)>,
}
