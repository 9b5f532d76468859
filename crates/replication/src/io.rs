//! The inputs and outputs of a server's state machine, which is `Replica` in the core crate.
//!
//! The state machine does no I/O. Its *driver*, which is the server's event loop or the simulator,
//! reports each thing that happens as an [`Input`], and executes each [`Output`] that results.
//!
//! - A *link* is a connection to another server, and carries *frames*. A link has one stream for
//!   each [`Class`] of frames. A *session* is a connection to a client.
//! - Slow work takes an output and a later input with the same *token*. For example,
//!   [`Output::Read`] is answered by [`Input::ReadDone`].
//! - What is sent to a link or a session has a *cost* in bytes. The driver reports that cost back
//!   once it has written the data, so the state machine knows how much is still queued.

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
// The name that `DiskHealth` has in the released API.
#[doc(hidden)]
pub use chatty_protocol::types::disk_health::DiskHealth as Standing;

/// Another server, as identified by its certificate and by the `Hello` frame that opens a link.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Peer {
    /// The server's name.
    pub slot: ServerName,
    /// The generation of its certificate. A certificate that is reissued for the same name has a
    /// higher one.
    pub generation: Generation,
    /// The ID of its disk.
    pub server: ServerId,
    /// The ID of its current run.
    pub origin: Origin,
    /// The health of its disk.
    pub standing: DiskHealth,
    /// The minor version of the protocol between servers that it speaks. That is the
    /// [`SERVER_MINOR`](chatty_protocol::wire::frame::SERVER_MINOR) of its release.
    pub minor: u16,
}

/// How a client connected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub struct ClientSource {
    /// Whether the listener admits users without an account.
    pub guests: GuestPolicy,
    /// The client's IP address, if known. It is never the address of a proxy.
    pub from: Option<IpAddr>,
}

/// Whether a listener admits users without an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub enum GuestPolicy {
    /// Guests are admitted.
    #[default]
    Allowed,
    /// Guests are refused, unless they have an invitation.
    Refused,
}

/// Something that has happened outside the state machine, as the driver reports it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// A mutually authenticated link to another server is up. There is at most one link to each
    /// server, so the driver first reports `LinkDown` for a link that this one replaces.
    LinkUp(LinkId, Peer),
    /// A link is down. Frames in flight may be lost.
    LinkDown(LinkId),
    /// A frame arrived. It is decoded but not validated.
    Frame(LinkId, Frame),
    /// The kernel reports that nothing listens at the peer's address any more. This is only a hint,
    /// because the packet that caused the report could be forged.
    Hint(LinkId),
    /// Frames of this class were written to the link. The number is the sum of their costs in
    /// [`Output::Send`].
    Wrote(LinkId, Class, usize),
    /// A client connected; its first request must be an attach.
    SessionUp(SessionId),
    /// How the client connected. The driver reports this right after `SessionUp`. If it doesn't,
    /// the session admits guests.
    ClientSource(SessionId, ClientSource),
    /// A request from a client.
    Request(SessionId, Request),
    /// A client's connection is gone.
    SessionDown(SessionId),
    /// Items were written to the client. The number is the sum of their costs in
    /// [`Output::Deliver`]. This has nothing to do with `Drain`.
    Drained(SessionId, usize),
    /// The batch of an [`Output::Persist`] is synced to disk. [`Committed`] has the results of the
    /// write.
    Persisted(PersistToken, Committed),
    /// The batch could not be written, for this reason, and none of it is on disk. The store
    /// retries, and reports `Persisted` with the same token when it succeeds.
    PersistFailed(PersistToken, String),
    /// `Err` gives the reason why the disk is too full for client writes. `Ok` means that the disk
    /// has space again.
    DiskSpace(Result<(), String>),
    /// Events that were salvaged from a damaged database, and that no server has any more. They
    /// must be written again.
    Recovered(Vec<Entry>),
    /// The result of an [`Output::Read`].
    ReadDone(ReadToken, Rows),
    /// The result of an [`Output::Password`].
    PasswordDone(ReadToken, PasswordDone),
    /// The operator wants to drain the server before it stops: move the clients elsewhere and
    /// accept no more. `Replica::drain` reports the progress.
    Drain,
    /// A drain was cancelled: accept clients again.
    Resume,
    /// The start and the end of the validity period of the server's certificate, in Unix
    /// milliseconds. The server shows the end in its status. While it reaches no majority, it also
    /// checks its clock against the period.
    Certificate(u64, u64),
    /// The cluster's public URLs, such as `chatty://…/#…`. Links for users, such as invitations,
    /// begin with one of them.
    ClusterUrls(Vec<String>),
    /// The address of each server's web app, or `None` if the configuration names none. The servers
    /// are in the order of the configuration. The driver reports this before the first link is up.
    WebAddresses(Vec<(ServerName, Option<String>)>),
    /// The addresses (`host:port`) at which this server accepts TCP. Its usual port and port 443
    /// are left out, because clients try those anyway. The driver reports this before the first
    /// link is up.
    TcpAddresses(Vec<String>),
    /// The operator requested a shutdown: redirect the clients to other servers.
    Stop,
}

/// Something that the driver must do. The driver executes outputs in the order in which it gets
/// them.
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
    /// The disk is damaged, and the text says how. Shut down cleanly, remove the damaged data and
    /// restart.
    Damaged(String),
    /// A log message for the operator.
    Log(Severity, String),
}

/// An operation that hashes passwords. The hashes are meant to be stored, so each is slow to
/// compute and has its own salt.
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
    /// Too many password operations are waiting, so nothing was done.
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
