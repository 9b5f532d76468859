//! Decides which alert messages are read from the disk next. Only one read runs at a time.
//!
//! A *full read* fetches all recent alert messages in pages, newest first. Its pages alternate with
//! the reads of changed messages, and each of those has messages of every webhook that waits. So
//! neither a storm nor a full read holds up another webhook's new alert.

use std::collections::BTreeMap;
use std::time::Duration;

use super::fair_map::{FairMap, Rank, Ranked, Tier};
use super::index::INDEXED_AGE_MAX_MS;
use crate::chat::sessions::request::disk_reads::PendingReads;
use crate::io::Output;
use crate::node::Node;
use crate::store::{Query, Rows};
use crate::types::alert::PAGES_FOR_MS;
use crate::types::event::Identity;
use crate::types::id::{ReadToken, RoomId};
use crate::types::time::{Key, Now, Time};
use crate::wire::session::Line;

/// The most messages in one read.
pub(super) const READ_MAX: usize = 512;
/// The most changed messages that wait to be read. A full read makes up for further ones.
const CHANGED_MAX: usize = 16_384;
/// The delay before a failed read is repeated.
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// The greatest age of an open alert's message. An alert can fire again up to a day after it was
/// posted, and then pages for another day.
const OPEN_AGE_MAX_MS: u64 = 2 * PAGES_FOR_MS;

/// Why a message must be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Reason {
    /// Its state in memory is missing or outdated.
    Changed,
    Deleted,
}

impl Ranked for Reason {
    fn rank(&self) -> Rank {
        Rank::lowest(match self {
            Self::Changed => Tier::Open,
            // A full read can't make up for a deletion, because it doesn't return the message.
            Self::Deleted => Tier::Protected,
        })
    }
}

/// Why a full read is needed. The greater purpose includes the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Purpose {
    /// What is in memory is current, but further alerts may be open.
    Reload,
    /// Any alert in memory may be missing or outdated.
    Load,
}

/// A full read in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct FullRead {
    /// `None` once it has passed every message that can be open, and only adds to the index.
    purpose: Option<Purpose>,
    /// Where its next page starts.
    before: Key,
}

/// A disk read in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Reading {
    token: ReadToken,
    /// When it started, in Unix milliseconds.
    now_ms: u64,
    /// The messages that are being read. For a page of a full read, there are none.
    messages: BTreeMap<Identity, Reason>,
}

/// The result of a disk read.
pub(super) struct Found {
    /// The current state of some messages.
    pub(super) lines: Vec<Line>,
    /// The messages that were looked for, but are deleted, expired or not here yet.
    pub(super) missing: Vec<Identity>,
    /// When the read started, in Unix milliseconds.
    pub(super) now_ms: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Reads {
    /// The messages that wait to be read.
    changed: FairMap<Reason, CHANGED_MAX>,
    /// The full read that starts once the running one has passed the open alerts.
    planned: Option<Purpose>,
    running: Option<FullRead>,
    reading: Option<Reading>,
    /// Whether the latest read was a page of a full read.
    was_page: bool,
    /// When the next read starts, or `None` if none is planned.
    read_at: Option<Time>,
}

impl Reads {
    pub(super) fn next_deadline(&self) -> Option<Time> {
        self.read_at.filter(|_| self.reading.is_none())
    }

    pub(super) fn expects(&self, token: ReadToken) -> bool {
        self.reading.as_ref().is_some_and(|reading| reading.token == token)
    }

    /// The purpose of any full read that may still find open alerts.
    pub(super) fn unfinished(&self) -> Option<Purpose> {
        self.planned.max(self.running.and_then(|running| running.purpose))
    }

    /// Whether a full read may still find alerts, if only lapsed ones.
    pub(super) const fn has_full_read(&self) -> bool {
        self.planned.is_some() || self.running.is_some()
    }

    pub(super) fn is_unread(&self, message: Identity) -> bool {
        self.changed.contains(message)
            || self.reading.as_ref().is_some_and(|reading| reading.messages.contains_key(&message))
    }

    pub(super) fn unread_in_room(&self, room: RoomId) -> impl Iterator<Item = Identity> {
        let waiting = self.changed.in_room(room).map(|(message, _)| message);
        let being_read = self.reading.iter().flat_map(|reading| reading.messages.keys()).copied();
        waiting.chain(being_read.filter(move |message| message.room == room))
    }

    pub(super) fn plan_full_read(&mut self, now: Time, purpose: Purpose) {
        self.planned = self.planned.max(Some(purpose));
        self.read_at.get_or_insert(now);
    }

    pub(super) fn plan_message(&mut self, now: Time, message: Identity, reason: Reason) {
        self.read_at.get_or_insert(now);
        if self.changed.get(message) == Some(&Reason::Deleted) {
            return;
        }

        let evicted = self.changed.insert(message, reason);
        if evicted.is_some() {
            self.plan_full_read(now, Purpose::Load);
        }
    }

    /// Starts the next disk read, if it is due.
    pub(super) fn start(&mut self, pending: &mut PendingReads, node: &mut Node, now: Now) {
        if self.next_deadline().is_none_or(|at| at > now.time) {
            return;
        }
        self.read_at = None;

        // Starting over any earlier could keep a full read from ever reaching the old open alerts.
        let can_start_over = self.running.is_none_or(|running| running.purpose.is_none());
        if can_start_over && self.planned.is_some() {
            self.running = Some(FullRead { purpose: self.planned.take(), before: Key::MAX });
        }

        let now_ms = node.clock.client_time_ms(now);
        let page = self.running.filter(|_| self.changed.is_empty() || !self.was_page);
        self.was_page = page.is_some();

        let mut messages = BTreeMap::new();
        let query = if let Some(FullRead { before, .. }) = page {
            let since_ms = now_ms.saturating_sub(INDEXED_AGE_MAX_MS);
            let within = node.broadcast.durable().clone();
            Query::Alerts { before, since_ms, limit: READ_MAX, within }
        } else {
            messages = self.changed.take_from_each(READ_MAX);
            Query::Lines(messages.keys().copied().collect())
        };

        let token = pending.next_token();
        self.reading = Some(Reading { token, now_ms, messages });
        node.emit(Output::Read(token, query));
    }

    /// Ends the read in progress, and plans the next. Returns `None` if the read has failed.
    pub(super) fn finish(&mut self, now: Time, rows: Rows) -> Option<Found> {
        let Reading { now_ms, mut messages, .. } = self.reading.take()?;
        let lines = match rows {
            Rows::Page(lines, _) => lines,
            Rows::Alerts(lines, next) => {
                self.advance_full_read(next, now_ms);
                lines
            }
            _ => {
                // A full read has kept its position, so it repeats its page by itself.
                for (message, reason) in messages {
                    self.plan_message(now, message, reason);
                }
                self.read_at = Some(now + RETRY_DELAY);
                return None;
            }
        };

        if !self.changed.is_empty() || self.has_full_read() {
            self.read_at.get_or_insert(now);
        }

        // A deleted message is read as an update, which has no identity.
        for message in lines.iter().filter_map(Line::identity) {
            messages.remove(&message);
        }
        Some(Found { lines, missing: messages.into_keys().collect(), now_ms })
    }

    /// Moves the full read on to its `next` page, or ends it.
    fn advance_full_read(&mut self, next: Option<Key>, now_ms: u64) {
        let purpose = self.running.take().and_then(|running| running.purpose);
        let Some(before) = next else { return };

        let may_find_open = now_ms.saturating_sub(before.hlc.ms()) <= OPEN_AGE_MAX_MS;
        self.running = Some(FullRead { purpose: purpose.filter(|_| may_find_open), before });
    }

    pub(super) fn assert_invariants(&self) {
        self.changed.assert_invariants();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::id::{AccountId, Mid};
    use crate::types::time::Hlc;

    const NOW_MS: u64 = 1_800_000_000_000;

    fn message(webhook: u128, number: u128) -> Identity {
        Identity { room: RoomId::new(1), account: AccountId::new(webhook), mid: Mid::new(number) }
    }

    #[test]
    fn overflow_of_changes_spares_other_webhooks_and_deletions() {
        let mut reads = Reads::default();
        let now = Time::default();
        reads.plan_message(now, message(1, 1), Reason::Deleted);
        for number in (2..).take(CHANGED_MAX) {
            reads.plan_message(now, message(1, number), Reason::Changed);
        }
        reads.plan_message(now, message(2, 0), Reason::Changed);

        assert_eq!(reads.unfinished(), Some(Purpose::Load));
        let next = reads.changed.take_from_each(READ_MAX);
        assert!(next.contains_key(&message(2, 0)) && next.contains_key(&message(1, 1)));
    }

    #[test]
    fn full_read_goes_on_after_the_open_alerts() {
        for (age_ms, unfinished) in
            [(OPEN_AGE_MAX_MS, Some(Purpose::Load)), (OPEN_AGE_MAX_MS + 1, None)]
        {
            let running = Some(FullRead { purpose: Some(Purpose::Load), before: Key::MAX });
            let mut reads = Reads { running, ..Reads::default() };
            let next = Key { hlc: Hlc::at_ms(NOW_MS - age_ms), ..Key::MIN };
            reads.advance_full_read(Some(next), NOW_MS);
            assert!(reads.has_full_read());
            assert_eq!(reads.unfinished(), unfinished);
        }
    }
}
