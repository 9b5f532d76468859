//! Keeps the open alerts in memory, for `pages.rs` and for the requests about paging. An *alert* is
//! a message in which a paging webhook reports a problem. The alert is *firing* until the webhook
//! edits it to say that the problem is resolved. It is *open* while it is firing and nobody has
//! acknowledged it.
//!
//! The state of an alert is always read from the disk, one read at a time. A *full read* fetches
//! all open alerts, for example at the start. After that, only the alerts that a batch of events
//! has posted or annotated are read.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::bugs::bug;
use crate::chat::registers::{self, PAGED_GROUP};
use crate::chat::sessions::request::disk_reads::PendingReads;
use crate::chat::state::ReplicatedState;
use crate::io::Output;
use crate::node::Node;
use crate::store::{Batch, Committed, Query, Rows, is_retained};
use crate::types::alert::{AlertContent, PAGES_FOR_MS};
use crate::types::event::{Change, Identity};
use crate::types::id::{AccountId, Mid, ReadToken, RoomId};
use crate::types::time::{Key, Now, Time};
use crate::wire::session::Line;

/// The most open alerts in memory. Further ones are read when half of these have ended.
const OPEN_MAX: usize = 4096;
/// The most changed messages in one read.
const READ_MAX: usize = 1024;
/// The most changed messages that wait to be read. With more, a full read replaces their reads.
const CHANGED_MAX: usize = 4 * OPEN_MAX;
/// The delay before a failed read is repeated, or the alerts that were left out are read.
const REREAD_DELAY: Duration = Duration::from_secs(5);

/// An open alert: its message, and the report that is decoded from that message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct OpenAlert {
    pub(crate) line: Line,
    pub(crate) content: AlertContent,
}

impl OpenAlert {
    pub(crate) fn key(&self) -> Key {
        self.line.key()
    }
}

/// A paging webhook, with the room in which it posts and the name of the user group that it pages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Source<'a> {
    pub(crate) room: RoomId,
    pub(crate) webhook: AccountId,
    pub(crate) group: &'a str,
}

/// A disk read in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Reading {
    token: ReadToken,
    /// The changed messages that are being read, or `None` for a full read.
    messages: Option<Vec<Identity>>,
}

/// The open alerts of all rooms, and the disk reads that keep them current.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct OpenAlerts {
    open: BTreeMap<Identity, OpenAlert>,
    /// The messages that were posted or annotated, and have yet to be read.
    changed: BTreeSet<Identity>,
    reading: Option<Reading>,
    /// When the next read starts, or `None` if none is planned.
    read_at: Option<Time>,
    /// Whether a full read has filled `open`. If not, the next read is a full one.
    is_loaded: bool,
    /// Whether an account has been erased since the last full read began. That erases its
    /// acknowledgements, which may reopen alerts, so another full read is needed.
    is_outdated: bool,
    /// Whether some open alerts were left out, because there were too many.
    is_truncated: bool,
}

impl OpenAlerts {
    /// When [`Self::start_read`] next has something to do.
    pub(super) fn next_deadline(&self) -> Option<Time> {
        self.read_at.filter(|_| self.reading.is_none())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    /// Whether this module started the disk read with this token.
    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        self.reading.as_ref().is_some_and(|reading| reading.token == token)
    }

    /// Whether a full read is planned or in progress, so that some open alerts may be missing.
    pub(crate) const fn is_loading(&self) -> bool {
        !self.is_loaded && (self.read_at.is_some() || self.reading.is_some())
    }

    /// The open alerts of one room.
    pub(crate) fn in_room(&self, room: RoomId) -> impl Iterator<Item = (Identity, &OpenAlert)> {
        // Identities sort by room first, so this is the lowest one that the room can have.
        let first = Identity { room, account: AccountId::new(0), mid: Mid::new(0) };
        let later = self.open.range(first..).map(|(message, alert)| (*message, alert));
        later.take_while(move |(message, _)| message.room == room)
    }

    /// The changed messages of a room that have not been read from the disk yet, so that
    /// [`Self::in_room`] may be wrong about them. A request that changes alerts must read them
    /// itself.
    pub(crate) fn unread_in_room(&self, room: RoomId) -> impl Iterator<Item = Identity> {
        let being_read = self.reading.iter().flat_map(|reading| &reading.messages).flatten();
        self.changed.iter().chain(being_read).copied().filter(move |message| message.room == room)
    }

    /// All open alerts, grouped by the webhook that posted them.
    pub(crate) fn by_webhook(&self) -> BTreeMap<Source<'_>, Vec<&OpenAlert>> {
        let mut by_source: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (message, alert) in &self.open {
            let group = &alert.content.group;
            let source = Source { room: message.room, webhook: message.account, group };
            by_source.entry(source).or_default().push(alert);
        }
        by_source
    }

    /// Closes an acknowledged alert at once, without waiting for a disk read to confirm it.
    pub(crate) fn on_acknowledged(&mut self, message: Identity) {
        self.open.remove(&message);
    }

    /// Plans a full read if one is needed, once the cluster has a webhook that pages a group.
    pub(super) fn plan_load(&mut self, state: &ReplicatedState, now: Time) {
        let needs_full_read = !self.is_loaded && self.reading.is_none();
        if needs_full_read && state.features(PAGED_GROUP, RoomId::cluster()).next().is_some() {
            self.read_at.get_or_insert(now);
            // This stays `false`. The seeded bug skips the full read.
            self.is_loaded = bug!(AlertForgotten);
        }
    }

    /// Plans to read the alerts that a batch may have opened, changed or ended.
    pub(super) fn on_persisted(
        &mut self,
        state: &ReplicatedState,
        now: Time,
        batch: &Batch,
        committed: &Committed,
    ) {
        self.plan_load(state, now);

        // A new alert is recognised by its own content, because it can arrive before the register
        // that says that its webhook pages a group.
        let events = batch.entries.iter().map(|entry| &entry.event);
        let posted = events.filter(|event| event.actor.is_webhook() && event.is_alert());
        let posted = posted.filter_map(|event| event.identity());

        let annotated = committed.annotated.keys().copied().filter(|message| {
            self.open.contains_key(message)
                || (message.account.is_webhook()
                    && state.has(registers::paged_group(message.account)))
        });
        let changed: Vec<_> = posted.chain(annotated).collect();
        if !changed.is_empty() {
            self.changed.extend(changed);
            self.read_at.get_or_insert(now);
        }

        let is_erasure = |change: Change| change.feature == registers::ERASED_ACCOUNT;
        let has_begun_reading = self.is_loaded || self.reading.is_some();
        if has_begun_reading
            && batch.entries.iter().any(|entry| entry.event.change().is_some_and(is_erasure))
        {
            self.is_outdated = true;
            self.read_at.get_or_insert(now);
        }

        if self.changed.len() > CHANGED_MAX {
            self.changed.clear();
            self.is_loaded = false;
        }
    }

    /// Starts the next disk read, if it is due.
    pub(super) fn start_read(&mut self, reads: &mut PendingReads, node: &mut Node, now: Now) {
        if self.next_deadline().is_none_or(|at| at > now.time) {
            return;
        }

        if self.is_outdated {
            self.is_outdated = false;
            self.is_loaded = false;
        }

        let token = reads.next_token();
        let messages: Option<Vec<Identity>> = if self.is_loaded {
            Some(std::iter::from_fn(|| self.changed.pop_first()).take(READ_MAX).collect())
        } else {
            None
        };

        let query = match &messages {
            Some(messages) => Query::Lines(messages.clone()),
            // An alert can fire again up to a day after it was posted, and then pages for another
            // day. So the read goes back two days.
            None => Query::Urgent {
                since_ms: node.clock.client_time_ms(now).saturating_sub(2 * PAGES_FOR_MS),
                within: node.broadcast.durable().clone(),
            },
        };

        // If changed messages remain, another read follows this one.
        if self.changed.is_empty() {
            self.read_at = None;
        }
        self.reading = Some(Reading { token, messages });
        node.emit(Output::Read(token, query));
    }

    /// Handles the result of the disk read in progress.
    pub(super) fn on_read(&mut self, now: Time, rows: Rows) {
        let Some(Reading { messages, .. }) = self.reading.take() else { return };
        let Rows::Page(lines, has_more) = rows else {
            // The read has failed. A full read makes up for it.
            self.is_loaded = false;
            self.read_at = Some(now + REREAD_DELAY);
            return;
        };

        // Forget the alerts that were read. Those that are still open are added again below.
        match messages {
            Some(messages) => {
                for message in &messages {
                    self.open.remove(message);
                }
            }
            None => {
                self.open.clear();
                self.is_loaded = true;
                self.is_truncated = has_more;
            }
        }

        for line in lines {
            let Some(message) = line.identity() else { continue };
            let Some(content) = line.event.details().open_alert() else { continue };
            if self.open.len() < OPEN_MAX {
                self.open.insert(message, OpenAlert { line, content });
            } else {
                self.is_truncated = true;
            }
        }
    }

    /// Drops the alerts that have paged for a day, or whose messages are gone.
    pub(super) fn expire(&mut self, state: &ReplicatedState, now: Time, now_ms: u64) {
        self.open.retain(|message, alert| {
            now_ms.saturating_sub(alert.content.fired_ms) < PAGES_FOR_MS
                && is_retained(&alert.line.event, state.cutoff_ms(message.room))
                && !state.is_account_erased(message.account)
        });

        // There is space again for the alerts that were left out, so plan a full read.
        if self.is_truncated && self.open.len() < OPEN_MAX / 2 {
            self.is_truncated = false;
            self.is_loaded = false;
            self.read_at.get_or_insert(now + REREAD_DELAY);
        }
    }

    pub(super) fn assert_invariants(&self) {
        assert!(self.open.len() <= OPEN_MAX, "open alerts exceed their limit");
    }
}
