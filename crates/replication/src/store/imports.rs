//! What a disk already knows of a message that is to be imported.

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

/// What became of a message of an import, or in a dry run what would.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ImportOutcome {
    /// It was written.
    Added,
    /// An earlier import wrote it.
    Present,
    /// It was deleted, alone or with its author's account.
    Deleted,
    /// It is older than its room retains messages.
    Expired,
    /// Its time, or that of its edit, is in the future.
    Future,
    /// Its file exceeds a storage limit, as described.
    FileRefused(String),
    /// It is invalid, as described.
    Invalid(String),
    /// It continues a message that a user has edited since an earlier import.
    Edited,
    /// It continues a message of an earlier import, which an unreachable server may have deleted.
    ServerUnreachable,
}

impl ImportOutcome {
    /// Whether the cluster has it now.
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
    Ok(
        if AnnotationReader::new(store).deletion(message)?.is_some() && !bug!(DeletedImportedAgain)
        {
            Some(ImportOutcome::Deleted)
        } else if is_before_cutoff(message.mid, cutoff_ms(store, message.room)?) {
            Some(ImportOutcome::Expired)
        } else if store.keys(message)?.is_empty() {
            None
        } else {
            Some(ImportOutcome::Present)
        },
    )
}

/// The current state of a message that an earlier import wrote.
#[doc(hidden)]
pub struct StoredImport {
    /// Its text, or the caption of its file.
    #[doc(hidden)]
    pub text: String,
    #[doc(hidden)]
    pub details: MessageDetails,
    #[doc(hidden)]
    pub edit: Option<Edit>,
    #[doc(hidden)]
    pub is_edited_by_user: bool,
    /// They include those that were removed.
    #[doc(hidden)]
    pub reactions: Vec<StoredReaction>,
}

impl StoredImport {
    #[doc(hidden)]
    pub fn read<S: StoreReader>(store: &S, message: &Identity) -> Result<Option<Self>, S::Error> {
        let mut reader = AnnotationReader::new(store);
        let Some(entry) = reader.find(message)? else { return Ok(None) };
        let Some(original) = entry.event.text() else { return Ok(None) };
        let details = entry.event.details();
        let edit = reader.annotations(message)?.and_then(|state| state.edit);
        let text =
            edit.as_ref().map_or_else(|| details.caption(original), |edit| &edit.text).to_owned();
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

/// Whether any of a room's recent messages was posted here, and not imported.
///
/// # Errors
/// A read failed.
pub fn is_in_use<S: StoreReader>(store: &S, room: RoomId) -> Result<bool, S::Error> {
    let mut keys = store.keys_before(room, Key::MAX, RECENT_MESSAGES)?;
    keys.extend(store.keys_before(thread_only(room), Key::MAX, RECENT_MESSAGES)?);
    Ok(keys.iter().any(|key| !key.origin.is_import()))
}
