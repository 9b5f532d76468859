//! The entries of a conversation's timeline.

use chatty_core::id::AccountId;
use chatty_core::types::text::{Span, url_of};
use serde::{Deserialize, Serialize};

/// Identifies a timeline entry within one session. It stays the same when the entry is sent, moved or edited.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
pub struct EntryId(pub u64);

/// A message, an event or the output of a command, ready to draw.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct TimelineEntry {
    /// The entry's id.
    pub id: EntryId,
    /// What kind of entry it is.
    pub kind: EntryKind,
    /// Its author. Absent for entries that this client generates.
    pub author: Option<Author>,
    /// The servers' time in unix milliseconds; 0 if not known yet.
    pub time_ms: u64,
    /// Its text.
    pub text: Vec<TextSpan>,
    /// How far the user's own message has got.
    pub delivery: DeliveryState,
    /// Whether it mentions the user or contains one of their highlight words.
    pub mentions_me: bool,
    /// Whether it is the first unread entry.
    pub is_first_unread: bool,
}

impl TimelineEntry {
    /// The text without formatting.
    pub fn plain_text(&self) -> String {
        let mut plain = String::new();
        let mut is_after_block = false;
        for span in &self.text {
            let is_block = matches!(span, TextSpan::CodeBlock(_));
            if (is_block || is_after_block) && !plain.is_empty() {
                plain.push('\n');
            }
            plain.push_str(span.as_str());
            is_after_block = is_block;
        }
        plain
    }
}

/// The author of a timeline entry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Author {
    /// Their account.
    #[cfg_attr(feature = "ts", ts(type = "string"))]
    pub account: AccountId,
    /// Their nickname at the time.
    pub nick: String,
    /// Whether it is the user.
    pub is_me: bool,
}

/// The kind of a timeline entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum EntryKind {
    /// An ordinary message.
    #[default]
    Message,
    /// A message sent with `/me`.
    Emote,
    /// A message sent with `/notice`, usually by a bot.
    Notice,
    /// An event such as "ann joined". The text starts with the nickname.
    Event,
    /// The output of a command, shown only in this session.
    Info,
    /// An error, shown only in this session.
    Error,
}

/// How far a message has got.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum DeliveryState {
    /// Not acknowledged yet.
    Sending,
    /// Stored on one server.
    Stored,
    /// Stored on a majority of servers. Also the state of everyone else's entries.
    #[default]
    Replicated,
    /// Not sent, for this reason.
    Rejected(String),
    /// May or may not have been sent, for this reason.
    Unconfirmed(String),
}

/// A run of text with one style. Front ends display it and never interpret it as markup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum TextSpan {
    /// Plain text.
    Text(String),
    /// A web address as written. It starts with `http://`, `https://` or `www.`; [`url_of`] gives the URL.
    Link(String),
    /// Another user's nickname as written, including any `@`.
    Mention(String),
    /// The user's own nickname, or one of their highlight words.
    Highlight(String),
    /// Inline code, without the backticks.
    Code(String),
    /// A code block, without the fences or the line breaks around it.
    CodeBlock(String),
}

impl TextSpan {
    /// The text, for front ends that don't know this style.
    pub fn as_str(&self) -> &str {
        match self {
            Self::Text(text) | Self::Link(text) | Self::Mention(text) => text,
            Self::Highlight(text) | Self::Code(text) | Self::CodeBlock(text) => text,
        }
    }
}

impl From<Span> for TextSpan {
    fn from(span: Span) -> Self {
        match span {
            Span::Text(text) => Self::Text(text),
            Span::Link(text) => Self::Link(text),
            Span::Name(text) => Self::Mention(text),
            Span::Me(text) => Self::Highlight(text),
            Span::Code(text) => Self::Code(text),
            Span::Block(text) => Self::CodeBlock(text),
        }
    }
}

impl From<TextSpan> for Span {
    fn from(span: TextSpan) -> Self {
        match span {
            TextSpan::Text(text) => Self::Text(text),
            // Released programs open a link as it stands, so it must be a complete URL.
            TextSpan::Link(text) if url_of(&text) != text => Self::Text(text),
            TextSpan::Link(text) => Self::Link(text),
            TextSpan::Mention(text) => Self::Name(text),
            TextSpan::Highlight(text) => Self::Me(text),
            TextSpan::Code(text) => Self::Code(text),
            TextSpan::CodeBlock(text) => Self::Block(text),
        }
    }
}
