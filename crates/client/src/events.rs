//! The events that a program, such as a bot, receives from its session through
//! [`Events`](crate::Events).
//!
//! The client state machine emits [`ClientEvent`]s, in which a timeline entry (a [`Line`]) is still
//! encoded. [`Event::of`] converts them to [`Event`]s. It decodes each entry into either a chat
//! [`Message`] or a [`Happening`], which is any other entry, such as a join or a new topic.
//!
//! A room is *open* if the session receives its new entries. A [`Ticket`] is the number by which
//! the program recognizes a message that it has sent.

use chatty_protocol::client::{
    Attached, Client, ClientEvent, Failure, LostWhy, MessageState, Ticket,
};
use chatty_protocol::event::{Body, Identity, Rank, Retention};
use chatty_protocol::id::{AccountId, Mid, RoomId, ServerName};
use chatty_protocol::session::{Line, RoomClosed};
use chatty_protocol::time::Key;

/// Something that has happened in a session: to its connection, in a timeline, or to a message that
/// it has sent.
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
        /// The server's address, as host:port.
        addr: String,
        /// The reason.
        why: LostWhy,
    },
    /// No known server accepts writes right now. The client holds its messages and keeps retrying.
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
    /// A timeline entry that is not a message.
    Happened(Happening),
    /// One of this client's messages reached a new durability level: it is now stored, or
    /// replicated.
    State(MessageState),
    /// One of this client's messages was refused.
    ///
    /// This can happen even after the message was reported as
    /// [`Level::Stored`](crate::Level::Stored), by [`Self::State`] or by the call that sent it. The
    /// failure is then [`Failure::Unsure`]: the message relied on a change of access, such as a
    /// ban, which the client's next server lacks. So the client did not resend it there.
    Failed {
        /// The message's ticket.
        ticket: Ticket,
        /// The reason.
        failure: Failure,
    },
    /// The session was removed from a room that it had open.
    RoomClosed(RoomClosed),
    /// The account's name was changed from outside this session.
    Named {
        /// The account's name from now on.
        nick: String,
        /// The name that was requested, if the account did not get it because someone else has it.
        taken: Option<String>,
    },
    /// A notice for the user.
    Notice(String),
    /// These messages are persisted in the outbox. They are sent even if this process dies now and
    /// another starts with the same file.
    Kept(Vec<Ticket>),
    /// The outbox file cannot be written, for the given reason. The file was emptied, and the
    /// session continues without it.
    Unkept(String),
    /// The session has ended, and no event follows. The value is why the client cannot continue, or
    /// `None` if the program ended the session itself.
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
    /// Whether the message arrived out of order: it is more than a second older than the newest
    /// entry delivered before it.
    pub late: bool,
}

impl Message {
    /// Identifies the message, to edit, delete or react to it.
    pub const fn id(&self) -> Identity {
        Identity { room: self.room_id, account: self.account, mid: self.mid }
    }

    /// Decodes a timeline entry. Returns `None` if it is not a message.
    ///
    /// `late` becomes [`Self::late`]. `room_name` is the name of the entry's room; if that is
    /// unknown, the room's ID takes its place. `me` is this session's account, which decides who
    /// the other user of a direct message is.
    pub fn of(entry: &Line, late: bool, room_name: Option<&str>, me: AccountId) -> Option<Self> {
        let event = &entry.event;
        let (nick, text, to, room) = match event.body()? {
            Body::Msg(body) => {
                let room = room_name.map_or_else(|| event.room.to_string(), str::to_owned);
                (body.nick, body.text, None, room)
            }
            Body::Direct(body) => {
                let other_nick = if event.actor == me { &body.to_nick } else { &body.nick };
                let room = format!("@{other_nick}");
                (body.nick, body.text, Some(body.to_nick), room)
            }
            _ => return None,
        };

        Some(Self {
            room,
            room_id: event.room,
            mid: event.mid,
            key: entry.key(),
            account: event.actor,
            nick,
            to,
            text,
            time_ms: event.wall_ms,
            late,
        })
    }
}

/// A timeline entry other than a message, such as a join or a new topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Happening {
    /// The room's name. `None` for a user's name change, which belongs to no room.
    pub room: Option<String>,
    /// Its position in the timeline.
    pub key: Key,
    /// The actor: the user who caused the entry.
    pub account: AccountId,
    /// The actor's name at the time. It is empty for [`What::Created`].
    pub nick: String,
    /// The time in Unix milliseconds.
    pub time_ms: u64,
    /// Whether the entry arrived out of order: see [`Message::late`].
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
        /// The reason that the actor gave, which may be empty.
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
    /// Decodes a timeline entry. Returns `None` if it is a message, or of a kind that is unknown or
    /// is not reported to programs.
    fn of(entry: &Line, late: bool, room_name: Option<&str>) -> Option<Self> {
        let event = &entry.event;
        let (actor_nick, what) = match event.body()? {
            Body::Join(body) => (body.nick, What::Joined),
            Body::Leave(body) => (body.nick, What::Left),
            Body::Kick(body) => {
                let kicked = What::Kicked {
                    account: body.account,
                    nick: body.account_nick,
                    reason: body.reason,
                };
                (body.nick, kicked)
            }
            Body::Role(body) => {
                (body.nick, What::Role { nick: body.account_nick, rank: body.role })
            }
            Body::Topic(body) => (body.nick, What::Topic(body.text)),
            Body::RoomCreate(_) => (String::new(), What::Created),
            Body::Nick(body) => (body.nick, What::Renamed { before: body.before }),
            Body::Keep(body) => (body.nick, What::Kept(body.keep)),
            Body::Msg(_) | Body::Direct(_) => return None,
            // A server's start, a read marker and a retention cutoff are only bookkeeping.
            Body::Boot(_) | Body::Mark(_) | Body::Floor(_) => return None,
        };

        Some(Self {
            room: room_name.map(str::to_owned),
            key: entry.key(),
            account: event.actor,
            nick: actor_nick,
            time_ms: event.wall_ms,
            late,
            what,
        })
    }
}

impl Event {
    /// Converts an event that `client` has emitted.
    ///
    /// Returns `None` for a timeline entry that is neither a [`Message`] nor a [`Happening`], such
    /// as one from a newer version. It also returns `None` for the answer to a request, which goes
    /// to the caller that made the request.
    pub fn of(event: ClientEvent, client: &Client) -> Option<Self> {
        let me = client.account().unwrap_or_default();
        Some(match event {
            ClientEvent::Attached(attached) => Self::Attached(attached),
            ClientEvent::Lost { server, why } => Self::Lost { server, why },
            ClientEvent::Unreachable { addr, why } => Self::Unreachable { addr, why },
            ClientEvent::Held { server, why } => Self::Held { server, why },
            ClientEvent::Line { line: entry, late } => {
                // The entry that removes the user from a room arrives after the room is closed.
                // `known_room_name` still has the name then.
                let room_name = client.known_room_name(entry.event.room);
                match Message::of(&entry, late, room_name, me) {
                    Some(message) => Self::Message(message),
                    None => Self::Happened(Happening::of(&entry, late, room_name)?),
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
