//! The lines of an export, as `docs/operate/export.md` documents them.
//!
//! IDs are opaque strings that only need to be unique within the export, and a message's only within
//! its room. Readers ignore unknown keys.

use std::borrow::Cow;
use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The name of the JSON Lines file in an export's folder.
pub const RECORDS_FILE: &str = "export.jsonl";
/// The folder beside it that holds the files of messages.
pub const FILES_FOLDER: &str = "files";
/// The version of the format that this program writes.
pub const VERSION: u32 = 1;

/// One line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Record {
    /// The first line.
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
    /// Whether it is a program.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub bot: bool,
    /// Their full name.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub full_name: String,
    /// Their email address, which only the owner and operators see.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub email: String,
    /// What they do.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub title: String,
    /// Their IANA time zone.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub time_zone: String,
    /// Where their photo is, like [`File::path`].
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
    /// Whether newcomers join it.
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
    /// Where its image is, like [`File::path`].
    pub path: String,
    /// Where to download its image if `path` is empty, like [`File::url`].
    #[serde(skip)]
    pub url: Option<String>,
}

/// Who may read a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RoomKind {
    /// Everyone.
    Public,
    /// Its members.
    #[default]
    Private,
    /// Its members. It has no name, and may have more than two members.
    Direct,
}

/// A message in its current state.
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
    /// Its file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<File>,
    /// Further files. Each becomes a message of its own, but the first may take the place of `file`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<File>,
    /// Whether it is pinned.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub pinned: bool,
    /// Whether it is a reply that is shown only in its thread.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub thread_only: bool,
    /// The author and the time of its thread's first message, which the export may lack.
    #[serde(skip)]
    pub thread_start: Option<(String, Timestamp)>,
    /// The ID of the message whose file or further text this is.
    #[serde(skip)]
    pub part_of: Option<String>,
}

impl Message {
    /// The part for a file. Files are numbered from 1, including missing ones.
    pub(crate) fn file_part(&self, number: usize, file: File) -> Self {
        Self { file: Some(file), ..self.part(&format!("file{number}")) }
    }

    /// An empty message that follows this one.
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
    /// The emoji itself, not its name.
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
    /// Where its bytes are, relative to [`RECORDS_FILE`]. `None` if they could not be exported.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// Where to download it if the export lacks it. It may contain a token, so it is never shown.
    #[serde(skip)]
    pub url: Option<String>,
    /// The line of text that stands for one of [`Message::files`] while its bytes are missing. If
    /// empty, the line is its name.
    #[serde(skip)]
    pub link: String,
    /// Where its thumbnail is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thumbnail: Option<String>,
    /// The width of an image or a video in pixels.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub width: Option<u32>,
    /// Its height.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub height: Option<u32>,
}

/// Unix milliseconds, written in RFC 3339 format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Timestamp(pub u64);

impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time =
            i64::try_from(self.0).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
        write!(f, "{:.3}", time.unwrap_or(jiff::Timestamp::MAX))
    }
}

impl Serialize for Timestamp {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Timestamp {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let time = Cow::<str>::deserialize(from)?.parse::<jiff::Timestamp>().ok();
        let ms = time.and_then(|time| u64::try_from(time.as_millisecond()).ok());
        let reason = "a time must be after 1970 and look like 2026-01-31T12:00:00Z";
        ms.map(Self).ok_or_else(|| serde::de::Error::custom(reason))
    }
}
