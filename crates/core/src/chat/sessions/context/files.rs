//! The methods of [`RequestContext`] through which a request handler learns about the files that
//! are attached to messages: how far each is replicated, and whether there is space for another.

use super::RequestContext;
use crate::chat::features::timeline::files;
use crate::chat::state::Refusal;
use crate::node::files::FileLedger;
use crate::types::event::Identity;
use crate::types::file::{Absence, FileState};

impl RequestContext<'_> {
    /// The record of the files of all retained messages, and of how much space each account uses.
    pub(crate) const fn file_ledger(&self) -> &FileLedger {
        &self.node.broadcast.files
    }

    /// How far a message's file has been stored and replicated. A file that this server doesn't
    /// know counts as incomplete.
    pub(crate) fn file_state(&self, message: &Identity) -> FileState {
        let found = self.node.file_state(self.now.time, message);
        found.map_or(FileState::Incomplete, |(state, _holder_count)| state)
    }

    /// Why a message's file can't be downloaded although it was once whole, if that is so.
    pub(crate) fn file_absence(&self, message: &Identity) -> Option<Absence> {
        self.node.file_absence(self.now.time, message)
    }

    /// Checks that the requester may upload a file of this many bytes to this server.
    pub(crate) fn check_file_limits(&self, size: u64) -> Result<(), Refusal> {
        // The requester can't delete their files in rooms that they can no longer read, so these
        // "stranded" files have a quota of their own.
        let stranded = files::stranded(self.chat, self.node, self.now, self.account());

        // This check counts no thumbnail.
        let size_with_thumbnail = size;
        files::check_limits(self.node, self.account(), stranded, size, size_with_thumbnail)
    }
}
