//! The lookups that a server makes while it imports the history of another chat.
//!
//! An import can be run again, and a message then gets the same identity as before. So the server
//! first looks up what became of each message. That way it writes none twice, and does not bring
//! back one that was deleted or has expired.
//!
//! What doesn't fit into one message, such as a second file, becomes a *further part*: a message of
//! its own that continues the first.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::Identity;
use chatty_protocol::types::id::{AccountId, RoomId};
use chatty_protocol::types::message::{Edit, MessageDetails};
use chatty_protocol::types::time::Key;
use serde::{Deserialize, Serialize};

use super::annotations::{AnnotationReader, StoredReaction};
use super::execute_query::cutoff_ms;
use super::timeline::thread_only;
use super::{StoreReader, is_before_cutoff};

/// How many of a room's newest messages are examined to see whether it is in use.
const RECENT_MESSAGES: usize = 10_000;

/// What an import did with a message, or what it would do in a dry run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ImportOutcome {
    /// The message was written.
    Added,
    /// An earlier import wrote the message.
    Present,
    /// The message was deleted, alone or with its author's account.
    Deleted,
    /// The message is older than its room's retention cutoff.
    Expired,
    /// The time of the message, or of its edit, is in the future.
    Future,
    /// The message's file exceeds a storage limit. The text says which.
    FileRefused(String),
    /// The message is invalid. The text says why.
    Invalid(String),
    /// The message is a further part of one that an earlier import wrote, and a user has edited
    /// that one since.
    Edited,
    /// The message is a further part of one that an earlier import wrote, and a server that is
    /// unreachable may have deleted that one.
    ServerUnreachable,
}

impl ImportOutcome {
    /// Whether the cluster has the message now.
    pub const fn is_stored(&self) -> bool {
        matches!(self, Self::Added | Self::Present)
    }
}

/// Why a message must not be imported, or `None` if it is new to this disk.
///
/// # Errors
/// A read failed.
pub fn look_up<S: StoreReader>(
    store: &S,
    message: &Identity,
) -> Result<Option<ImportOutcome>, S::Error> {
    let is_deleted = AnnotationReader::new(store).deletion(message)?.is_some();
    if is_deleted && !bug!(DeletedImportedAgain) {
        return Ok(Some(ImportOutcome::Deleted));
    }
    if is_before_cutoff(message.mid, cutoff_ms(store, message.room)?) {
        return Ok(Some(ImportOutcome::Expired));
    }

    let is_present = !store.keys(message)?.is_empty();
    Ok(is_present.then_some(ImportOutcome::Present))
}

/// The current state of a message that an earlier import wrote.
#[doc(hidden)]
pub struct StoredImport {
    /// The message's text after any edit. If it has a file, this is only the caption.
    #[doc(hidden)]
    pub text: String,
    /// The details with which the message was written, such as its file and its thread.
    #[doc(hidden)]
    pub details: MessageDetails,
    /// The message's latest edit, if any.
    #[doc(hidden)]
    pub edit: Option<Edit>,
    /// Whether that edit was made in this cluster, and not by an import.
    #[doc(hidden)]
    pub is_edited_by_user: bool,
    /// The message's reactions, including those that were removed again.
    #[doc(hidden)]
    pub reactions: Vec<StoredReaction>,
}

impl StoredImport {
    /// Reads a message's state. Returns `None` if the message is not on this disk, or was deleted.
    #[doc(hidden)]
    pub fn read<S: StoreReader>(store: &S, message: &Identity) -> Result<Option<Self>, S::Error> {
        let mut reader = AnnotationReader::new(store);
        let Some(entry) = reader.find(message)? else { return Ok(None) };
        let Some(original_text) = entry.event.text() else { return Ok(None) };
        let details = entry.event.details();

        let edit = reader.annotations(message)?.and_then(|state| state.edit);
        let text = match &edit {
            Some(edit) => edit.text.clone(),
            None => details.caption(original_text).to_owned(),
        };

        let record = store.annotations(message)?.unwrap_or_default();
        let is_edited_by_user = record.edit.is_some_and(|(_, key)| !key.origin.is_import());
        Ok(Some(Self { text, details, edit, is_edited_by_user, reactions: record.reactions }))
    }
}

/// Whether an account was deleted with its messages and reactions.
#[doc(hidden)]
pub fn is_erased<S: StoreReader>(store: &S, account: AccountId) -> Result<bool, S::Error> {
    Ok(AnnotationReader::new(store).erasure(account)?.is_some())
}

/// Whether any of a room's recent messages was posted in this cluster, and not imported.
///
/// # Errors
/// A read failed.
pub fn is_in_use<S: StoreReader>(store: &S, room: RoomId) -> Result<bool, S::Error> {
    let mut keys = store.keys_before(room, Key::MAX, RECENT_MESSAGES)?;
    // Replies that are shown only in their thread are stored in a second timeline.
    keys.extend(store.keys_before(thread_only(room), Key::MAX, RECENT_MESSAGES)?);
    Ok(keys.iter().any(|key| !key.origin.is_import()))
}
