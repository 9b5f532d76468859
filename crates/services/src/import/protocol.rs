//! The requests that `chatty-server import` sends to the running server, and their responses.
//!
//! The command connects to the server's control socket, and asks for an import. After the server's
//! reply, the connection carries only *frames*. A frame is a four-byte big-endian length, followed
//! by the postcard encoding of one request or response.
//!
//! The command waits for the response to each request before it sends the next. It uses blocking
//! I/O, whereas the server's side is asynchronous.

use std::io::{self, BufReader, Read as _, Write as _};
use std::os::unix::net::UnixStream;

use chatty_core::chat::imported_messages::{ImportReport, ImportedMessage};
use chatty_core::chat::room_import::{ImportedRoom, ImportedUser, RoomOutcome};
use chatty_core::event::Identity;
use chatty_core::id::RoomId;
use chatty_core::replica::{ImportedState, StateOutcome};
use chatty_core::types::file::{Attachment, Part};
use chatty_core::types::to_bytes;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

/// The version of this protocol. Raise it when a request or a response changes.
pub const VERSION: u32 = 4;
/// The maximum size of a request or a response. The largest is a room with all its members.
const FRAME_BYTES_MAX: usize = 32 * 1024 * 1024;

/// A step of an import. The variants are roughly in the order in which the command sends them.
///
/// The response is [`Response::Done`], unless the variant names another.
#[derive(Debug, Serialize, Deserialize)]
pub enum Request {
    /// Starts the import. The encoding of this variant must never change, so that a server of
    /// another version can read it and refuse the import.
    Begin {
        /// The command's [`VERSION`].
        version: u32,
        /// The name of the other chat. The IDs of imported users and rooms are derived from it.
        source: String,
        /// Whether the server only reports what it would do, and writes nothing.
        is_dry_run: bool,
    },
    /// Asks which of these rooms exist or were deleted. The response is [`Response::Rooms`].
    FindRooms(Vec<RoomId>),
    /// Sets the options for the requests that follow.
    Options {
        /// The name of the other chat, which replaces the one given in `Begin`.
        source: String,
        /// Whether stored messages that differ from the export are corrected.
        is_repair: bool,
    },
    /// Imports a user. The response is [`Response::User`].
    User(ImportedUser),
    /// Imports a room with its members. The response is [`Response::Room`].
    Room(ImportedRoom),
    /// Waits until all linked servers have stored everything so far.
    Sync,
    /// Imports values such as pins and custom emoji. The response is [`Response::State`].
    State(Vec<ImportedState>),
    /// Asks for a page of the messages that imports have written. This includes deleted messages,
    /// and the missing starts of threads. The response is [`Response::Stored`].
    ListStored {
        /// The `next` of the previous page, or `None` for the first page.
        after: Option<Identity>,
    },
    /// Imports a batch of messages. The response is [`Response::Messages`].
    Messages(Vec<ImportedMessage>),
    /// Offers the file of the message with this identity. The response is [`Response::Needed`].
    File(Identity, Box<Attachment>),
    /// Uploads one part of the file that was offered last, with the part's bytes.
    Part(Part, #[serde(with = "serde_bytes")] Vec<u8>),
    /// Ends the import. It waits like `Sync`, and also until the files are replicated and the
    /// search index has nearly caught up.
    Finish,
    /// Asks for the web app's address, which the command needs for links in messages. The response
    /// is [`Response::WebAddress`].
    WebAddress,
}

/// The server's answer to a [`Request`].
#[derive(Debug, Serialize, Deserialize)]
pub enum Response {
    /// The request has failed for this reason, which ends the import.
    Failed(String),
    /// The request is still waiting, and the text says for what. Another response follows.
    Waiting(String),
    /// The request has succeeded, and has no result.
    Done,
    /// Whether the cluster lacks the offered file, so that the command must upload its parts.
    Needed(bool),
    /// The result of importing a user.
    User {
        /// Whether no earlier import has created the user.
        is_new: bool,
        /// Whether the user's profile is imported too. That requires all servers to be new enough.
        stores_profile: bool,
    },
    /// The result of importing a room.
    Room {
        outcome: RoomOutcome,
        /// How many more messages the room retains, if it limits their number.
        capacity: Option<u64>,
    },
    /// The result for each message of the request.
    Messages(Vec<ImportReport>),
    /// Those of the requested rooms that exist or were deleted.
    Rooms(Vec<RoomId>),
    /// The result for each value of the request.
    State(Vec<StateOutcome>),
    /// A page of imported messages. It can be empty even though more pages follow.
    Stored {
        messages: Vec<Identity>,
        /// The `after` with which to ask for the next page, or `None` at the end.
        next: Option<Identity>,
    },
    /// The web app's address, or an empty text if there is no web app.
    WebAddress(String),
}

/// Encodes a request or a response as a frame.
fn encode(value: &impl Serialize) -> io::Result<Vec<u8>> {
    let body = to_bytes(value);
    // A length that doesn't fit into four bytes is over the limit too.
    let length = u32::try_from(body.len()).unwrap_or(u32::MAX);
    checked_length(length)?;
    Ok([&length.to_be_bytes(), &body[..]].concat())
}

/// Returns the length of a frame's body as a `usize`, or an error if it is over the limit.
fn checked_length(length: u32) -> io::Result<usize> {
    let length = length as usize;
    if length > FRAME_BYTES_MAX {
        return Err(io::Error::other("a record is too large to import"));
    }
    Ok(length)
}

impl Request {
    /// Reads the next request, in the server.
    pub(super) async fn receive(from: &mut (impl AsyncRead + Unpin)) -> io::Result<Self> {
        let length = from.read_u32().await?;
        let mut body = vec![0; checked_length(length)?];
        from.read_exact(&mut body).await?;
        postcard::from_bytes(&body).map_err(io::Error::other)
    }

    /// Sends this request, in the command.
    pub fn send(&self, to: &mut BufReader<UnixStream>) -> io::Result<()> {
        to.get_mut().write_all(&encode(self)?)
    }
}

impl Response {
    /// Reads the next response, in the command.
    pub fn receive(from: &mut BufReader<UnixStream>) -> io::Result<Self> {
        let mut length = [0; 4];
        from.read_exact(&mut length)?;
        let mut body = vec![0; checked_length(u32::from_be_bytes(length))?];
        from.read_exact(&mut body)?;
        postcard::from_bytes(&body).map_err(io::Error::other)
    }

    /// Sends this response, in the server.
    pub(super) async fn send(&self, to: &mut (impl AsyncWrite + Unpin)) -> io::Result<()> {
        to.write_all(&encode(self)?).await
    }
}
