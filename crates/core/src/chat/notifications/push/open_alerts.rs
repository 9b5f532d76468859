//! Keeps the open alerts in memory, for `pages.rs` and for the requests about paging. An *alert* is
//! a message in which a paging webhook reports a problem. The alert is *firing* until the webhook
//! edits it to say that the problem is resolved. It is *open* while it is firing and nobody has
//! acknowledged it. After a day it *lapses*: it no longer pages, and only the index has it. Users
//! still see it as open, but here the open and the lapsed alerts together are called
//! *unacknowledged*.
//!
//! The state of an alert is always read from the disk. A *full read* fetches all recent alerts, for
//! example at the start. After that, only the alerts that a batch of events has posted or annotated
//! are read.
//!
//! In a storm, some open alerts are *left out*: only the index has them. Their webhook goes on
//! paging for its oldest and its newest alerts, and the others are read again as those end.
//!
//! - `fair_map.rs`: how webhooks divide the space
//! - `index.rs`: a small record of each recent alert, in any state
//! - `reads.rs`: which messages are read next

mod fair_map;
mod index;
mod reads;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::bugs::bug;
use crate::chat::registers::{self, PAGED_GROUP};
use crate::chat::sessions::request::disk_reads::PendingReads;
use crate::chat::state::ReplicatedState;
use crate::node::Node;
use crate::store::{Batch, Committed, Rows, is_retained};
use crate::types::alert::AlertContent;
use crate::types::event::{Change, Identity};
use crate::types::id::{AccountId, ReadToken, RoomId};
use crate::types::time::{Key, Now, Time};
use crate::wire::session::Line;

use fair_map::{FairMap, Rank, Ranked, Tier, Webhook, webhook_of};
use index::{Index, Record, has_lapsed, tier_of};
use reads::{Found, Purpose, READ_MAX, Reads, Reason};

/// The most open alerts that are in memory with their text.
const OPEN_MAX: usize = 4096;
/// The least time between two full reads for open alerts that even the index had no space for.
const RELOAD_INTERVAL: Duration = Duration::from_secs(5);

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

impl Ranked for OpenAlert {
    fn rank(&self) -> Rank {
        let tier = tier_of(self.content.report.fingerprint, Tier::Open);
        Rank { tier, fired_ms: self.content.fired_ms, posted: self.key().hlc }
    }
}

/// A paging webhook, with the room in which it posts and the name of the user group that it pages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Source<'a> {
    pub(crate) room: RoomId,
    pub(crate) webhook: AccountId,
    pub(crate) group: &'a str,
}

/// The open alerts of all rooms, and the disk reads that keep them current.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct OpenAlerts {
    open: FairMap<OpenAlert, OPEN_MAX>,
    index: Index,
    reads: Reads,
    /// Whether the first full read has been planned.
    has_begun: bool,
    /// The webhooks that may have open alerts which are left out.
    left_out: BTreeSet<Webhook>,
    /// The webhooks for the next [`Self::take_overflowed`].
    overflowed: BTreeSet<Webhook>,
    /// The alerts of `open` that the next [`Self::take_overtaken`] must check.
    maybe_overtaken: BTreeSet<Identity>,
    /// The earliest time for a full read that looks for the open alerts which the index lacks.
    reload_from: Time,
}

impl OpenAlerts {
    /// When [`Self::start_read`] next has something to do.
    pub(super) fn next_deadline(&self) -> Option<Time> {
        self.reads.next_deadline()
    }

    /// Whether there is nothing to page for, and nothing for [`Self::expire`] to drop or reload.
    pub(super) fn is_empty(&self) -> bool {
        let mut unacknowledged =
            self.index.webhooks().flat_map(|webhook| self.index.unacknowledged_of(webhook));
        self.open.is_empty()
            && unacknowledged.next().is_none()
            && self.index.incomplete().next().is_none()
    }

    /// Whether this module started the disk read with this token.
    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        self.reads.expects(token)
    }

    /// Whether any open alert may be missing or outdated until a full read gets to it. That is so
    /// after the start, and after more messages have changed than could wait to be read.
    pub(crate) fn is_loading(&self) -> bool {
        self.reads.unfinished() == Some(Purpose::Load)
    }

    /// Whether every unacknowledged alert of a room is in the index or among the unread messages.
    pub(crate) fn knows_all_in(&self, room: RoomId) -> bool {
        !self.reads.has_full_read()
            && self.index.incomplete().all(|(other_room, _)| other_room != room)
    }

    /// The changed messages of a room that have not been read from the disk yet, so that what is in
    /// memory may be wrong about them. A request that changes alerts must read them itself.
    pub(crate) fn unread_in_room(&self, room: RoomId) -> impl Iterator<Item = Identity> {
        self.reads.unread_in_room(room)
    }

    /// The open alerts that are not left out, grouped by the webhook that posted them.
    pub(crate) fn by_webhook(&self) -> BTreeMap<Source<'_>, Vec<&OpenAlert>> {
        let mut by_source: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (message, alert) in self.open.iter() {
            let group = &alert.content.group;
            let source = Source { room: message.room, webhook: message.account, group };
            by_source.entry(source).or_default().push(alert);
        }
        by_source
    }

    /// The number of a webhook's unacknowledged alerts, including those that are left out.
    pub(crate) fn count(&self, room: RoomId, webhook: AccountId) -> usize {
        self.index.unacknowledged_of((room, webhook)).count()
    }

    /// The number of a source's open alerts that have been firing for at least `age_ms`, including
    /// those that are left out.
    pub(super) fn count_open(&self, source: Source<'_>, now_ms: u64, age_ms: u64) -> usize {
        let open = self.index.open_of((source.room, source.webhook));
        open.filter(|(_, record)| now_ms.saturating_sub(record.fired_ms) >= age_ms).count()
    }

    /// Whether an alert that fired by `fired_by_ms` still needs an acknowledgement. A lapsed one
    /// needs none once a newer message of the same alert, with the same labels, is acknowledged or
    /// resolved.
    pub(crate) fn has_overdue(&self, fired_by_ms: u64) -> bool {
        self.index.webhooks().any(|webhook| self.index.has_overdue(webhook, fired_by_ms))
    }

    /// For each webhook of a room, its oldest `limit` unacknowledged alerts up to the key `upto`.
    /// This includes those that are left out, but not the unread ones.
    pub(crate) fn oldest_in_room(
        &self,
        room: RoomId,
        upto: Key,
        limit: usize,
    ) -> impl Iterator<Item = Vec<Identity>> {
        let webhooks = self.index.webhooks().filter(move |(other_room, _)| *other_room == room);
        webhooks.map(move |webhook| {
            let unacknowledged = self.index.unacknowledged_of(webhook);
            let seen = unacknowledged.filter(|(_, record)| record.key <= upto);
            let messages = seen.map(|(message, _)| message);
            messages.filter(|message| !self.reads.is_unread(*message)).take(limit).collect()
        })
    }

    /// The indexed messages of one alert, in any state. Of the resolved ones, only the newest few
    /// are indexed.
    pub(crate) fn find(
        &self,
        webhook: AccountId,
        fingerprint: u64,
    ) -> impl Iterator<Item = Identity> {
        self.index.find(webhook, fingerprint)
    }

    /// Whether an alert certainly has an open message. If not, only the disk can tell.
    pub(crate) fn is_known_open(&self, webhook: AccountId, fingerprint: u64) -> bool {
        let mut messages = self.index.find(webhook, fingerprint);
        !self.is_loading()
            && messages.any(|message| self.open.contains(message) && !self.reads.is_unread(message))
    }

    /// Whether a message was resolved when it was last read.
    pub(crate) fn is_resolved(&self, message: Identity) -> bool {
        self.index.is_resolved(message)
    }

    /// The webhooks that have had an open alert left out since the last call.
    pub(crate) fn take_overflowed(&mut self) -> Vec<(RoomId, AccountId)> {
        std::mem::take(&mut self.overflowed).into_iter().collect()
    }

    /// The open alerts that another message has resolved, each with the time of that resolution.
    /// This happens if the firing and the resolution reach different sides of a partition. Each
    /// alert is returned once. `skew_ms` is how far the clocks of two servers may differ.
    pub(crate) fn take_overtaken(&mut self, skew_ms: u64) -> Vec<(OpenAlert, u64)> {
        if self.is_loading() {
            return Vec::new();
        }

        // An unread message doesn't count. It causes another check when it has been read.
        let mut overtaken = Vec::new();
        for message in std::mem::take(&mut self.maybe_overtaken) {
            let Some(alert) = self.open.get(message) else { continue };
            let Some(started_ms) = alert.content.report.started_ms else { continue };
            let resolution = self.index.take_resolution(message, started_ms, skew_ms, |other| {
                !self.reads.is_unread(other)
            });
            overtaken.extend(resolution.map(|resolved_ms| (alert.clone(), resolved_ms)));
        }
        overtaken
    }

    /// Closes an acknowledged alert at once, without waiting for a disk read to confirm it.
    pub(crate) fn on_acknowledged(&mut self, message: Identity) {
        self.close(message);
        self.index.silence(message);
    }

    fn close(&mut self, message: Identity) {
        self.open.remove(message);
        self.maybe_overtaken.remove(&message);
    }

    /// Plans the first full read, once the cluster has a webhook that pages a group.
    pub(super) fn plan_load(&mut self, state: &ReplicatedState, now: Time) {
        if !self.has_begun && state.features(PAGED_GROUP, RoomId::cluster()).next().is_some() {
            self.has_begun = true;
            if !bug!(AlertForgotten) {
                self.reads.plan_full_read(now, Purpose::Load);
            }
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
        for message in events.filter(|event| event.is_alert()).filter_map(|event| event.identity())
        {
            self.reads.plan_message(now, message, Reason::Changed);
        }

        for (&message, annotations) in &committed.annotated {
            let may_be_alert = message.account.is_webhook()
                && (state.has(registers::paged_group(message.account))
                    || self.index.contains(message)
                    || self.reads.is_unread(message));
            if may_be_alert {
                let reason = if annotations.is_deleted { Reason::Deleted } else { Reason::Changed };
                self.reads.plan_message(now, message, reason);
            }
        }

        // Erasing an account erases its acknowledgements, which may reopen any alert.
        let is_erasure = |change: Change| change.feature == registers::ERASED_ACCOUNT;
        if self.has_begun
            && batch.entries.iter().any(|entry| entry.event.change().is_some_and(is_erasure))
        {
            self.reads.plan_full_read(now, Purpose::Reload);
        }
    }

    /// Starts the next disk read, if it is due.
    pub(super) fn start_read(&mut self, reads: &mut PendingReads, node: &mut Node, now: Now) {
        self.reads.start(reads, node, now);
    }

    /// Handles the result of the disk read in progress.
    pub(super) fn on_read(&mut self, now: Time, rows: Rows) {
        let found = self.reads.finish(now, rows);
        let Some(Found { lines, missing, now_ms }) = found else { return };

        for message in missing {
            self.close(message);
            self.index.remove(message);
        }
        for line in lines {
            self.insert(line, now_ms);
        }

        // Without free space, what is read might be left out again, and so be read without end.
        // That case waits for the next `expire`.
        if !self.open.is_full() {
            self.refill(now);
        }
    }

    /// Records the current state of a message.
    fn insert(&mut self, line: Line, now_ms: u64) {
        let Some(message) = line.identity() else { return };
        let Some((record, content)) = Record::decode(&line, now_ms) else { return };
        self.index.insert(message, record);

        if !record.is_open() {
            self.close(message);
        } else if let Some((evicted, _)) = self.open.insert(message, OpenAlert { line, content }) {
            self.maybe_overtaken.remove(&evicted);
            self.left_out.insert(webhook_of(evicted));
            self.overflowed.insert(webhook_of(evicted));
        }

        let candidates = self.index.maybe_overtaken(message).into_iter();
        self.maybe_overtaken.extend(candidates.filter(|other| self.open.contains(*other)));
    }

    /// Plans to read the left-out alerts that their webhooks need again.
    fn refill(&mut self, now: Time) {
        for webhook in std::mem::take(&mut self.left_out) {
            let open = || self.index.open_of(webhook).map(|(message, _)| message);
            let is_left_out = |message: &Identity| !self.open.contains(*message);

            // When the oldest alert ends, the next one must take over the timing of the fallback.
            let mut wanted: Vec<_> = open().take(1).filter(is_left_out).collect();

            let held = self.open.held_by(webhook);
            let share = self.open.share_of(webhook);
            let has_space = held < share.div_ceil(2);
            if has_space {
                wanted.extend(open().rev().filter(is_left_out).take(READ_MAX.min(share - held)));
            }

            let is_complete = has_space && wanted.is_empty();
            if !is_complete {
                self.left_out.insert(webhook);
            }
            for message in wanted {
                self.reads.plan_message(now, message, Reason::Changed);
            }
        }
    }

    /// Ends the pages of the alerts that have lapsed, and drops those whose messages are gone. Then
    /// it plans to read those that there is space for again.
    pub(super) fn expire(&mut self, state: &ReplicatedState, now: Time, now_ms: u64) {
        let ended = self.open.iter().filter(|(message, alert)| {
            has_lapsed(alert.content.fired_ms, now_ms)
                || !is_retained(&alert.line.event, state.cutoff_ms(message.room))
                || state.is_account_erased(message.account)
        });
        let ended: Vec<_> = ended.map(|(message, _)| message).collect();
        for message in ended {
            self.close(message);
        }
        self.index.expire(state, now_ms);

        self.refill(now);

        let can_reload = now >= self.reload_from && self.reads.unfinished().is_none();
        if can_reload && self.index.can_take_more() {
            self.index.forget_incomplete();
            self.reads.plan_full_read(now, Purpose::Reload);
            self.reload_from = now + RELOAD_INTERVAL;
        }
    }

    pub(super) fn assert_invariants(&self) {
        self.open.assert_invariants();
        self.index.assert_invariants();
        self.reads.assert_invariants();
        assert!(self.maybe_overtaken.len() <= OPEN_MAX, "only open alerts can be overtaken");
    }
}
