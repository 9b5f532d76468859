//! Attached files: who has them, and how much space they take.

use super::RequestContext;
use crate::chat::features::timeline::files;
use crate::chat::state::Refusal;
use crate::node::files::FileLedger;
use crate::types::event::Identity;
use crate::types::file::FileState;

impl RequestContext<'_> {
    /// The files of all retained messages.
    pub(crate) const fn file_ledger(&self) -> &FileLedger {
        &self.node.broadcast.files
    }

    /// How far a message's file has been stored and replicated.
    pub(crate) fn file_state(&self, message: &Identity) -> FileState {
        let found = self.node.file_state(self.now.time, message);
        found.map_or(FileState::Incomplete, |(state, _)| state)
    }

    /// Checks that the requester may upload a file of this many bytes to this server.
    pub(crate) fn check_file_limits(&self, size: u64) -> Result<(), Refusal> {
        let stranded = files::stranded(self.chat, self.node, self.now, self.account());
        files::check_limits(self.node, self.account(), stranded, size, size)
    }
}
