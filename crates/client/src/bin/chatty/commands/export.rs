//! `export`: saves everything that the account can read, with its files.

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

#[derive(Serialize)]
struct ExportedObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    path: &'a str,
    #[serde(flatten)]
    summary: ExportSummary,
    complete: bool,
}

pub async fn run(context: &CommandContext, arguments: &Arguments) -> Result<(), Trouble> {
    let chat = context.connect_for_transfer().await?;
    let folder = arguments.folder.as_path();
    let mut step = chat.export_step(None).await?;
    let writer = Writer::create(folder, step.cluster).map_err(write_failed(folder))?;
    let spinner = ProgressBar::new_spinner().with_finish(ProgressFinish::AndClear);
    let mut export = Export { chat, folder, writer, spinner, is_complete: true };
    while let Some(room) = step.room {
        let details = match room.name {
            Some(_) => if_supported(chat.export_details(room.id).await)?,
            None => ExportDetails::default(),
        };
        if let Some(warning) = room.name.as_ref().and_then(|name| details.warning(name)) {
            export.spinner.suspend(|| printer::print_error(&one_line(&warning)));
        }

        export.writer.room(&room, &step.members, details).map_err(write_failed(folder))?;
        export.messages(room.id, &step.members).await?;
        step = chat.export_step(Some(room.id)).await?;
    }

    export.profiles_and_emoji().await?;
    export.spinner.finish_and_clear();
    printer::note(&export.writer.left_out());
    let summary = export.writer.finish().map_err(write_failed(folder))?;
    printer::note_complete(export.is_complete, &[]);
    let path = folder.to_string_lossy();
    let object =
        ExportedObject { kind: "exported", path: &path, summary, complete: export.is_complete };
    context.out.print(&object, |_| one_line(&format!("exported to {path}: {summary}")))
}

/// The accounts and the imported identities that must get no invitation. Only the owner can list them.
async fn deactivated_users(chat: &Chat) -> Result<Vec<AccountId>, Failure> {
    let residents = chat.people_of_cluster().await?;
    let mut users: Vec<_> =
        residents.iter().filter(|user| user.suspended.is_some()).map(|user| user.account).collect();
    for identity in chat.imported_identities().await? {
        if identity.details.contact.is_deactivated
            || identity.holder.is_some_and(|(holder, _)| users.contains(&holder))
        {
            users.push(identity.id);
        }
    }
    Ok(users)
}

/// Servers of version 0.2.0 don't know the requests for details, profiles and emoji.
pub(super) fn if_supported<T: Default>(result: Result<T, Failure>) -> Result<T, Failure> {
    match result {
        Err(Failure::Refused(Code::Unknown, _)) => Ok(T::default()),
        result => result,
    }
}

fn write_failed(folder: &Path) -> impl Fn(io::Error) -> Trouble {
    move |error| Trouble::Say(format!("can't export to {}: {error}", folder.display()))
}

struct Export<'a> {
    chat: &'a Chat,
    folder: &'a Path,
    writer: Writer,
    spinner: ProgressBar,
    /// Whether the servers that answered were in contact with all others.
    is_complete: bool,
}

impl Export<'_> {
    async fn messages(
        &mut self,
        room: RoomId,
        members: &[(AccountId, String)],
    ) -> Result<(), Trouble> {
        let mut after = Key::MIN;
        loop {
            let page = self.chat.page_after(room, after).await?;
            self.is_complete &= page.complete;
            for entry in &page.lines {
                if let Some((message, file)) = entry.identity().zip(entry.event.details().file) {
                    self.file(message, &file).await?;
                }
                self.writer.message(&entry.event, members).map_err(write_failed(self.folder))?;
                self.spinner.set_message(self.writer.summary().to_string());
            }

            after = match page.lines.last() {
                _ if !page.more => return Ok(()),
                Some(last) => last.key(),
                None => return Err(Trouble::Say(chatty_archive::STILL_ERASING.into())),
            };
        }
    }

    async fn profiles_and_emoji(&mut self) -> Result<(), Trouble> {
        let chat = self.chat;
        let failed = write_failed(self.folder);
        let deactivated = match deactivated_users(chat).await {
            Ok(users) => users,
            Err(Failure::Refused(..)) => {
                self.writer.leave_out_suspensions();
                Vec::new()
            }
            Err(failure) => return Err(failure.into()),
        };

        for profile in if_supported(chat.profiles(&self.writer.users()).await)? {
            let photo = match profile.photo {
                Some(id) => chat.image(id).await?,
                None => None,
            };
            let mut user = ExportedUser::from(profile);
            user.is_deactivated = deactivated.contains(&user.profile.account);
            self.writer.profile(user, photo).map_err(&failed)?;
            self.spinner.tick();
        }

        for emoji in if_supported(chat.custom_emoji().await)? {
            self.writer.emoji(emoji.name, chat.image(emoji.image).await?).map_err(&failed)?;
            self.spinner.tick();
        }
        Ok(())
    }

    /// Saves a file, or warns that it can't be had. Fails if trying again may get it.
    async fn file(&self, message: Identity, file: &Attachment) -> Result<(), Trouble> {
        let cause = match self.download(message, file).await {
            Ok(true) => return Ok(()),
            Ok(false) => "no reachable server has all of it".to_owned(),
            Err(TransferFailure::Refused(refusal)) => refusal.to_string(),
            Err(TransferFailure::Request(Failure::Refused(_, reason))) => reason,
            Err(failure) => return Err(failure.into()),
        };
        let warning =
            format!("left out the file {} of message {}: {cause}", file.name, message.mid);
        self.spinner.suspend(|| printer::print_error(&one_line(&warning)));
        Ok(())
    }

    /// Returns whether the file is whole on a server.
    async fn download(
        &self,
        message: Identity,
        file: &Attachment,
    ) -> Result<bool, TransferFailure> {
        let access = self.chat.file_access(message).await?;
        if matches!(access.state, FileState::Incomplete | FileState::Uploading) {
            return Ok(false);
        }

        let servers = self.chat.file_servers().await?;
        if let Some(new) = self.writer.new_file(file) {
            let sink = new.create().map_err(TransferFailure::Write)?;
            let sink =
                servers.download(&access.ticket, file, sink, |_| self.spinner.tick()).await?;
            new.finish(&sink).map_err(TransferFailure::Write)?;
        }

        if let Some(new) = self.writer.new_thumbnail(file) {
            let bytes = servers.download_thumbnail(&access.ticket, file).await?;
            new.save(&bytes).map_err(TransferFailure::Write)?;
        }
        Ok(true)
    }
}
