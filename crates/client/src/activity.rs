//! The detailed form of a session's events, for programs that need more than the text of messages.
//!
//! [`Events::next`](crate::Events::next) yields an [`Event`], whose [`Message`] has little more
//! than an author and a text. [`Events::next_activity`](crate::Events::next_activity) reads the
//! same stream, but yields an [`Activity`]. Its [`DetailedMessage`] also has the reactions, the
//! thread and the file, and it reports edits, deletions and typing too. These types wrap `Event`
//! and `Message`, which can't gain variants or fields without breaking existing programs.
//!
//! This module is unrelated to the list of a user's mentions and threads, which is also called
//! Activity. For that, see [`Chat::list_activity`](crate::Chat::list_activity).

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

/// Something that happened in a session, as reported by
/// [`Events::next_activity`](crate::Events::next_activity).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Activity {
    /// A message in an open room, or a direct message.
    Message(DetailedMessage),
    /// A message was edited or deleted, or its reactions or its number of replies changed.
    Changed(MessageChange),
    /// Another user is typing.
    Typing(Typing),
    /// The session may have missed changes to messages. A program that stores messages should read
    /// them again.
    Stale(MessagesStale),
    /// Any event other than [`Event::Message`] and [`Event::Direct`].
    Event(Event),
}

impl Activity {
    /// Converts this activity to the event that [`Events::next`](crate::Events::next) reports
    /// instead. `None` for an activity that `next` skips.
    pub fn into_event(self) -> Option<Event> {
        match self {
            // Only a direct message has a recipient in `to`.
            Self::Message(DetailedMessage { message, .. }) if message.to.is_some() => {
                Some(Event::Direct(message))
            }
            Self::Message(DetailedMessage { message, .. }) => Some(Event::Message(message)),
            Self::Event(event) => Some(event),
            Self::Changed(_) | Self::Typing(_) | Self::Stale(_) => None,
        }
    }
}

/// A message with its details, such as its reactions and its file, as they were when it was
/// received. It dereferences to its [`Message`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DetailedMessage {
    /// The message, with its current text.
    pub message: Message,
    /// Where to send an answer: the message's room, or the other user of a direct conversation.
    /// It identifies them by ID, so it stays valid if they are renamed.
    pub conversation: Target,
    /// When the message was last edited, in Unix milliseconds. `None` if it was never edited.
    pub edited_ms: Option<u64>,
    /// If the message is a reply, the message that it answers and the first one of their thread.
    pub reply: Option<Reply>,
    /// The reactions to the message, earliest first.
    pub reactions: Vec<Reaction>,
    /// The number of replies in the thread that the message starts.
    pub replies: u32,
    /// The attached file, if any. The text then starts with a label that names the file.
    /// [`Self::caption`] returns the text without that label.
    pub file: Option<Box<Attachment>>,
    /// Whether the message is urgent, mentions the whole room, or is shown only in its thread.
    pub attention: Attention,
    /// The votes, if the message is a poll, and the preview of its first link.
    pub notes: Notes,
    /// The buttons that an app has added to the message.
    pub buttons: Vec<Button>,
    /// The alert, if the message came from a webhook that pages the users on call.
    #[doc(hidden)]
    pub alert: Option<Box<AlertContent>>,
    /// How [`Self::content`] interprets the text.
    kind: Kind,
}

impl DetailedMessage {
    /// Decodes a timeline entry. Returns `None` if the entry is not a message.
    ///
    /// `late` becomes [`Message::late`], which says that the message arrived out of order. `room`
    /// is the room's name, if known, and `me` is this session's account.
    pub fn of(entry: &Line, late: bool, room: Option<&str>, me: AccountId) -> Option<Self> {
        let message = Message::of(entry, late, room, me)?;
        let is_direct = message.to.is_some();
        let conversation = if is_direct {
            // The other user is the recipient of one's own message, and otherwise the author.
            match entry.event.body()? {
                Body::Direct(direct) if message.account == me => Target::Account(direct.to),
                _ => Target::Account(message.account),
            }
        } else {
            // `by_id` makes a reference to the room that has its ID as well as its name.
            Target::Room(by_id(message.room_id, &message.room))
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

    /// The message's text, parsed according to its kind, such as ordinary text or a poll.
    #[doc(hidden)]
    pub fn content(&self) -> Content<'_> {
        Content::new(self.kind, &self.text)
    }

    /// The question and the options, if the message is a poll.
    pub fn poll(&self) -> Option<Poll<'_>> {
        if let Content::Poll(poll) = self.content() { Some(poll) } else { None }
    }

    /// The message's text without its file's label, which looks like `[file: deck.jpg, 1.2 MB]`.
    pub fn caption(&self) -> &str {
        self.file.as_ref().map_or(&self.text, |file| file.caption(&self.text))
    }

    /// Whether this user has acknowledged the message, which they do by reacting with ✅.
    pub fn is_acknowledged_by(&self, account: AccountId) -> bool {
        self.reactions
            .iter()
            .any(|reaction| reaction.emoji == ACKNOWLEDGEMENT && reaction.includes(account))
    }

    /// Whether the message is urgent for this user, and still waits for their acknowledgement.
    pub fn awaits(&self, account: AccountId) -> bool {
        match &self.alert {
            // An alert waits only while it is firing: until it is resolved, or anyone acknowledges
            // it.
            Some(alert) => {
                self.attention.is_urgent_for(account)
                    && alert.state(&self.reactions) == State::Firing
            }
            // If the message mentions a user group, one acknowledgement counts for the whole group.
            None => self.attention.awaits(account, |user| self.is_acknowledged_by(user)),
        }
    }

    /// The [`Reply`] to send with an answer to this message. It has this message as its parent.
    pub fn as_parent(&self) -> Reply {
        Reply::to(self.id().into(), self.reply)
    }

    /// The first message of this message's thread. A message that is no reply is its own root.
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

/// A change to a message, such as an edit or a reaction. The session may never have received the
/// message itself.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MessageChange {
    /// The conversation's name as in [`Message::room`], if this session knows it.
    pub room: Option<String>,
    /// The message's new state. Its `cause` says who did what. If an action is reported again, as
    /// after a failover, the repeated update has no `cause`.
    pub update: MessageUpdate,
}
