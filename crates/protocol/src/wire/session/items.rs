//! The items that a server sends to a client.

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
    /// An item sent to a client. Responses from the first release, including those of features,
    /// have their own types here, because the server inspects them on their way
    /// (`chat/sessions/rooms/legacy_ids.rs`) and applications receive them unchanged. Everything newer is
    /// an [`Item::Fact`].
    pub enum Item {
        /// The session has started. Contains the account, name, token, all servers and the user's rooms. `closed`
        /// lists rooms that the user is no longer in. `stale` lists what the client has seen elsewhere and this
        /// server lacks.
        1 => Welcome(Welcome),
        /// The request was rejected and changed nothing. Contains a code, a reason and a retry time. Request ID 0
        /// means that the session is ending. Update 11 may come just before it, with the request ID and a more
        /// specific [error code](errors.md). Before both, update 77 may give the
        /// [code of the reason](#codes-of-texts).
        2 => Refused(Refused),
        /// The request succeeded.
        3 => Done(Plain),
        /// The message is replicated. If that takes over 2 s, or the client only asked for *stored*, `level` says
        /// that it is only stored.
        4 => Sent(Sent),
        /// Messages that were only stored are now replicated.
        5 => Replicated(Replicated),
        /// The room is open. Contains its latest messages.
        6 => RoomOpened(RoomOpened),
        /// The user was removed from a room, or left it in another session. Update 27 comes just before it if the
        /// user is banned or needs an invitation to rejoin. From minor version 4, that fact also comes before a
        /// `Welcome`, for each such room that it lists as closed.
        7 => RoomClosed(RoomClosed),
        /// Something happened in a room, or a direct message arrived.
        8 => Event(Shown),
        /// A page of history, oldest first. `complete` means that it has everything that any server has, except for
        /// the last second or two.
        9 => Page(Page),
        /// A list of rooms. If `more` is set, another item continues the list. The same applies to `Participants`
        /// and `Status`.
        10 => Rooms(RoomList),
        /// The users in a room.
        11 => Participants(Participants),
        /// The user's name, and the requested name if that was taken. Also sent without a request when the name
        /// changes.
        12 => Named(Named),
        /// A room's topic.
        13 => TopicIs(TopicIs),
        /// The server's state, links and disk contents. Direct messages and rooms that aren't visible to everyone
        /// are combined into one entry. Before `Attach`, update 38 comes first and counts the server's files, if
        /// there are any.
        14 => Status(Status),
        /// A newer token, at most once per second. It covers everything sent before it.
        15 => Token(TokenBytes),
        /// This room's messages from `since` onwards were skipped, because the client was too slow or was away too
        /// long. The client should fetch the room again.
        16 => Gap(Gap),
        /// Reconnect to one of the listed servers. This one is stopping, has withdrawn, or has more clients than they do.
        17 => Leaving(Moving),
        /// The response to `Ping`, with the server's time.
        18 => Pong(Pong),
        /// The progress or result of a disk check.
        19 => Verified(Verified),
        /// A message that the client may have seen has moved to an earlier position, because a disconnected server
        /// had accepted it first. A client that has it does not deliver it again.
        20 => Moved(Moved),
        /// A numbered update that the client requested with a `Feature`, such as its conversations and unread
        /// counts, a room's members, or its settings. The servers' TCP addresses follow `Welcome` without a
        /// request. `Feature` 44 may be sent before `Attach`, and is answered by update 29 with the cluster's
        /// [problems](monitoring.md#problems).
        21 => Fact(RawUpdate),
    }
}

impl Item {
    /// The request that it answers, or 0 if it is unsolicited.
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

    /// The rejection that replaces a response too long for a frame, so that the client does not
    /// wait forever.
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

#[doc(hidden)]
pub use RawUpdate as Fact;

/// Omits the payload, which may contain a token or a link's secret.
impl fmt::Debug for RawUpdate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RawUpdate(number {}, {} bytes)", self.number, self.what.len())
    }
}

/// The session is attached.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Welcome {
    /// The server's minor version.
    pub minor: u16,
    /// The cluster.
    pub cluster: ClusterId,
    /// The server attached to.
    pub server: ServerName,
    /// Its run.
    pub origin: Origin,
    /// All servers, to fail over to.
    pub servers: Vec<ServerAddr>,
    /// The account.
    pub account: AccountId,
    /// The account's name.
    pub nick: String,
    /// The server's clock in Unix milliseconds, from which message ids are generated.
    pub clock_ms: u64,
    /// The account's token.
    #[serde(with = "serde_bytes")]
    pub token: Vec<u8>,
    /// Requested rooms that this session is no longer in, with the reasons.
    pub closed: Vec<RoomClosed>,
    /// Rooms that are open now.
    pub rooms: Vec<OpenedRoom>,
    /// Events that the cursor covers but that this server could not fetch in time, by origin. The
    /// client should keep what it has. For a forked log (`FORK`) the count is at least 1, since the
    /// server may hold different events under the same ids.
    pub stale: Vec<(Origin, u64)>,
}

/// A room that is open in a session.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct OpenedRoom {
    /// Its id: events carry it.
    pub id: RoomId,
    /// Its name as its founder wrote it.
    pub name: String,
    /// When it was opened. The client repeats this in [`Opened`](super::Opened).
    pub since: Hlc,
    /// The topic; empty if none.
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
    /// Kicked out of the room.
    Kicked,
    /// Rate limited or overloaded. Retry after `retry_ms`.
    Busy,
    /// The server's clock is wrong, so it rejects writes. Another server may accept them.
    ClockSkew,
    /// The server is not ready (still catching up, or stopping): try another one.
    NotReady,
    /// The token does not belong to this cluster.
    BadToken,
    /// A message with that id exists with different content.
    Conflict,
    /// The message id's time is in the future.
    BadMid,
    /// The first frame was not an attach, or the protocol was otherwise violated. The session ends.
    Protocol,
    /// The disk refuses writes.
    Storage,
    /// The message is older than the room's retention limit.
    Expired,
}

/// A rejected request. It definitely changed nothing.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Refused {
    /// The request, or 0 for the session as a whole.
    pub request: RequestId,
    /// The machine-readable code.
    pub code: Code,
    /// A message for the user: what was wrong and what to do.
    pub reason: String,
    /// When to try again, for [`Code::Busy`].
    pub retry_ms: u32,
}

/// The state of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Sent {
    /// The request that this answers.
    pub request: RequestId,
    /// The message.
    pub mid: Mid,
    /// Its room.
    pub room: RoomId,
    /// Its position in the timeline.
    pub key: Key,
    /// Its durability level.
    pub level: Level,
    /// On how many voters' disks it is known to be.
    pub replicas: u16,
    /// For a direct message, the account that the recipient's nick resolved to.
    pub to: Option<AccountId>,
}

/// Messages that are now on a majority of disks.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Replicated {
    /// The messages and on how many voters' disks each is.
    pub mids: Vec<(Mid, u16)>,
}

/// A room is open.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomOpened {
    /// The request that this answers.
    pub request: RequestId,
    /// The room.
    pub room: OpenedRoom,
    /// Its most recent messages, oldest first. Later entries follow as events.
    pub lines: Vec<Line>,
    /// Whether the messages are known to be complete. See [`Page`].
    pub complete: bool,
    /// Servers that cannot be reached now.
    pub unreachable: Vec<ServerName>,
}

/// The session was removed from a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomClosed {
    /// The room.
    pub room: RoomId,
    /// Its name.
    pub name: String,
    /// The reason.
    pub why: ClosedWhy,
}

/// Why a session was removed from a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ClosedWhy {
    /// The user was kicked.
    Kicked {
        /// The kicker's name.
        by: String,
        /// The reason, which may be empty.
        reason: String,
    },
    /// Another session of the account left it.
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
    /// Its position in the timeline.
    pub fn key(&self) -> Key {
        self.event.key(self.origin)
    }

    /// The message's identity, if it is a message.
    pub fn identity(&self) -> Option<Identity> {
        self.event.identity()
    }

    /// A message or an update with these annotations. A deleted message becomes an update.
    #[doc(hidden)]
    pub fn refreshed(&self, annotations: &Annotations) -> Self {
        Self { origin: self.origin, event: self.event.refreshed(self.key(), annotations) }
    }

    /// Applies the annotations that `current` has for its message, and returns whether it has any.
    #[doc(hidden)]
    pub fn refresh<'a>(
        &mut self,
        current: impl FnOnce(&Identity) -> Option<&'a Annotations>,
    ) -> bool {
        let Some(annotations) = self.event.subject().and_then(|of| current(&of)) else {
            return false;
        };
        *self = self.refreshed(annotations);
        true
    }
}

/// A delivered timeline entry, either new or previously missed.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Shown {
    /// The entry.
    pub line: Line,
    /// Whether it is more than a second older than the newest shown in its room.
    pub late: bool,
}

/// A message that moved in the timeline.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Moved {
    /// The entry at its new position.
    pub shown: Shown,
    /// Its old position. A client whose cursor covers that already has the message.
    pub from: Key,
}

/// A page of a timeline.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Page {
    /// The request that this answers.
    pub request: RequestId,
    /// Messages, oldest first.
    pub lines: Vec<Line>,
    /// Whether older ones may exist here.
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

/// A room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomInfo {
    /// Its id.
    pub id: RoomId,
    /// Its name.
    pub name: String,
    /// The topic, or empty if there is none.
    pub topic: String,
    /// The number of members.
    pub participants: u32,
    /// How many messages it holds.
    pub messages: u64,
    /// Its retention policy.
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
    /// Member, op or founder.
    pub rank: Rank,
    /// Whether the user has joined, as opposed to watching for one session.
    pub member: bool,
    /// The servers on which the user has this room open. Empty if they are away.
    pub servers: Vec<ServerName>,
}

/// The account was assigned a name.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Named {
    /// The request that this answers, or 0 if another user's claim changed the name.
    pub request: RequestId,
    /// The account's name now.
    pub nick: String,
    /// The requested name, if another user holds it.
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

/// An opaque token.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TokenBytes {
    /// The token to save and present at the next attach.
    #[serde(with = "serde_bytes")]
    pub token: Vec<u8>,
    /// The change in what it covers of the client's rooms. The client may advance its cursor by
    /// this.
    pub vector: Vector,
}

/// A notification that entries were dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Gap {
    /// The affected room or direct conversation.
    pub room: RoomId,
    /// No dropped entry is before this key, so refetch back to here.
    pub since: Key,
    /// The other party, for a direct conversation.
    pub with: Option<AccountId>,
}

/// Where a client should move.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Moving {
    /// The other servers, starting with those linked to this one, or the one less loaded server.
    pub servers: Vec<ServerAddr>,
}

/// The answer to a ping.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Pong {
    /// The request that this answers.
    pub request: RequestId,
    /// The server's clock, unix milliseconds.
    pub clock_ms: u64,
}
