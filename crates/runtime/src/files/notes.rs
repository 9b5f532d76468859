//! A background task for the *notes* which record that a message's file was once whole. It looks up
//! the notes that the replica's ledger asks for, and then lets the replica write the missing ones.

use std::time::Duration;

use chatty_core::event::Identity;
use chatty_core::store::files::has_whole_note;
use tokio::time::timeout;

use super::{Files, OpenError};

/// The minimum time between two passes.
const PASS_GAP: Duration = Duration::from_millis(250);
/// After a pass without work, the longest time that the next one waits for the ledger to change.
const CHANGE_WAIT_MAX: Duration = Duration::from_secs(2);
/// The most notes that one pass looks up.
const LOOKUPS_MAX: usize = 1024;

/// Runs passes until the server stops.
pub(super) async fn run(files: Files) {
    let inbox = &files.0.services.inbox;
    let mut ledger = files.0.services.ledger.clone();
    loop {
        // Only a change from here on is a reason for another pass.
        ledger.mark_unchanged();
        let unread = inbox.request(|replica, _| replica.files().unread_notes(LOOKUPS_MAX)).await;
        let Some(unread) = unread else { return };

        // After a failed read, the next pass tries again.
        let found = files.look_up_notes(unread).await.unwrap_or_default();
        let has_read = !found.is_empty();
        let writing = inbox.request(move |replica, now| {
            for (message, has_note) in found {
                replica.set_file_noted(&message, has_note);
            }
            replica.write_file_notes(now)
        });
        let Some(has_written) = writing.await else { return };

        tokio::time::sleep(PASS_GAP).await;
        if !has_read && !has_written {
            let _ = timeout(CHANGE_WAIT_MAX, ledger.changed()).await;
        }
    }
}

impl Files {
    /// Returns each message with whether it has a note.
    async fn look_up_notes(
        &self,
        messages: Vec<Identity>,
    ) -> Result<Vec<(Identity, bool)>, OpenError> {
        if messages.is_empty() {
            return Ok(Vec::new());
        }

        self.blocking(move |files| {
            let mut found = Vec::new();
            for message in messages {
                let store = &files.0.services.store;
                found.push((message, store.with_view(|view| has_whole_note(view, &message))?));
            }
            Ok(found)
        })
        .await
    }
}
