//! The inputs and outputs of a [`Client`](super::Client).
//!
//! The client does no I/O itself. A *driver* owns the connections and files, reports what happens
//! as an [`Input`], and executes each [`Output`]. The *application* is the code that uses the chat,
//! such as a terminal or a bot. Through the driver, it gives the client a [`Command`] and gets
//! [`ClientEvent`]s back.
//!
//! To *dial* is to open a connection to a server, and to *attach* is to start a session on it. The
//! *journal* is the file that lets unreplicated messages survive a restart. In the released names
//! `Keep`, `Kept` and `Unkept`, "keep" means "write to the journal".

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

/// The number that the application gives a message or a request. Every response carries it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Ticket(pub u64);

impl Ticket {
    /// The bit that marks the ticket of a restored message. The application's tickets are lower.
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
    /// The dial failed or the connection is gone. Carries the reason.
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
    /// The kernel reports that nothing listens at the server's address any more. Such a report can
    /// be forged, so the client checks on the server before it leaves.
    Hint(Conn),
    /// The driver has a better connection to the same server, such as QUIC instead of TCP, and will
    /// use it for the next dial. A busy client ignores this input, so the driver may repeat it.
    Better(Conn),
    /// The [`Output::Keep`] batch with this number, and all earlier ones, are on disk.
    Kept(u64),
    /// The journal can no longer be written, and no later client will read its earlier records.
    /// Carries the reason.
    Unkept(String),
}

/// A command from the application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Sends a message. Answered by one [`ClientEvent::Message`] for each durability level that it
    /// reaches, or by [`ClientEvent::Failed`].
    Send {
        /// The application's number for the message.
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
        /// The application's number for the request.
        ticket: Ticket,
        /// The request.
        ask: ClientRequest,
    },
    /// Detaches and ends the client. Answered by [`ClientEvent::Ended`].
    Detach,
}

/// An action that the client asks of the driver. The driver must execute outputs in order.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub enum Output {
    /// Connect to this `host:port`, and report [`Input::Connected`] or [`Input::Disconnected`].
    /// Earlier dials may continue in parallel.
    Dial(Conn, String),
    /// Send a request.
    Request(Conn, Request),
    /// Drop the dial or the connection; nothing more is expected of it.
    Hangup(Conn),
    /// Append this numbered batch of records to the journal. Then report [`Input::Kept`] with the
    /// same number, or [`Input::Unkept`]. Only emitted if the client has a journal.
    Keep(u64, Vec<JournalRecord>),
    /// Deliver an event to the application.
    Emit(ClientEvent),
    /// Deliver a feature's update, such as a message's edit, to the application. Only applications
    /// that subscribe to updates receive it.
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
        /// The server's address, as `host:port`.
        addr: String,
        /// The reason.
        why: LostWhy,
    },
    /// No known server accepts writes. The client holds its messages, and retries them every few
    /// seconds at all servers. The event is not repeated while that lasts.
    Held {
        /// The current server.
        server: ServerName,
        /// Why it rejects writes.
        why: LostWhy,
    },
    /// A timeline entry of an open room. For a name change, the room may be one that is not open.
    /// Each entry is delivered once. Entries come in the order of their arrival, which can differ
    /// from their order in the timeline.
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
        /// The account's new name.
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
    /// For each log, how many events the client saw elsewhere that this server could not fetch in
    /// time. See [`Welcome::stale`](crate::wire::session::Welcome::stale).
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
    /// The server's port was reported closed ([`Input::Hint`]), and the server then did not answer.
    Dead,
    /// The server cannot handle the request now, but another may.
    Unable(Code, String),
    /// The server announced that it is stopping.
    Leaving,
    /// The client is looking for a server that accepts messages. The application already knows from
    /// [`ClientEvent::Held`] that none did.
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

/// The progress of a message that this client has sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageState {
    /// The application's number for the message.
    pub ticket: Ticket,
    /// The message's global id.
    pub mid: Mid,
    /// The room in which a server has stored it, if that is known.
    pub room: Option<RoomId>,
    /// Its position in the timeline, if that is known.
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
    /// The failure for a rejection. `maybe_accepted` says whether an earlier server may have
    /// accepted the request.
    pub(super) const fn refused(code: Code, reason: String, maybe_accepted: bool) -> Self {
        if maybe_accepted { Self::Unsure(code, reason) } else { Self::Refused(code, reason) }
    }

    /// Whether the request definitely had no effect.
    #[must_use]
    pub const fn is_certain(&self) -> bool {
        matches!(self, Self::Refused(..))
    }
}
