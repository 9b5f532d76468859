//! The protocol that uploads or downloads one file over one stream. Native clients use it, and so
//! do servers that fetch a file from each other. Browsers do the same over HTTP.
//!
//! A file belongs to one message, and travels in *parts* ([`Part`]): the pieces of its contents,
//! the list of their hashes, and perhaps a thumbnail. The *requester* opens the stream with a
//! *ticket*, which is a signed permission to transfer that file. To download, it then gets the
//! parts. To upload, it puts the parts that the server lacks, and polls until the file is
//! replicated.
//!
//! The server handles requests in order, so they can be pipelined. After a refusal it closes the
//! stream.

use serde::{Deserialize, Serialize};

use crate::types::file::{FileState, Part};
use crate::wire::wire;

wire! {
    /// A frame from the requester.
    pub enum TransferRequest {
        /// The first frame, with a ticket.
        /// - Response: `Status`
        0 => Open(String),
        /// Stores a part. Only the message's author can, and the hashes must come first.
        /// - Response: None
        1 => Put(PartData),
        /// Requests a part. The server waits briefly for one that it is still fetching.
        /// - Response: `Data`
        2 => Get(Part),
        /// If the server has every part, it waits up to 2 s for the file to be replicated. Without
        /// a majority, or at a site without a vote, the refusal `Unavailable` follows a status of
        /// `stored`.
        /// - Response: `Status`
        3 => Poll(()),
    }
}

wire! {
    /// A frame from the server.
    pub enum TransferResponse {
        /// The parts that this server lacks, and the file's state.
        0 => Status(TransferStatus),
        /// A requested part.
        1 => Data(PartData),
        /// The transfer cannot continue. This can answer any request, and ends the stream.
        2 => Refused(TransferRefusal),
    }
}

/// The reason with which a `Poll` is refused as `Unavailable` if the server has the whole file, but
/// can't replicate it for lack of a majority. "It" is the server.
pub const STORED_WITHOUT_MAJORITY: &str =
    "it has the file, but can't reach a majority of the servers";
/// Like [`STORED_WITHOUT_MAJORITY`], for a server at a *site* (a group of servers at another
/// location) that has no vote.
pub const STORED_AT_SITE: &str = "it has the file, and will pass it on to the main site";

/// One part of a file, with its contents.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PartData {
    /// Which part this is.
    pub part: Part,
    /// The part's contents.
    #[serde(with = "serde_bytes")]
    pub bytes: Vec<u8>,
}

/// Shows only the size of the contents.
impl std::fmt::Debug for PartData {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:?}, {} bytes", self.part, self.bytes.len())
    }
}

/// What a server has of a file.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TransferStatus {
    /// The parts that this server lacks, in the order in which to send them.
    pub missing: Vec<Part>,
    /// The state of the file in the whole cluster, such as uploading, stored or replicated.
    pub state: FileState,
    /// How many reachable servers have the whole file.
    pub replicas: u16,
}

/// Why a server refused a transfer.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TransferRefusal {
    /// The kind of problem.
    pub code: RefusalCode,
    /// A description for the user.
    pub reason: String,
}

impl TransferRefusal {
    /// Creates a refusal.
    pub fn new(code: RefusalCode, reason: impl Into<String>) -> Self {
        Self { code, reason: reason.into() }
    }
}

impl std::fmt::Display for TransferRefusal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.reason)
    }
}

/// The kind of a [`TransferRefusal`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum RefusalCode {
    /// The ticket is invalid, or its holder may no longer transfer the file.
    Forbidden,
    /// The ticket has expired. Request a new one.
    Expired,
    /// The file's message was deleted or has expired.
    Deleted,
    /// The request is malformed, or the bytes don't match the message's hash.
    Invalid,
    /// No server that this one reaches has the part, and nobody is uploading it.
    Incomplete,
    /// This server has no space for the file. Another may have.
    NoSpace,
    /// This server can't serve the request now. Try another server, or the same one later.
    Unavailable,
}
