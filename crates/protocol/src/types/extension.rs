//! Extensions: the tagged fields at the end of a message or an edit, from data format 7 on.
//!
//! Each extension is a number, its *tag*, and some bytes. The tag's parity says what happens to the
//! extension, so a program can also handle the tags of later versions:
//!
//! - An odd tag is *content*, which belongs to the current text. An edit replaces it. A server
//!   removes it while it withholds the text from a reader.
//! - An even tag stays with the message, whatever happens to the text.
//!
//! Some extensions are *marks*, which say what [`Kind`] of message this is, such as a poll.

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::alert::AlertContent;
use super::content::Kind;
use super::layout::Layout;
use super::mentioned::MentionedUsers;
use super::to_bytes;

/// The most extensions in a list.
pub const EXTENSIONS_MAX: usize = 32;

// The tags. They are stored on disk, and listed in `docs/reference/protocol.md`.

/// Marks a message as plain text, although its text looks like another kind. The value is empty.
const TEXT: u16 = 1;
/// Marks a message as a poll. The value is empty.
const POLL: u16 = 2;
/// Holds an app's [`Layout`].
const LAYOUT: u16 = 3;
/// Marks a message as a forward. The value is the identity of the original message.
const FORWARD: u16 = 4;
/// See [`Extensions::set_streamed`]. The value is empty.
const STREAMED: u16 = 5;
/// Marks a message as the announcement of a call. The value is empty.
const CALL: u16 = 6;
/// Marks a message as an alert, and holds its [`AlertContent`].
const ALERT: u16 = 7;
/// Holds the [`MentionedUsers`] of a scheduled message.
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

/// The extensions of a message or an edit, in ascending order of their tags. No tag occurs twice.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Extensions(Vec<Extension>);

impl<'de> Deserialize<'de> for Extensions {
    fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let list = Vec::<Extension>::deserialize(from)?;
        let tags_ascend = list.is_sorted_by(|first, second| first.tag < second.tag);
        if list.len() > EXTENSIONS_MAX || !tags_ascend {
            return Err(serde::de::Error::custom("too many extensions, or tags out of order"));
        }
        Ok(Self(list))
    }
}

impl Extensions {
    pub const NONE: Self = Self(Vec::new());

    /// Decodes a list, and ignores any bytes after it. A malformed list counts as empty, so that
    /// the message's text can still be read.
    pub fn decode(bytes: &[u8]) -> Self {
        postcard::from_bytes(bytes).unwrap_or_default()
    }

    /// The bytes to append to a message or an edit. An empty list takes no bytes.
    pub fn encode(&self) -> Vec<u8> {
        if self.is_empty() { Vec::new() } else { to_bytes(self) }
    }

    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// A list that contains only this mark. It is empty for `None` and for an alert.
    pub fn marking(mark: Option<Kind>) -> Self {
        let (tag, value) = match mark {
            // An alert's mark holds the alert's data, so only `set_alert` can add it.
            None | Some(Kind::Alert) => return Self::NONE,
            Some(Kind::Text) => (TEXT, Vec::new()),
            Some(Kind::Poll) => (POLL, Vec::new()),
            Some(Kind::Forward(original)) => (FORWARD, to_bytes(&original)),
            Some(Kind::Call) => (CALL, Vec::new()),
        };
        Self(vec![Extension { tag, value: value.into() }])
    }

    /// The kind that the list marks its message as. `None` if the list has no mark.
    ///
    /// An edit can add a `TEXT` mark beside the message's own mark. `TEXT` has the lowest tag and
    /// the search starts at the highest, so the edit doesn't change the message's kind.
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

    /// The value of the extension with this tag.
    fn value_of(&self, tag: u16) -> Option<&[u8]> {
        let extension = self.0.iter().find(|extension| extension.tag == tag)?;
        Some(extension.value.as_slice())
    }

    /// Adds an extension at its place in the order, replacing any that has the same tag.
    fn insert(&mut self, tag: u16, value: Vec<u8>) {
        self.0.retain(|extension| extension.tag != tag);
        let at = self.0.partition_point(|extension| extension.tag < tag);
        self.0.insert(at, Extension { tag, value: value.into() });
    }

    /// Sets the blocks that an app shows in the message.
    pub fn set_layout(&mut self, layout: &Layout) {
        self.insert(LAYOUT, to_bytes(layout));
    }

    pub fn remove_layout(&mut self) {
        self.0.retain(|extension| extension.tag != LAYOUT);
    }

    pub fn layout(&self) -> Option<Layout> {
        postcard::from_bytes(self.value_of(LAYOUT)?).ok()
    }

    pub fn set_alert(&mut self, alert: &AlertContent) {
        self.insert(ALERT, to_bytes(alert));
    }

    pub fn alert(&self) -> Option<AlertContent> {
        postcard::from_bytes(self.value_of(ALERT)?).ok()
    }

    /// Records whom the `@names` in a scheduled message mean, unless there are none. A message that
    /// has been sent needs no extension for this, because it has `MessageDetails::mentioned`.
    pub fn set_mentioned(&mut self, users: &MentionedUsers) {
        if users.iter().next().is_some() {
            self.insert(MENTIONED, to_bytes(users));
        }
    }

    pub fn mentioned(&self) -> Option<MentionedUsers> {
        postcard::from_bytes(self.value_of(MENTIONED)?).ok()
    }

    /// Records that an edit is automatic: it continues an answer that an app sends bit by bit, or
    /// repeats an alert. The message is then not shown as edited.
    pub fn set_streamed(&mut self) {
        self.insert(STREAMED, Vec::new());
    }

    pub fn is_streamed(&self) -> bool {
        self.0.iter().any(|extension| extension.tag == STREAMED)
    }

    /// A copy of the list with only the content extensions, which have odd tags.
    #[must_use]
    pub fn content(&self) -> Self {
        Self(self.0.iter().filter(|extension| extension.is_content()).cloned().collect())
    }

    /// Replaces the content extensions with those of `edit`, and keeps the others. If that makes
    /// too many, the edit's highest tags are dropped.
    pub fn replace_content(&mut self, edit: &Self) {
        self.0.retain(|extension| !extension.is_content());
        self.0.extend(edit.content().0);
        self.0.truncate(EXTENSIONS_MAX);
        self.0.sort_by_key(|extension| extension.tag);
    }
}
