//! Attachments: what a message shows of its file ([`FileSummary`]), and the user's uploads.
//!
//! The view never handles a file's bytes. It sends the message that describes the file, and fetches
//! the *ticket*, a token that authorizes the transfer. Sending a file takes these steps:
//!
//! - The front end may first ask whether the size is allowed, which results in an [`UploadCheck`].
//! - It hashes the file into a [`PreparedFile`], and passes that to the view in a [`FileMessage`].
//! - The view lists an [`Upload`] in its snapshots. Once that has a ticket, the front end transfers
//!   the bytes from its *source*, the local file, and sends [`UploadReport`]s.

use std::sync::Arc;

use chatty_protocol::types::file::{
    Attachment, Dimensions, PieceHashes, SNIFF_BYTES, Thumbnail, format_size,
};
use chatty_protocol::types::strings::hex;
use serde::{Deserialize, Serialize};

use super::{ConversationId, RequestStatus};

/// The file of a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct FileSummary {
    /// Its name.
    pub name: String,
    /// Its size in bytes.
    pub size: u64,
    /// Its size as text, such as `1.2 MB`.
    pub size_text: String,
    /// Its media type according to the sender.
    pub media_type: String,
    /// Its BLAKE3 hash in hexadecimal.
    pub hash: String,
    /// Its width and height in pixels, if it is an image or a video.
    pub dimensions: Option<(u32, u32)>,
    /// Whether it has a thumbnail.
    pub has_thumbnail: bool,
    /// The ticket for transferring it, which works on every server. Absent until a server has issued one, and replaced
    /// before it expires.
    pub ticket: Option<String>,
    /// How far it has got.
    pub state: FileStatus,
    /// Its entry in [`Snapshot::uploads`](super::Snapshot::uploads), if it has one.
    pub upload: Option<Upload>,
    // The description from the message, from which the public fields above are derived.
    #[serde(skip)]
    attachment: Arc<Attachment>,
}

impl FileSummary {
    /// Describes a file whose state is not known yet.
    pub fn new(file: Arc<Attachment>) -> Self {
        Self {
            name: file.name.clone(),
            size: file.size,
            size_text: format_size(file.size),
            media_type: file.media_type.clone(),
            hash: hex::encode(&file.hash),
            dimensions: file.dimensions.map(|size| (size.width, size.height)),
            has_thumbnail: file.thumbnail.is_some(),
            ticket: None,
            state: FileStatus::Unknown,
            upload: None,
            attachment: file,
        }
    }

    /// The file's description as its message carries it. A download is verified against this.
    pub fn attachment(&self) -> &Attachment {
        &self.attachment
    }
}

/// How far a file has got. It can be downloaded once it is stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum FileStatus {
    /// No server has reported it yet.
    #[default]
    Unknown,
    /// No reachable server has all of it, and nobody is uploading it.
    Incomplete,
    /// It is being uploaded.
    Uploading,
    /// At least one server has all of it.
    Stored,
    /// A majority of servers has all of it.
    Replicated,
    /// It was uploaded in full, but no reachable server has a good copy.
    Unreachable,
    /// It was uploaded in full, but no server has a good copy any more.
    Lost,
}

/// Identifies an upload within one session.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
pub struct UploadId(pub u64);

/// One of the user's files that is not replicated yet. The front end finds its source by `hash`, and transfers it while
/// it has a `ticket` and no `error`. Once it leaves the list, the front end stops and can drop the source.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Upload {
    /// The upload's id.
    pub id: UploadId,
    /// The file's name.
    pub name: String,
    /// The file's size in bytes.
    pub size: u64,
    /// The file's hash in hexadecimal.
    pub hash: String,
    /// The link to its message, once a server has stored that. Save it with the source for
    /// [`Action::ResumeUpload`](super::Action::ResumeUpload). Until then the outbox brings the upload back after a
    /// restart.
    pub link: Option<String>,
    /// The ticket to upload with.
    pub ticket: Option<String>,
    /// The progress that the front end last reported.
    pub sent_bytes: u64,
    /// Why it has stopped. [`Action::RetryUpload`](super::Action::RetryUpload) clears it.
    pub error: Option<String>,
}

/// What a front end reports about a transfer.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum UploadReport {
    /// This many bytes have arrived.
    Progress(u64),
    /// It has stopped, for this reason.
    Failed(String),
    /// A server reported the file as replicated.
    Replicated,
}

/// The result of an [`Action::CheckUpload`](super::Action::CheckUpload).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct UploadCheck {
    /// The size that was asked about.
    pub size: u64,
    /// It fails only if a server refuses. Without a response it ends as done, because sending checks the limits again.
    pub status: RequestStatus,
}

/// A file that a front end has hashed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct PreparedFile {
    /// Its name. Paths and unsafe characters are removed from it.
    pub name: String,
    /// Its size in bytes.
    pub size: u64,
    /// Its first 64 bytes, or all if it has fewer. They determine its media type.
    pub head: Vec<u8>,
    /// Its BLAKE3 hash in hexadecimal.
    pub hash: String,
    /// Its width and height in pixels, if it is an image or a video.
    pub dimensions: Option<(u32, u32)>,
    /// Its thumbnail's size, at most 512 KiB, and BLAKE3 hash in hexadecimal.
    pub thumbnail: Option<(u32, String)>,
}

const _: () = assert!(SNIFF_BYTES == 64, "update the description of `head`");

impl PreparedFile {
    /// Converts the file to the form that a message carries. `None` if a hash is malformed.
    pub(crate) fn to_attachment(&self) -> Option<Attachment> {
        let decode_hash = |hash: &str| hex::decode(hash)?.try_into().ok();

        // The constructors of `Attachment` and `Thumbnail` compute hashes from content, which only
        // the front end has. So both get empty content, and then the front end's values.
        let mut file = Attachment::new(&self.name, self.size, &self.head, &PieceHashes::default());
        file.hash = decode_hash(&self.hash)?;
        file.dimensions = self.dimensions.map(|(width, height)| Dimensions { width, height });

        if let Some((size, hash)) = &self.thumbnail {
            let mut thumbnail = Thumbnail::of(&[])?;
            thumbnail.size = *size;
            thumbnail.hash = decode_hash(hash)?;
            file.thumbnail = Some(thumbnail);
        }
        Some(file)
    }
}

/// A message with a file, to be sent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct FileMessage {
    /// Where to send it. The user may have switched conversations while the file was being hashed.
    pub conversation: ConversationId,
    /// Whether it is a reply to the open thread's root. If not, it uses and ends the composer's reply mode.
    pub in_thread: bool,
    /// The file.
    pub file: PreparedFile,
    /// The caption, which may be empty. It is not parsed for commands.
    pub caption: String,
}
