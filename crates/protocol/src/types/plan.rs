//! Scheduled messages: how they are stored until the servers send them, and why sending can fail.
//!
//! A [`ScheduledMessage`] is stored as a [flag](super::flag::Flag), which is a private event of its
//! author about one message. Here that message doesn't exist yet, so the flag refers to the
//! [`Identity`] that it will have once it is sent.
//!
//! The event's value has these parts, in this order: the message's author and [`Flag::Scheduled`],
//! the `ScheduledMessage`, the login that scheduled it, and the message's extensions.

use serde::{Deserialize, Serialize};

use crate::text;
use crate::types::event::{Change, Event, Identity};
use crate::types::extension::Extensions;
use crate::types::flag::Flag;
use crate::types::id::{AccountId, ServerName};
use crate::types::message::Reply;
use crate::types::token::LoginClaims;
use crate::types::translatable::Text;

/// A message that the servers are to send later, on behalf of its author.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ScheduledMessage {
    /// The message's text.
    pub text: String,
    /// The recipient of a direct message. `None` for a message to a room.
    pub to: Option<AccountId>,
    /// What the message replies to.
    pub reply: Option<Reply>,
    /// Whether the message is a reply that is shown only in its thread.
    pub is_thread_only: bool,
    /// The name of the [site](super::site) whose servers send the message. `None` for the main
    /// site.
    pub site: Option<ServerName>,
    /// The message's tagged extra fields. They say, for example, whether a text in the form of a
    /// poll is meant as one. [`Self::to_change`] encodes them separately, after everything else.
    #[serde(skip)]
    #[doc(hidden)]
    pub extensions: Extensions,
}

/// Why a scheduled message was not sent. The order of the variants is stored on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum NotSent {
    /// The author was no longer allowed to post in the conversation.
    Refused,
    /// When the message was due, it mentioned too many users.
    TooManyMentions,
    /// The login or token that scheduled the message was no longer valid, or the author's account
    /// was not active.
    LoggedOut,
    /// No server could send the message within an hour of its time.
    Late,
}

impl NotSent {
    /// The reason's name in JSON.
    pub const fn code(self) -> &'static str {
        match self {
            Self::Refused => "refused",
            Self::TooManyMentions => "too-many-mentions",
            Self::LoggedOut => "logged-out",
            Self::Late => "late",
        }
    }

    /// The reason as it is shown to the message's author.
    pub fn text(self) -> Text {
        match self {
            Self::Refused => text!("not-sent-refused", "you could no longer post there"),
            Self::TooManyMentions => text!("not-sent-mentions", "it mentions too many people"),
            Self::LoggedOut => text!(
                "not-sent-logged-out",
                "your password or second factor changed, the device that scheduled it was logged out, or your account was not active"
            ),
            Self::Late => text!("not-sent-late", "no server could send it within an hour"),
        }
    }
}

impl ScheduledMessage {
    /// Creates a scheduled message without extensions.
    pub const fn new(
        text: String,
        to: Option<AccountId>,
        reply: Option<Reply>,
        is_thread_only: bool,
        site: Option<ServerName>,
    ) -> Self {
        Self { text, to, reply, is_thread_only, site, extensions: Extensions::NONE }
    }

    /// The change that stores this scheduled message. `message` is the identity that it will have.
    /// `login` is the credential that must still be valid when the message is sent.
    pub fn to_change(&self, message: Identity, login: Option<LoginClaims>) -> Change {
        let mut change = Flag::Scheduled.to_change(message.into());
        change.value.extend(crate::types::to_bytes(&(self, login)));
        change.value.extend(self.extensions.encode());
        change
    }
}

impl Event {
    /// Decodes the scheduled message and the credential that [`ScheduledMessage::to_change`] stored
    /// in this event. The event must be a [`Flag::Scheduled`]. `None` if it can't be decoded.
    pub fn scheduled(&self) -> Option<(ScheduledMessage, Option<LoginClaims>)> {
        type Stored = ((AccountId, Flag), ScheduledMessage, Option<LoginClaims>);

        let value = self.change()?.value;
        let ((_author_and_flag, message, login), rest) =
            postcard::take_from_bytes::<Stored>(&value).ok()?;
        let extensions = Extensions::decode(rest);
        Some((ScheduledMessage { extensions, ..message }, login))
    }
}
