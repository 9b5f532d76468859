//! The kinds of messages, such as plain text, polls and forwards, and how to tell them apart.
//!
//! Every message has a complete text, because IRC and released clients show nothing else. So each
//! kind has a *text form*. For example, the text form of a forward is an optional comment, followed
//! by a line with the URL of the original message.
//!
//! Ordinary text can have such a form by accident. A message can therefore have a *mark*, which is
//! an [extension](super::extension) that names its [`Kind`]. A message without a mark has the kind
//! whose form its text has. [`Content`] is the text, parsed according to that kind.
//!
//! These types are not part of the public API, so that every `match` can be exhaustive. A new kind
//! doesn't compile until summaries, exports and the generated sample team handle it.

use super::event::{Event, Identity};
use super::poll::Poll;
use super::{alert, call, message_link};

/// The kind of a message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Kind {
    #[default]
    Text,
    Poll,
    /// A forward of the message with this identity.
    Forward(Identity),
    /// The announcement that a call has started.
    Call,
    /// An [alert](super::alert) from a monitoring system. A message has this kind only if its mark
    /// says so, whatever its text looks like.
    Alert,
}

impl Kind {
    /// The kind whose text form `text` has. Version 0.4.0 has no marks, and goes by this alone.
    pub fn of_form(text: &str) -> Self {
        if Poll::parse(text).is_some() {
            Self::Poll
        } else if call::has_announcement_form(text) {
            Self::Call
        } else {
            split_forward(text).map_or(Self::Text, |(_, original)| Self::Forward(original))
        }
    }

    /// The mark for a message that has this `text` and is meant to be of kind `self`. `None` if the
    /// text has no special form, and so needs no mark.
    ///
    /// If the text has the form of another kind than `self`, it is marked as plain text. A mark
    /// thus never claims a poll or a forward that clients which read only the text would not see.
    pub fn mark_for(self, text: &str) -> Option<Self> {
        match Self::of_form(text) {
            Self::Text => None,
            form if form == self => Some(self),
            _ => Some(Self::Text),
        }
    }
}

/// A message's text, parsed according to the message's [`Kind`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content<'a> {
    /// The whole text, which is Markdown. It may start with a prefix such as `/me `, or with the
    /// label of a file.
    Text(&'a str),
    Poll(Poll<'a>),
    /// A forward has none of the original's text, because only the original's readers may see that.
    Forward {
        original: Identity,
        comment: &'a str,
    },
    Call,
    Alert {
        title: &'a str,
        is_resolved: bool,
    },
}

impl<'a> Content<'a> {
    /// Parses `text` as a message of this kind. A poll or an alert whose text is malformed becomes
    /// plain text.
    pub fn new(kind: Kind, text: &'a str) -> Self {
        match kind {
            Kind::Text => Self::Text(text),
            Kind::Poll => Poll::parse(text).map_or(Self::Text(text), Self::Poll),
            Kind::Forward(original) => {
                let comment = match split_forward(text) {
                    Some((comment, linked)) if linked == original => comment,
                    // The text doesn't end with a link to the original, so all of it is comment.
                    _ => text,
                };
                Self::Forward { original, comment }
            }
            Kind::Call => Self::Call,
            Kind::Alert => match alert::heading(text) {
                Some((title, is_resolved)) => Self::Alert { title, is_resolved },
                None => Self::Text(text),
            },
        }
    }
}

/// The text form of a forward: the comment, if there is one, and a line with the original's URL.
pub fn forward_text(comment: &str, url: &str) -> String {
    format!("{}\n{url}", comment.trim()).trim_start().to_owned()
}

/// The original's URL in the text form of a forward, which is its last line.
pub fn forward_url(text: &str) -> &str {
    text.rsplit('\n').next().unwrap_or(text)
}

/// Splits the text form of a forward into the comment and the original's identity. `None` if the
/// text doesn't have that form.
fn split_forward(text: &str) -> Option<(&str, Identity)> {
    let (comment, url) = text.rsplit_once('\n').unwrap_or(("", text));
    // A URL that starts with `/#` is relative to the web app's address.
    let is_url = ["https://", "http://", "/#"].iter().any(|start| url.starts_with(start))
        && !url.contains(char::is_whitespace);
    if !is_url {
        return None;
    }

    let original = message_link::parse(url)?;
    Some((comment, original))
}

/// The kind of a message with this mark and this text. A file's caption is always text.
pub fn kind_of(mark: Option<Kind>, text: &str, has_file: bool) -> Kind {
    if has_file { Kind::Text } else { mark.unwrap_or_else(|| Kind::of_form(text)) }
}

impl Event {
    /// The kind of this event's message.
    #[doc(hidden)]
    pub fn message_kind(&self) -> Kind {
        let details = self.details();
        kind_of(details.extensions.mark(), self.text().unwrap_or_default(), details.file.is_some())
    }

    /// Whether this event is an alert. The mark counts only if a webhook sent the message.
    #[doc(hidden)]
    pub fn is_alert(&self) -> bool {
        self.actor.is_webhook() && self.details().extensions.mark() == Some(Kind::Alert)
    }

    /// The parsed text of this event's message. `None` if the event is not a message.
    #[doc(hidden)]
    pub fn content(&self) -> Option<Content<'_>> {
        Some(Content::new(self.message_kind(), self.text()?))
    }

    /// The part of a message's text that a search can find. It leaves out the generated link at the
    /// end of a forward or a call's announcement. `None` if the event is not a message.
    #[doc(hidden)]
    pub fn searchable_text(&self) -> Option<&str> {
        match self.content()? {
            Content::Text(_) | Content::Poll(_) | Content::Alert { .. } => self.text(),
            Content::Forward { comment, .. } => Some(comment),
            Content::Call => Some(call::ANNOUNCEMENT),
        }
    }
}

#[cfg(test)]
mod tests;
