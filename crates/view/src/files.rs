//! Attachments: [`tickets`] for the files on screen, and the user's [`uploads`].

mod uploads;

use chatty_protocol::event::Identity;

use crate::conversations::Conversations;
use crate::conversations::timeline::RawEntry;
use crate::file_tickets::Tickets;
use crate::files::uploads::Uploads;
use crate::model::{ConversationId, FileStatus, FileSummary};
use crate::session::Session;
pub use uploads::Destination;

/// The files of messages. Uploads need tickets, and end when the tickets report them replicated.
#[derive(Clone, Debug, Default)]
pub(crate) struct Files {
    pub(crate) tickets: Tickets,
    pub(crate) uploads: Uploads,
    /// Whether the chat's settings allow no new files.
    pub(crate) are_off: bool,
}

impl Files {
    /// The file of a message in any conversation.
    pub(crate) fn render_quoted(&self, message: Identity, entry: &RawEntry) -> Option<FileSummary> {
        let mut file = FileSummary::new(entry.file.clone()?);
        (file.ticket, file.state) = self.tickets.get(Some(message));
        Some(file)
    }

    /// An entry's file, with its ticket and its upload.
    pub(crate) fn render(
        &self,
        conv: ConversationId,
        entry: &RawEntry,
        session: &Session,
    ) -> Option<FileSummary> {
        let mut file = FileSummary::new(entry.file.clone()?);
        let message: Option<Identity> =
            entry.message().map(|message| session.identity(conv, message));
        (file.ticket, file.state) = self.tickets.get(message);
        file.upload = self.upload_of(entry.id, message);

        if let Some(upload) = &file.upload
            && !matches!(file.state, FileStatus::Stored | FileStatus::Replicated)
        {
            let has_failed = upload.error.is_some();
            file.state = if has_failed { FileStatus::Incomplete } else { FileStatus::Uploading };
        }
        Some(file)
    }
}

impl Files {
    /// Sends the next request for tickets, if one is due.
    pub(crate) fn refresh_tickets(
        &mut self,
        quoted: impl Iterator<Item = Identity>,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        self.tickets.refresh(self.uploads.messages().chain(quoted), conversations, session);
    }
}
