//! The files in the marks, which must be copied like their events.
//!
//! A server *claims* a file by telling its peers that it holds the file whole. Its claims precede its mark, so the mark
//! covers the files that it has claimed by then. An abandoned upload is never claimed, so it blocks nothing.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::Bound;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::file::FileKey;
use chatty_protocol::types::time::Time;

use super::Membership;
use crate::broadcast::Broadcast;

/// How many files one check examines, so that a large backlog doesn't stall the event loop.
const CHECKED_FILES_MAX: usize = 2048;

/// The files that a change of voters, or a newcomer's promotion, still waits for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct MarkedFiles {
    pending: BTreeSet<FileKey>,
    /// Where the next check continues.
    resume_at: Option<FileKey>,
    /// How many bytes of the marked files servers have fetched.
    fetched_bytes: u64,
}

impl MarkedFiles {
    pub(super) fn add(&mut self, files: impl Iterator<Item = FileKey>) {
        self.pending.extend(files);
    }

    /// How many files are left.
    pub fn count(&self) -> u64 {
        self.pending.len() as u64
    }

    /// Examines the next [`CHECKED_FILES_MAX`] files, and drops those that are no longer awaited.
    fn retain_some(&mut self, is_awaited: impl Fn(FileKey) -> bool) {
        let from = self.resume_at.map_or(Bound::Unbounded, Bound::Included);
        let mut keys = self.pending.range((from, Bound::Unbounded)).copied();
        let done: Vec<FileKey> =
            keys.by_ref().take(CHECKED_FILES_MAX).filter(|key| !is_awaited(*key)).collect();
        self.resume_at = keys.next();

        for key in &done {
            self.pending.remove(key);
        }
    }
}

/// The progress message. It includes the bytes copied, because commands give up if the message stays the same.
impl fmt::Display for MarkedFiles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let left = self.count();
        let tenths_of_mb = self.fetched_bytes / 100_000;
        write!(
            f,
            "copying files: {left} left, {}.{} MB copied",
            tenths_of_mb / 10,
            tenths_of_mb % 10
        )
    }
}

impl Membership {
    /// The files that the open change, or this newcomer's promotion, waits for.
    pub const fn marked_files(&self) -> &MarkedFiles {
        &self.marks.files
    }

    /// Records that a server has fetched this many bytes of each of these files. One file can take
    /// longer than a change may stall, so this counts as progress.
    pub(crate) fn on_files_fetched(&mut self, now: Time, fetched: &[(FileKey, u64)]) {
        let files = &mut self.marks.files;
        for (_, bytes) in fetched.iter().filter(|(key, _)| files.pending.contains(key)) {
            files.fetched_bytes = files.fetched_bytes.saturating_add(*bytes);
            if !bug!(FetchingIsNoProgress) {
                self.changing.postpone_revert(now);
            }
        }
    }

    /// Drops marked files that are copied, that no linked server holds any more, or whose messages
    /// are gone.
    ///
    /// For a change of voters, call this only once both majorities have marked. Only then do the marks include the
    /// message of every file that was reported as replicated.
    pub(super) fn check_marked_files(
        &mut self,
        broadcast: &Broadcast,
        is_copied: impl Fn(FileKey) -> bool,
    ) {
        if self.marks.files.pending.is_empty() {
            return;
        }

        // A file whose message is not here is dropped only once all marked events are here, since it may still arrive.
        let has_all_events =
            broadcast.durable().covers_all(&self.marks.events(broadcast, |_| true))
                || bug!(UnknownFilesSkipped);

        // The files are taken out, because the closure borrows the rest of the marks.
        let mut files = std::mem::take(&mut self.marks.files);
        files.retain_some(|key| {
            let is_wanted = match broadcast.files.event_of(key) {
                // A message in a forked log cannot be copied.
                Some(event) => {
                    !self.marks.is_forked(broadcast, event.log) || bug!(ForkedFilesAwaited)
                }
                None => !has_all_events || bug!(OrphansAwaited),
            };
            let exists = broadcast.files.is_held(key) || bug!(LostFilesAwaited);
            is_wanted && exists && !is_copied(key)
        });
        self.marks.files = files;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_protocol::types::event::Identity;
    use chatty_protocol::types::id::{AccountId, Mid, RoomId};

    #[test]
    fn checks_are_bounded_and_get_past_files_that_stay() {
        let key = |ms: usize| {
            let mid = Mid::at(ms as u64, 0);
            FileKey::of(&Identity { room: RoomId::new(1), account: AccountId::new(2), mid })
        };
        let mut files = MarkedFiles::default();
        let size = CHECKED_FILES_MAX as u64;
        files.add((0..3 * CHECKED_FILES_MAX).map(key));
        let mut check = |stays_below: usize| {
            files.retain_some(|file| file < key(stays_below));
            files.count()
        };
        assert_eq!([(); 3].map(|()| check(CHECKED_FILES_MAX)), [3 * size, 2 * size, size]);
        assert_eq!(check(0), 0);
    }
}
