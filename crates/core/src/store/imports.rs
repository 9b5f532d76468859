//! What a disk already knows of a message that is to be imported.

use serde::{Deserialize, Serialize};

use super::annotations::AnnotationReader;
use super::execute_query::cutoff_ms;
use super::{View, is_before_cutoff};
use crate::bugs::bug;
use crate::types::event::Identity;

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
}

/// Why a message must not be imported, or `None` if it is new to this disk.
///
/// # Errors
/// A read failed.
pub fn look_up<V: View>(view: &V, message: &Identity) -> Result<Option<ImportOutcome>, V::Error> {
    Ok(if AnnotationReader::new(view).deletion(message)?.is_some() && !bug!(DeletedImportedAgain) {
        Some(ImportOutcome::Deleted)
    } else if is_before_cutoff(message.mid, cutoff_ms(view, message.room)?) {
        Some(ImportOutcome::Expired)
    } else if view.keys(message)?.is_empty() {
        None
    } else {
        Some(ImportOutcome::Present)
    })
}
