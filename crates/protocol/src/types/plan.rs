//! Scheduled messages, as they are stored. Each is a [flag](super::flag::Flag): a private event of
//! its author, which refers to the identity that the message will have once it is sent.

use serde::{Deserialize, Serialize};

use crate::text;
use crate::types::event::{Change, Event, Identity};
use crate::types::extension::Extensions;
use crate::types::flag::Flag;
use crate::types::id::{AccountId, ServerName};
use crate::types::message::Reply;
use crate::types::token::LoginClaims;
use crate::types::translatable::Text;

/// A message that the servers are to send.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ScheduledMessage {
    /// Its text.
    pub text: String,
    /// Its recipient, if it is a direct message.
    pub to: Option<AccountId>,
    /// What it replies to.
    pub reply: Option<Reply>,
    /// Whether that reply stays in its thread.
    pub is_thread_only: bool,
    /// The site whose servers send it, unless that is the main one.
    pub site: Option<ServerName>,
    /// Its mark, which says whether a text in the form of a poll, for example, is meant as one.
    /// The mark is stored after everything else.
    #[serde(skip)]
    #[doc(hidden)]
    pub extensions: Extensions,
}

/// Why a scheduled message was not sent. The order of the variants is stored on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum NotSent {
    /// Its author could not post there.
    Refused,
    /// Its mentions had become too many.
    TooManyMentions,
    /// The login or token that scheduled it had ended, or its account was not active.
    LoggedOut,
    /// No server could send it within an hour.
    Late,
}

impl NotSent {
    /// Its name in JSON.
    pub const fn code(self) -> &'static str {
        match self {
            Self::Refused => "refused",
            Self::TooManyMentions => "too-many-mentions",
            Self::LoggedOut => "logged-out",
            Self::Late => "late",
        }
    }

    /// The reason, for its author.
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
    /// Creates it without a mark.
    pub const fn new(
        text: String,
        to: Option<AccountId>,
        reply: Option<Reply>,
        is_thread_only: bool,
        site: Option<ServerName>,
    ) -> Self {
        Self { text, to, reply, is_thread_only, site, extensions: Extensions::NONE }
    }

    /// The change that stores it, with the credential that must still be valid when it is sent.
    pub fn to_change(&self, message: Identity, login: Option<LoginClaims>) -> Change {
        let mut change = Flag::Scheduled.to_change(message.into());
        change.value.extend(crate::types::to_bytes(&(self, login)));
        change.value.extend(self.extensions.encode());
        change
    }
}

impl Event {
    /// Decodes the message and the credential in a [`Flag::Scheduled`].
    pub fn scheduled(&self) -> Option<(ScheduledMessage, Option<LoginClaims>)> {
        let value = self.change()?.value;
        let ((_flag, message, login), rest) =
            postcard::take_from_bytes::<((AccountId, Flag), ScheduledMessage, _)>(&value).ok()?;
        Some((ScheduledMessage { extensions: Extensions::decode(rest), ..message }, login))
    }
}
