//! Handles the news that the chat was restored from a backup.

use super::session::StreamPhase;
use super::{Client, Phase};
use crate::features::restore::ChatRestored;
use crate::text;

impl Client {
    /// Notifies the user if the restore has lost events that this client has seen.
    pub(super) fn on_chat_restored(&mut self, restore: &ChatRestored) {
        self.own_writes.set_restored(restore.restored_ms);
        if restore.truncated.is_empty() {
            return;
        }

        // Otherwise every later server would wait for the lost events, and report them again.
        for seen in [&mut self.cursor, &mut self.base, &mut self.attached_with] {
            let remaining = seen.iter().map(|(log, upto)| {
                (log, restore.remaining(log.origin).map_or(upto, |remaining| remaining.min(upto)))
            });
            *seen = remaining.collect();
        }

        self.updates.forget_deletions();
        self.notify_of_restore();
    }

    /// Whether the current server has sent its first token. From then on, the cursor covers the
    /// events that this server had at the attach.
    #[doc(hidden)]
    pub fn is_caught_up(&self) -> bool {
        matches!(&self.phase, Phase::Attached(session) if session.stream == StreamPhase::Live)
    }

    /// Emits the notice that the chat was restored. An application calls this if only its own
    /// stored data shows that the user was last connected before the restore.
    #[doc(hidden)]
    pub fn notify_of_restore(&mut self) {
        self.notify(text!(
            "chat-restored",
            "the chat was restored from a backup; messages and changes made after that backup are lost"
        ));
    }
}
