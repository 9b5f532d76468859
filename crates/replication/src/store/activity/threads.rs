//! The part of an Activity query that reads threads: their unread replies and their summaries.
//!
//! A thread is identified by its first message, its *root*. A user has a read position in it for
//! each log, because a reply from another server may arrive after later replies were read. Finding
//! the unread replies takes two steps:
//!
//! 1. [`ActivityReader::unread_logs`] uses the user's record to find the logs whose newest reply is
//!    after the user's position.
//! 2. [`ActivityReader::unread_replies`] scans the thread for those logs' replies. It may find
//!    none, for example if they were deleted or are the user's own.

use std::collections::BTreeMap;

use chatty_protocol::types::event::Identity;
use chatty_protocol::types::id::{Log, RoomId};
use chatty_protocol::types::time::Key;
use chatty_protocol::wire::session::Line;

use super::read::{ActivityReader, COUNT_MAX, FoundItem};
use super::{ActivityRecord, THREADS, blocks};
use crate::store::StoreReader;
use crate::store::execute_query::entry_at;
use crate::store::timeline::{Timeline, just_after, just_before};

/// How many of a thread's replies one scan examines at most.
const SCANNED_MAX: usize = 1024;
/// How many keys are read at once.
const KEYS_STEP: usize = 32;

/// The summary of a thread, as one user sees it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FoundThread {
    /// The thread's first message.
    pub root: Identity,
    /// The number of replies.
    pub replies: u32,
    /// The last reply of each recent replier, newest first.
    pub latest: Vec<Line>,
    /// Whether the user follows the thread.
    pub is_following: bool,
    /// The key of the user's first unread reply. `None` if there is none, or they don't follow the
    /// thread.
    pub first_unread: Option<Key>,
    /// The logs in which the user may have unread replies, each with the key of its newest reply.
    /// This is filled in even if they don't follow the thread.
    pub newest_replies: Vec<(Log, Key)>,
}

impl<S: StoreReader> ActivityReader<'_, S> {
    /// The logs in which a thread may have unread replies, each with the key of its newest reply.
    /// `record` is the user's record of the thread's root.
    pub(super) fn unread_logs(&self, room: RoomId, record: &ActivityRecord) -> Vec<(Log, Key)> {
        let newest_replies = record.newest_replies.iter().map(|(log, key)| (*log, *key));
        newest_replies
            .filter(|(log, key)| *key > record.read_position(*log))
            .filter(|(_, key)| !self.is_read_by_old_marker(room, *key))
            .collect()
    }

    /// The message at a key, without its annotations, if it can be shown to the user.
    fn visible_message_at(&mut self, key: Key) -> Result<Option<Line>, S::Error> {
        if !self.query.within.covers(key.event()) {
            return Ok(None);
        }
        let Some(entry) = entry_at(self.store, key)? else { return Ok(None) };
        let Some(message) = entry.identity() else { return Ok(None) };
        Ok(self.is_visible(&message)?.then_some(entry))
    }

    /// The identity of the message at a key, if the message can be shown to the user.
    fn visible_identity_at(&mut self, key: Key) -> Result<Option<Identity>, S::Error> {
        Ok(self.visible_message_at(key)?.and_then(|entry| entry.identity()))
    }

    /// Up to [`COUNT_MAX`] of a thread's unread replies, by key. `unread_logs` is the result of
    /// [`Self::unread_logs`].
    pub(super) fn unread_replies(
        &mut self,
        root: &Identity,
        unread_logs: &[(Log, Key)],
    ) -> Result<BTreeMap<Key, Identity>, S::Error> {
        let mut unread = self.replies_marked_unread(root)?;
        for (log, newest_reply) in unread_logs {
            self.add_unread_replies_of_log(root, *log, *newest_reply, &mut unread)?;
        }
        Ok(unread)
    }

    /// If the user has marked a reply in this thread as unread: that reply, and the later ones by
    /// other users.
    fn replies_marked_unread(
        &mut self,
        root: &Identity,
    ) -> Result<BTreeMap<Key, Identity>, S::Error> {
        let mut unread = BTreeMap::new();
        let Some(marked_key) = self.thread_mark(root) else { return Ok(unread) };

        for key in Timeline::thread(root).after(self.store, just_before(marked_key), COUNT_MAX)? {
            if let Some(reply) = self.visible_identity_at(key)?
                && (key == marked_key || reply.account != self.query.account)
            {
                unread.insert(key, reply);
            }
        }
        Ok(unread)
    }

    /// Adds a thread's unread replies from one log to `unread`. It scans the thread backwards, from
    /// the log's newest reply to the user's read position.
    fn add_unread_replies_of_log(
        &mut self,
        root: &Identity,
        log: Log,
        newest_reply: Key,
        unread: &mut BTreeMap<Key, Identity>,
    ) -> Result<(), S::Error> {
        let timeline = Timeline::thread(root);
        let read_position = self.record(root)?.read_position(log);
        let mut below = just_after(newest_reply);
        for _ in 0..SCANNED_MAX / KEYS_STEP {
            let keys = timeline.before(self.store, below, KEYS_STEP)?;
            for &key in &keys {
                if key <= read_position || unread.len() >= COUNT_MAX {
                    return Ok(());
                }

                below = key;
                if key.event().log == log
                    && !self.is_read_by_old_marker(root.room, key)
                    && let Some(reply) = self.visible_identity_at(key)?
                    && reply.account != self.query.account
                    && !self.record(&reply)?.is_seen()
                {
                    unread.insert(key, reply);
                }
            }

            if keys.len() < KEYS_STEP {
                break;
            }
        }
        Ok(())
    }

    /// A thread's root in its current state, if it can be shown to the user.
    pub(super) fn visible_root(&mut self, root: &Identity) -> Result<Option<Line>, S::Error> {
        let Some(key) = self.store.keys(root)?.into_iter().next() else { return Ok(None) };
        let Some(entry) = self.visible_message_at(key)? else { return Ok(None) };
        self.annotations.current(entry).map(Some)
    }

    /// The reply that is shown for a thread's item in Activity: the newest one by another user that
    /// was not imported.
    pub(super) fn newest_reply(&mut self, item: &FoundItem) -> Result<Option<Line>, S::Error> {
        let timeline = Timeline::thread(&item.message);

        // That reply is nearly always one of the last two, so try those before a long scan.
        for limit in [2, SCANNED_MAX] {
            for key in timeline.before(self.store, Key::MAX, limit)? {
                if !key.origin.is_import()
                    && let Some(reply) = self.visible_message_at(key)?
                    && reply.event.actor != self.query.account
                {
                    return Ok(Some(reply));
                }
            }
        }
        Ok(None)
    }

    /// Reads the summary of a thread.
    pub(super) fn thread_summary(&mut self, root: Identity) -> Result<FoundThread, S::Error> {
        let recent_keys = Timeline::thread(&root).before(self.store, Key::MAX, KEYS_STEP)?;
        let mut latest = Vec::<Line>::new();
        let mut recent_count = 0;
        for key in recent_keys {
            let Some(reply) = self.visible_message_at(key)? else { continue };
            recent_count += 1;
            if latest.iter().all(|other| other.event.actor != reply.event.actor) {
                latest.push(reply);
            }
        }

        // The number of replies is stored with the root's annotations. If the root has expired,
        // those are gone, and only the recent replies are counted.
        let replies = self.annotations.reply_count(&root)?.max(recent_count);

        // Complete the user's record, in memory only. It lacks `is_party` until the first reply,
        // and `newest_replies` unless they follow the thread. `THREADS` has those for every thread.
        let mut record = self.record(&root)?;
        record.is_party |= root.account == self.query.account;
        record.newest_replies =
            self.store.activity(THREADS, &root)?.unwrap_or_default().newest_replies;

        let is_following = blocks::follows(self.store, self.query.account, &root, &record)?;
        let newest_replies = self.unread_logs(root.room, &record);
        let first_unread = if is_following {
            self.unread_replies(&root, &newest_replies)?.into_keys().next()
        } else {
            None
        };

        Ok(FoundThread { root, replies, latest, is_following, first_unread, newest_replies })
    }
}
