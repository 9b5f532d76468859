//! What a message is.
//!
//! Every kind has a text form, which IRC and released clients show. A *mark* among the message's
//! [extensions](super::extension) says whether a text of such a form is meant as one. Without a mark, it is.
//!
//! These types are not part of the public API, so that every `match` can be exhaustive: a new kind doesn't compile until
//! it has a summary, an export form and a place in the sample team.

use super::event::{Event, Identity};
use super::poll::Poll;
use super::{alert, call, message_link};

/// The kind of a message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Kind {
    #[default]
    Text,
    Poll,
    /// It refers to this original.
    Forward(Identity),
    /// It says that a call has started.
    Call,
    /// A paging webhook's [alert](super::alert). No text has this kind without its mark.
    Alert,
}

impl Kind {
    /// The kind whose form a text has, which is how 0.4.0 tells them apart.
    pub fn of_form(text: &str) -> Self {
        if Poll::parse(text).is_some() {
            Self::Poll
        } else if call::has_announcement_form(text) {
            Self::Call
        } else {
            split_forward(text).map_or(Self::Text, |(_, original)| Self::Forward(original))
        }
    }

    /// The mark for a text that is meant as this kind. Ordinary text needs none. No mark claims more than the text says,
    /// so readers of the text and of the mark see the same poll or original.
    pub fn mark_for(self, text: &str) -> Option<Self> {
        match Self::of_form(text) {
            Self::Text => None,
            form if form == self => Some(self),
            _ => Some(Self::Text),
        }
    }
}

/// What a message says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content<'a> {
    /// Markdown, after any prefix such as `/me ` or label of a file.
    Text(&'a str),
    Poll(Poll<'a>),
    /// Only the original's readers may see its text, so a forward has none of it.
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
    /// The content of a message of this kind with this text.
    pub fn new(kind: Kind, text: &'a str) -> Self {
        match kind {
            Kind::Text => Self::Text(text),
            Kind::Poll => Poll::parse(text).map_or(Self::Text(text), Self::Poll),
            Kind::Forward(original) => {
                let link = split_forward(text).filter(|(_, linked)| *linked == original);
                Self::Forward { original, comment: link.map_or(text, |(comment, _)| comment) }
            }
            Kind::Call => Self::Call,
            Kind::Alert => alert::heading(text).map_or(Self::Text(text), |(title, is_resolved)| {
                Self::Alert { title, is_resolved }
            }),
        }
    }
}

/// The text form of a forward.
pub fn forward_text(comment: &str, url: &str) -> String {
    format!("{}\n{url}", comment.trim()).trim_start().to_owned()
}

/// The URL in that form.
pub fn forward_url(text: &str) -> &str {
    text.rsplit('\n').next().unwrap_or(text)
}

fn split_forward(text: &str) -> Option<(&str, Identity)> {
    let (comment, url) = text.rsplit_once('\n').unwrap_or(("", text));
    let is_url = ["https://", "http://", "/#"].iter().any(|start| url.starts_with(start))
        && !url.contains(char::is_whitespace);
    is_url.then(|| message_link::parse(url)).flatten().map(|original| (comment, original))
}

/// The kind of a message with this mark and this text. A file's caption is always text.
pub fn kind_of(mark: Option<Kind>, text: &str, has_file: bool) -> Kind {
    if has_file { Kind::Text } else { mark.unwrap_or_else(|| Kind::of_form(text)) }
}

impl Event {
    /// The kind of a message.
    #[doc(hidden)]
    pub fn message_kind(&self) -> Kind {
        let details = self.details();
        kind_of(details.extensions.mark(), self.text().unwrap_or_default(), details.file.is_some())
    }

    /// Whether it is a paging webhook's alert.
    #[doc(hidden)]
    pub fn is_alert(&self) -> bool {
        self.actor.is_webhook() && self.details().extensions.mark() == Some(Kind::Alert)
    }

    /// What a message says. `None` for other events.
    #[doc(hidden)]
    pub fn content(&self) -> Option<Content<'_>> {
        Some(Content::new(self.message_kind(), self.text()?))
    }

    /// The start of a message's text that a search can find, which leaves out generated links.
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
