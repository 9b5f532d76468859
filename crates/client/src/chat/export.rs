//! Reading everything that an account may read, as an export does.

use chatty_core::chat::features::room::export::{ExportStep, NextExportStep};
use chatty_core::chat::features::timeline::read_messages::Selection;
use chatty_core::client::Failure;
use chatty_core::id::RoomId;
use chatty_core::session::{PAGE_LINES_MAX, Page};
use chatty_core::time::Key;

use super::{Chat, unexpected_answer};

impl Chat {
    /// The first conversation after this one that the account can find and read, with its members.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn export_step(&self, after: Option<RoomId>) -> Result<ExportStep, Failure> {
        let mut chunks: Vec<ExportStep> = self.query_updates(NextExportStep::new(after)).await?;
        let mut step = chunks.pop().ok_or_else(unexpected_answer)?;
        // After a failover, the first chunks may be from the previous server.
        chunks.retain(|chunk| chunk.room == step.room);
        step.members.extend(chunks.into_iter().flat_map(|chunk| chunk.members));
        step.members.sort();
        step.members.dedup_by_key(|(account, _)| *account);
        Ok(step)
    }

    /// A page of the messages that follow a position, oldest first.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn page_after(&self, conversation: RoomId, key: Key) -> Result<Page, Failure> {
        self.select(conversation, Selection::After { key, limit: PAGE_LINES_MAX }).await
    }
}
