//! The [`Chat`] methods that upload and download the file attached to a message.
//!
//! An upload has two steps: the message is sent first, and the file's bytes follow. The message has
//! an [`Attachment`], which describes the file, and a [`Source`] supplies the bytes.
//!
//! The bytes don't pass through the session. [`FileServers`] transfers them with a *file ticket*, a
//! string from a server that grants access to one message's file. It is unrelated to the `Ticket`
//! that numbers a request. An [`Identity`] here identifies a message: its room, sender and ID.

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
    /// This is [`Self::send_file`] followed by [`Self::upload_file`]. Call them separately to send
    /// the file as a reply, or to have the message's ID for resuming or deleting a failed upload.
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
        let no_reply = None;
        let message = self.send_file(to, source.attachment(), caption, no_reply).await?;
        self.upload_file(message, source, progress).await?;
        Ok(message)
    }

    /// Asks whether the limits allow a file of `size` bytes. This saves the work of hashing a file
    /// that would be refused.
    ///
    /// # Errors
    /// [`Failure::Refused`] if they don't. See also [`Failure`].
    pub async fn check_upload(&self, size: u64) -> Result<(), Failure> {
        self.request_feature(CheckUpload::new(size)).await.map(drop)
    }

    /// Sends a file's message, which shows as unfinished until [`Self::upload_file`] has sent the
    /// bytes. Waits as long as [`Self::send`] does, and returns the message's ID.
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
        // `send_file_with` adds the file to the extras.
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
        // The text starts with a label that names the file, for clients that can't show files.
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

    /// Requests a ticket for a message's file. The ticket works on every server for at least 12
    /// hours. With it, the file is also available at `/files/TICKET` on each server's web address.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn file_ticket(&self, message: Identity) -> Result<String, Failure> {
        self.file_access(message).await.map(|access| access.ticket)
    }

    /// Like [`Self::file_ticket`], but also returns the state of the file's upload.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn file_access(&self, message: Identity) -> Result<FileAccess, Failure> {
        let request = GetFileTickets::new(message.room, vec![message.into()]);
        let mut response = self.query(request).await?;
        response.files.pop().ok_or_else(unexpected_answer)
    }

    /// Returns a handle to the servers that uploads or downloads a file, given its ticket. A
    /// transfer gives up if it makes no progress within the session's timeout.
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
