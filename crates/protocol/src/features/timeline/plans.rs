//! The requests and updates for a user's *plans*, which are their scheduled messages and their
//! reminders. Nobody else can see a user's plans.
//!
//! A scheduled message has its final ID from the start, and the time in that ID is when the message
//! is due. It is sent by the servers of the *site* (location) at which it was scheduled. A
//! cancellation is therefore only *confirmed* once all of those servers have it on disk.
//!
//! A message's *mark* says what kind of message its author means it to be. For example, it says
//! whether a text in the form of a poll is meant as one.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::text;
use crate::types::content::Kind;
use crate::types::event::Identity;
use crate::types::extension::Extensions;
use crate::types::id::ServerName;
use crate::types::message::Reply;
pub use crate::types::plan::{NotSent, ScheduledMessage};
use crate::types::translatable::Text;
use crate::wire::session::{Line, Target};

/// The first version of the client protocol with plans, polls, previews and user groups.
pub const PLANS_SINCE: u16 = 6;
/// The maximum number of a user's scheduled messages. The same limit applies separately to their
/// reminders.
pub const PLANS_MAX: usize = 100;
/// The maximum total length of the texts of a user's scheduled messages, in bytes.
pub const SCHEDULED_BYTES_MAX: usize = 128 * 1024;
/// How many days ahead a plan can be due.
pub const AHEAD_MAX_DAYS: u64 = 366;

/// How long a client waits before each attempt of [`CancelScheduled`], until the cancellation is
/// confirmed. Servers need a moment to report to each other what they have on disk.
pub const CONFIRMATION_PAUSES_MS: [u64; 4] = [0, 50, 250, 700];

/// Schedules a message, which the servers send at the given time. To change the message, cancel it
/// and schedule another.
///
/// - Response: `MessageScheduled` (127), then `Done`.
#[request(
    195,
    Changes,
    follows_messages,
    response = MessageScheduled,
    also = AccessEnd,
    matches = |request, scheduled| scheduled.message.mid.unix_ms() == request.at_ms
)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ScheduleMessage {
    /// The user to send to, or a room that already exists.
    pub to: Target,
    /// The text.
    pub text: String,
    /// When to send the message, in Unix milliseconds.
    pub at_ms: u64,
    /// The message that this one replies to, if any.
    pub reply: Option<Reply>,
    /// Whether the message is a reply that is shown only in its thread.
    pub is_thread_only: bool,
    /// The extensions that hold the message's mark, if it has one. Servers before minor version 7
    /// of the protocol refuse a request with a mark.
    #[doc(hidden)]
    #[serde(
        deserialize_with = "crate::types::trailing",
        skip_serializing_if = "Extensions::is_empty"
    )]
    pub extensions: Extensions,
}

impl ScheduleMessage {
    /// Creates a request for a message without a mark.
    pub const fn new(
        to: Target,
        text: String,
        at_ms: u64,
        reply: Option<Reply>,
        is_thread_only: bool,
    ) -> Self {
        Self { to, text, at_ms, reply, is_thread_only, extensions: Extensions::NONE }
    }

    /// Marks the message as ordinary text, even if the text has the form of a poll.
    #[must_use]
    pub fn marked_as_text(self) -> Self {
        // The mark is `None` if the text can't be mistaken for another kind of message.
        let mark = Kind::Text.mark_for(&self.text);
        Self { extensions: Extensions::marking(mark), ..self }
    }
}

/// The response to [`ScheduleMessage`].
#[update(127)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct MessageScheduled {
    /// The identity that the message will have. The time in its ID is when it is due.
    pub message: Identity,
}

/// Says when the user's access ends, so that a client can warn of messages that are due later. If
/// the access has an end, this update is sent before [`MessageScheduled`] and [`Plans`]. Its times
/// are in Unix milliseconds.
#[update(146)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AccessEnd {
    /// When the user has to log in at their single sign-on provider again, if ever.
    pub sign_on_ms: Option<u64>,
    /// When the user's membership ends, if they are an external member with an end date.
    pub membership_ms: Option<u64>,
}

impl AccessEnd {
    /// A warning for the author of a message that is due at `at_ms`. Returns `None` if their access
    /// lasts beyond that time.
    pub fn warning(&self, at_ms: u64) -> Option<Text> {
        if self.membership_ms.is_some_and(|end_ms| end_ms <= at_ms) {
            Some(text!(
                "scheduled-after-end-date",
                "Your access ends before this message is due. It is sent only if an administrator extends your access."
            ))
        } else if self.sign_on_ms.is_some_and(|end_ms| end_ms <= at_ms) {
            Some(text!(
                "scheduled-after-sign-on",
                "Your sign-on expires before this message is due. It is sent only if you have renewed your sign-on by then."
            ))
        } else {
            None
        }
    }
}

/// Cancels a scheduled message, or discards one that could not be sent. A copy that is sent in the
/// meantime is deleted. If the response says that the cancellation is not confirmed yet, repeat the
/// request to check again.
///
/// - Response: `Cancellation` (128), then `Done`.
#[request(196, Changes, response = Cancellation)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CancelScheduled {
    /// The message.
    pub message: Identity,
    /// The site whose servers send the message, as given in [`ScheduledMessage::site`].
    pub site: Option<ServerName>,
}

/// The response to [`CancelScheduled`].
#[update(128)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Cancellation {
    /// Whether every server that could send the message has the cancellation. If not, the message
    /// may still be sent.
    pub is_confirmed: bool,
}

/// Sets, reschedules or removes the user's reminder about a message.
///
/// - Response: `Done`.
#[request(197, Changes, follows_messages)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetReminder {
    /// The message.
    pub message: Identity,
    /// When to remind the user, in Unix milliseconds. `None` removes the reminder.
    pub at_ms: Option<u64>,
}

/// Lists the requester's scheduled messages and reminders.
///
/// - Response: `Plans` (129), then `Done`.
#[request(198, Reads, response = Plans, also = AccessEnd)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ListPlans {}

/// The response to [`ListPlans`]: a user's scheduled messages and reminders, earliest first.
#[update(129)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Plans {
    /// The messages that are waiting to be sent, or could not be sent.
    pub scheduled: Vec<Scheduled>,
    /// The reminders, including those that are due.
    pub reminders: Vec<Reminder>,
}

/// A scheduled message, as [`Plans`] lists it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Scheduled {
    /// The identity that the message will have. The time in its ID is when it is due.
    pub message: Identity,
    /// The name of the room or user that the message goes to. It is empty if the author can no
    /// longer see the room.
    pub name: String,
    /// The message's text, and its other details.
    pub content: ScheduledMessage,
    /// Why the message will not be sent, or `None` if it is still waiting.
    pub failure: Option<NotSent>,
}

/// A reminder, as [`Plans`] lists it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Reminder {
    /// When it is due, in Unix milliseconds.
    pub at_ms: u64,
    /// The message that the reminder is about, in its current state.
    pub line: Line,
    /// The name of the message's room, or `None` in a direct conversation.
    pub room_name: Option<String>,
}

/// Says that the user's scheduled messages or reminders have changed, so the client should list
/// them again. It is sent to the sessions that have sent `WatchActivity`.
#[update(130)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PlansChanged {}
