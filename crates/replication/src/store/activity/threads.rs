//! A thread's unread replies and its summary.

use chatty_protocol::types::event::Identity;
use chatty_protocol::types::id::{Log, RoomId};
use chatty_protocol::types::time::Key;
use chatty_protocol::wire::session::Line;
use std::collections::BTreeMap;

use super::ActivityRecord;
use super::read::{COUNT_MAX, FoundItem, Reading};
use crate::store::StoreReader;
use crate::store::execute_query::entry_at;
use crate::store::timeline::{Timeline, just_after, just_before};

/// How many replies of one log are scanned for unread ones.
const SCANNED_MAX: usize = 1024;
/// How many keys are read at once.
const KEYS_STEP: usize = 32;

/// A thread, as one user sees it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FoundThread {
    /// Its first message.
    pub root: Identity,
    /// The number of replies.
    pub replies: u32,
    /// The last reply of each recent replier, newest first.
    pub latest: Vec<Line>,
    /// Whether the user follows it.
    pub is_following: bool,
    /// The first of their unread replies.
    pub first_unread: Option<Key>,
    /// The newest reply of each log that they may not have read, whether or not they follow it.
    pub newest_replies: Vec<(Log, Key)>,
}

impl<S: StoreReader> Reading<'_, S> {
    /// The logs in which a followed thread may have unread replies, each with its newest.
    pub(super) fn unread_logs(&self, room: RoomId, record: &ActivityRecord) -> Vec<(Log, Key)> {
        let all = record.newest_replies.iter().map(|(log, key)| (*log, *key));
        all.filter(|(log, key)| *key > record.position(*log) && !self.was_read_before(room, *key))
            .collect()
    }

    /// The reply at a key, if it can be shown.
    fn reply_at(&mut self, key: Key) -> Result<Option<Line>, S::Error> {
        if !self.query.within.covers(key.event()) {
            return Ok(None);
        }
        let Some(entry) = entry_at(self.store, key)? else { return Ok(None) };
        let Some(message) = entry.identity() else { return Ok(None) };
        Ok(self.is_visible(&message)?.then_some(entry))
    }

    /// Up to [`COUNT_MAX`] unread replies: those from these logs, and those that are marked as unread.
    pub(super) fn unread_replies(
        &mut self,
        root: &Identity,
        logs: &[(Log, Key)],
    ) -> Result<BTreeMap<Key, Identity>, S::Error> {
        let timeline = Timeline::thread(root);
        let mut unread = BTreeMap::new();
        if let Some(from) = self.marks.get(&(root.room, Some((*root).into()))).copied() {
            for key in timeline.after(self.store, just_before(from), COUNT_MAX)? {
                let reply = self.reply_at(key)?.and_then(|entry| entry.identity());
                unread.extend(
                    reply
                        .filter(|reply| key == from || reply.account != self.query.account)
                        .map(|reply| (key, reply)),
                );
            }
        }

        for (log, newest) in logs {
            let position = self.record(root)?.position(*log);
            let mut below = just_after(*newest);
            'scan: for _ in 0..SCANNED_MAX / KEYS_STEP {
                let keys = timeline.before(self.store, below, KEYS_STEP)?;
                for key in &keys {
                    if *key <= position || unread.len() >= COUNT_MAX {
                        break 'scan;
                    }

                    below = *key;
                    if key.event().log == *log
                        && !self.was_read_before(root.room, *key)
                        && let Some(reply) = self.reply_at(*key)?.and_then(|entry| entry.identity())
                        && reply.account != self.query.account
                        && !self.record(&reply)?.is_seen()
                    {
                        unread.insert(*key, reply);
                    }
                }

                if keys.len() < KEYS_STEP {
                    break;
                }
            }
        }
        Ok(unread)
    }

    /// A thread's first message, if it can be shown.
    pub(super) fn root(&mut self, root: &Identity) -> Result<Option<Line>, S::Error> {
        let Some(key) = self.store.keys(root)?.into_iter().next() else { return Ok(None) };
        self.reply_at(key)?.map(|entry| self.annotations.current(entry)).transpose()
    }

    /// The reply that stands for a thread in Activity: the newest by someone else.
    pub(super) fn newest_reply(&mut self, item: &FoundItem) -> Result<Option<Line>, S::Error> {
        let timeline = Timeline::thread(&item.message);
        // It is nearly always among the last few.
        for limit in [2, SCANNED_MAX] {
            for key in timeline
                .before(self.store, Key::MAX, limit)?
                .into_iter()
                .filter(|key| !key.origin.is_import())
            {
                if let Some(reply) =
                    self.reply_at(key)?.filter(|reply| reply.event.actor != self.query.account)
                {
                    return Ok(Some(reply));
                }
            }
        }
        Ok(None)
    }

    pub(super) fn thread(&mut self, root: Identity) -> Result<FoundThread, S::Error> {
        let keys = Timeline::thread(&root).before(self.store, Key::MAX, KEYS_STEP)?;
        let mut latest = Vec::<Line>::new();
        let mut shown = 0;
        for key in keys {
            let Some(reply) = self.reply_at(key)? else { continue };
            shown += 1;
            if latest.iter().all(|other| other.event.actor != reply.event.actor) {
                latest.push(reply);
            }
        }

        // An expired message has no record that counts its replies.
        let replies = self.annotations.reply_count(&root)?.max(shown);
        let mut record = self.record(&root)?;
        record.is_party |= root.account == self.query.account;
        record.newest_replies =
            self.store.activity(super::THREADS, &root)?.unwrap_or_default().newest_replies;

        let is_following = record.follows();
        let newest_replies = self.unread_logs(root.room, &record);
        let unread = if is_following {
            self.unread_replies(&root, &newest_replies)?
        } else {
            BTreeMap::new()
        };

        Ok(FoundThread {
            root,
            replies,
            latest,
            is_following,
            first_unread: unread.into_keys().next(),
            newest_replies,
        })
    }
}
