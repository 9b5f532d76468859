//! The request that lists the messages of a conversation that have a file, newest first and a page
//! at a time.
//!
//! The response only names the messages. A client gets their contents with
//! [`ReadMessages`](super::read_messages::ReadMessages).

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;
use crate::types::message::MessageRef;

/// The maximum number of files in one response.
pub const FILES_PER_PAGE: usize = 30;

/// Requests a page of the list of a conversation's files.
///
/// - Response: `FileList` (95), which names up to 30 messages for `ReadMessages`, then `Done`.
#[request(145, Reads, response = FileList)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ListFiles {
    /// The conversation.
    pub room: RoomId,
    /// The [`FileList::next`] of the previous page, or `None` for the first page.
    pub before: Option<MessageRef>,
}

/// The response to [`ListFiles`]. It leaves out the files of users whom the requester has blocked.
#[update(95)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct FileList {
    /// The request that this page answers.
    pub request: ListFiles,
    /// The messages that have the files, newest first.
    pub messages: Vec<MessageRef>,
    /// The [`ListFiles::before`] for the next page, or `None` if there are no older files.
    pub next: Option<MessageRef>,
}
