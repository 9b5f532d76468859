//! Corrects a message that an earlier import has stored differently from the export, for example
//! because an older release converted its text in another way.
//!
//! The text is corrected by an edit whose ID is barely later than the imported message or edit. The
//! edit with the greatest ID wins, so any edit by a user beats the correction, even one that this
//! server has not received yet.

use serde::{Deserialize, Serialize};

use super::ImportedMessage;
use crate::bugs::bug;
use crate::store::StoreReader;
use crate::store::imports::{StoredImport, is_erased};
use crate::types::annotation::AnnotationKind;
use crate::types::event::Event;
use crate::types::id::{AccountId, EventId, Mid};
use crate::types::message::Edit;

/// Added to the time in a correction's ID, so that a newer converter's correction wins. Raise it
/// when a release converts the same export to other texts. Version 0.2.0 had 0, and 0.3.0 had 1.
const CONVERTER_VERSION: u64 = 2;

/// A difference between the export and the stored message that a repair does not correct.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Unrepaired {
    /// A user has edited the message.
    EditedByUser,
    /// The export has another version of the message than the one that was imported.
    OtherVersion,
    /// Its text stands for a file, and would lose that or become empty.
    NamesFile,
    /// It was imported outside its thread.
    OutsideThread,
    /// It is a reply that also shows in its room.
    ShownInRoom,
}

/// What a repair changes of a message.
#[derive(Clone, Debug)]
pub(super) struct Repair {
    /// The ID of the edit, if the text is corrected.
    edit: Option<Mid>,
    /// The reactions that the stored message lacks: the user, their name and the emoji.
    reactions: Vec<(AccountId, String, String)>,
    pub(super) unrepaired: Vec<Unrepaired>,
}

impl Repair {
    /// Compares a message of the export with its stored version.
    pub(super) fn new<S: StoreReader>(
        store: &S,
        message: &ImportedMessage,
        stored: &StoredImport,
    ) -> Result<Self, S::Error> {
        let mut repair = Self { edit: None, reactions: Vec::new(), unrepaired: Vec::new() };
        if stored.text != message.text {
            match edit_id(message, stored) {
                Ok(mid) => repair.edit = Some(mid),
                Err(reason) => repair.unrepaired.push(reason),
            }
        }

        if message.extras.reply.is_some() && stored.details.reply.is_none() {
            repair.unrepaired.push(Unrepaired::OutsideThread);
        } else if message.is_thread_only && !stored.details.attention.is_thread_only {
            repair.unrepaired.push(Unrepaired::ShownInRoom);
        }

        for reaction @ (account, _, emoji) in &message.reactions {
            let is_stored = stored
                .reactions
                .iter()
                .any(|held| held.account == *account && is_same_emoji(&held.emoji, emoji));
            if !is_stored && !is_erased(store, *account)? {
                repair.reactions.push(reaction.clone());
            }
        }
        Ok(repair)
    }

    /// Keeps the stored text, which may link to a file that is still left out.
    pub(super) fn keep_text(&mut self) {
        if self.edit.take().is_some() {
            self.unrepaired.push(Unrepaired::NamesFile);
        }
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.edit.is_none() && self.reactions.is_empty()
    }

    /// The annotations that carry out the repair. They reach other servers without their message,
    /// so each one names the room's latest access changes, `access`, itself.
    pub(super) fn events(
        &self,
        message: &ImportedMessage,
        access: &[EventId],
        salt: [u8; 16],
        now_ms: u64,
    ) -> Vec<Event> {
        let edit = self.edit.map(|mid| {
            let mid = if bug!(RepairOverwritesEdit) { Mid::at(now_ms, 0) } else { mid };
            let kind = AnnotationKind::Edit { text: message.text.clone(), salt };
            let event =
                message.annotation(message.identity.account, &message.nick, mid, kind, access);
            // See `Edit::edited_ms`.
            Event { wall_ms: message.edit_time_ms().unwrap_or(0), ..event }
        });

        let time_ms = message.identity.mid.unix_ms() + CONVERTER_VERSION;
        let reactions = self.reactions.iter().map(|(account, nick, emoji)| {
            let mid = Mid::at(time_ms, message.hash_with(&(account, emoji)));
            let kind = AnnotationKind::Reaction { emoji: emoji.clone(), added: true };
            message.annotation(*account, nick, mid, kind, access)
        });
        edit.into_iter().chain(reactions).collect()
    }
}

/// Compares emoji without the variation selector, because converters may differ in their use of it.
fn is_same_emoji(one: &str, other: &str) -> bool {
    one.replace('\u{fe0f}', "") == other.replace('\u{fe0f}', "")
}

/// The ID of the edit that corrects a stored text, or the reason to leave the text as it is.
fn edit_id(message: &ImportedMessage, stored: &StoredImport) -> Result<Mid, Unrepaired> {
    let edited_ms = message.edit_time_ms();
    let stored_edit = stored.edit.as_ref();
    let mut time_ms =
        edited_ms.unwrap_or_else(|| message.identity.mid.unix_ms()) + CONVERTER_VERSION;

    if stored.is_edited_by_user {
        return Err(Unrepaired::EditedByUser);
    }
    if stored_edit.and_then(Edit::edited_ms) != edited_ms {
        return Err(Unrepaired::OtherVersion);
    }

    let had_file = stored.details.file.is_some();
    let loses_file = had_file && message.extras.file.is_none();
    let becomes_empty = !had_file && message.text.is_empty();
    if message.lacks_file || loses_file || becomes_empty {
        return Err(Unrepaired::NamesFile);
    }

    // One converter can give several texts, for example before and after a download.
    if let Some(edit) = stored_edit {
        time_ms = time_ms.max(edit.mid.unix_ms() + 1);
    }
    Ok(Mid::at(time_ms, message.hash_with(&"repair")))
}
