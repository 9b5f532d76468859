//! `upload`: sends a file, and waits until it is replicated.
//!
//! An upload has two steps: sending the message that describes the file, then sending the file's
//! bytes. If the second step fails, or the user cancels with Ctrl-C, the command tries to delete
//! the message.
//!
//! Input that can only be read once, such as a pipe, is first copied ("spooled") to a temporary
//! file.

use std::fs::File;
use std::io::{self, IsTerminal as _, Read};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use chatty_client::sanitize::one_line;
use chatty_client::transfer::{Source, TransferFailure, Uploaded};
use chatty_client::{Chat, Extras, MessageId, Target};
use chatty_protocol::types::file::format_size;
use serde::Serialize;
use tokio::time::timeout;

use crate::Trouble;
use crate::args::{ExtrasArgs, room_name};
use crate::commands::rooms::{new_room_warning, shell_quote};
use crate::commands::run::{CommandContext, target};
use crate::commands::send::{ACK_TIMEOUT, mention_warning, resolve_extras};
use crate::commands::signals::StopSignals;
use crate::files::{LocalFile, Metadata};
use crate::output::json::{FileObject, milliseconds};
use crate::output::printer;
use crate::output::progress::TransferBar;

/// How many bytes of a stream are copied between checks of the upload limits.
const SPOOL_STEP_BYTES: u64 = 16 << 20;
/// How long a failed or cancelled upload tries to delete its message.
const CLEANUP_TIMEOUT: Duration = Duration::from_secs(5);
const CANCELLED: &str = "the upload was cancelled";

#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// The room's name, or @NICK for a direct message.
    #[arg(value_name = "ROOM|@NICK", value_parser = room_name)]
    room: String,
    /// The file, or `-` to read it from standard input.
    file: PathBuf,
    /// A caption. Put `--` before one that starts with a dash.
    text: Option<String>,
    /// The name that others see [default: the file's name, or "stdin"].
    #[arg(long)]
    name: Option<String>,
    /// Send a photo unchanged, including where it was taken.
    #[arg(long)]
    original: bool,
    #[command(flatten)]
    extras: ExtrasArgs,
}

/// The JSON output for a finished upload.
#[derive(Serialize)]
struct UploadedObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    room: &'a str,
    mid: String,
    level: &'static str,
    /// How many servers are known to have the whole file on disk.
    replicas: u16,
    server: &'a str,
    /// How long the command took.
    ms: f64,
    /// How many bytes were sent, including those that were repeated after a failover.
    sent: u64,
    file: FileObject<'a>,
}

pub async fn run(context: &CommandContext, arguments: &Arguments) -> Result<(), Trouble> {
    let started = Instant::now();
    let to = target(&arguments.room)?;
    let caption = arguments.text.as_deref().unwrap_or_default();
    if let Some(warning) = mention_warning(&to, caption) {
        printer::note(&warning);
    }
    let input = Input::open(&arguments.file)?;
    let chat = context.connect_for_transfer().await?;
    let extras = resolve_extras(chat, &to, &arguments.extras).await?;

    let mut file = match input {
        Input::File(file) => file,
        Input::Stream { stream, name } => spool(chat, stream, &name).await?,
    };
    file.name = arguments.name.clone().unwrap_or(file.name);

    // Ask the server whether it accepts this size, before reading and hashing the whole file.
    chat.check_upload(file.size).await?;
    let source = file.prepare(Metadata::keep_if(arguments.original)).await.map_err(Trouble::Say)?;
    // Look the room up first, because sending creates it.
    let room_warning = new_room_warning(chat, &to).await;

    let mut stop = StopSignals::listen()?;
    let upload = Upload { chat, room: &arguments.room, source: &source };
    let message = upload.send_message(&mut stop, to, caption, extras).await?;
    let uploaded = upload.send_bytes(&mut stop, message).await?;

    let attachment = source.attachment();
    let object = UploadedObject {
        kind: "uploaded",
        room: &arguments.room,
        mid: message.mid.to_string(),
        level: if uploaded.is_replicated { "replicated" } else { "stored" },
        replicas: uploaded.replicas,
        server: uploaded.server.as_str(),
        ms: milliseconds(started.elapsed()),
        sent: uploaded.sent_bytes,
        file: FileObject::new(attachment, caption),
    };
    context.out.print(&object, |paint| {
        let name = one_line(&attachment.name);
        let size = format_size(attachment.size);
        let mid = paint.dim(&object.mid);
        format!("uploaded {name} ({size}), {} ({} on disk) {mid}", object.level, object.replicas)
    })?;
    if let Some(warning) = &room_warning {
        printer::note(warning);
    }
    Ok(())
}

/// Where the bytes to upload come from.
enum Input {
    /// A regular file of known size.
    File(LocalFile),
    /// Something that can be read only once, such as standard input or a pipe.
    Stream { stream: Box<dyn Read + Send>, name: String },
}

impl Input {
    /// Opens what is at `path`, or standard input if that is `-`.
    fn open(path: &Path) -> Result<Self, Trouble> {
        if path == Path::new("-") {
            if io::stdin().is_terminal() {
                printer::note("reading the file from the terminal; end it with Ctrl-D");
            }
            return Ok(Self::Stream { stream: Box::new(io::stdin()), name: "stdin".into() });
        }

        if is_stream(path) {
            let failed = |error| Trouble::Say(format!("can't read {}: {error}", path.display()));
            let stream = File::open(path).map_err(failed)?;
            let name = path.to_string_lossy().into_owned();
            return Ok(Self::Stream { stream: Box::new(stream), name });
        }
        LocalFile::open(path).map(Self::File).map_err(Trouble::Say)
    }
}

/// Whether the size of what is at `path` can only be found by reading it, as for a pipe.
fn is_stream(path: &Path) -> bool {
    let Ok(metadata) = path.metadata() else { return false };
    if metadata.is_file() {
        // Files in `/proc` claim to be empty.
        return metadata.len() == 0;
    }
    !metadata.is_dir()
}

/// Copies a stream to a temporary file. The bytes have to be read more than once: the message needs
/// their hash before they are sent, and after a failover another server may need them again.
async fn spool(
    chat: &Chat,
    mut stream: Box<dyn Read + Send>,
    name: &str,
) -> Result<LocalFile, Trouble> {
    let folder = std::env::temp_dir();
    let failed = |error: io::Error| {
        Trouble::Say(format!("can't copy {name} to {} (TMPDIR): {error}", folder.display()))
    };
    let path = folder.join(format!("chatty-upload-{:016x}", chatty_client::chat::seed()?));
    let created = File::options().read(true).write(true).create_new(true).mode(0o600).open(&path);
    let mut file = created.map_err(failed)?;
    // The open file stays usable, and nothing is left behind when the program ends.
    std::fs::remove_file(&path).map_err(failed)?;

    let mut size = 0;
    loop {
        // The blocking task takes the stream and the file, and hands them back for the next step.
        let step = move || {
            let copied = io::copy(&mut stream.by_ref().take(SPOOL_STEP_BYTES), &mut file)?;
            Ok((stream, file, copied))
        };
        let copied;
        (stream, file, copied) = tokio::task::spawn_blocking(step).await?.map_err(failed)?;
        let has_stream_ended = copied < SPOOL_STEP_BYTES;
        if has_stream_ended {
            return LocalFile::new(file, name).map_err(failed);
        }

        // Stop as soon as the server would refuse the size, since the stream may be endless.
        size += copied;
        let refused = |failure| Trouble::Say(format!("stopped reading {name}: {failure}"));
        chat.check_upload(size).await.map_err(refused)?;
    }
}

/// Tries briefly to delete the message of a file that will never arrive. Returns whether it did.
pub async fn delete_unfinished(chat: &Chat, message: MessageId) -> bool {
    matches!(timeout(CLEANUP_TIMEOUT, chat.delete_message(message)).await, Ok(Ok(())))
}

/// What the two steps of an upload share.
struct Upload<'a> {
    chat: &'a Chat,
    /// The conversation as the user typed it.
    room: &'a str,
    /// The prepared file. Its `attachment` is the description that goes into the message.
    source: &'a Source,
}

impl Upload<'_> {
    /// The first step: sends the message that describes the file, and returns its ID.
    async fn send_message(
        &self,
        stop: &mut StopSignals,
        to: Target,
        caption: &str,
        extras: Extras,
    ) -> Result<MessageId, Trouble> {
        let sending = self.chat.send_file_with(to, self.source.attachment(), caption, extras);
        tokio::pin!(sending);
        match stop.unless_stopped(timeout(ACK_TIMEOUT, &mut sending)).await {
            Some(Ok(sent)) => return Ok(sent?),
            Some(Err(_timed_out)) => return Err(Trouble::Say(self.describe_unacknowledged())),
            None => {}
        }

        // The user cancelled. The message is on its way, and can only be deleted once it has
        // arrived, so wait a little longer.
        match stop.unless_stopped(timeout(CLEANUP_TIMEOUT, sending)).await {
            Some(Ok(sent)) => Err(self.abandon(stop, sent?, CANCELLED).await),
            // The wait timed out, or the user cancelled that too.
            Some(Err(_)) | None => {
                Err(Trouble::Say(format!("{CANCELLED}; {}", self.describe_unacknowledged())))
            }
        }
    }

    fn describe_unacknowledged(&self) -> String {
        format!("the message was not acknowledged{}", self.chat.troubles())
    }

    /// The second step: sends the file's bytes, with a progress bar.
    async fn send_bytes(
        &self,
        stop: &mut StopSignals,
        message: MessageId,
    ) -> Result<Uploaded, Trouble> {
        let file = self.source.attachment();
        let bar = TransferBar::new(&file.name, file.size);
        let uploading = self
            .chat
            .upload_file(message, self.source, move |progress| bar.update_upload(progress));
        match stop.unless_stopped(uploading).await {
            Some(Ok(uploaded)) => Ok(uploaded),
            // One server has the whole file and keeps trying to replicate it, so the message stays.
            Some(Err(failure @ TransferFailure::NotReplicated(_))) => Err(Trouble::Say(format!(
                "{failure}; keep your copy, but don't send it again: it is message {}",
                message.mid
            ))),
            Some(Err(failure)) => Err(self.abandon(stop, message, &failure.to_string()).await),
            None => Err(self.abandon(stop, message, CANCELLED).await),
        }
    }

    /// Tries to delete the message of a failed upload. Returns the command's error, which gives the
    /// `reason` and says what became of the message.
    async fn abandon(&self, stop: &mut StopSignals, message: MessageId, reason: &str) -> Trouble {
        let is_deleted = stop.unless_stopped(delete_unfinished(self.chat, message)).await;
        if is_deleted == Some(true) {
            return Trouble::Say(format!("{reason}; its message is deleted"));
        }

        let command = format!("chatty delete-message {} {}", shell_quote(self.room), message.mid);
        Trouble::Say(format!("{reason}; to remove its message: `{command}`"))
    }
}
