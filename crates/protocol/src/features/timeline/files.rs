//! Attachments: sending a file's message, storage limits, and tickets for transferring the bytes.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::file::{Attachment, FileState};
use crate::types::id::RoomId;
use crate::types::message::{MessageRef, Reply};
use crate::wire::session::{Level, RawRequest, Request, Send, Target};

/// Sends the message of a file, whose bytes are uploaded afterwards. It is ordered, retried and
/// acknowledged like [`Send`], and the request's ID for the change is the message's ID.
///
/// - Response: `Sent`, as for `Send`.
// Messages are deduplicated by their identity, not as changes.
#[request(53, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct SendFile {
    /// The recipient.
    pub to: Target,
    /// The text: [`Attachment::text_with`] the caption.
    pub text: String,
    /// The durability level that the message must reach before the acknowledgement.
    pub level: Level,
    /// What it replies to.
    pub reply: Option<Reply>,
    /// The file.
    pub file: Attachment,
}

impl SendFile {
    /// The request that sends this message with a file.
    pub fn request(send: Send, reply: Option<Reply>, file: Attachment) -> Request {
        let Send { request, to, mid, text, level } = send;
        let payload = crate::types::to_bytes(&Self { to, text, level, reply, file });
        Request::Feature(RawRequest { request, mid, number: Self::NUMBER, what: payload })
    }
}

/// Asks whether a file of this size would be accepted now, before the work of hashing it.
///
/// - Response: `Done`.
#[request(54, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CheckUpload {
    /// The file's size in bytes.
    pub size: u64,
}

/// Requests tickets for the files of up to [`SELECTED_MAX`](crate::features::timeline::read_messages::SELECTED_MAX) messages of a conversation. Answered by
/// [`FileTickets`].
///
/// - Response: Update 34 with a ticket and a state for each, then `Done`.
#[request(55, Reads, response = FileTickets, matches = Self::asks_for)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GetFileTickets {
    /// The conversation.
    pub room: RoomId,
    /// The messages.
    pub messages: Vec<MessageRef>,
}

/// The response to [`GetFileTickets`].
#[update(34)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct FileTickets {
    /// The conversation.
    pub room: RoomId,
    /// One for each requested message, even if this server doesn't have it.
    pub files: Vec<FileAccess>,
}

/// A ticket for a message's file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct FileAccess {
    /// The message.
    pub message: MessageRef,
    /// The ticket, which works on every server for at least 12 hours. Its author can also upload
    /// with it.
    pub ticket: String,
    /// How far the file has got.
    pub state: FileState,
}

/// Whether `limits.file_size` allows files. If it has ever been set, sessions that follow their account get this at the start and
/// after each change.
#[update(152)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct FileSetting {
    /// Whether the size is 0.
    pub is_off: bool,
}

impl GetFileTickets {
    fn asks_for(&self, tickets: &FileTickets) -> bool {
        tickets.room == self.room
            && tickets.files.iter().any(|file| self.messages.contains(&file.message))
    }
}
