//! What a client is told.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::requests::{Level, Plain};
use super::status::{Status, Verified};
use crate::types::event::{Event, Identity, Rank, Retention};
use crate::types::id::{AccountId, ClusterId, Mid, Origin, RequestId, RoomId, Slot};
use crate::types::server::ServerAddr;
use crate::types::time::{Hlc, Key};
use crate::types::vector::Vector;
use crate::wire::wire;

wire! {
    /// What a client is told. Answers of the first release have types here, also those of features: a server looks into
    /// them on their way (`chat/sessions/expected.rs`), and programs are handed them as they are. What is new to tell
    /// comes as an [`Item::Fact`].
    pub enum Item {
        /// The answer to the attach.
        1 => Welcome(Welcome),
        /// A request was refused, or the session is at fault.
        2 => Refused(Refused),
        /// A request was carried out.
        3 => Done(Plain),
        /// A message is on the disk (or on enough disks).
        4 => Sent(Sent),
        /// Messages answered as stored are on a majority of disks now.
        5 => Replicated(Replicated),
        /// A room is open.
        6 => RoomOpened(RoomOpened),
        /// A room was closed by somebody else.
        7 => RoomClosed(RoomClosed),
        /// Something happened in a room, or a direct message came.
        8 => Event(Shown),
        /// A page of the timeline.
        9 => Page(Page),
        /// The rooms.
        10 => Rooms(RoomList),
        /// A room's participants.
        11 => Participants(Participants),
        /// The account goes by this name now.
        12 => Named(Named),
        /// The topic.
        13 => TopicIs(TopicIs),
        /// What the server sees of the cluster.
        14 => Status(Status),
        /// A newer token; it covers everything sent before it.
        15 => Token(TokenBytes),
        /// Lines of this room were dropped because this client is slow: read the room again.
        16 => Gap(Gap),
        /// Attach to another server, one of these if possible: this one stops, or has more clients
        /// than they.
        17 => Leaving(Moving),
        /// The answer to a ping.
        18 => Pong(Pong),
        /// How far a verification is, or what it found.
        19 => Verified(Verified),
        /// A message that was there comes once more, and earlier in the timeline: a server that
        /// was away took it first. Whoever was told it is not told again.
        20 => Moved(Moved),
        /// Something that came after the first release: what somebody asked to be told, or why he is refused something.
        21 => Fact(Fact),
    }
}

impl Item {
    /// Which request it answers; 0 for what nobody asked for.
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

    /// What is said instead of an answer that is too long for a frame: whoever asked must not wait
    /// for ever.
    pub fn too_long(&self) -> Self {
        Self::Refused(Refused {
            request: self.request(),
            code: Code::Invalid,
            reason: "the response is too large; request less".into(),
            retry_ms: 0,
        })
    }
}

/// Something that a feature tells. The wire knows its number and its bytes; what they mean stands in
/// `chat/features`.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Fact {
    /// Which fact.
    pub number: u16,
    /// As the feature writes it.
    #[serde(with = "serde_bytes")]
    pub what: Vec<u8>,
}

/// Without what it says: that may be a token, or the secret of a link.
impl fmt::Debug for Fact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Fact(number {}, {} bytes)", self.number, self.what.len())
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
    pub server: Slot,
    /// Its run.
    pub origin: Origin,
    /// All servers, to fail over to.
    pub servers: Vec<ServerAddr>,
    /// The account.
    pub account: AccountId,
    /// The name it goes by.
    pub nick: String,
    /// The server's clock, unix milliseconds: message ids are made from it.
    pub clock_ms: u64,
    /// The account's token.
    #[serde(with = "serde_bytes")]
    pub token: Vec<u8>,
    /// Rooms asked for that this session is no longer in, and why.
    pub closed: Vec<RoomClosed>,
    /// Rooms that are open now.
    pub rooms: Vec<OpenedRoom>,
    /// Events that the cursor covers and this server could not get in time, by the log's origin: keep what you have.
    /// For a log that exists twice (`FORK`) this is at least 1: what the server has under the same names may be
    /// something else.
    pub stale: Vec<(Origin, u64)>,
}

/// A room that is open in a session.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct OpenedRoom {
    /// Its id: events carry it.
    pub id: RoomId,
    /// Its name as its founder wrote it.
    pub name: String,
    /// When it was opened: to be repeated in [`Opened`](super::Opened).
    pub since: Hlc,
    /// The topic; empty if none.
    pub topic: String,
}

/// What went wrong, for programs. Those of the first release drop the connection over a code that they do not know, so
/// no other one is ever added: what is new is said by a [`Why`](super::Why).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Code {
    /// The request is wrong in itself.
    Invalid,
    /// No such room, person or nick.
    Unknown,
    /// Not allowed to.
    Forbidden,
    /// Kicked out of the room.
    Kicked,
    /// Too much or too fast: after `retry_ms`, again.
    Busy,
    /// The server's clock is off: it takes no writes; another server may.
    ClockSkew,
    /// The server is not ready (still catching up, or stopping): try another one.
    NotReady,
    /// The token is not of this cluster.
    BadToken,
    /// A message of that id exists with another content.
    Conflict,
    /// The message id's time is in the future.
    BadMid,
    /// The first frame was no attach, or another breach of the protocol: the session ends.
    Protocol,
    /// The disk refuses writes.
    Storage,
    /// The message is older than what the room keeps.
    Expired,
}

/// A request that was not carried out, definitely: nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Refused {
    /// Which; 0 for the session as a whole.
    pub request: RequestId,
    /// For programs.
    pub code: Code,
    /// For people: what was wrong and what to do.
    pub reason: String,
    /// When to try again, for [`Code::Busy`].
    pub retry_ms: u32,
}

/// The state of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Sent {
    /// Which request.
    pub request: RequestId,
    /// The message.
    pub mid: Mid,
    /// Its room.
    pub room: RoomId,
    /// Its place in the timeline.
    pub key: Key,
    /// How safe it is.
    pub level: Level,
    /// On how many voters' disks it is known to be.
    pub replicas: u16,
    /// Whom a direct message went to: the account that its nick meant.
    pub to: Option<AccountId>,
}

/// These are on a majority of disks now.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Replicated {
    /// The messages and on how many voters' disks each is.
    pub mids: Vec<(Mid, u16)>,
}

/// A room is open.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomOpened {
    /// Which request.
    pub request: RequestId,
    /// The room.
    pub room: OpenedRoom,
    /// Its last messages at this moment, oldest first; what happens later follows.
    pub lines: Vec<Line>,
    /// Whether they are all this side of a partition can know; see [`Page`].
    pub complete: bool,
    /// Servers that cannot be reached now.
    pub unreachable: Vec<Slot>,
}

/// The session is out of a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomClosed {
    /// The room.
    pub room: RoomId,
    /// Its name.
    pub name: String,
    /// Why.
    pub why: ClosedWhy,
}

/// Why a session is out of a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ClosedWhy {
    /// By whom and why.
    Kicked {
        /// The kicker's name.
        by: String,
        /// May be empty.
        reason: String,
    },
    /// Another session of the account left it.
    Left,
}

/// A line of a timeline: an event and whose log it is of.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Line {
    /// The log's origin; with the event's stamp and number it gives the key.
    pub origin: Origin,
    /// What happened.
    pub event: Arc<Event>,
}

impl Line {
    /// Its place in the timeline.
    pub fn key(&self) -> Key {
        self.event.key(self.origin)
    }

    /// The message's identity, if it is a message.
    pub fn identity(&self) -> Option<Identity> {
        self.event.identity()
    }
}

/// A line that just happened, or that the client had missed.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Shown {
    /// The line.
    pub line: Line,
    /// Whether it is more than a second older than the newest shown in its room.
    pub late: bool,
}

/// A message that has another place now.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Moved {
    /// The line in its place.
    pub shown: Shown,
    /// Where it was: a client whose cursor covers that was told it.
    pub from: Key,
}

/// A page of a timeline.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Page {
    /// Which request.
    pub request: RequestId,
    /// Messages, oldest first.
    pub lines: Vec<Line>,
    /// Whether older ones may exist here.
    pub more: bool,
    /// Whether they are all that any server of the cluster had on its disk some seconds ago: this one
    /// hears all others, knows what they hold, and has it on its own disk.
    pub complete: bool,
    /// Servers that cannot be reached now.
    pub unreachable: Vec<Slot>,
}

/// The rooms.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomList {
    /// Which request.
    pub request: RequestId,
    /// By name.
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
    /// Empty if none.
    pub topic: String,
    /// How many take part.
    pub participants: u32,
    /// How many messages it holds.
    pub messages: u64,
    /// How long it keeps them.
    pub keep: Retention,
}

/// Who takes part in a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Participants {
    /// Which request.
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// By account.
    pub people: Vec<Participant>,
    /// Whether another item of the same request continues the list.
    pub more: bool,
}

/// Somebody in a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Participant {
    /// The account.
    pub account: AccountId,
    /// The name it goes by.
    pub nick: String,
    /// Member, op or founder.
    pub rank: Rank,
    /// Whether it joined for good (or watches while a session lasts).
    pub member: bool,
    /// The servers its sessions with this room open are attached to; none: away.
    pub servers: Vec<Slot>,
}

/// A name was given.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Named {
    /// Which request; 0 when somebody else's claim changed it.
    pub request: RequestId,
    /// The name the account goes by now.
    pub nick: String,
    /// The name it asked for, when that is held by somebody else.
    pub taken: Option<String>,
}

/// A room's topic.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TopicIs {
    /// Which request.
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// Empty if none.
    pub topic: String,
}

/// An opaque token.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TokenBytes {
    /// To be kept and shown at the next attach.
    #[serde(with = "serde_bytes")]
    pub token: Vec<u8>,
    /// What changed in what it covers of the client's rooms: the cursor may be raised by it.
    pub vector: Vector,
}

/// Lines were dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Gap {
    /// In this room (or direct messages).
    pub room: RoomId,
    /// None of them is below this: read back as far as here.
    pub since: Key,
    /// With whom, if these are direct messages.
    pub with: Option<AccountId>,
}

/// Where to go.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Moving {
    /// The other servers, those this one is linked to first; or the one that has fewer clients.
    pub servers: Vec<ServerAddr>,
}

/// The answer to a ping.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Pong {
    /// Which request.
    pub request: RequestId,
    /// The server's clock, unix milliseconds.
    pub clock_ms: u64,
}
