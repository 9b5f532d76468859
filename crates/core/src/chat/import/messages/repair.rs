//! Corrects a message that an earlier import has stored differently from the export, for example
//! because the *converter*, which turns the export's records into messages, has since improved.
//!
//! A repair only adds annotations: an edit for the text, and the missing reactions. Other
//! differences are reported as [`Unrepaired`].
//!
//! The ID of the correcting edit is barely later than the imported message or edit. The edit with
//! the greatest ID wins, so any edit by a user beats the correction, even one that this server has
//! not received yet.

use serde::{Deserialize, Serialize};

use super::ImportedMessage;
use crate::bugs::bug;
use crate::store::StoreReader;
use crate::store::imports::{StoredImport, is_erased};
use crate::types::annotation::AnnotationKind;
use crate::types::event::Event;
use crate::types::id::{AccountId, EventId, Mid};
use crate::types::message::Edit;

/// The converter's version. It is added, as milliseconds, to the time in a correction's ID, so that
/// a newer converter's correction wins. Raise it when a release converts the same export to other
/// texts. Release 0.2.0 had version 0, and 0.3.0 had 1.
const CONVERTER_VERSION: u64 = 2;

/// A difference between the export and the stored message that a repair does not correct.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Unrepaired {
    /// A user has edited the message.
    EditedByUser,
    /// The export has another version of the message than the one that was imported: their edit
    /// times differ.
    OtherVersion,
    /// The text is kept because of a file. The correction would drop the reference to a file, refer
    /// to one that is not imported, or leave the message empty.
    NamesFile,
    /// The message is a reply, but was imported outside its thread.
    OutsideThread,
    /// The message is a reply that should show only in its thread, but also shows in its room.
    ShownInRoom,
}

/// What a repair changes of a message.
#[derive(Clone, Debug)]
pub(super) struct Repair {
    /// The ID of the edit that corrects the text. `None` if the text stays.
    edit_id: Option<Mid>,
    /// The reactions that the stored message lacks: the user, their name and the emoji.
    reactions: Vec<(AccountId, String, String)>,
    /// The differences that remain.
    pub(super) unrepaired: Vec<Unrepaired>,
}

impl Repair {
    /// Compares a message of the export with its stored version.
    pub(super) fn new<S: StoreReader>(
        store: &S,
        message: &ImportedMessage,
        stored: &StoredImport,
    ) -> Result<Self, S::Error> {
        let mut repair = Self { edit_id: None, reactions: Vec::new(), unrepaired: Vec::new() };
        if stored.text != message.text {
            match correction_id(message, stored) {
                Ok(mid) => repair.edit_id = Some(mid),
                Err(reason) => repair.unrepaired.push(reason),
            }
        }

        if message.extras.reply.is_some() && stored.details.reply.is_none() {
            repair.unrepaired.push(Unrepaired::OutsideThread);
        } else if message.is_thread_only && !stored.details.attention.is_thread_only {
            repair.unrepaired.push(Unrepaired::ShownInRoom);
        }

        for reaction @ (account, _, emoji) in &message.reactions {
            // The stored reactions include removed ones, so those are not added again. Nor are the
            // reactions of an account that was erased.
            let is_stored = stored
                .reactions
                .iter()
                .any(|other| other.account == *account && is_same_emoji(&other.emoji, emoji));
            if !is_stored && !is_erased(store, *account)? {
                repair.reactions.push(reaction.clone());
            }
        }
        Ok(repair)
    }

    /// Cancels the correction of the text, because of a file that this run does not import.
    pub(super) fn keep_text(&mut self) {
        if self.edit_id.is_some() {
            self.edit_id = None;
            self.unrepaired.push(Unrepaired::NamesFile);
        }
    }

    /// Whether the repair has nothing to write.
    pub(super) const fn is_empty(&self) -> bool {
        self.edit_id.is_none() && self.reactions.is_empty()
    }

    /// The annotations that make the repair. `access` lists the access changes, such as bans,
    /// that a server must know before it shows them. Each names those itself, because it reaches
    /// other servers without its message.
    pub(super) fn events(
        &self,
        message: &ImportedMessage,
        access: &[EventId],
        salt: [u8; 16],
        now_ms: u64,
    ) -> Vec<Event> {
        let edit = self.edit_id.map(|mid| {
            let mid = if bug!(RepairOverwritesEdit) { Mid::at(now_ms, 0) } else { mid };
            let kind = AnnotationKind::Edit { text: message.text.clone(), salt };
            let event =
                message.annotation(message.identity.account, &message.nick, mid, kind, access);
            // Clients show this as the time of the edit. With 0, they don't label the text as
            // edited.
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
fn correction_id(message: &ImportedMessage, stored: &StoredImport) -> Result<Mid, Unrepaired> {
    let edited_ms = message.edit_time_ms();
    let stored_edit = stored.edit.as_ref();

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

    let last_changed_ms = edited_ms.unwrap_or_else(|| message.identity.mid.unix_ms());
    let mut time_ms = last_changed_ms + CONVERTER_VERSION;

    // The correction must also beat an earlier one by the same converter, which can give several
    // texts, for example before and after a file is downloaded.
    if let Some(edit) = stored_edit {
        time_ms = time_ms.max(edit.mid.unix_ms() + 1);
    }
    Ok(Mid::at(time_ms, message.hash_with(&"repair")))
}
