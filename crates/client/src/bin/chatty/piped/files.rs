//! `/upload` and `/save`.

use std::path::{Path, PathBuf};

use chatty_client::transfer::{Source, TransferFailure};
use chatty_client::{Chat, Code, DetailedMessage, Failure, MessageId, Target, sanitize};
use chatty_protocol::types::file::format_size;
use chatty_view::commands::grammar::split;

use super::format::{Span, info};
use crate::commands::upload::delete_unfinished;
use crate::files::{Destination, LocalFile, Metadata, Overwrite};

/// Existing scripts may pass on lines from other users, who must not get access to local files.
pub const NOT_ALLOWED: &str =
    "/upload and /save use this computer's files, so they need --allow-files";

/// The arguments of `/upload`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Upload {
    path: PathBuf,
    caption: String,
    metadata: Metadata,
}

impl Upload {
    /// Parses `[--original] PATH [TEXT]`. A path with spaces is in double quotes.
    pub fn parse(arguments: &str) -> Option<Self> {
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

    /// Prepares the file and sends its message.
    pub async fn announce(self, chat: &Chat, to: Target) -> Result<(MessageId, Source), Failure> {
        let file = LocalFile::open(&self.path).map_err(refused)?;
        chat.check_upload(file.size).await?;
        let source = file.prepare(self.metadata).await.map_err(refused)?;
        Ok((chat.send_file(to, source.attachment(), &self.caption, None).await?, source))
    }
}

/// Uploads the bytes. If they will never arrive, deletes the message.
pub async fn upload(chat: &Chat, message: MessageId, source: &Source) -> Result<(), String> {
    match chat.upload_file(message, source, drop).await {
        Ok(_) => Ok(()),
        Err(failure @ TransferFailure::NotReplicated(_)) => Err(failure.to_string()),
        Err(failure) if delete_unfinished(chat, message).await => {
            Err(format!("{failure}; its message is deleted"))
        }
        Err(failure) => Err(format!("{failure}; its message {} remains", message.mid)),
    }
}

/// Saves a message's file without replacing any, and says where.
pub async fn save(
    chat: &Chat,
    message: &DetailedMessage,
    wanted: Option<&Path>,
) -> Result<Vec<Span>, Failure> {
    let file = message.file.as_ref().ok_or_else(|| refused("that message has no file"))?;
    let destination = Destination::create(wanted, &file.name, Overwrite::Never).map_err(refused)?;
    chat.download(message, destination.writer().map_err(refused)?, drop).await.map_err(refused)?;
    let path = destination.finish().await.map_err(refused)?;
    let line = format!("saved {} ({})", path.display(), format_size(file.size));
    Ok(info(sanitize::one_line(&line)))
}

fn refused(reason: impl ToString) -> Failure {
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
