//! The events that a program receives, with their bodies decoded.

use chatty_protocol::client::{
    Attached, Client, ClientEvent, Failure, LostWhy, MessageState, Ticket,
};
use chatty_protocol::event::{Body, Identity, Rank, Retention};
use chatty_protocol::id::{AccountId, Mid, RoomId, ServerName};
use chatty_protocol::session::{Line, RoomClosed};
use chatty_protocol::time::Key;

/// An event of a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The client has attached to a server.
    Attached(Attached),
    /// The connection was lost. Another server is being dialled.
    Lost {
        /// The lost server.
        server: ServerName,
        /// The reason.
        why: LostWhy,
    },
    /// Attaching to a server failed. The next one is tried.
    Unreachable {
        /// host:port.
        addr: String,
        /// The reason.
        why: LostWhy,
    },
    /// No known server accepts writes right now. Messages are held and retried on this server.
    Held {
        /// The current server.
        server: ServerName,
        /// Why it accepts no writes.
        why: LostWhy,
    },
    /// A message in an open room.
    Message(Message),
    /// A direct message, received or sent.
    Direct(Message),
    /// Any other timeline event.
    Happened(Happening),
    /// One of this client's messages reached a new durability level.
    State(MessageState),
    /// One of this client's messages was refused.
    ///
    /// This can follow a [`Self::State`] or a receipt of [`Level::Stored`](crate::Level::Stored), with [`Failure::Unsure`]:
    /// the message relied on a change of access that the next server lacks, so it was not sent there.
    Failed {
        /// The message's ticket.
        ticket: Ticket,
        /// The reason.
        failure: Failure,
    },
    /// The session was removed from a room that it had open.
    RoomClosed(RoomClosed),
    /// The account's name is now this.
    Named {
        /// The name.
        nick: String,
        /// The requested name, if someone else has it.
        taken: Option<String>,
    },
    /// A notice for the user.
    Notice(String),
    /// These messages are persisted in the outbox. They are sent even if this process dies now and
    /// another starts with the same file.
    Kept(Vec<Ticket>),
    /// The outbox cannot be written, for this reason. It was emptied, and the session continues
    /// without it.
    Unkept(String),
    /// The last event: `None` after detaching, otherwise why the client cannot continue.
    Ended(Option<Failure>),
}

/// A chat message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// The room's name. For a direct message, `@` and the other user's name.
    pub room: String,
    /// The room's ID.
    pub room_id: RoomId,
    /// The message's ID.
    pub mid: Mid,
    /// Its position in the timeline.
    pub key: Key,
    /// The author.
    pub account: AccountId,
    /// The author's name at the time.
    pub nick: String,
    /// The recipient's name, if it is a direct message.
    pub to: Option<String>,
    /// The message text.
    pub text: String,
    /// The time in Unix milliseconds, by the clock of the server that accepted it.
    pub time_ms: u64,
    /// Whether it is more than a second older than the newest entry delivered before it.
    pub late: bool,
}

impl Message {
    /// Identifies the message, to edit, delete or react to it.
    pub const fn id(&self) -> Identity {
        Identity { room: self.room_id, account: self.account, mid: self.mid }
    }

    /// Decodes a timeline entry. Returns `None` if it is not a message. `room` is the room's name,
    /// if known.
    pub fn of(message: &Line, late: bool, room: Option<&str>, me: AccountId) -> Option<Self> {
        let event = &message.event;
        let (nick, text, to, room) = match event.body()? {
            Body::Msg(body) => {
                let room = room.map_or_else(|| event.room.to_string(), str::to_owned);
                (body.nick, body.text, None, room)
            }
            Body::Direct(body) => {
                let other = if event.actor == me { &body.to_nick } else { &body.nick };
                let room = format!("@{other}");
                (body.nick, body.text, Some(body.to_nick), room)
            }
            _ => return None,
        };

        Some(Self {
            room,
            room_id: event.room,
            mid: event.mid,
            key: message.key(),
            account: event.actor,
            nick,
            to,
            text,
            time_ms: event.wall_ms,
            late,
        })
    }
}

/// A timeline event other than a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Happening {
    /// The room's name. `None` for a user's name change, which belongs to no room.
    pub room: Option<String>,
    /// Its position in the timeline.
    pub key: Key,
    /// The actor.
    pub account: AccountId,
    /// The actor's name at the time.
    pub nick: String,
    /// The time in Unix milliseconds.
    pub time_ms: u64,
    /// As in [`Message`].
    pub late: bool,
    /// The kind of event and its details.
    pub what: What,
}

/// The kind of a [`Happening`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum What {
    /// The actor joined the room.
    Joined,
    /// The actor left the room.
    Left,
    /// The actor removed a user from the room.
    Kicked {
        /// The removed user.
        account: AccountId,
        /// Their name at the time.
        nick: String,
        /// May be empty.
        reason: String,
    },
    /// The actor granted or revoked a user's moderator role.
    Role {
        /// The user's name.
        nick: String,
        /// Their new role.
        rank: Rank,
    },
    /// The actor set the topic.
    Topic(String),
    /// The actor set the room's retention policy.
    Kept(Retention),
    /// The actor created the room.
    Created,
    /// The actor changed their name.
    Renamed {
        /// The previous name. Empty for a new account.
        before: String,
    },
}

impl Happening {
    fn of(message: &Line, late: bool, room: Option<&str>) -> Option<Self> {
        let event = &message.event;
        let (nick, what) = match event.body()? {
            Body::Join(body) => (body.nick, What::Joined),
            Body::Leave(body) => (body.nick, What::Left),
            Body::Kick(body) => {
                let account = body.account;
                let nick = body.account_nick;
                (body.nick, What::Kicked { account, nick, reason: body.reason })
            }
            Body::Role(body) => {
                (body.nick, What::Role { nick: body.account_nick, rank: body.role })
            }
            Body::Topic(body) => (body.nick, What::Topic(body.text)),
            Body::RoomCreate(_) => (String::new(), What::Created),
            Body::Nick(body) => (body.nick, What::Renamed { before: body.before }),
            Body::Keep(body) => (body.nick, What::Kept(body.keep)),
            Body::Boot(_) | Body::Msg(_) | Body::Direct(_) | Body::Mark(_) | Body::Floor(_) => {
                return None;
            }
        };

        Some(Self {
            room: room.map(str::to_owned),
            key: message.key(),
            account: event.actor,
            nick,
            time_ms: event.wall_ms,
            late,
            what,
        })
    }
}

impl Event {
    /// Converts an event of the client state machine. Returns `None` for events from a newer
    /// version, and for answers, which go to their caller.
    pub fn of(event: ClientEvent, client: &Client) -> Option<Self> {
        let me = client.account().unwrap_or_default();
        Some(match event {
            ClientEvent::Attached(attached) => Self::Attached(attached),
            ClientEvent::Lost { server, why: reason } => Self::Lost { server, why: reason },
            ClientEvent::Unreachable { addr, why: reason } => {
                Self::Unreachable { addr, why: reason }
            }
            ClientEvent::Held { server, why: reason } => Self::Held { server, why: reason },
            ClientEvent::Line { line: entry, late } => {
                // The event that removes the user from a room arrives after the room is closed.
                let room = client.known_room_name(entry.event.room);
                match Message::of(&entry, late, room, me) {
                    Some(message) => Self::Message(message),
                    None => Self::Happened(Happening::of(&entry, late, room)?),
                }
            }
            ClientEvent::Direct { line: entry, late } => {
                Self::Direct(Message::of(&entry, late, None, me)?)
            }
            ClientEvent::Message(state) => Self::State(state),
            ClientEvent::Failed { ticket, failure } => Self::Failed { ticket, failure },
            ClientEvent::RoomClosed(closed) => Self::RoomClosed(closed),
            ClientEvent::Named { nick, taken } => Self::Named { nick, taken },
            ClientEvent::Notice(text) => Self::Notice(text),
            ClientEvent::Kept(tickets) => Self::Kept(tickets),
            ClientEvent::Unkept(reason) => Self::Unkept(reason),
            ClientEvent::Ended(reason) => Self::Ended(reason),
            ClientEvent::Answered { .. } => return None,
        })
    }
}
