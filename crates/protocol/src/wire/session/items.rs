//! The *items* that a server sends to a client. [`Item`] lists them, and the other types are their
//! bodies.
//!
//! An item is either a response, which carries the ID of its request, or unsolicited, such as a new
//! message. Clients number their requests from 1, so the request ID 0 means "no request".
//!
//! Only the items of the first release have types here. Everything newer is an *update*: an
//! [`Item::Fact`] with a number and bytes, which a type in `features` decodes. "Update 11" below
//! means the update with that number.
//!
//! A room is *open* in a session if the session receives its new entries. That is separate from
//! membership, which belongs to the account: a session can also *watch* a room without joining it.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::requests::{Level, Plain};
use super::status::{Status, Verified};
use crate::types::event::{Event, Identity, Rank, Retention};
use crate::types::id::{AccountId, ClusterId, Mid, Origin, RequestId, RoomId, ServerName};
use crate::types::message::Annotations;
use crate::types::server::ServerAddr;
use crate::types::time::{Hlc, Key};
use crate::types::vector::Vector;
use crate::wire::wire;

wire! {
    /// An item that a server sends to a client.
    ///
    /// The responses of the first release have their own variants, even those that answer a
    /// feature's request. That lets the server translate their room IDs for old clients
    /// (`chat/sessions/rooms/legacy_ids.rs` in the core), and applications receive them unchanged.
    ///
    /// The variants' doc comments are copied into `docs/reference/protocol.md`.
    pub enum Item {
        /// The session has started. Contains the account, name, token, all servers and the user's
        /// rooms. `closed` lists rooms that the user is no longer in. `stale` lists what the client
        /// has seen elsewhere and this server lacks.
        1 => Welcome(Welcome),
        /// The request was rejected and changed nothing. Contains a code, a reason and a retry
        /// time. Request ID 0 means that the session is ending. Update 11 may come just before it,
        /// with the request ID and a more specific [error code](errors.md). Before both, update 77
        /// may give the [code of the reason](#codes-of-texts).
        2 => Refused(Refused),
        /// The request succeeded.
        3 => Done(Plain),
        /// The message is replicated. If that takes over 2 s, or the client only asked for
        /// *stored*, `level` says that it is only stored.
        4 => Sent(Sent),
        /// Messages that were only stored are now replicated.
        5 => Replicated(Replicated),
        /// The room is open. Contains its latest messages.
        6 => RoomOpened(RoomOpened),
        /// The user was removed from a room, or left it in another session. Update 27 comes just
        /// before it if the user is banned or needs an invitation to rejoin. From minor version 4,
        /// that fact also comes before a `Welcome`, for each such room that it lists as closed.
        7 => RoomClosed(RoomClosed),
        /// Something happened in a room, or a direct message arrived.
        8 => Event(Shown),
        /// A page of history, oldest first. `complete` means that it has everything that any server
        /// has, except for the last second or two.
        9 => Page(Page),
        /// A list of rooms. If `more` is set, another item continues the list. The same applies to
        /// `Participants` and `Status`.
        10 => Rooms(RoomList),
        /// The users in a room.
        11 => Participants(Participants),
        /// The user's name, and the requested name if that was taken. Also sent without a request
        /// when the name changes.
        12 => Named(Named),
        /// A room's topic.
        13 => TopicIs(TopicIs),
        /// The server's state, links and disk contents. Direct messages and rooms that aren't
        /// visible to everyone are combined into one entry. Before `Attach`, update 38 comes first
        /// and counts the server's files, if there are any.
        14 => Status(Status),
        /// A newer token, at most once per second. It covers everything sent before it.
        15 => Token(TokenBytes),
        /// This room's messages from `since` onwards were skipped, because the client was too slow
        /// or was away too long. The client should fetch the room again.
        16 => Gap(Gap),
        /// Reconnect to one of the listed servers. This one is stopping, has withdrawn, or has more
        /// clients than they do.
        17 => Leaving(Moving),
        /// The response to `Ping`, with the server's time.
        18 => Pong(Pong),
        /// The progress or result of a disk check.
        19 => Verified(Verified),
        /// A message that the client may have seen has moved to an earlier position, because a
        /// disconnected server had accepted it first. A client that has it does not deliver it
        /// again.
        20 => Moved(Moved),
        /// A numbered update that the client requested with a `Feature`, such as its conversations
        /// and unread counts, a room's members, or its settings. The servers' TCP addresses follow
        /// `Welcome` without a request. `Feature` 44 may be sent before `Attach`, and is answered
        /// by update 29 with the cluster's [problems](monitoring.md#problems).
        21 => Fact(RawUpdate),
    }
}

impl Item {
    /// The ID of the request that this item answers, or 0 if the item is unsolicited or has no
    /// field for the ID.
    pub fn request(&self) -> RequestId {
        match self {
            Self::Refused(item) => item.request,
            Self::Done(item) => item.request,
            Self::Sent(item) => item.request,
            Self::RoomOpened(item) => item.request,
            Self::Page(item) => item.request,
            Self::Rooms(item) => item.request,
            Self::Participants(item) => item.request,
            Self::Named(item) => item.request,
            Self::TopicIs(item) => item.request,
            Self::Status(item) => item.request,
            Self::Pong(item) => item.request,
            Self::Verified(item) => item.request,
            Self::Welcome(_)
            | Self::Replicated(_)
            | Self::RoomClosed(_)
            | Self::Event(_)
            | Self::Moved(_)
            | Self::Token(_)
            | Self::Gap(_)
            | Self::Fact(_)
            | Self::Leaving(_) => RequestId(0),
        }
    }

    /// The rejection to send instead of this item if the item is too long for a frame, so that the
    /// client does not wait forever.
    pub fn too_long(&self) -> Self {
        Self::Refused(Refused {
            request: self.request(),
            code: Code::Invalid,
            reason: "the response is too large; request less".into(),
            retry_ms: 0,
        })
    }
}

/// An encoded feature update. The code in `features` interprets its number and bytes.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RawUpdate {
    /// The type of the update.
    pub number: u16,
    /// The payload, encoded by the feature.
    #[serde(with = "serde_bytes")]
    pub what: Vec<u8>,
}

// The released name of this type.
#[doc(hidden)]
pub use RawUpdate as Fact;

/// Omits the payload, which may contain a token or a link's secret.
impl fmt::Debug for RawUpdate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RawUpdate(number {}, {} bytes)", self.number, self.what.len())
    }
}

/// The response to `Attach`, which says that the session has started.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Welcome {
    /// The server's minor version.
    pub minor: u16,
    /// The cluster's ID.
    pub cluster: ClusterId,
    /// The name of the server that the client is attached to.
    pub server: ServerName,
    /// The ID of that server's current run.
    pub origin: Origin,
    /// The servers to which the client can fail over.
    pub servers: Vec<ServerAddr>,
    /// The account that the session belongs to.
    pub account: AccountId,
    /// The account's name.
    pub nick: String,
    /// The server's clock, in Unix milliseconds. The client uses it for the time in its message
    /// IDs.
    pub clock_ms: u64,
    /// The token to save and present at the next attach.
    #[serde(with = "serde_bytes")]
    pub token: Vec<u8>,
    /// The rooms listed in the `Attach` that could not be reopened, with the reasons.
    pub closed: Vec<RoomClosed>,
    /// The rooms that are open now.
    pub rooms: Vec<OpenedRoom>,
    /// The logs in which the client has seen events that this server lacks and could not fetch in
    /// time: each log's origin, and the number of missing events. The client should keep what it
    /// has.
    ///
    /// For a *forked* log, which exists in two versions because its server was cloned, the number
    /// is at least 1. The client may have seen the other version.
    pub stale: Vec<(Origin, u64)>,
}

/// A room that is open in a session.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct OpenedRoom {
    /// The room's ID, by which events refer to it.
    pub id: RoomId,
    /// The room's name, spelled as its founder wrote it.
    pub name: String,
    /// When the room was opened. The client repeats this in [`Opened`](super::Opened) when it next
    /// attaches.
    pub since: Hlc,
    /// The topic, or empty if there is none.
    pub topic: String,
}

/// A machine-readable error code. Programs of the first release drop the connection on an unknown
/// code, so none may be added. New reasons go in [`ErrorReason`](super::ErrorReason).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Code {
    /// The request is invalid.
    Invalid,
    /// No such room, user or nick.
    Unknown,
    /// Permission denied.
    Forbidden,
    /// The user was kicked or banned from the room, or can't post there.
    Kicked,
    /// Rate limited or overloaded. Retry after `retry_ms`.
    Busy,
    /// The server's clock is wrong, so it rejects writes. Another server may accept them.
    ClockSkew,
    /// The server is not ready (still catching up, or stopping): try another one.
    NotReady,
    /// The token is not valid in this cluster.
    BadToken,
    /// The request conflicts with existing data, such as a different message with the same ID.
    Conflict,
    /// The time in the message's ID is in the future.
    BadMid,
    /// The first frame was not an attach, or the protocol was otherwise violated. The session ends.
    Protocol,
    /// The disk refuses writes.
    Storage,
    /// The message is older than the room's retention limit.
    Expired,
}

/// The rejection of a request. The request has definitely changed nothing.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Refused {
    /// The rejected request, or 0 if the session as a whole is ending.
    pub request: RequestId,
    /// The machine-readable code.
    pub code: Code,
    /// A message for the user: what was wrong and what to do.
    pub reason: String,
    /// For [`Code::Busy`], how many milliseconds to wait before trying again.
    pub retry_ms: u32,
}

/// The response to sending a message: where the message is, and how durable it is so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Sent {
    /// The request that this answers.
    pub request: RequestId,
    /// The message's ID.
    pub mid: Mid,
    /// The message's room.
    pub room: RoomId,
    /// The message's position in the timeline.
    pub key: Key,
    /// Whether the message is only stored, or replicated.
    pub level: Level,
    /// How many voters are known to have the message on disk.
    pub replicas: u16,
    /// For a direct message, the account that the recipient's nick resolved to.
    pub to: Option<AccountId>,
}

/// A notice that messages which were only stored are now replicated.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Replicated {
    /// Each message's ID, and how many voters have it on disk.
    pub mids: Vec<(Mid, u16)>,
}

/// The response to opening a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomOpened {
    /// The request that this answers.
    pub request: RequestId,
    /// The room.
    pub room: OpenedRoom,
    /// The room's most recent entries, oldest first. Later ones follow as [`Item::Event`].
    pub lines: Vec<Line>,
    /// Whether `lines` is known to be complete, as in [`Page::complete`].
    pub complete: bool,
    /// Servers that cannot be reached now.
    pub unreachable: Vec<ServerName>,
}

/// A notice that a room is no longer open in this session.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomClosed {
    /// The room.
    pub room: RoomId,
    /// The room's name.
    pub name: String,
    /// The reason.
    pub why: ClosedWhy,
}

/// Why a room is no longer open in a session.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ClosedWhy {
    /// The user was kicked.
    Kicked {
        /// The kicker's name.
        by: String,
        /// The reason, which may be empty.
        reason: String,
    },
    /// The user left the room in another session.
    Left,
}

/// A timeline entry: an event and the origin of its log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Line {
    /// The log's origin. With the event's timestamp and number, it forms the key.
    pub origin: Origin,
    /// The event.
    pub event: Arc<Event>,
}

impl Line {
    /// The entry's position in the timeline.
    pub fn key(&self) -> Key {
        self.event.key(self.origin)
    }

    /// The room, sender and ID that identify the message, or `None` if the entry is not a message.
    pub fn identity(&self) -> Option<Identity> {
        self.event.identity()
    }

    /// A copy of this entry with `annotations` (edits, reactions or a deletion) instead of its own.
    ///
    /// The entry is a message, or a *message update*: an entry that reports the annotations of an
    /// earlier message. If `annotations` are a deletion, a message becomes a message update that
    /// reports the deletion.
    #[doc(hidden)]
    pub fn refreshed(&self, annotations: &Annotations) -> Self {
        Self { origin: self.origin, event: self.event.refreshed(self.key(), annotations) }
    }

    /// Replaces this entry as [`Self::refreshed`] does, with the annotations that `annotations_of`
    /// returns for its message. Returns `false`, and changes nothing, if there are none or the
    /// entry is not about a message.
    #[doc(hidden)]
    pub fn refresh<'a>(
        &mut self,
        annotations_of: impl FnOnce(&Identity) -> Option<&'a Annotations>,
    ) -> bool {
        let Some(message) = self.event.subject() else { return false };
        let Some(annotations) = annotations_of(&message) else { return false };
        *self = self.refreshed(annotations);
        true
    }
}

/// A timeline entry that the server delivers: a new one, or one that the client has missed.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Shown {
    /// The entry.
    pub line: Line,
    /// Whether the entry is more than a second older than the newest one delivered in its room.
    pub late: bool,
}

/// A notice that a message has moved to an earlier position. That happens if two servers accepted
/// the same message, and the earlier copy arrives last.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Moved {
    /// The entry at its new position.
    pub shown: Shown,
    /// The message's old position. A client whose cursor covers that event already has the message.
    pub from: Key,
}

/// A page of history: consecutive entries of a timeline.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Page {
    /// The request that this answers.
    pub request: RequestId,
    /// The entries, oldest first.
    pub lines: Vec<Line>,
    /// Whether this server may have older entries.
    pub more: bool,
    /// Whether the page has everything that any server had on disk a few seconds ago: this server
    /// is linked to all others, knows what they hold, and has stored it.
    pub complete: bool,
    /// Servers that cannot be reached now.
    pub unreachable: Vec<ServerName>,
}

/// A list of rooms.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomList {
    /// The request that this answers.
    pub request: RequestId,
    /// The rooms, sorted by name.
    pub rooms: Vec<RoomInfo>,
    /// Whether another item of the same request continues the list.
    pub more: bool,
}

/// One room in a [`RoomList`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomInfo {
    /// The room's ID.
    pub id: RoomId,
    /// The room's name.
    pub name: String,
    /// The topic, or empty if there is none.
    pub topic: String,
    /// The number of members and watchers.
    pub participants: u32,
    /// The number of messages in the room.
    pub messages: u64,
    /// The room's retention policy.
    pub keep: Retention,
}

/// A room's member list.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Participants {
    /// The request that this answers.
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// The members, sorted by account.
    pub people: Vec<Participant>,
    /// Whether another item of the same request continues the list.
    pub more: bool,
}

/// A user in a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Participant {
    /// The account.
    pub account: AccountId,
    /// The account's name.
    pub nick: String,
    /// The user's role in the room: member, moderator or founder.
    pub rank: Rank,
    /// Whether the user has joined, as opposed to watching for one session.
    pub member: bool,
    /// The servers on which the user has this room open. Empty if they are away.
    pub servers: Vec<ServerName>,
}

/// The account's name, sent in response to a request for a name, and whenever the name changes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Named {
    /// The request that this answers, or 0 if another user's claim changed the name.
    pub request: RequestId,
    /// The account's name now.
    pub nick: String,
    /// The name that the user wanted, if another user holds it.
    pub taken: Option<String>,
}

/// A room's topic.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TopicIs {
    /// The request that this answers.
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// The topic, or empty if there is none.
    pub topic: String,
}

/// A new session token, and how far the client can advance its cursor.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TokenBytes {
    /// The token to save and present at the next attach.
    #[serde(with = "serde_bytes")]
    pub token: Vec<u8>,
    /// The logs that have advanced since the previous token, with their new lengths. The client has
    /// been sent all of those events that are in its rooms, so it can merge this vector into its
    /// cursor.
    pub vector: Vector,
}

/// A notice that the server has skipped entries of a conversation instead of delivering them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Gap {
    /// The affected room or direct conversation.
    pub room: RoomId,
    /// A position at or before the first skipped entry. The client should fetch the history back to
    /// here.
    pub since: Key,
    /// The other user if this is a direct conversation, or `None` for a room.
    pub with: Option<AccountId>,
}

/// The body of [`Item::Leaving`], which asks the client to reconnect elsewhere.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Moving {
    /// The servers to try, with those linked to this one first. To balance load, a server lists
    /// only one server that has fewer clients.
    pub servers: Vec<ServerAddr>,
}

/// The answer to a ping.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Pong {
    /// The request that this answers.
    pub request: RequestId,
    /// The server's clock, in Unix milliseconds.
    pub clock_ms: u64,
}
