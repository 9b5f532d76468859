//! Messages with their edits, reactions and replies, and the stream that reports changes to them.
//!
//! [`Event`] and [`Message`] can't gain variants or fields without breaking programs, so these types
//! wrap them.

use std::ops::Deref;

use chatty_protocol::event::Body;
use chatty_protocol::features::timeline::annotations::MessagesStale;
use chatty_protocol::features::timeline::typing::Typing;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::{Line, Target, by_id};
use chatty_protocol::types::alert::{AlertContent, State};
use chatty_protocol::types::attention::{ACKNOWLEDGEMENT, Attention};
use chatty_protocol::types::button::Button;
use chatty_protocol::types::content::{Content, Kind};
use chatty_protocol::types::file::Attachment;
use chatty_protocol::types::message::{MessageRef, MessageUpdate, Reaction, Reply};
use chatty_protocol::types::note::Notes;
use chatty_protocol::types::poll::Poll;

use crate::events::{Event, Message};

/// Something that happened in a session: see [`Events::next_activity`](crate::Events::next_activity).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Activity {
    /// A message in an open room, or a direct message.
    Message(DetailedMessage),
    /// A message was edited or deleted, or its reactions or its number of replies changed.
    Changed(MessageChange),
    /// Another user is typing.
    Typing(Typing),
    /// Changes may have been missed. A program that stores messages should read them again.
    Stale(MessagesStale),
    /// Any event other than [`Event::Message`] and [`Event::Direct`].
    Event(Event),
}

impl Activity {
    /// The event that [`Events::next`](crate::Events::next) reports for it, if any.
    pub fn into_event(self) -> Option<Event> {
        match self {
            Self::Message(DetailedMessage { message, .. }) if message.to.is_some() => {
                Some(Event::Direct(message))
            }
            Self::Message(DetailedMessage { message, .. }) => Some(Event::Message(message)),
            Self::Event(event) => Some(event),
            Self::Changed(_) | Self::Typing(_) | Self::Stale(_) => None,
        }
    }
}

/// A message in its current state. It dereferences to its [`Message`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DetailedMessage {
    /// The message, with its current text.
    pub message: Message,
    /// Its room, or the other user of its direct conversation. Renaming doesn't affect this.
    pub conversation: Target,
    /// When it was last edited, in Unix milliseconds.
    pub edited_ms: Option<u64>,
    /// What it replies to.
    pub reply: Option<Reply>,
    /// Its reactions, earliest first.
    pub reactions: Vec<Reaction>,
    /// The number of replies in the thread that it starts.
    pub replies: u32,
    /// Its file. The text then starts with a label: see [`Self::caption`].
    pub file: Option<Box<Attachment>>,
    /// Whether it is urgent, mentions the whole room, or stays in its thread.
    pub attention: Attention,
    /// Its votes and its link preview.
    pub notes: Notes,
    /// Its buttons, if an app sent it.
    pub buttons: Vec<Button>,
    /// Its alert, if a paging webhook sent it.
    #[doc(hidden)]
    pub alert: Option<Box<AlertContent>>,
    kind: Kind,
}

impl DetailedMessage {
    /// Decodes a timeline entry, like [`Message::of`].
    pub fn of(entry: &Line, late: bool, room: Option<&str>, me: AccountId) -> Option<Self> {
        let message = Message::of(entry, late, room, me)?;
        let conversation = match &message.to {
            None => Target::Room(by_id(message.room_id, &message.room)),
            Some(_) => match entry.event.body()? {
                Body::Direct(direct) if message.account == me => Target::Account(direct.to),
                _ => Target::Account(message.account),
            },
        };

        let details = entry.event.details();
        let annotations = details.annotations.unwrap_or_default();
        Some(Self {
            message,
            conversation,
            edited_ms: annotations.edit.and_then(|edit| edit.edited_ms()),
            reply: details.reply,
            reactions: annotations.reactions,
            replies: annotations.replies,
            file: details.file,
            attention: details.attention,
            notes: annotations.notes,
            buttons: details.buttons,
            alert: details.extensions.alert().map(Box::new),
            kind: entry.event.message_kind(),
        })
    }

    /// What it says.
    #[doc(hidden)]
    pub fn content(&self) -> Content<'_> {
        Content::new(self.kind, &self.text)
    }

    /// Its question and options, if it is a poll.
    pub fn poll(&self) -> Option<Poll<'_>> {
        if let Content::Poll(poll) = self.content() { Some(poll) } else { None }
    }

    /// Its text without the label of its file, such as `[file: deck.jpg, 1.2 MB]`.
    pub fn caption(&self) -> &str {
        self.file.as_ref().map_or(&self.text, |file| file.caption(&self.text))
    }

    /// Whether this user has acknowledged it, which they do by reacting with ✅.
    pub fn is_acknowledged_by(&self, account: AccountId) -> bool {
        self.reactions
            .iter()
            .any(|reaction| reaction.emoji == ACKNOWLEDGEMENT && reaction.includes(account))
    }

    /// Whether it still waits for this user's acknowledgement.
    pub fn awaits(&self, account: AccountId) -> bool {
        match &self.alert {
            Some(alert) => {
                self.attention.is_urgent_for(account)
                    && alert.state(&self.reactions) == State::Firing
            }
            None => self.attention.awaits(account, |user| self.is_acknowledged_by(user)),
        }
    }

    /// What a reply to this message refers to.
    pub fn as_parent(&self) -> Reply {
        Reply::to(self.id().into(), self.reply)
    }

    /// The first message of its thread, which is this one unless it is a reply.
    pub fn thread_root(&self) -> MessageRef {
        self.as_parent().root
    }
}

impl Deref for DetailedMessage {
    type Target = Message;

    fn deref(&self) -> &Message {
        &self.message
    }
}

/// A change to a message, which this session may never have received.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MessageChange {
    /// The conversation's name as in [`Message::room`], if this session knows it.
    pub room: Option<String>,
    /// The message's new state, and who did what. Each action has a `cause` only once, even across
    /// a failover.
    pub update: MessageUpdate,
}
