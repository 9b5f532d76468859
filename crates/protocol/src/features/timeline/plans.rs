//! The requests and updates for a user's *plans*: their scheduled messages and their reminders.
//! Nobody else can see a user's plans.
//!
//! A message's *mark* says whether a text in the form of a poll, for example, is meant as one.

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
/// The most scheduled messages of a user, and the most reminders.
pub const PLANS_MAX: usize = 100;
/// The most bytes of text in a user's scheduled messages together.
pub const SCHEDULED_BYTES_MAX: usize = 128 * 1024;
/// How far ahead a plan can be.
pub const AHEAD_MAX_DAYS: u64 = 366;

/// The pauses after which a client repeats an unconfirmed cancellation, because servers report their disks a little later.
pub const CONFIRMATION_PAUSES_MS: [u64; 4] = [0, 50, 250, 700];

/// Has the servers send a message later. To change it, cancel it and schedule another.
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
    /// A user, or a room that exists.
    pub to: Target,
    /// The text.
    pub text: String,
    /// When, in Unix milliseconds.
    pub at_ms: u64,
    /// What it replies to.
    pub reply: Option<Reply>,
    /// Whether that reply stays in its thread.
    pub is_thread_only: bool,
    /// Its mark. Servers before minor version 7 refuse a request that has one.
    #[doc(hidden)]
    #[serde(
        deserialize_with = "crate::types::trailing",
        skip_serializing_if = "Extensions::is_empty"
    )]
    pub extensions: Extensions,
}

impl ScheduleMessage {
    /// Creates it without a mark.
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
        Self { extensions: Extensions::marking(Kind::Text.mark_for(&self.text)), ..self }
    }
}

/// The response to [`ScheduleMessage`].
#[update(127)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct MessageScheduled {
    /// The message that it will be. Its ID holds its time.
    pub message: Identity,
}

/// Precedes [`MessageScheduled`] and [`Plans`] if the user's access has an end. The times are in Unix milliseconds.
#[update(146)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AccessEnd {
    /// When they have to log in at the sign-on provider again.
    pub sign_on_ms: Option<u64>,
    /// An external member's end date.
    pub membership_ms: Option<u64>,
}

impl AccessEnd {
    /// What the author has to do for a message to be sent at this time, if anything.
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

/// Cancels a scheduled message or discards one that failed, and deletes any copy that is sent meanwhile. Repeat it to
/// learn whether it has been confirmed since.
///
/// - Response: `Cancellation` (128), then `Done`.
#[request(196, Changes, response = Cancellation)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CancelScheduled {
    /// The message.
    pub message: Identity,
    /// Its [`ScheduledMessage::site`].
    pub site: Option<ServerName>,
}

/// The response to [`CancelScheduled`].
#[update(128)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Cancellation {
    /// Whether every server that could send the message has it. If not, the message may still go out.
    pub is_confirmed: bool,
}

/// Sets, moves or ends the reminder of a message.
///
/// - Response: `Done`.
#[request(197, Changes, follows_messages)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetReminder {
    /// The message.
    pub message: Identity,
    /// When, in Unix milliseconds. `None` ends it.
    pub at_ms: Option<u64>,
}

/// Lists the requester's plans.
///
/// - Response: `Plans` (129), then `Done`.
#[request(198, Reads, response = Plans, also = AccessEnd)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ListPlans {}

/// A user's plans, earliest first.
#[update(129)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Plans {
    /// The messages that wait or have failed.
    pub scheduled: Vec<Scheduled>,
    /// The reminders, including those that are due.
    pub reminders: Vec<Reminder>,
}

/// A scheduled message in a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Scheduled {
    /// The message that it will be. Its ID holds its time.
    pub message: Identity,
    /// Its room's name, or its recipient's. It is empty if the user can no longer see the room.
    pub name: String,
    /// What it says.
    pub content: ScheduledMessage,
    /// Why it will not be sent.
    pub failure: Option<NotSent>,
}

/// A reminder in a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Reminder {
    /// When it is due, in Unix milliseconds.
    pub at_ms: u64,
    /// The message in its current state.
    pub line: Line,
    /// The name of its room, or `None` in a direct conversation.
    pub room_name: Option<String>,
}

/// Tells the sessions that watch their Activity to list their plans again.
#[update(130)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PlansChanged {}
