//! The requests that an application can make besides sending messages, their wire encoding, and
//! their responses.
//!
//! There are two families of requests:
//!
//! - A *legacy* request dates from the first release, and is a variant of [`ClientRequest`].
//! - A *feature* request is any type that implements [`Feature`], and is sent by its number.
//!
//! The client holds either as an [`OutgoingRequest`] until it has the [`Answer`]. It encodes the
//! request anew for each server, because the encoding depends on that server's minor version of the
//! protocol, called `minor` here.
//!
//! A request that changes state carries a *change ID*, a [`Mid`] that stays the same in every
//! retry, so that the servers apply the change only once. The [`RequestId`] only matches a response
//! to its request.

use std::fmt;

use crate::features::members::authors::FindAuthors;
use crate::features::{
    Close, Effect, Feature, History, Keep, Kick, LegacyRequest, ListRooms, Mark, Nick, Open,
    Response, Role, Topic, Who,
};
use crate::types::event::{Rank, Retention};
use crate::types::id::{Mid, RequestId, RoomId};
use crate::types::time::Key;
use crate::wire::Wire as _;
use crate::wire::session::{
    AUTHORS_SINCE, CLIENT_MINOR, CloseMode, FEATURES_SINCE, Item, JOINS_SINCE, Mode, Named, Page,
    Participants, Plain, RawRequest, Request, RoomList, RoomOpened, Status, Target, TopicIs,
};

use super::room_ref::RoomRef;

/// One of the requests that an application could already make in the first release. Newer requests
/// are [features](Feature).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientRequest {
    /// Opens a room and returns its most recent entries.
    Open {
        /// The room's name.
        room: String,
        /// How many entries to return.
        last: u32,
        /// Whether to join permanently or only for this session.
        mode: Mode,
    },
    /// Closes or leaves a room.
    Close {
        /// The room's name.
        room: String,
        /// Whether to leave the room or only close it in this session.
        mode: CloseMode,
    },
    /// Reads a page of history.
    History {
        /// The conversation to read.
        of: Target,
        /// Only entries before this key are returned. `None` returns the newest.
        before: Option<Key>,
        /// The maximum number of entries.
        limit: u32,
    },
    /// Lists the rooms.
    Rooms,
    /// Lists a room's members.
    Who {
        /// The room's name.
        room: String,
    },
    /// Returns the server's view of the cluster.
    Status,
    /// Gets or sets a room's topic.
    Topic {
        /// The room's name.
        room: String,
        /// The new topic, or `None` to get the current one.
        text: Option<String>,
    },
    /// Kicks a user from a room.
    Kick {
        /// The room's name.
        room: String,
        /// The user to kick.
        nick: String,
        /// The reason, which may be empty.
        reason: String,
    },
    /// Grants or removes the moderator role.
    Role {
        /// The room's name.
        room: String,
        /// The user whose role changes.
        nick: String,
        /// The new role.
        rank: Rank,
    },
    /// Sets a room's retention policy.
    Keep {
        /// The room's name.
        room: String,
        /// The policy.
        keep: Retention,
    },
    /// Changes the user's name.
    Nick {
        /// The new name.
        nick: String,
    },
    /// Reports that messages were shown to the user, so that they count as read.
    Mark {
        /// The room and key of each message.
        shown: Vec<(RoomId, Key)>,
    },
}

/// A legacy or feature request, in the form in which the client keeps it until it is answered.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum OutgoingRequest {
    /// A legacy request without a change ID. Most of these only read.
    Query(ClientRequest),
    /// A legacy request with its change ID.
    Change(ClientRequest, Mid),
    /// A feature request.
    Feature {
        /// The [`Feature::NUMBER`] of the request's type.
        number: u16,
        /// The change ID.
        mid: Mid,
        /// The serialized request.
        payload: Vec<u8>,
        effect: Effect,
    },
}

/// Omits a feature request's payload, which may contain a password.
impl fmt::Debug for OutgoingRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Query(legacy_request) => write!(f, "Query({legacy_request:?})"),
            Self::Change(legacy_request, mid) => write!(f, "Change({legacy_request:?}, {mid})"),
            Self::Feature { number, mid, .. } => write!(f, "Feature({number}, {mid})"),
        }
    }
}

impl OutgoingRequest {
    /// Serializes a feature request, with `mid` as its change ID.
    pub(super) fn feature<F: Feature>(feature: &F, mid: Mid) -> Self {
        let payload = crate::types::to_bytes(feature);
        Self::Feature { number: F::NUMBER, mid, payload, effect: F::EFFECT }
    }

    /// Replaces the time in the request's change ID, if it has one. `clock_ms` is in Unix
    /// milliseconds.
    pub(super) const fn set_timestamp(&mut self, clock_ms: u64) {
        if let Self::Change(_, mid) | Self::Feature { mid, .. } = self {
            *mid = Mid::at(clock_ms, mid.bits());
        }
    }

    /// Encodes the request for a server of version `minor`. `room` is the ID of the room that a
    /// legacy request names, if the client knows it.
    pub(super) fn request(&self, request: RequestId, room: Option<RoomId>, minor: u16) -> Request {
        match self {
            Self::Query(legacy_request) => {
                legacy_request.with_room_id(room, minor).into_wire(request, None)
            }
            Self::Change(legacy_request, mid) => {
                let accepts_change_id = minor >= legacy_request.change_id_since();
                let mid = accepts_change_id.then_some(*mid);
                legacy_request.with_room_id(room, minor).into_wire(request, mid)
            }
            Self::Feature { number, mid, payload, .. } => {
                // An older server lacks `FindAuthors`, but looks up a user if `Who` gets `@name` in
                // place of a room.
                if *number == FindAuthors::NUMBER
                    && minor < AUTHORS_SINCE
                    && let Ok(FindAuthors { name, .. }) = postcard::from_bytes(payload)
                {
                    return Who { request, room: format!("@{name}") }.into();
                }

                Request::Feature(RawRequest {
                    request,
                    mid: *mid,
                    number: *number,
                    what: payload.clone(),
                })
            }
        }
    }

    /// The size of the encoded body in bytes, at the newest version, with a placeholder for the
    /// request ID and without a room ID.
    pub(super) fn size(&self) -> usize {
        let mut body = Vec::new();
        self.request(RequestId(0), None, CLIENT_MINOR).encode_body(&mut body);
        body.len()
    }

    /// Whether the request changes state.
    pub(super) fn is_mutation(&self) -> bool {
        match self {
            Self::Feature { effect, .. } => *effect == Effect::Changes,
            outgoing => outgoing.as_legacy().is_some_and(ClientRequest::is_mutation),
        }
    }

    /// The legacy request, or `None` for a feature request.
    pub(super) const fn as_legacy(&self) -> Option<&ClientRequest> {
        match self {
            Self::Query(legacy_request) | Self::Change(legacy_request, _) => Some(legacy_request),
            Self::Feature { .. } => None,
        }
    }
}

/// Encodes a legacy request that can carry a change ID. `mid` is `None` if it is sent without one.
fn encode_change(
    legacy_request: impl LegacyRequest,
    request: RequestId,
    mid: Option<Mid>,
) -> Request {
    match mid {
        Some(mid) => legacy_request.with_mid(request, mid),
        None => legacy_request.into(),
    }
}

impl ClientRequest {
    /// Returns a copy in which the room's name also carries the ID `room`, if that is known and a
    /// server of version `minor` accepts it.
    fn with_room_id(&self, room: Option<RoomId>, minor: u16) -> Self {
        let mut legacy_request = self.clone();
        if let Some(name) = legacy_request.room_mut() {
            *name = RoomRef { name: name.as_str(), room }.encode(minor);
        }
        legacy_request
    }

    /// Converts the request to its wire form, with `mid` as its change ID if it can carry one.
    fn into_wire(self, request: RequestId, mid: Option<Mid>) -> Request {
        match self {
            Self::Open { room, last, mode } => {
                encode_change(Open { request, room, last, mode }, request, mid)
            }
            Self::Close { room, mode } => {
                encode_change(Close { request, room, mode }, request, mid)
            }
            Self::History { of, before, limit } => History { request, of, before, limit }.into(),
            Self::Rooms => ListRooms { request }.into(),
            Self::Who { room } => Who { request, room }.into(),
            Self::Status => Request::Status(Plain { request }),
            Self::Topic { room, text } => {
                encode_change(Topic { request, room, text }, request, mid)
            }
            Self::Kick { room, nick, reason } => {
                encode_change(Kick { request, room, nick, reason }, request, mid)
            }
            Self::Role { room, nick, rank } => {
                encode_change(Role { request, room, nick, rank }, request, mid)
            }
            Self::Keep { room, keep } => encode_change(Keep { request, room, keep }, request, mid),
            Self::Nick { nick } => encode_change(Nick { request, nick }, request, mid),
            Self::Mark { shown } => Mark { request, shown }.into(),
        }
    }

    /// Whether the request needs a change ID. Every request that changes state does, except `Mark`.
    pub(super) const fn has_change_id(&self) -> bool {
        self.is_mutation() && !matches!(self, Self::Mark { .. })
    }

    /// The first minor version in which servers accept a change ID for this request.
    const fn change_id_since(&self) -> u16 {
        match self {
            Self::Open { .. } | Self::Close { .. } => JOINS_SINCE,
            _ => FEATURES_SINCE,
        }
    }

    /// The name of the room that the request refers to, or `None` if it names no room.
    pub(super) const fn room_mut(&mut self) -> Option<&mut String> {
        match self {
            Self::Open { room, .. }
            | Self::Close { room, .. }
            | Self::History { of: Target::Room(room), .. }
            | Self::Who { room }
            | Self::Topic { room, .. }
            | Self::Kick { room, .. }
            | Self::Role { room, .. }
            | Self::Keep { room, .. } => Some(room),
            Self::History { .. }
            | Self::Rooms
            | Self::Status
            | Self::Nick { .. }
            | Self::Mark { .. } => None,
        }
    }

    /// Whether the request changes state. Joining or leaving a room does, but opening or closing it
    /// for one session does not.
    const fn is_mutation(&self) -> bool {
        match self {
            Self::Open { mode, .. } => matches!(mode, Mode::Join),
            Self::Close { mode, .. } => matches!(mode, CloseMode::Leave),
            Self::Topic { text, .. } => text.is_some(),
            Self::Kick { .. }
            | Self::Role { .. }
            | Self::Keep { .. }
            | Self::Nick { .. }
            | Self::Mark { .. } => true,
            Self::History { .. } | Self::Rooms | Self::Who { .. } | Self::Status => false,
        }
    }
}

/// The response to a [`ClientRequest`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The request succeeded.
    Done,
    /// A room is open.
    Opened(RoomOpened),
    /// A page of history.
    Page(Page),
    /// The rooms.
    Rooms(RoomList),
    /// A room's members.
    Who(Participants),
    /// The user's name.
    Named(Named),
    /// The topic.
    Topic(TopicIs),
    /// The server's view of the cluster.
    Status(Box<Status>),
}

impl Answer {
    /// Extracts the answer's content as a `T`, such as a [`Page`]. Returns `None` if the answer has
    /// no content, or content of another type.
    pub fn into_response<T: Response>(self) -> Option<T> {
        let item = match self {
            Self::Done => return None,
            Self::Opened(opened) => Item::RoomOpened(opened),
            Self::Page(page) => Item::Page(page),
            Self::Rooms(list) => Item::Rooms(list),
            Self::Who(list) => Item::Participants(list),
            Self::Named(named) => Item::Named(named),
            Self::Topic(topic) => Item::TopicIs(topic),
            Self::Status(status) => Item::Status(*status),
        };
        T::from_item(&item)
    }

    /// Appends the next part of a multi-part response.
    pub(super) fn extend(&mut self, part: Self) {
        match (self, part) {
            (Self::Rooms(list), Self::Rooms(part)) => list.rooms.extend(part.rooms),
            (Self::Who(list), Self::Who(part)) => list.people.extend(part.people),
            (Self::Status(status), Self::Status(part)) => status.rooms.extend(part.rooms),
            // A part of a different type is a server bug. It replaces the earlier parts.
            (whole, part) => *whole = part,
        }
    }
}
