//! The tagged fields at the end of a message or an edit, from format 7 on.
//!
//! An odd tag is *content*, which an edit replaces and withholding removes. An even tag stays with the message. So a
//! program can handle the tags of later versions without knowing them.

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::alert::AlertContent;
use super::content::Kind;
use super::layout::Layout;
use super::mentioned::MentionedUsers;
use super::to_bytes;

/// The most extensions in a list.
pub const EXTENSIONS_MAX: usize = 32;

const TEXT: u16 = 1;
const POLL: u16 = 2;
const LAYOUT: u16 = 3;
const FORWARD: u16 = 4;
const STREAMED: u16 = 5;
const CALL: u16 = 6;
const ALERT: u16 = 7;
const MENTIONED: u16 = 9;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Extension {
    tag: u16,
    value: ByteBuf,
}

impl Extension {
    const fn is_content(&self) -> bool {
        self.tag % 2 == 1
    }
}

/// A list of extensions, in ascending order of their tags.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Extensions(Vec<Extension>);

impl<'de> Deserialize<'de> for Extensions {
    fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let list = Vec::<Extension>::deserialize(from)?;
        if list.len() > EXTENSIONS_MAX || !list.is_sorted_by(|first, second| first.tag < second.tag)
        {
            return Err(serde::de::Error::custom("too many extensions, or tags out of order"));
        }
        Ok(Self(list))
    }
}

impl Extensions {
    pub const NONE: Self = Self(Vec::new());

    /// Decodes a list, and ignores what follows it. A malformed one counts as empty, which leaves the text readable.
    pub fn decode(bytes: &[u8]) -> Self {
        postcard::from_bytes(bytes).unwrap_or_default()
    }

    /// The bytes to append. An empty list has none.
    pub fn encode(&self) -> Vec<u8> {
        if self.is_empty() { Vec::new() } else { to_bytes(self) }
    }

    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The list that has only this mark.
    pub fn marking(mark: Option<Kind>) -> Self {
        let (tag, value) = match mark {
            // An alert is marked by its content, which only its webhook can set.
            None | Some(Kind::Alert) => return Self::NONE,
            Some(Kind::Text) => (TEXT, Vec::new()),
            Some(Kind::Poll) => (POLL, Vec::new()),
            Some(Kind::Forward(original)) => (FORWARD, to_bytes(&original)),
            Some(Kind::Call) => (CALL, Vec::new()),
        };
        Self(vec![Extension { tag, value: value.into() }])
    }

    /// The kind that the list gives its message. `TEXT` counts last, so that an edit can't change a message's kind.
    pub fn mark(&self) -> Option<Kind> {
        self.0.iter().rev().find_map(|extension| match extension.tag {
            TEXT => Some(Kind::Text),
            POLL => Some(Kind::Poll),
            FORWARD => postcard::from_bytes(&extension.value).ok().map(Kind::Forward),
            CALL => Some(Kind::Call),
            ALERT => Some(Kind::Alert),
            _ => None,
        })
    }

    fn insert(&mut self, tag: u16, value: Vec<u8>) {
        self.0.retain(|extension| extension.tag != tag);
        let at = self.0.partition_point(|extension| extension.tag < tag);
        self.0.insert(at, Extension { tag, value: value.into() });
    }

    /// Adds an app's blocks.
    pub fn set_layout(&mut self, layout: &Layout) {
        self.insert(LAYOUT, to_bytes(layout));
    }

    pub fn remove_layout(&mut self) {
        self.0.retain(|extension| extension.tag != LAYOUT);
    }

    pub fn layout(&self) -> Option<Layout> {
        postcard::from_bytes(&self.0.iter().find(|extension| extension.tag == LAYOUT)?.value).ok()
    }

    pub fn set_alert(&mut self, alert: &AlertContent) {
        self.insert(ALERT, to_bytes(alert));
    }

    pub fn alert(&self) -> Option<AlertContent> {
        postcard::from_bytes(&self.0.iter().find(|extension| extension.tag == ALERT)?.value).ok()
    }

    /// Records whom the names in a scheduled message mean. A message that has been sent has a field for that.
    pub fn set_mentioned(&mut self, users: &MentionedUsers) {
        if users.iter().next().is_some() {
            self.insert(MENTIONED, to_bytes(users));
        }
    }

    pub fn mentioned(&self) -> Option<MentionedUsers> {
        postcard::from_bytes(&self.0.iter().find(|extension| extension.tag == MENTIONED)?.value)
            .ok()
    }

    /// Says that an edit only continues a streamed answer or repeats an alert, and so doesn't mark it as edited.
    pub fn set_streamed(&mut self) {
        self.insert(STREAMED, Vec::new());
    }

    pub fn is_streamed(&self) -> bool {
        self.0.iter().any(|extension| extension.tag == STREAMED)
    }

    /// Only the content.
    #[must_use]
    pub fn content(&self) -> Self {
        Self(self.0.iter().filter(|extension| extension.is_content()).cloned().collect())
    }

    /// Replaces the content by that of an edit.
    pub fn replace_content(&mut self, edit: &Self) {
        self.0.retain(|extension| !extension.is_content());
        self.0.extend(edit.content().0);
        self.0.truncate(EXTENSIONS_MAX);
        self.0.sort_by_key(|extension| extension.tag);
    }
}
