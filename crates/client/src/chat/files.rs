//! The [`Chat`] methods that upload and download the file attached to a message.
//!
//! An upload has two steps: the message is sent first, and the file's bytes follow. Each transfer
//! needs a ticket, a string from a server that grants access to one message's file.

use std::io::Write;

use chatty_protocol::client::Failure;
use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::files::{CheckUpload, FileAccess, GetFileTickets};
use chatty_protocol::session::{Code, Level, Target};
use chatty_protocol::types::file::Attachment;
use chatty_protocol::types::message::{Extras, Reply};
use tokio::sync::oneshot;

use super::task::Call;
use super::{Chat, unexpected_answer};
use crate::activity::DetailedMessage;
use crate::transfer::{FileServers, Progress, Source, TransferFailure, Uploaded};

impl Chat {
    /// Sends a file with a caption, which may be empty. Returns its message's ID once the file is
    /// replicated.
    ///
    /// This is [`Self::send_file`] followed by [`Self::upload_file`]. Call those to send a reply,
    /// or to resume or delete an upload that has failed.
    ///
    /// # Errors
    /// See [`TransferFailure`].
    pub async fn upload(
        &self,
        to: Target,
        source: &Source,
        caption: &str,
        progress: impl FnMut(Progress),
    ) -> Result<Identity, TransferFailure> {
        let message = self.send_file(to, source.attachment(), caption, None).await?;
        self.upload_file(message, source, progress).await?;
        Ok(message)
    }

    /// Checks whether the limits allow a file of this size, before the work of hashing it.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn check_upload(&self, size: u64) -> Result<(), Failure> {
        self.request_feature(CheckUpload::new(size)).await.map(drop)
    }

    /// Sends a file's message, which shows as unfinished until [`Self::upload_file`] has sent the
    /// bytes. Returns its ID when [`Self::send`] would return.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn send_file(
        &self,
        to: Target,
        file: &Attachment,
        caption: &str,
        reply: Option<Reply>,
    ) -> Result<Identity, Failure> {
        self.send_file_with(to, file, caption, Extras::new(reply, None)).await
    }

    /// Like [`Self::send_file`], with any extras: see [`Self::say_with`].
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn send_file_with(
        &self,
        to: Target,
        file: &Attachment,
        caption: &str,
        mut extras: Extras,
    ) -> Result<Identity, Failure> {
        extras.file = Some(Box::new(file.clone()));
        let text = file.text_with(caption);
        let sent = self.say_with(to.clone(), &text, Level::Replicated, extras).await?;
        let room = match sent.room {
            Some(room) => room,
            None => self.conversation_id(&to).await?,
        };
        let account = self.state.borrow().account.ok_or_else(unexpected_answer)?;
        Ok(Identity { room, account, mid: sent.mid })
    }

    /// Uploads the file of one of this account's messages, and waits until it is replicated. Parts
    /// that the servers already have are skipped. To cancel, drop the future and call
    /// [`Self::delete_message`].
    ///
    /// # Errors
    /// See [`TransferFailure`].
    pub async fn upload_file(
        &self,
        message: Identity,
        source: &Source,
        progress: impl FnMut(Progress),
    ) -> Result<Uploaded, TransferFailure> {
        let ticket = self.file_ticket(message).await?;
        self.file_servers().await?.upload(&ticket, source, progress).await
    }

    /// Writes a message's file to `sink`, and returns the sink. Only verified bytes are written. If
    /// the file is still being uploaded, the download follows the upload.
    ///
    /// # Errors
    /// See [`TransferFailure`]. The sink may have received the start of the file.
    pub async fn download<W: Write + Send + 'static>(
        &self,
        message: &DetailedMessage,
        sink: W,
        progress: impl FnMut(Progress),
    ) -> Result<W, TransferFailure> {
        let no_file = || Failure::Refused(Code::Invalid, "that message has no file".into());
        let file = message.file.as_ref().ok_or_else(no_file)?;
        let ticket = self.file_ticket(message.id()).await?;
        self.file_servers().await?.download(&ticket, file, sink, progress).await
    }

    /// A ticket for a message's file, which works on every server for at least 12 hours. The file
    /// is also at `/files/TICKET` on each server's web address.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn file_ticket(&self, message: Identity) -> Result<String, Failure> {
        self.file_access(message).await.map(|access| access.ticket)
    }

    /// Like [`Self::file_ticket`], with the file's state.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn file_access(&self, message: Identity) -> Result<FileAccess, Failure> {
        let mut tickets =
            self.query(GetFileTickets::new(message.room, vec![message.into()])).await?;
        tickets.files.pop().ok_or_else(unexpected_answer)
    }

    /// The servers for transfers with a ticket.
    ///
    /// # Errors
    /// The session has ended.
    pub async fn file_servers(&self) -> Result<FileServers, Failure> {
        let (reply, servers) = oneshot::channel();
        self.calls.send(Call::FileServers(reply)).await.map_err(|_| Failure::Ended)?;
        let servers = servers.await.map_err(|_| Failure::Ended)?;
        Ok(servers.with_patience(self.patience))
    }
}
