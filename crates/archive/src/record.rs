//! The records of chatty's export format, which `docs/operate/export.md` documents. An export is a
//! JSON Lines file with one [`Record`] on each line, and a folder with the files that they name.
//!
//! An import converts Slack's and Mattermost's exports to the same types. The fields that are
//! marked `#[serde(skip)]` are not part of the format: they are only filled in during an import.
//!
//! IDs are opaque strings that only need to be unique within the export. A message's ID only needs
//! to be unique within its room. Unknown keys are ignored when a record is read.

use std::borrow::Cow;
use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The name of the JSON Lines file in an export's folder.
pub const RECORDS_FILE: &str = "export.jsonl";
/// The name of the folder beside [`RECORDS_FILE`] that holds the files of messages.
pub const FILES_FOLDER: &str = "files";
/// The version of the format that this program writes.
pub const VERSION: u32 = 1;

/// One line of an export.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Record {
    /// The header, which is the first line.
    Export(Header),
    /// An author or a member.
    User(User),
    /// A room or a direct conversation.
    Room(Room),
    /// A message.
    Message(Message),
    /// A custom emoji.
    Emoji(Emoji),
}

/// Describes an export.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    /// The format's [`VERSION`].
    pub version: u32,
    /// Identifies the chat that was exported. Exports with the same source share their IDs, so
    /// importing a later one adds only what is new.
    pub source: String,
}

/// An author or a member.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct User {
    /// Their ID.
    pub id: String,
    /// Their name.
    pub name: String,
    /// Whether the user is a program rather than a person.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub bot: bool,
    /// Their full name.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub full_name: String,
    /// Their email address, which only the owner and operators see.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub email: String,
    /// Their job title.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub title: String,
    /// Their IANA time zone.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub time_zone: String,
    /// The path of their photo, relative to the folder of [`RECORDS_FILE`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub photo: Option<String>,
    /// Where to download their photo, like [`File::url`].
    #[serde(skip)]
    pub photo_url: Option<String>,
    /// Whether their account was deactivated, so that they get no invitation.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deactivated: bool,
}

/// A room or a direct conversation.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Room {
    /// Its ID.
    pub id: String,
    /// Who may read it.
    pub kind: RoomKind,
    /// Its name, which is empty for a direct conversation.
    #[serde(default)]
    pub name: String,
    /// Its topic.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub topic: String,
    /// The ID of the user who owns it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// The IDs of its members.
    #[serde(default)]
    pub members: Vec<String>,
    /// Whether it is archived.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub archived: bool,
    /// Whether it is a default room, which new users join automatically.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub default: bool,
    /// The IDs of the members who have it as a favourite.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub favourite_of: Vec<String>,
}

/// A custom emoji.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Emoji {
    /// Its name, without colons.
    pub name: String,
    /// The path of its image, relative to the folder of [`RECORDS_FILE`].
    pub path: String,
    /// Where to download its image if `path` is empty, like [`File::url`].
    #[serde(skip)]
    pub url: Option<String>,
}

/// Who may read a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RoomKind {
    /// A room that everyone may read.
    Public,
    /// A room that only its members may read.
    #[default]
    Private,
    /// A direct conversation, which only its members may read. It has no name, and may have more
    /// than two members.
    Direct,
}

/// A message as it was at the time of the export, after any edits.
///
/// A message in chatty has a limited length and at most one file. So an import may split one of
/// these into several *parts*: the message itself, followed by further messages for the rest of its
/// text and for its other files.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Message {
    /// The ID of its room.
    pub room: String,
    /// Its ID.
    pub id: String,
    /// The ID of its author.
    pub author: String,
    /// The author's name when they sent it. If empty, the [`User`]'s name applies.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// When it was sent.
    pub time: Timestamp,
    /// Its text. For a message with a file, this is only the caption.
    #[serde(default)]
    pub text: String,
    /// When it was last edited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edited: Option<Timestamp>,
    /// The ID of the message that it replies to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reply_to: Option<String>,
    /// The ID of its thread's first message, if that is not `reply_to`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thread: Option<String>,
    /// The IDs of the users whom it mentions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mentions: Vec<String>,
    /// If it is urgent, the IDs of the users who were asked to acknowledge it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub urgent_for: Vec<String>,
    /// Its reactions, earliest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reactions: Vec<Reaction>,
    /// The attached file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<File>,
    /// Further attached files. An import makes each a part of its own, except that it may move the
    /// first one to `file` if that is `None`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<File>,
    /// Whether it is pinned.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub pinned: bool,
    /// Whether it is a reply that is shown only in its thread.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub thread_only: bool,
    /// The author's ID and the time of its thread's first message. With these, an import can refer
    /// to that message even if the export lacks it.
    #[serde(skip)]
    pub thread_start: Option<(String, Timestamp)>,
    /// For each part after the first, the ID of the message that it was split from.
    #[serde(skip)]
    pub part_of: Option<String>,
}

impl Message {
    /// Makes the part that holds one of this message's files. `number` counts the message's files
    /// from 1, including those that the export lacks.
    pub(crate) fn file_part(&self, number: usize, file: File) -> Self {
        Self { file: Some(file), ..self.part(&format!("file{number}")) }
    }

    /// Makes an empty part of this message, with the same author, time and thread. The part's ID is
    /// the message's ID, followed by `#` and `suffix`.
    pub(crate) fn part(&self, suffix: &str) -> Self {
        Self {
            room: self.room.clone(),
            id: format!("{}#{suffix}", self.id),
            author: self.author.clone(),
            name: self.name.clone(),
            time: self.time,
            reply_to: self.reply_to.clone(),
            thread: self.thread.clone(),
            thread_only: self.thread_only,
            thread_start: self.thread_start.clone(),
            part_of: Some(self.id.clone()),
            ..Self::default()
        }
    }
}

/// The users who reacted to a message with one emoji.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reaction {
    /// A standard emoji's characters, such as `👍`, or a custom emoji's `:name:`.
    pub emoji: String,
    /// The users' IDs, earliest first.
    pub users: Vec<String>,
}

/// A message's file.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct File {
    /// Its name.
    pub name: String,
    /// Its size in bytes.
    pub size: u64,
    /// Its media type according to its sender.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub media_type: Option<String>,
    /// Its BLAKE3 hash in hexadecimal. If given, the import checks it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hash: Option<String>,
    /// Its path, relative to the folder of [`RECORDS_FILE`]. `None` if the export lacks the file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// Where to download the file if the export lacks it. The URL may contain a token, so it is
    /// never shown.
    #[serde(skip)]
    pub url: Option<String>,
    /// The text, usually a link, that an import adds to the message if this file is missing. If
    /// the text is empty, the file's name is added. It is only used for [`Message::files`].
    #[serde(skip)]
    pub link: String,
    /// The path of its thumbnail, like `path`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thumbnail: Option<String>,
    /// The width of an image or a video in pixels.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub width: Option<u32>,
    /// The height of an image or a video in pixels.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub height: Option<u32>,
}

/// A time in Unix milliseconds. It is displayed and serialized in RFC 3339 format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Timestamp(pub u64);

impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time =
            i64::try_from(self.0).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
        // The precision is the number of digits after the seconds.
        write!(f, "{:.3}", time.unwrap_or(jiff::Timestamp::MAX))
    }
}

impl Serialize for Timestamp {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Timestamp {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let time = Cow::<str>::deserialize(deserializer)?.parse::<jiff::Timestamp>().ok();
        let ms = time.and_then(|time| u64::try_from(time.as_millisecond()).ok());
        let reason = "a time must be after 1970 and look like 2026-01-31T12:00:00Z";
        ms.map(Self).ok_or_else(|| serde::de::Error::custom(reason))
    }
}
