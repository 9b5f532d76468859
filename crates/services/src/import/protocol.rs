//! The requests of an import and their responses. They follow the control socket's first reply, each
//! as a four-byte length and its postcard encoding. The command waits for each response.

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

/// Raise it when a request or a response changes.
pub const VERSION: u32 = 4;
/// The maximum size of a request or a response. The largest is a room with all its members.
const FRAME_BYTES_MAX: usize = 32 * 1024 * 1024;

/// A step of an import, in the order in which they are taken.
#[derive(Debug, Serialize, Deserialize)]
pub enum Request {
    /// Its encoding never changes, so that a server of another version can refuse it.
    Begin {
        version: u32,
        source: String,
        is_dry_run: bool,
    },
    /// Ask which of these rooms exist or were deleted.
    FindRooms(Vec<RoomId>),
    Options {
        /// It replaces that of `Begin`.
        source: String,
        is_repair: bool,
    },
    User(ImportedUser),
    Room(ImportedRoom),
    /// Wait until all linked servers have everything so far.
    Sync,
    State(Vec<ImportedState>),
    /// Ask for a page of the imported messages, including deleted ones and the missing starts of threads.
    ListStored {
        after: Option<Identity>,
    },
    Messages(Vec<ImportedMessage>),
    /// Start the upload of a message's file, if the cluster lacks it.
    File(Identity, Box<Attachment>),
    /// A part of that file.
    Part(Part, #[serde(with = "serde_bytes")] Vec<u8>),
    /// Like `Sync`, and also wait for the files and the search index.
    Finish,
    /// Ask for the web app's address, for links.
    WebAddress,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Response {
    /// The import has ended, for this reason.
    Failed(String),
    /// What the request is waiting for. Another response follows.
    Waiting(String),
    Done,
    /// Whether the file is needed.
    Needed(bool),
    User {
        is_new: bool,
        /// Whether all servers are new enough for profiles.
        stores_profile: bool,
    },
    Room {
        outcome: RoomOutcome,
        /// How many more messages the room retains, if it limits their number.
        capacity: Option<u64>,
    },
    Messages(Vec<ImportReport>),
    Rooms(Vec<RoomId>),
    State(Vec<StateOutcome>),
    Stored {
        messages: Vec<Identity>,
        next: Option<Identity>,
    },
    /// Empty if there is no web app.
    WebAddress(String),
}

fn encode(value: &impl Serialize) -> io::Result<Vec<u8>> {
    let body = to_bytes(value);
    let length = checked_length(u32::try_from(body.len()).unwrap_or(u32::MAX))? as u32;
    Ok([&length.to_be_bytes(), &body[..]].concat())
}

fn checked_length(length: u32) -> io::Result<usize> {
    let fitting = Some(length as usize).filter(|length| *length <= FRAME_BYTES_MAX);
    fitting.ok_or_else(|| io::Error::other("a record is too large to import"))
}

impl Request {
    pub(super) async fn receive(from: &mut (impl AsyncRead + Unpin)) -> io::Result<Self> {
        let mut body = vec![0; checked_length(from.read_u32().await?)?];
        from.read_exact(&mut body).await?;
        postcard::from_bytes(&body).map_err(io::Error::other)
    }

    pub fn send(&self, to: &mut BufReader<UnixStream>) -> io::Result<()> {
        to.get_mut().write_all(&encode(self)?)
    }
}

impl Response {
    pub fn receive(from: &mut BufReader<UnixStream>) -> io::Result<Self> {
        let mut length = [0; 4];
        from.read_exact(&mut length)?;
        let mut body = vec![0; checked_length(u32::from_be_bytes(length))?];
        from.read_exact(&mut body)?;
        postcard::from_bytes(&body).map_err(io::Error::other)
    }

    pub(super) async fn send(&self, to: &mut (impl AsyncWrite + Unpin)) -> io::Result<()> {
        to.write_all(&encode(self)?).await
    }
}
