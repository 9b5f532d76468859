//! Lists the messages of a conversation that have a file, from the file ledger.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;
use crate::types::message::MessageRef;

/// The maximum number of files in one response.
pub const FILES_PER_PAGE: usize = 30;

/// Requests a page of a conversation's files. Answered by [`FileList`], and then `Done`.
///
/// - Response: `FileList` (95), which names up to 30 messages for `ReadMessages`, then `Done`.
#[request(145, Reads, response = FileList)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ListFiles {
    /// The conversation.
    pub room: RoomId,
    /// Continues a list: its [`FileList::next`].
    pub before: Option<MessageRef>,
}

/// A page of files, without those of users whom the requester has blocked.
#[update(95)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct FileList {
    /// The request that it answers.
    pub request: ListFiles,
    /// Their messages, newest first.
    pub messages: Vec<MessageRef>,
    /// Where to continue, if there may be older files.
    pub next: Option<MessageRef>,
}
