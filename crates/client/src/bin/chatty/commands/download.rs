//! The `download` command fetches the file that is attached to a message. `--output` decides where
//! the bytes go:
//!
//! - To standard output, for `-`. The command then prints nothing else there.
//! - Straight into a device or a named pipe, if the path names one.
//! - Otherwise to a regular file. A [`Destination`] writes it under a temporary name, and gives it
//!   its final name once it is complete.

use std::fs::File;
use std::io::{self, IsTerminal as _};
use std::os::fd::AsFd as _;
use std::path::{Path, PathBuf};

use chatty_client::sanitize::one_line;
use chatty_client::transfer::TransferFailure;
use chatty_client::{Attachment, Chat, DetailedMessage};
use chatty_protocol::types::file::format_size;
use serde::Serialize;

use crate::Trouble;
use crate::commands::messages::MessageArgs;
use crate::commands::run::CommandContext;
use crate::commands::signals::StopSignals;
use crate::files::{Destination, Overwrite};
use crate::output::json::FileObject;
use crate::output::progress::TransferBar;

#[derive(Debug, clap::Args)]
pub struct Arguments {
    #[command(flatten)]
    message: MessageArgs,
    /// The file or folder to save it in, or `-` for standard output [default: its own name in the current folder,
    /// with a number if that is taken, as in "deck (2).jpg"].
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Replace an existing file.
    #[arg(long)]
    force: bool,
}

/// The result, as `--json` prints it. `path` is where the file was saved.
#[derive(Serialize)]
struct DownloadedObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    room: &'a str,
    mid: String,
    path: &'a str,
    file: FileObject<'a>,
}

/// Finds the message, and downloads its file.
pub async fn run(context: &CommandContext, arguments: &Arguments) -> Result<(), Trouble> {
    let output = arguments.output.as_deref();
    let is_stdout = output.is_some_and(|path| path == "-" || path == "/dev/stdout");
    if is_stdout && io::stdout().is_terminal() {
        let reason = "a file could disturb your terminal; pipe it to a program, or use -o FILE";
        return Err(Trouble::Usage(reason.into()));
    }

    let conversation = arguments.message.conversation()?;
    let chat = context.connect_for_transfer().await?;
    let message = arguments.message.find_in(chat, &conversation).await?;
    let Some(file) = &message.file else {
        return Err(Trouble::Say(format!(
            "message {} has no file; in `history --json`, messages with one have the key `file`",
            message.mid
        )));
    };

    let download = Download { chat, message: &message, file };
    if is_stdout {
        // Write to the descriptor directly, because `Stdout` would buffer by lines.
        let stdout = File::from(io::stdout().as_fd().try_clone_to_owned()?);
        return download.write_to(stdout).await;
    }

    let path = match output {
        // A device or a named pipe is written to, never replaced.
        Some(path) if is_special_file(path) => {
            let open_error =
                |error| Trouble::Say(format!("can't write {}: {error}", path.display()));
            let sink = File::options().write(true).open(path).map_err(open_error)?;
            download.write_to(sink).await?;
            path.to_owned()
        }
        _ => {
            let overwrite = if arguments.force { Overwrite::Allowed } else { Overwrite::Never };
            download.save(output, overwrite).await?
        }
    };

    let path = path.to_string_lossy();
    let object = DownloadedObject {
        kind: "downloaded",
        room: &message.room,
        mid: message.mid.to_string(),
        path: &path,
        file: FileObject::new(file, message.caption()),
    };
    context.out.print(&object, |_| one_line(&format!("saved {path} ({})", format_size(file.size))))
}

/// Whether the path exists, and is neither a regular file nor a folder.
fn is_special_file(path: &Path) -> bool {
    path.metadata().is_ok_and(|metadata| !metadata.is_file() && !metadata.is_dir())
}

/// A message's file, and the session to download it through.
struct Download<'a> {
    chat: &'a Chat,
    message: &'a DetailedMessage,
    file: &'a Attachment,
}

impl Download<'_> {
    /// Saves the file, and returns its final path. `output` is the file or folder that the user
    /// chose. Without it, the file is saved under its own name in the current folder.
    async fn save(&self, output: Option<&Path>, overwrite: Overwrite) -> Result<PathBuf, Trouble> {
        // Catch Ctrl-C, so that `destination` is dropped and removes its partial file.
        let mut signals = StopSignals::listen()?;
        let destination = match Destination::create(output, &self.file.name, overwrite) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                return Err(Trouble::Say(format!("{error}; use --force to replace it")));
            }
            created => created?,
        };

        let outcome = signals.unless_stopped(self.write_to(destination.writer()?)).await;
        let Some(written) = outcome else {
            return Err(Trouble::Say("the download was cancelled".into()));
        };
        written?;
        Ok(destination.finish().await?)
    }

    /// Downloads the file into `sink`, with a progress bar.
    async fn write_to(&self, sink: File) -> Result<(), Trouble> {
        let bar = TransferBar::new(&self.file.name, self.file.size);
        match self.chat.download(self.message, sink, |progress| bar.update(progress)).await {
            Ok(_) => Ok(()),
            // The program that reads the pipe has exited, as `head` does. Fail without a message.
            Err(TransferFailure::Write(error)) if error.kind() == io::ErrorKind::BrokenPipe => {
                Err(Trouble::Silent)
            }
            Err(failure) => Err(failure.into()),
        }
    }
}
