//! The inputs and outputs of a server's state machine, which is the core's `Replica`.

use std::net::IpAddr;
use std::sync::Arc;

use chatty_protocol::types::id::{
    Generation, LinkId, Origin, PersistToken, ReadToken, ServerId, ServerName, SessionId,
};
use chatty_protocol::types::secret::Secret;
use chatty_protocol::wire::frame::{Class, Frame};
use chatty_protocol::wire::session::{Item, Request};

use crate::store::{Batch, Committed, Entry, Query, Rows};

pub use chatty_protocol::types::disk_health::DiskHealth;
#[doc(hidden)]
pub use chatty_protocol::types::disk_health::DiskHealth as Standing;

/// Another server, as identified by its certificate and its `Hello`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Peer {
    /// Its name in the configuration.
    pub slot: ServerName,
    /// The generation of its certificate.
    pub generation: Generation,
    /// Its disk.
    pub server: ServerId,
    /// Its run.
    pub origin: Origin,
    /// The health of its disk.
    pub standing: DiskHealth,
    /// The minor version that it speaks: its release's [`SERVER_MINOR`](chatty_protocol::wire::frame::SERVER_MINOR).
    pub minor: u16,
}

/// How a client connected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub struct ClientSource {
    /// Whether the listener admits users without an account.
    pub guests: GuestPolicy,
    /// The client's address, if known. Never the address of a proxy.
    pub from: Option<IpAddr>,
}

/// Whether a listener admits users without an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub enum GuestPolicy {
    /// Guests are admitted.
    #[default]
    Allowed,
    /// Guests need an invitation.
    Refused,
}

/// An external event that the driver reports to the replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// A mutually authenticated link to another server is up. There is at most one per server, so
    /// the driver first reports `LinkDown` for the old one.
    LinkUp(LinkId, Peer),
    /// A link is down. Frames in flight may be lost.
    LinkDown(LinkId),
    /// A frame arrived. It is decoded but not validated.
    Frame(LinkId, Frame),
    /// The kernel reports that nothing listens at the peer's address any more. The report could be
    /// forged.
    Hint(LinkId),
    /// This many bytes of a class (as counted by [`Output::Send`]) were written to the network.
    Wrote(LinkId, Class, usize),
    /// A client connected; its first request must be an attach.
    SessionUp(SessionId),
    /// How the client connected. Reported right after `SessionUp`. Without it, guests are admitted.
    ClientSource(SessionId, ClientSource),
    /// A request from a client.
    Request(SessionId, Request),
    /// A client's connection is gone.
    SessionDown(SessionId),
    /// This many bytes (as counted by [`Output::Deliver`]) were written to the client.
    Drained(SessionId, usize),
    /// The batch is fsynced. Carries its results.
    Persisted(PersistToken, Committed),
    /// The batch could not be written, and none of it is on disk. The store retries and reports
    /// `Persisted` with the same token when it succeeds.
    PersistFailed(PersistToken, String),
    /// The disk is too full for client writes (with the reason), or has space again.
    DiskSpace(Result<(), String>),
    /// Events recovered from a damaged disk that no server has now.
    Recovered(Vec<Entry>),
    /// The answer to a read.
    ReadDone(ReadToken, Rows),
    /// The result of a password operation.
    PasswordDone(ReadToken, PasswordDone),
    /// The operator wants to drain the server before it stops: move the clients elsewhere and
    /// accept no more. `Replica::drain` reports the progress.
    Drain,
    /// A drain was cancelled: accept clients again.
    Resume,
    /// The validity period of the server's certificate, in Unix milliseconds. The status reports
    /// its expiry, and a server without peers checks its clock against it.
    Certificate(u64, u64),
    /// The cluster's `chatty://…/#…` URLs, which are the prefix of links.
    ClusterUrls(Vec<String>),
    /// The address of each server's web app, as far as the configuration says, in its order. Given before the first
    /// link is up.
    WebAddresses(Vec<(ServerName, Option<String>)>),
    /// This server's TCP addresses (host:port), except on its usual port and 443, which clients try
    /// anyway. Given before the first link is up.
    TcpAddresses(Vec<String>),
    /// The operator requested a shutdown: redirect the clients to other servers.
    Stop,
}

/// What the driver must do, in this order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[must_use]
pub enum Output {
    /// Queue a frame on these links. It counts as `cost` bytes until `Wrote` reports it.
    Send {
        /// The destination links.
        links: Vec<LinkId>,
        /// The stream to use.
        class: Class,
        /// The frame.
        frame: Arc<Frame>,
        /// Its size for flow control, in bytes.
        cost: usize,
    },
    /// Drop the queued frames of this class on this link.
    DropQueue(LinkId, Class),
    /// Close the link with this reason.
    Close(LinkId, String),
    /// Write and fsync this batch, then report `Persisted`. One batch is outstanding at a time.
    Persist(PersistToken, Arc<Batch>),
    /// Run the query, then report `ReadDone`.
    Read(ReadToken, Query),
    /// Run a password operation, then report `PasswordDone`. It is deliberately slow and must run
    /// outside the event loop.
    Password(ReadToken, PasswordWork),
    /// Queue an item for these sessions. It counts as `cost` bytes until `Drained` reports it.
    Deliver {
        /// The destination sessions.
        sessions: Vec<SessionId>,
        /// The item.
        item: Arc<Item>,
        /// Its size for flow control, in bytes.
        cost: usize,
    },
    /// Deliver what is queued for the session, then close it.
    CloseSession(SessionId),
    /// Drop the session's queue and close it immediately, because the client is not reading.
    DropSession(SessionId),
    /// The disk is damaged, as described: shut down cleanly, remove the damage and restart.
    Damaged(String),
    /// A log message for the operator.
    Log(Severity, String),
}

/// A password operation. Hashes are meant for storage: slow, and individually salted.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum PasswordWork {
    /// Hash a new password.
    Hash(Secret),
    /// Find the hash that a password matches.
    Check {
        /// The password.
        given: Secret,
        /// The candidate hashes, tried in this order.
        hashes: Vec<String>,
    },
    /// Hash a new password if the current one is correct.
    Change {
        /// The current password, as entered.
        given: Secret,
        /// The stored hash of the current password.
        hash: String,
        /// The new password.
        new: Secret,
    },
}

/// The result of [`PasswordWork`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum PasswordDone {
    /// The hash of the new password.
    Hashed(String),
    /// The password matches the hash at this index.
    Matched(usize),
    /// The password matches no hash.
    Wrong,
    /// The queue is full, so nothing was done.
    Busy,
    /// The operation failed, for this reason.
    Failed(String),
}

/// The severity of a log message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Severity {
    /// Informational.
    Info,
    /// Worth investigating.
    Warn,
    /// Requires action.
    Error,
}
