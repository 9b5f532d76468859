//! Attachments: [`tickets`] for the files on screen, and the user's [`uploads`].

mod tickets;
mod uploads;

use chatty_core::event::Identity;

use crate::conversations::timeline::RawEntry;
use crate::model::{ConversationId, FileStatus, FileSummary};
use crate::view::View;
pub(crate) use tickets::Tickets;
pub use uploads::Destination;
pub(crate) use uploads::Uploads;

impl View {
    /// An entry's file, with its ticket and its upload.
    pub(crate) fn render_file(
        &self,
        conv: ConversationId,
        entry: &RawEntry,
    ) -> Option<FileSummary> {
        let mut file = FileSummary::new(entry.file.clone()?);
        let message: Option<Identity> = entry.message().map(|message| self.identity(conv, message));
        (file.ticket, file.state) = self.file_tickets.get(message);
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
