//! The inputs and outputs of a [`Client`](super::Client).

use std::time::Duration;

use crate::text;
use crate::types::id::{AccountId, Mid, Origin, RoomId, ServerName};
use crate::types::time::Key;
use crate::types::translatable::{Arg, ToArg};
use crate::wire::session::{Code, Item, Level, Line, RawUpdate, Request, RoomClosed, Target};

use super::journal::JournalRecord;
use super::request::{Answer, ClientRequest};

/// Identifies a dial and the resulting connection. Never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Conn(pub u64);

/// A request id chosen by the application. Every response carries it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Ticket(pub u64);

impl Ticket {
    /// The application's own ids are below this value.
    const RESTORED: u64 = 1 << 63;

    /// The ticket of a message restored from the journal, given its number there.
    pub const fn restored(nth: u64) -> Self {
        Self(Self::RESTORED | nth)
    }

    /// Whether the message was restored from an earlier client's journal.
    pub const fn is_restored(self) -> bool {
        self.0 >= Self::RESTORED
    }
}

/// An external event that the driver reports to the client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// A command from the application.
    Command(Command),
    /// The dial succeeded.
    Connected(Conn),
    /// The dial failed or the connection is gone.
    Disconnected(Conn, String),
    /// The dial reached a server that cannot prove that it belongs to this cluster. Carries the
    /// reason.
    Stranger(Conn, String),
    /// Part of an item arrived, so the server is alive.
    Heard(Conn),
    /// The server's process acknowledged a packet. It is alive, although its responses may be slow.
    Acknowledged(Conn),
    /// An item arrived.
    Item(Conn, Item),
    /// The kernel reports that nothing listens at the address any more. The report could be forged.
    Hint(Conn),
    /// A better connection to the same server is ready, and the next dial will use it. May be
    /// repeated. It is ignored while the client is busy.
    Better(Conn),
    /// All journal records up to this batch are on disk.
    Kept(u64),
    /// The journal can no longer be written, and earlier records will not be read again.
    Unkept(String),
}

/// A command from the application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Sends a message. Answered by one [`ClientEvent::Message`] for each durability level that it
    /// reaches, or by [`ClientEvent::Failed`].
    Send {
        /// The application's id for the message.
        ticket: Ticket,
        /// The recipient.
        to: Target,
        /// The text.
        text: String,
        /// The durability level required before the first acknowledgement.
        level: Level,
    },
    /// Makes a request. Answered by [`ClientEvent::Answered`] or [`ClientEvent::Failed`].
    Ask {
        /// The application's id for the request.
        ticket: Ticket,
        /// The request.
        ask: ClientRequest,
    },
    /// Detaches and ends the client. Answered by [`ClientEvent::Ended`].
    Detach,
}

/// What the driver must do, in this order.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub enum Output {
    /// Connect to host:port and report `Connected` or `Disconnected`. Earlier dials may continue in
    /// parallel.
    Dial(Conn, String),
    /// Send a request.
    Request(Conn, Request),
    /// Drop the dial or the connection; nothing more is expected of it.
    Hangup(Conn),
    /// Append these records to the journal and report `Kept` or `Unkept`. Only emitted with a
    /// journal.
    Keep(u64, Vec<JournalRecord>),
    /// Deliver an event to the application.
    Emit(ClientEvent),
    /// Deliver a feature update to the application. Only subscribers receive such updates.
    Tell(RawUpdate),
}

/// An event for the application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientEvent {
    /// The client has attached to a server.
    Attached(Attached),
    /// The server was lost and another is being dialled. Not emitted when a stopping server hands
    /// its clients over.
    Lost {
        /// The lost server.
        server: ServerName,
        /// The reason.
        why: LostWhy,
    },
    /// A server did not answer a dial, or refused the attach; the next one is tried.
    Unreachable {
        /// host:port.
        addr: String,
        /// The reason.
        why: LostWhy,
    },
    /// No known server accepts writes. Messages are held and retried every few seconds at all
    /// servers. Emitted once until a message is accepted.
    Held {
        /// The current server.
        server: ServerName,
        /// Why it rejects writes.
        why: LostWhy,
    },
    /// A timeline entry of an open room. For a name change, the room may be one that is not open.
    /// Each entry is delivered once, in an order that extends what was already delivered.
    Line {
        /// The entry.
        line: Line,
        /// Whether it is more than a second older than the newest entry delivered for its room.
        late: bool,
    },
    /// A direct message, to or from this account.
    Direct {
        /// The message.
        line: Line,
        /// As in [`ClientEvent::Line`].
        late: bool,
    },
    /// A message of this client reached another durability level.
    Message(MessageState),
    /// These messages are in the journal. If this client crashes, the next one that loads the
    /// journal sends them.
    Kept(Vec<Ticket>),
    /// Messages are no longer journaled. Carries the reason.
    Unkept(String),
    /// The response to a request.
    Answered {
        /// The request's ticket.
        ticket: Ticket,
        /// The response.
        answer: Answer,
    },
    /// A message or a request failed.
    Failed {
        /// Its ticket.
        ticket: Ticket,
        /// The reason, and whether it may still have taken effect.
        failure: Failure,
    },
    /// The session was removed from a room that it had open.
    RoomClosed(RoomClosed),
    /// The account's name was changed from outside this session.
    Named {
        /// The name.
        nick: String,
        /// The requested name, if another user holds it.
        taken: Option<String>,
    },
    /// A notice to show to the user.
    Notice(String),
    /// The client has ended: `None` after [`Command::Detach`], else the reason.
    Ended(Option<Failure>),
}

/// A session has started or has resumed on another server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attached {
    /// The server's name.
    pub server: ServerName,
    /// Its address as dialled.
    pub addr: String,
    /// The account.
    pub account: AccountId,
    /// The account's name.
    pub nick: String,
    /// Events that the client saw elsewhere and this server could not fetch in time, by log origin.
    /// See [`Welcome::stale`](crate::wire::session::Welcome::stale).
    pub stale: Vec<(Origin, u64)>,
    /// How long the client was without a server, if it had one before.
    pub outage: Option<Duration>,
}

/// Why the client left a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LostWhy {
    /// The connection was closed or broke.
    Closed(String),
    /// The server was silent for too long.
    Silent,
    /// The host reports that the server's process is gone, and a probe was not answered.
    Dead,
    /// The server cannot handle the request now, but another may.
    Unable(Code, String),
    /// The server announced that it is stopping.
    Leaving,
    /// The server is known to reject messages ([`ClientEvent::Held`]), so the others are being
    /// retried.
    Looking,
}

impl ToArg for LostWhy {
    fn to_arg(&self) -> Arg {
        Arg::Text(match self {
            Self::Closed(cause) => text!("lost-closed", "connection lost: {cause}", cause),
            Self::Silent => text!("lost-silent", "not responding"),
            Self::Dead => text!("lost-dead", "its process has exited"),
            Self::Unable(_, reason) => reason.as_str().into(),
            Self::Leaving => text!("lost-leaving", "shutting down"),
            Self::Looking => text!("lost-read-only", "not accepting messages"),
        })
    }
}

impl std::fmt::Display for LostWhy {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.to_arg().fmt(f)
    }
}

/// The state of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageState {
    /// The application's id for the message.
    pub ticket: Ticket,
    /// The message's global id.
    pub mid: Mid,
    /// Its room.
    pub room: Option<RoomId>,
    /// Its position in the timeline.
    pub key: Option<Key>,
    /// Its durability level. Each level is reported once.
    pub level: Level,
    /// How many voters are known to have it on disk.
    pub replicas: u16,
    /// The reporting server.
    pub server: ServerName,
    /// The time since the application submitted it.
    pub elapsed: Duration,
}

/// Why a message or a request failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    /// It was rejected and definitely had no effect.
    Refused(Code, String),
    /// It was rejected, but an earlier server that never answered may have accepted it.
    Unsure(Code, String),
    /// It timed out and may have taken effect.
    TimedOut,
    /// The client ended before the response arrived. It may have taken effect.
    Ended,
}

impl ToArg for Failure {
    fn to_arg(&self) -> Arg {
        Arg::Text(match self {
            Self::Refused(_, reason) => reason.as_str().into(),
            Self::Unsure(_, reason) => text!(
                "failure-unsure",
                "{reason} (an earlier server may still have accepted it)",
                reason
            ),
            Self::TimedOut => text!("failure-timed-out", "no server answered in time"),
            Self::Ended => text!("failure-ended", "the session ended before the response arrived"),
        })
    }
}

impl std::fmt::Display for Failure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.to_arg().fmt(f)
    }
}

impl std::error::Error for Failure {}

impl Failure {
    /// The failure for a rejection. `doubtful` says whether an earlier server may have accepted the
    /// request.
    pub(super) const fn refused(code: Code, reason: String, doubtful: bool) -> Self {
        if doubtful { Self::Unsure(code, reason) } else { Self::Refused(code, reason) }
    }

    /// Whether the request definitely had no effect.
    #[must_use]
    pub const fn is_certain(&self) -> bool {
        matches!(self, Self::Refused(..))
    }
}
