//! The commands of piped mode that use local files: `/upload` sends a file, and `/save` downloads
//! the file of a message. The session runs them only with `--allow-files`.
//!
//! An upload has two steps. [`Upload::announce`] sends a message that describes the file, and
//! [`upload`] then sends the file's bytes. In between, other users see the message as unfinished.

use std::path::{Path, PathBuf};

use chatty_client::transfer::{Progress, Source, TransferFailure};
use chatty_client::{Chat, Code, DetailedMessage, Failure, MessageId, Target, sanitize};
use chatty_protocol::types::file::format_size;
use chatty_view::commands::grammar::split;

use super::format::{Span, info};
use crate::commands::upload::delete_unfinished;
use crate::files::{Destination, LocalFile, Metadata, Overwrite};

/// The error for `/upload` or `/save` without `--allow-files`. The option exists because a script
/// may pass on lines from other users, who must not get access to local files.
pub const NOT_ALLOWED: &str =
    "/upload and /save use this computer's files, so they need --allow-files";

/// The arguments of `/upload`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Upload {
    path: PathBuf,
    caption: String,
    /// Whether a photo keeps its metadata, such as where it was taken. `--original` keeps it.
    metadata: Metadata,
}

impl Upload {
    /// Parses `[--original] PATH [TEXT]`. A path with spaces is in double quotes. Returns `None` if
    /// the path is missing or its quote is not closed.
    pub fn parse(arguments: &str) -> Option<Self> {
        // `split` returns the first word and the rest.
        let (metadata, rest) = match split(arguments) {
            ("--original", rest) => (Metadata::Keep, rest),
            _ => (Metadata::Strip, arguments),
        };
        let (path, caption) = match rest.strip_prefix('"') {
            Some(quoted) => quoted.split_once('"')?,
            None => split(rest),
        };
        let caption = caption.trim_start().to_owned();
        (!path.is_empty()).then(|| Self { path: path.into(), caption, metadata })
    }

    /// Reads and hashes the file, and sends its message. Returns the message's ID and the source of
    /// the file's bytes, which are the arguments for [`upload`].
    pub async fn announce(self, chat: &Chat, to: Target) -> Result<(MessageId, Source), Failure> {
        let file = LocalFile::open(&self.path).map_err(to_failure)?;
        // Check the cluster's size limits before the work of hashing.
        chat.check_upload(file.size).await?;
        let source = file.prepare(self.metadata).await.map_err(to_failure)?;

        let reply_to = None;
        let message = chat.send_file(to, source.attachment(), &self.caption, reply_to).await?;
        Ok((message, source))
    }
}

/// Uploads the bytes of an announced file. If they will never arrive, tries to delete the file's
/// message. The error is a text for the user.
pub async fn upload(chat: &Chat, message: MessageId, source: &Source) -> Result<(), String> {
    match chat.upload_file(message, source, ignore_progress).await {
        Ok(_) => Ok(()),
        // One server has the whole file and keeps trying to replicate it, so the message stays.
        Err(failure @ TransferFailure::NotReplicated(_)) => Err(failure.to_string()),
        Err(failure) => {
            let is_deleted = delete_unfinished(chat, message).await;
            if is_deleted {
                Err(format!("{failure}; its message is deleted"))
            } else {
                Err(format!("{failure}; its message {} remains", message.mid))
            }
        }
    }
}

/// Downloads a message's file, and returns the output line that says where it was saved.
///
/// `wanted_path` is a file or a folder, or `None` for the current folder. An existing file is never
/// replaced.
pub async fn save(
    chat: &Chat,
    message: &DetailedMessage,
    wanted_path: Option<&Path>,
) -> Result<Vec<Span>, Failure> {
    let file = message.file.as_ref().ok_or_else(|| to_failure("that message has no file"))?;
    let destination =
        Destination::create(wanted_path, &file.name, Overwrite::Never).map_err(to_failure)?;

    let writer = destination.writer().map_err(to_failure)?;
    chat.download(message, writer, ignore_progress).await.map_err(to_failure)?;
    let path = destination.finish().await.map_err(to_failure)?;

    let line = format!("saved {} ({})", path.display(), format_size(file.size));
    Ok(info(sanitize::one_line(&line)))
}

/// The progress callback of transfers. Piped mode shows no progress.
fn ignore_progress(_: Progress) {}

/// Wraps any other error in a [`Failure`], so that the session reports it like a rejected request.
fn to_failure(reason: impl ToString) -> Failure {
    Failure::Refused(Code::Invalid, reason.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn upload_takes_an_option_a_path_and_a_caption() {
        for (arguments, path, caption, metadata) in [
            ("a.jpg", "a.jpg", "", Metadata::Strip),
            ("a.jpg at  dawn --original", "a.jpg", "at  dawn --original", Metadata::Strip),
            ("--original \"my deck.jpg\" at dawn", "my deck.jpg", "at dawn", Metadata::Keep),
        ] {
            let expected = Upload { path: path.into(), caption: caption.into(), metadata };
            assert_eq!(Upload::parse(arguments), Some(expected));
        }
        for wrong in ["", "--original", "\"\"", "\"a.jpg"] {
            assert_eq!(Upload::parse(wrong), None, "{wrong}");
        }
    }
}
