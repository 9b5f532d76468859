//! The types that `chatty_client::face` exposes, frozen as they were released in 0.1.
//!
//! With that API, a program is a front end: it passes the user's [`Act`]s to the client, and draws
//! the [`Screen`] for the part of the timeline that a [`Look`] selects.
//!
//! The types are exhaustive, so adding a field or variant would break programs that use them.
//! Nothing else in chatty uses them: new features go into [`crate::model`], and `From` converts
//! between the two.
//!
//! Their names are older than the glossary. The *front* is the active conversation, a *line* is a
//! timeline entry, a *call* is a mention or its notification, and a *closed* room is a private one.
//! Each type's comment names its counterpart in the model.

mod convert;

use chatty_protocol::event::Rank;
use chatty_protocol::features::account::settings::Switch;
use chatty_protocol::features::members::member_list::Person;
use chatty_protocol::id::{AccountId, DeviceId, RoomId, ServerName};
use chatty_protocol::types::secret::Secret;

pub use crate::model::{ConversationId as Conv, EntryId as LineId};
use crate::text::Span;

/// A user action.
///
/// Its counterpart is [`crate::model::Action`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Act {
    /// Replaces the active conversation's draft with the composer's text.
    Draft(String),
    /// Sends the draft, or runs it if it is a command.
    Enter,
    /// Runs this text as if it were typed, and leaves the draft unchanged.
    Run(String),
    /// Changes or loads account or cluster data, shown outside the conversations.
    Settle(Affair),
    /// Makes a conversation active.
    Go(Conv),
    /// Opens a room by name, joining it if necessary. A name that starts with `@` opens the direct
    /// conversation with that user.
    Find(String),
    /// Opens the next conversation with mentions, else the next with unread messages, else the one
    /// the user came from.
    NextWithNews,
    /// Leaves a room, or removes a direct conversation from the list.
    Leave(Conv),
    /// Mutes a conversation with [`Switch::On`], or unmutes it with [`Switch::Off`].
    Mute(Conv, Switch),
    /// Reports the lowest entry that has been on screen, which marks everything up to it as read.
    Shown(LineId),
    /// Fetches a page of older entries.
    Older,
    /// Fetches older entries until [`Front::first_new`] is loaded.
    FirstNew,
    /// Sends a rejected or unconfirmed message again.
    Again(LineId),
    /// Removes a rejected or unconfirmed message, or the output of a command.
    Drop(LineId),
    /// Ends the session.
    Quit,
}

/// The part of the active conversation's timeline to include: the viewport.
///
/// Its counterpart is [`crate::model::Viewport`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Look {
    /// The maximum number of entries.
    pub lines: usize,
    /// The last entry to include, or `None` for the newest.
    pub upto: Option<LineId>,
}

/// Everything that a front end draws.
///
/// Its counterpart is [`crate::model::Snapshot`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Screen {
    /// The user's nickname.
    pub me: String,
    /// The state of the connection.
    pub standing: Standing,
    /// The cluster's servers, sorted by name.
    pub servers: Vec<ServerSeen>,
    /// The conversations: rooms by name, then direct conversations, most recent first.
    pub list: Vec<Entry>,
    /// The active conversation. `None` only until the first one opens.
    pub front: Option<Front>,
    /// The servers' time in Unix milliseconds; 0 until a server has responded.
    pub clock_ms: u64,
}

/// The state of the connection to the cluster.
///
/// Its counterpart is [`crate::model::ConnectionState`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Standing {
    /// Connected to a server.
    Attached,
    /// Trying to reach a server.
    Connecting {
        /// Milliseconds since the connection was lost, or since the start.
        for_ms: u64,
        /// The latest error of each server that was tried. It may be empty at first.
        why: Vec<String>,
    },
    /// The session has ended, for this reason. The reason is empty if the user quit.
    Ended(String),
}

/// A server of the cluster.
///
/// Its counterpart is [`crate::model::ServerStatus`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerSeen {
    /// Its name.
    pub name: ServerName,
    /// Whether it is running, as far as the current server knows.
    pub is_up: bool,
    /// Whether this session is connected to it.
    pub is_mine: bool,
}

/// A row of the conversation list. For a timeline entry, see [`Line`].
///
/// Its counterpart is [`crate::model::ConversationSummary`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The conversation's ID.
    pub conv: Conv,
    /// Its name, without `#` or `@`.
    pub name: String,
    /// Whether it is a private room.
    pub is_closed: bool,
    /// The number of unread messages; 100 means 100 or more. Always 0 if muted.
    pub unread: u8,
    /// The number of unread mentions, messages with a highlight word, and direct messages. If the
    /// conversation is muted, only mentions by name in a room count.
    pub calls: u8,
    /// Whether it is muted.
    pub is_muted: bool,
    /// Whether it is the active conversation.
    pub is_front: bool,
    /// Whether it has a draft.
    pub has_draft: bool,
}

/// The active conversation.
///
/// Its counterpart is [`crate::model::ActiveConversation`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Front {
    /// The conversation's ID.
    pub conv: Conv,
    /// Its name, without `#` or `@`.
    pub name: String,
    /// Whether it is a private room.
    pub is_closed: bool,
    /// The user's rank in the room. `None` if the server does not report it, in which case a front
    /// end should offer every action.
    pub rank: Option<Rank>,
    /// The topic, which may be empty.
    pub topic: String,
    /// The number of pinned messages.
    pub pins: u16,
    /// The entries in the viewport, oldest first.
    pub lines: Vec<Line>,
    /// What precedes `lines`.
    pub older: Older,
    /// The number of entries after `lines`.
    pub newer: usize,
    /// The first entry that was unread when the conversation was opened, if it is loaded.
    pub first_new: Option<LineId>,
    /// Whether the unread entries start above the viewport, loaded or not. [`Act::FirstNew`]
    /// fetches them.
    pub has_new_above: bool,
    /// The room's members. Empty for direct messages.
    pub crowd: Crowd,
    /// The composer's text.
    pub draft: String,
    /// Why the user cannot send messages now, or `None` if they can. While it is set,
    /// [`Act::Enter`] leaves a message in the draft.
    pub silence: Option<String>,
    /// Whether the draft was typed while a user lookup or a login is pending. Such a draft is meant
    /// for the conversation that opens next, not for this one.
    pub is_typed_ahead: bool,
}

/// What precedes the entries in the viewport.
///
/// Its counterpart is [`crate::model::HistoryState`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Older {
    /// Entries that are already loaded; a larger viewport includes them.
    Here,
    /// Possibly entries that [`Act::Older`] can fetch.
    Perhaps,
    /// Entries that are being fetched.
    Coming,
    /// Nothing: this is the start of the conversation.
    Nothing,
}

/// A room's member list.
///
/// Its counterpart is [`crate::model::MemberList`].
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Crowd {
    /// The number of members.
    pub count: u32,
    /// How many members are online.
    pub here: u32,
    /// The first 100 members: online, then away, then offline.
    pub people: Vec<Person>,
}

/// A timeline entry, ready to draw.
///
/// Its counterpart is [`crate::model::TimelineEntry`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// The entry's ID.
    pub id: LineId,
    /// What kind of entry it is.
    pub kind: Kind,
    /// Its author, or `None` for entries that this client generates.
    pub who: Option<Who>,
    /// The servers' time in Unix milliseconds; 0 if not known yet.
    pub time_ms: u64,
    /// Its text.
    pub text: Vec<Span>,
    /// The delivery state of the user's own message.
    pub state: State,
    /// Whether it mentions the user or contains one of their highlight words.
    pub calls: bool,
    /// Whether it is the first unread entry.
    pub first_unread: bool,
}

/// The author of a timeline entry.
///
/// Its counterpart is [`crate::model::Author`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Who {
    /// The account.
    pub account: AccountId,
    /// Their nickname at the time.
    pub nick: String,
    /// Whether it is the user.
    pub is_me: bool,
}

/// The kind of a timeline entry.
///
/// Its counterpart is [`crate::model::EntryKind`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    /// An ordinary message: "cook: soup".
    Said,
    /// An action, sent with `/me`: "cook stirs".
    Done,
    /// A notice, sent with `/notice` and usually by a bot: "backup: finished".
    Notice,
    /// An event: "cook joined". The text starts with the nickname.
    Happened,
    /// The output of a command, shown only in this session.
    Answer,
    /// An error, shown only in this session.
    Trouble,
}

/// The delivery state of a message.
///
/// Its counterpart is [`crate::model::DeliveryState`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum State {
    /// Not acknowledged yet.
    Sending,
    /// Stored on one server.
    Stored,
    /// Replicated: stored on a majority of servers. Everyone else's entries always have this state.
    Safe,
    /// Not sent, for this reason.
    Refused(String),
    /// May or may not have been sent, for this reason.
    Doubtful(String),
}

/// A request about the user's account, or about the cluster.
///
/// Its counterpart is [`crate::model::AccountAction`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Affair {
    /// Registers the account with this name and password.
    Register(String, Secret),
    /// Logs in with this name and password.
    LogIn(String, Secret),
    /// Changes the password: the current one, then the new one.
    ChangePassword(Secret, Secret),
    /// Logs out a device, which needs the password to log in again.
    TakeBack(DeviceId),
    /// Creates an invitation that this many users can accept. It is to the room, or with `None`
    /// only to the cluster.
    Invite(Option<RoomId>, u32),
    /// Suspends a user, with a reason.
    Suspend(AccountId, String),
    /// Lifts a suspension.
    Restore(AccountId),
    /// Releases the nickname of a guest (a user without a password) who does not return, so that
    /// someone else can take it.
    Free(AccountId),
    /// Sets a user's rank in the cluster. That grants or revokes the permission to invite users, or
    /// transfers ownership.
    Office(AccountId, Rank),
    /// Appoints a moderator for a room that has none.
    Op(RoomId, AccountId),
    /// Loads the user's account details.
    Account,
    /// Loads the cluster's users.
    People,
    /// Loads the cluster's rooms.
    Rooms,
}

/// Whether the user can see the front end.
///
/// Its counterpart is [`crate::model::Visibility`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sees {
    /// It is on screen.
    Somebody,
    /// It is hidden: nothing is marked as read, and mentions cause notifications.
    Nobody,
}

/// A notification of a mention or direct message that the user is not looking at. It has nothing to
/// do with voice calls.
///
/// Its counterpart is [`crate::model::Notification`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    /// Where the message was sent.
    pub conv: Conv,
    /// The conversation's name.
    pub name: String,
    /// The author's nickname.
    pub who: String,
    /// The message.
    pub text: String,
}
