//! Compares a message with what earlier imports have stored of it. This reads the disk, so the driver does it outside
//! the replica's task.

use super::ImportedMessage;
use super::repair::Repair;
use crate::store::StoreReader;
use crate::store::imports::{ImportOutcome, StoredImport, look_up};
use crate::types::event::Identity;
use crate::types::id::Mid;

/// What is to be written for a message.
#[derive(Clone, Debug)]
pub struct MessagePlan {
    pub(super) message: ImportedMessage,
    /// Why the message itself is not written.
    pub(super) known: Option<ImportOutcome>,
    /// Whether it is a further part of a message that an earlier run has stored.
    pub(super) is_late: bool,
    /// The further part for its file, if it was stored without that.
    pub(super) late_file: Option<Box<Self>>,
    pub(super) repair: Option<Repair>,
}

impl MessagePlan {
    /// Looks a message up. Plan all parts of a message before writing the first.
    ///
    /// # Errors
    /// A read failed.
    pub fn new<S: StoreReader>(
        store: &S,
        mut message: ImportedMessage,
        is_repair: bool,
    ) -> Result<Self, S::Error> {
        if let Some(account) = message.former_author {
            let first = Identity { account, ..message.part_of.unwrap_or(message.identity) };
            if look_up(store, &first)?.is_some() {
                message.identity.account = account;
                message.part_of = message.part_of.and(Some(first));
            }
        }

        let known = look_up(store, &message.identity)?;
        let mut plan = Self { message, known, is_late: false, late_file: None, repair: None };
        let has_file = plan.message.extras.file.is_some();
        if let (None, Some(first)) = (&plan.known, plan.message.part_of) {
            plan.follow(store, &first)?;
        } else if plan.known == Some(ImportOutcome::Present)
            && (is_repair || has_file)
            && let Some(stored) = StoredImport::read(store, &plan.message.identity)?
        {
            if has_file && stored.details.file.is_none() {
                let part = Self::new(store, file_part(&plan.message), false)?;
                plan.late_file = Some(Box::new(part));
            }
            if is_repair {
                let mut repair = Repair::new(store, &plan.message, &stored)?;
                // This run lacks a file that another has added, so its text would link to it again.
                if !has_file
                    && !repair.is_empty()
                    && look_up(store, &file_part(&plan.message).identity)?.is_some()
                {
                    repair.keep_text();
                }
                plan.repair = Some(repair);
            }
        }
        Ok(plan)
    }

    /// Makes a further part share the fate and the thread of the first.
    fn follow<S: StoreReader>(&mut self, store: &S, first: &Identity) -> Result<(), S::Error> {
        self.known = look_up(store, first)?;
        if self.known == Some(ImportOutcome::Present)
            && let Some(stored) = StoredImport::read(store, first)?
        {
            self.known = stored.is_edited_by_user.then_some(ImportOutcome::Edited);
            self.is_late = true;
            self.message.extras.reply = stored.details.reply;
            self.message.is_thread_only = stored.details.attention.is_thread_only;
        }
        Ok(())
    }
}

/// A further part of a message, with only its file.
fn file_part(message: &ImportedMessage) -> ImportedMessage {
    let first = message.identity;
    let mid = Mid::at(first.mid.unix_ms(), message.hash_with(&"file"));
    let mut part =
        ImportedMessage::new(Identity { mid, ..first }, message.nick.clone(), String::new());
    part.rank = message.rank.saturating_add(message.event_count().try_into().unwrap_or(u16::MAX));
    part.part_of = Some(first);
    part.extras.file.clone_from(&message.extras.file);
    part
}
