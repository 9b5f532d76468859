//! Tracks which files were once *whole*, with all their bytes on some server's disk. If no server
//! has such a file any more, it is lost. Any other file that no server has is an unfinished upload.
//!
//! The durable record is a *note* on the file's message,
//! [`MessageNote::Whole`](chatty_protocol::types::note::MessageNote::Whole). It is replicated,
//! backed up and erased like a reaction. Nearly every file has it, so the ledger lists only the
//! files that may not.
//!
//! The driver looks up the note of each file once: at startup, or when the file's message arrives,
//! which may be after its note. If a file without a note is seen whole, this server writes one.
//! That also covers the files that an older version stored.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_protocol::types::event::Identity;
use chatty_protocol::types::file::FileKey;
use chatty_protocol::types::time::Time;

use super::FileLedger;

/// How long a server leaves a note to the server that received the upload. Without this wait, all
/// servers would write one. A duplicate is harmless.
const NOTE_DELAY: Duration = Duration::from_secs(5);

/// The live files that are not known to have a note. Each is in only one of the fields.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct WholeNotes {
    /// The files whose note has not been looked up yet.
    unread: BTreeSet<FileKey>,
    /// The files that have no note, and have not been seen whole.
    unfinished: BTreeSet<FileKey>,
    /// The files that have been seen whole, and still need a note. Each has the time at which that
    /// is due, once [`FileLedger::take_due_notes`] has set it.
    unwritten: BTreeMap<FileKey, Option<Time>>,
}

impl WholeNotes {
    /// Adds a file that has become live.
    pub(super) fn add(&mut self, key: FileKey) {
        self.unread.insert(key);
    }

    /// Removes a file that has got its note, or is no longer live.
    pub(super) fn remove(&mut self, key: FileKey) {
        self.unread.remove(&key);
        self.unfinished.remove(&key);
        self.unwritten.remove(&key);
    }

    /// Records that a file is whole on this server or on a linked one.
    pub(super) fn on_whole(&mut self, key: FileKey) {
        if self.unfinished.remove(&key) {
            self.unwritten.insert(key, None);
        }
    }

    /// Records that a file has stopped being whole here. A later lookup would not see that it was.
    pub(super) fn on_copy_gone(&mut self, key: FileKey) {
        if self.unread.remove(&key) {
            self.unwritten.insert(key, None);
        }
    }

    /// Whether a live file is known to have been whole.
    fn was_whole(&self, key: FileKey) -> bool {
        !self.unread.contains(&key) && !self.unfinished.contains(&key)
    }
}

impl FileLedger {
    /// Up to `limit` messages whose note the driver must look up. The files that this server lacks
    /// come first, because they may be lost.
    #[doc(hidden)]
    pub fn unread_notes(&self, limit: usize) -> Vec<Identity> {
        let unread = &self.notes.unread;
        let keys = unread.intersection(&self.missing).chain(unread.difference(&self.missing));
        keys.filter_map(|key| self.live.get(key)).map(|file| file.message).take(limit).collect()
    }

    /// Records whether a message has a note on this disk. An outdated `false` is ignored.
    #[doc(hidden)]
    pub fn set_noted(&mut self, message: &Identity, has_note: bool) {
        let key = FileKey::of(message);
        if has_note {
            self.notes.remove(key);
        } else if self.notes.unread.remove(&key) {
            self.notes.unfinished.insert(key);
            if self.is_held(key) {
                self.notes.on_whole(key);
            }
        }
    }

    /// Takes up to `limit` messages for which this server must write a note now.
    #[doc(hidden)]
    pub fn take_due_notes(&mut self, now: Time, limit: usize) -> Vec<Identity> {
        let mut due = Vec::new();
        for (key, due_at) in &mut self.notes.unwritten {
            let has_waited = *due_at.get_or_insert(now + NOTE_DELAY) <= now;
            if has_waited || self.uploaded.contains(key) {
                due.push(*key);
            }
            if due.len() >= limit {
                break;
            }
        }

        for key in &due {
            self.notes.unwritten.remove(key);
        }
        due.iter().filter_map(|key| self.live.get(key)).map(|file| file.message).collect()
    }

    /// How many live files are not known to have ever been whole, although their notes were looked
    /// up.
    #[doc(hidden)]
    pub fn unfinished_count(&self) -> usize {
        self.notes.unfinished.len()
    }

    /// Whether a live file was once whole, but is now neither held nor being uploaded again, here
    /// or on a linked server.
    pub(crate) fn is_absent(&self, now: Time, key: FileKey) -> bool {
        self.missing.contains(&key)
            && !self.is_held(key)
            && self.notes.was_whole(key)
            && !self.is_uploading(now, key)
    }

    /// The messages of all files for which [`Self::is_absent`] holds, oldest first.
    pub(crate) fn absent(&self, now: Time) -> impl Iterator<Item = Identity> {
        let keys = self.missing.iter().filter(move |key| self.is_absent(now, **key));
        keys.filter_map(|key| self.live.get(key)).map(|file| file.message)
    }
}
