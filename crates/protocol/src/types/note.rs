//! Votes and link previews.
//!
//! Each is stored as a reaction whose name no emoji can have. So it merges, is delivered and is erased like one.

use chatty_derive::New;
use serde::{Deserialize, Serialize};

use crate::types::annotation::AnnotationKind;
use crate::types::message::Reaction;

const VOTE: &str = "\u{1}v";
const CLOSE: &str = "\u{1}c";
// From format 7 on.
const LASTING_VOTE: &str = "\u{1}V";
const LASTING_CLOSE: &str = "\u{1}C";
const PREVIEW: &str = "\u{1}p";

/// What a linked page says about itself. No part has a line break.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PagePreview {
    /// The link, as it is in the message.
    pub link: String,
    /// The site's name.
    pub site: String,
    /// The page's title.
    pub title: String,
    /// Its description, which may be empty.
    pub description: String,
}

/// Something that is added to a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum MessageNote {
    /// A user's choices in a poll: see [`Poll::allows`](super::poll::Poll::allows). Their latest vote before the poll
    /// was closed counts.
    ///
    /// The second number tells votes apart, so that one after the closing doesn't replace an equal one before it.
    Vote(u16, u32),
    /// Closes a poll.
    Close,
    /// Sets or removes the preview.
    Preview(Option<PagePreview>),
}

#[doc(hidden)]
pub use MessageNote as Note;

impl MessageNote {
    /// The annotation that stores it in format 7, where reactions can't displace a vote or a closing.
    pub fn to_lasting_annotation(&self) -> AnnotationKind {
        let emoji = match self {
            Self::Vote(choices, id) => format!("{LASTING_VOTE}{choices} {id}"),
            Self::Close => LASTING_CLOSE.into(),
            Self::Preview(_) => return self.to_annotation(),
        };
        AnnotationKind::Reaction { emoji, added: true }
    }

    /// Whether one user's reactions with these names count towards the same limit. Each capital letter after the reserved
    /// byte has a limit of its own, even if only a later version knows it.
    pub fn share_limit(name: &str, other: &str) -> bool {
        let class =
            |name: &str| name.strip_prefix('\u{1}')?.bytes().next().filter(u8::is_ascii_uppercase);
        class(name) == class(other)
    }

    /// The annotation that stores it in format 6.
    pub fn to_annotation(&self) -> AnnotationKind {
        let emoji = match self {
            Self::Vote(choices, id) => format!("{VOTE}{choices} {id}"),
            Self::Close => CLOSE.into(),
            Self::Preview(None) => PREVIEW.into(),
            Self::Preview(Some(PagePreview { link, site, title, description })) => {
                format!("{PREVIEW}{link}\n{site}\n{title}\n{description}")
            }
        };
        AnnotationKind::Reaction { emoji, added: true }
    }

    /// Whether a reaction's name is that of a note, which may be from a newer version.
    pub fn is_name(name: &str) -> bool {
        name.starts_with('\u{1}')
    }

    /// The note that a reaction's name stands for.
    pub fn parse(name: &str) -> Option<Self> {
        match name.split_at_checked(VOTE.len())? {
            (VOTE | LASTING_VOTE, rest) => {
                let (choices, id) = rest.split_once(' ')?;
                Some(Self::Vote(choices.parse().ok()?, id.parse().ok()?))
            }
            (CLOSE | LASTING_CLOSE, _) => Some(Self::Close),
            (PREVIEW, rest) => {
                let mut parts = rest.split('\n').map(str::to_owned);
                let mut page = || {
                    Some(PagePreview::new(
                        parts.next()?,
                        parts.next()?,
                        parts.next()?,
                        parts.next()?,
                    ))
                };
                Some(Self::Preview(page()))
            }
            _ => None,
        }
    }

    /// Whether one user's reactions with these names replace each other.
    pub fn compete(name: &str, other: &str) -> bool {
        name == other || (name.starts_with(PREVIEW) && other.starts_with(PREVIEW))
    }
}

/// The result of a message's notes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Notes {
    /// Who chose each option of its poll, up to the last that anyone chose.
    pub votes: Vec<Reaction>,
    /// How many users chose any.
    pub voters: u32,
    /// Whether the poll is closed.
    pub is_closed: bool,
    /// The preview of its first link.
    pub preview: Option<Box<PagePreview>>,
}
