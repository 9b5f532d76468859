//! The one door in and the one queue out of a [`Replica`](crate::replica::Replica).

use std::net::IpAddr;
use std::sync::Arc;

use crate::store::{Batch, Committed, Query, Rows};
use crate::types::event::Event;
use crate::types::id::{
    Generation, LinkId, Origin, PersistToken, ReadToken, ServerId, SessionId, Slot,
};
use crate::types::secret::Secret;
use crate::wire::frame::{Class, Frame};
use crate::wire::session::{Item, Request};

pub use crate::types::standing::Standing;

/// Another server, as its certificate and its `Hello` name it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Peer {
    /// Its slot of the configuration.
    pub slot: Slot,
    /// Which certificate of the slot.
    pub generation: Generation,
    /// Its disk.
    pub server: ServerId,
    /// Its run.
    pub origin: Origin,
    /// How much its disk can be trusted.
    pub standing: Standing,
    /// The minor version that it speaks: its release's [`SERVER_MINOR`](crate::wire::frame::SERVER_MINOR).
    pub minor: u16,
}

/// By which door a client came.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub struct Came {
    /// Whether people without an account may come in there.
    pub guests: Guests,
    /// From where, if that is known: never the address of a proxy.
    pub from: Option<IpAddr>,
}

/// Whether a door takes people who have no account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub enum Guests {
    /// It does.
    #[default]
    Welcome,
    /// Only with an invitation.
    Refused,
}

/// What has happened outside.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// A connection to another server is up, both ends authenticated. At most one a server: the
    /// driver says `LinkDown` of the old one first.
    LinkUp(LinkId, Peer),
    /// It is down; frames in flight may be lost.
    LinkDown(LinkId),
    /// A frame came: decoded, not yet trusted.
    Frame(LinkId, Frame),
    /// The kernel says that nothing listens there any more. Anybody could have forged that.
    Hint(LinkId),
    /// This many bytes (as [`Output::Send`] counted them) of a class left for the network.
    Wrote(LinkId, Class, usize),
    /// A client connected; its first request must be an attach.
    SessionUp(SessionId),
    /// By which door it came: told right behind `SessionUp`. Where that is not told guests are welcome.
    Came(SessionId, Came),
    /// A client asks.
    Request(SessionId, Request),
    /// A client's connection is gone.
    SessionDown(SessionId),
    /// This many bytes (as [`Output::Deliver`] counted them) left for the client.
    Drained(SessionId, usize),
    /// The batch is fsynced; what it did.
    Persisted(PersistToken, Committed),
    /// The batch could not be written: nothing of it is on the disk, and it is tried again when
    /// the store says so with another `Persisted` for the same token.
    PersistFailed(PersistToken, String),
    /// The disk has no room any more for what clients write, and why; or it has again.
    Room(Result<(), String>),
    /// Events that a damaged disk had and no server has now.
    Anew(Vec<Arc<Event>>),
    /// The answer to a read.
    ReadDone(ReadToken, Rows),
    /// What became of work with a password.
    PasswordDone(ReadToken, PasswordDone),
    /// The operator wants the server empty before it stops: send the clients elsewhere and take no
    /// more. [`crate::replica::Replica::drain`] tells how far that is.
    Drain,
    /// A drain was given up: take clients again.
    Resume,
    /// From when until when the server's certificate is good, unix milliseconds: its end is told in
    /// the status, and a server that is alone holds its clock to it.
    Certificate(u64, u64),
    /// How programs reach the cluster: its `chatty://…/#…`. Links begin with this.
    Places(Vec<String>),
    /// The address of each server's web app, as far as the configuration says, in its order. Given before the first
    /// link is up.
    WebAddresses(Vec<(Slot, Option<String>)>),
    /// Where programs reach this server over TCP, but for its usual port and 443, which they try unasked: host:port.
    /// Told before the first link is up.
    OverTcp(Vec<String>),
    /// The operator wants the server to stop: tell the clients where to go.
    Stop,
}

/// What the driver must do, in this order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[must_use]
pub enum Output {
    /// Queue a frame on these links; it counts `cost` bytes until `Wrote` says it left.
    Send {
        /// To whom.
        links: Vec<LinkId>,
        /// On which stream.
        class: Class,
        /// What.
        frame: Arc<Frame>,
        /// Bytes it counts for.
        cost: usize,
    },
    /// Forget frames of that class that wait for the network on this link.
    DropQueue(LinkId, Class),
    /// Close the connection and say why.
    Close(LinkId, String),
    /// Write and fsync this, then say `Persisted`. One batch is outstanding at a time.
    Persist(PersistToken, Arc<Batch>),
    /// Read, then say `ReadDone`.
    Read(ReadToken, Query),
    /// Do this with a password, then say `PasswordDone`. It takes long on purpose: not in the loop.
    Password(ReadToken, PasswordWork),
    /// Queue an item for these sessions; it counts `cost` bytes until `Drained` says it left.
    Deliver {
        /// To whom.
        sessions: Vec<SessionId>,
        /// What.
        item: Arc<Item>,
        /// Bytes it counts for.
        cost: usize,
    },
    /// Deliver what is queued for the session, then close it.
    CloseSession(SessionId),
    /// Forget what is queued for the session, and close it at once: it does not read.
    DropSession(SessionId),
    /// The disk is damaged, told in words: stop in good order, cut the damage out, start again.
    Damaged(String),
    /// Something the operator should read.
    Log(Severity, String),
}

/// What is to be done with a password. Hashes are made to be kept: slow, each with a salt of its own.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum PasswordWork {
    /// Make the hash of a new one.
    Hash(Secret),
    /// Find out whose it is.
    Check {
        /// The password.
        given: Secret,
        /// Of which hash, tried in this order.
        hashes: Vec<String>,
    },
    /// Make the hash of a new one, if the present one is given with it.
    Change {
        /// The present password, as it is said.
        given: Secret,
        /// Its hash.
        hash: String,
        /// The new one.
        new: Secret,
    },
}

/// What became of [`PasswordWork`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum PasswordDone {
    /// The hash of the new password.
    Hashed(String),
    /// It is that of the hash at this place.
    Is(usize),
    /// It is of none of them.
    Wrong,
    /// Too much such work waits: nothing was done.
    Busy,
    /// It cannot be done, and why.
    Failed(String),
}

/// How much an operator should care.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Severity {
    /// Good to know.
    Info,
    /// Look into it.
    Warn,
    /// Act.
    Error,
}
