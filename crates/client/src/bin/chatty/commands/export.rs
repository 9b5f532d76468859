//! The `export` command saves everything that the account can read to a folder, which
//! `chatty-server import` can read. This file fetches the data, and `chatty_archive`'s [`Writer`]
//! writes it.
//!
//! The command visits one conversation after another, which is a room or a direct conversation. It
//! saves the conversation's settings and members, and then its messages with their files. The
//! profiles of all users who were named along the way come last, with the custom emoji.
//!
//! A file that is not available is left out with a warning. A spinner shows the progress.

use std::io;
use std::path::{Path, PathBuf};

use chatty_archive::{ExportSummary, Writer};
use chatty_client::sanitize::one_line;
use chatty_client::transfer::TransferFailure;
use chatty_client::{Attachment, Chat, Failure};
use chatty_protocol::event::Identity;
use chatty_protocol::features::room::export_details::ExportDetails;
use chatty_protocol::features::room::export_details::ExportedUser;
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::Code;
use chatty_protocol::time::Key;
use chatty_protocol::types::file::FileState;
use indicatif::{ProgressBar, ProgressFinish};
use serde::Serialize;

use crate::Trouble;
use crate::commands::run::CommandContext;
use crate::output::printer;

#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// A new or empty folder.
    folder: PathBuf,
}

/// The result, as `--json` prints it. `complete` is [`Export::is_complete`].
#[derive(Serialize)]
struct ExportedObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    path: &'a str,
    #[serde(flatten)]
    summary: ExportSummary,
    complete: bool,
}

/// Exports to the folder, and prints a summary of what it contains.
pub async fn run(context: &CommandContext, arguments: &Arguments) -> Result<(), Trouble> {
    let chat = context.connect_for_transfer().await?;
    let folder = arguments.folder.as_path();

    // Each step describes one conversation and its members. A step without a room is the end.
    let mut step = chat.export_step(None).await?;
    let writer = Writer::create(folder, step.cluster).map_err(write_failed(folder))?;
    let spinner = ProgressBar::new_spinner().with_finish(ProgressFinish::AndClear);
    let mut export = Export { chat, folder, writer, spinner, is_complete: true };
    while let Some(room) = step.room {
        // The details are settings such as pins. A direct conversation has no name, and no details.
        let details = match room.name {
            Some(_) => if_supported(chat.export_details(room.id).await)?,
            None => ExportDetails::default(),
        };
        // Warn if the room has restrictions, such as bans, because an export doesn't hold those.
        if let Some(name) = &room.name
            && let Some(warning) = details.warning(name)
        {
            export.warn(&warning);
        }

        export.writer.room(&room, &step.members, details).map_err(write_failed(folder))?;
        export.save_messages(room.id, &step.members).await?;
        step = chat.export_step(Some(room.id)).await?;
    }

    export.save_profiles_and_emoji().await?;
    export.spinner.finish_and_clear();

    // Tell the user what kinds of data the export lacks, and whether messages may be missing.
    printer::note(&export.writer.left_out());
    let summary = export.writer.finish().map_err(write_failed(folder))?;
    let unreachable_servers = &[];
    printer::note_complete(export.is_complete, unreachable_servers);

    let path = folder.to_string_lossy();
    let object =
        ExportedObject { kind: "exported", path: &path, summary, complete: export.is_complete };
    context.out.print(&object, |_| one_line(&format!("exported to {path}: {summary}")))
}

/// Lists the users whom the export marks as deactivated, so that they get no invitation after an
/// import. These are the suspended accounts, and the imported identities that are deactivated or
/// assigned to a suspended account. Only the owner can list them.
async fn deactivated_users(chat: &Chat) -> Result<Vec<AccountId>, Failure> {
    let accounts = chat.people_of_cluster().await?;
    let suspended = accounts.iter().filter(|user| user.suspended.is_some());
    let mut deactivated: Vec<_> = suspended.map(|user| user.account).collect();

    for identity in chat.imported_identities().await? {
        let is_holder_suspended =
            identity.holder.is_some_and(|(holder, _nick)| deactivated.contains(&holder));
        if identity.details.contact.is_deactivated || is_holder_suspended {
            deactivated.push(identity.id);
        }
    }
    Ok(deactivated)
}

/// Returns `result`, or the default value if the server doesn't know the request. For example,
/// servers of version 0.2.0 don't know the requests for room details, profiles and emoji.
pub(super) fn if_supported<T: Default>(result: Result<T, Failure>) -> Result<T, Failure> {
    match result {
        Err(Failure::Refused(Code::Unknown, _)) => Ok(T::default()),
        result => result,
    }
}

/// Returns a function for `map_err` that turns a failed write into a message about the folder.
fn write_failed(folder: &Path) -> impl Fn(io::Error) -> Trouble {
    move |error| Trouble::Say(format!("can't export to {}: {error}", folder.display()))
}

/// The outcome of [`Export::download`].
enum FileOutcome {
    /// The export has the file.
    Saved,
    /// No reachable server has all of the file, so nothing was downloaded.
    Incomplete,
}

/// An export in progress.
struct Export<'a> {
    chat: &'a Chat,
    folder: &'a Path,
    writer: Writer,
    spinner: ProgressBar,
    /// Whether every page of messages so far came from a server that was in contact with all
    /// others. If not, messages may be missing.
    is_complete: bool,
}

impl Export<'_> {
    /// Saves all messages of a conversation, oldest first, with their files. `members` has each
    /// member's account and name.
    async fn save_messages(
        &mut self,
        room: RoomId,
        members: &[(AccountId, String)],
    ) -> Result<(), Trouble> {
        let mut after = Key::MIN;
        loop {
            let page = self.chat.page_after(room, after).await?;
            self.is_complete &= page.complete;
            for entry in &page.lines {
                // A file is saved before the message that refers to it.
                let file = entry.event.details().file;
                if let Some(message_id) = entry.identity()
                    && let Some(file) = file
                {
                    self.save_file(message_id, &file).await?;
                }
                self.writer.message(&entry.event, members).map_err(write_failed(self.folder))?;
                self.spinner.set_message(self.writer.summary().to_string());
            }

            if !page.more {
                return Ok(());
            }
            // An empty page gives no position to continue from. A server sends one while it is
            // erasing expired messages.
            let Some(last) = page.lines.last() else {
                return Err(Trouble::Say(chatty_archive::STILL_ERASING.into()));
            };
            after = last.key();
        }
    }

    /// Saves the profile and photo of each user whom the export has named, and then the custom
    /// emoji.
    async fn save_profiles_and_emoji(&mut self) -> Result<(), Trouble> {
        let chat = self.chat;
        let write_error = write_failed(self.folder);
        let deactivated = match deactivated_users(chat).await {
            Ok(users) => users,
            // The user is not the owner. The export then marks nobody as deactivated.
            Err(Failure::Refused(..)) => {
                self.writer.leave_out_suspensions();
                Vec::new()
            }
            Err(failure) => return Err(failure.into()),
        };

        let profiles = if_supported(chat.profiles(&self.writer.users()).await)?;
        for profile in profiles {
            let photo = match profile.photo {
                Some(id) => chat.image(id).await?,
                None => None,
            };
            let mut user = ExportedUser::from(profile);
            user.is_deactivated = deactivated.contains(&user.profile.account);
            self.writer.profile(user, photo).map_err(&write_error)?;
            self.spinner.tick();
        }

        for emoji in if_supported(chat.custom_emoji().await)? {
            let image = chat.image(emoji.image).await?;
            self.writer.emoji(emoji.name, image).map_err(&write_error)?;
            self.spinner.tick();
        }
        Ok(())
    }

    /// Saves a message's file. If the file is incomplete or a server refuses it, this only warns.
    /// Any other error fails the export, because another attempt may get the file.
    async fn save_file(&self, message_id: Identity, file: &Attachment) -> Result<(), Trouble> {
        let cause = match self.download(message_id, file).await {
            Ok(FileOutcome::Saved) => return Ok(()),
            Ok(FileOutcome::Incomplete) => "no reachable server has all of it".to_owned(),
            Err(TransferFailure::Refused(refusal)) => refusal.to_string(),
            Err(TransferFailure::Request(Failure::Refused(_, reason))) => reason,
            Err(failure) => return Err(failure.into()),
        };
        let warning =
            format!("left out the file {} of message {}: {cause}", file.name, message_id.mid);
        self.warn(&warning);
        Ok(())
    }

    /// Downloads a message's file and its thumbnail, unless the export already has them.
    async fn download(
        &self,
        message_id: Identity,
        file: &Attachment,
    ) -> Result<FileOutcome, TransferFailure> {
        // `access` has the state of the upload, and a token (`ticket`) that permits the download.
        let access = self.chat.file_access(message_id).await?;
        if matches!(access.state, FileState::Incomplete | FileState::Uploading) {
            return Ok(FileOutcome::Incomplete);
        }

        let servers = self.chat.file_servers().await?;
        if let Some(destination) = self.writer.new_file(file) {
            let sink = destination.create().map_err(TransferFailure::Write)?;
            let sink =
                servers.download(&access.ticket, file, sink, |_| self.spinner.tick()).await?;
            destination.finish(&sink).map_err(TransferFailure::Write)?;
        }

        if let Some(destination) = self.writer.new_thumbnail(file) {
            let bytes = servers.download_thumbnail(&access.ticket, file).await?;
            destination.save(&bytes).map_err(TransferFailure::Write)?;
        }
        Ok(FileOutcome::Saved)
    }

    /// Prints a warning, and hides the spinner while doing so.
    fn warn(&self, warning: &str) {
        self.spinner.suspend(|| printer::print_error(&one_line(warning)));
    }
}
