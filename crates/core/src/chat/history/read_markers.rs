//! Buffers read markers in memory until they are written. A *marker* says what one account has read
//! in one room, as a [`ReadState`].
//!
//! Users read constantly, and every written marker stays on every disk forever. Markers are
//! therefore first only broadcast to the other servers ([`READ_EVENT`]), including those that link
//! later. All servers buffer them for half an hour, and then one writes them: the first in the
//! configuration, or the next if it does not. One server's crash loses nothing. In case all crash at
//! once, each saves a copy of its buffer every few seconds (`replica/checkpoint.rs`). A server
//! writes its buffer at shutdown.
//!
//! A server may crash during a broadcast, so clients resend their latest markers to the next
//! server, which broadcasts them again.
//!
//! A client only names entries that it has displayed, but the entries before them count as read
//! too. Finding those needs the room's recent history. While that is being loaded, the client's
//! report waits as an *unresolved* marker.
//!
//! `read_markers/write.rs` writes markers. Those of direct messages are not buffered: see
//! `sessions/messages/mark_shown.rs`.

mod write;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::time::Duration;

use crate::chat::Chat;
use crate::chat::state::ReplicatedState;
use crate::chat::state::read_state::{LATE_MS, LOGS_MAX, ReadState};
use crate::node::Node;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::{Hlc, Key, Now, Time};
use crate::wire::frame::{CHANGES_FROM, RawEphemeral};

use write::write;

/// The number of the [`RawEphemeral`] that carries a marker to the other servers.
pub(crate) const READ_EVENT: u16 = 1;

/// The `wait` for [`staggered_deadline`] that gives the longest delay, which is
/// [`Timing::marks_wait`](crate::config::Timing).
pub(crate) const FULL_WAIT: Duration = Duration::MAX;

/// How many buffered markers get the [`FULL_WAIT`]. It is limited because every newly linked server
/// is sent all of them.
const LONG_HELD_MAX: usize = 10_000;
/// The delay before a write when more markers than [`LONG_HELD_MAX`] are buffered, or no linked
/// server buffers them too.
const WRITE_SOON: Duration = Duration::from_secs(60);
/// How much later each server writes than its predecessor in the configuration. Usually nothing is
/// left to write by then.
const WRITE_STAGGER: Duration = Duration::from_secs(2);
/// The longest that a written marker stays buffered while it has not reached the disk.
const DISK_WAIT: Duration = Duration::from_secs(600);
/// The retry delay while writes are refused.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// The maximum number of buffered markers, one per account and room. Beyond it, local markers are
/// written immediately and remote ones are ignored.
const HELD_MAX: usize = 100_000;
/// The maximum number of unresolved markers. Beyond it, only the entries that a client names count
/// as read, and not those before them.
const UNRESOLVED_MAX: usize = 10_000;

/// Identifies a marker: who has read, and in which room.
type MarkerKey = (AccountId, RoomId);

/// The read markers that are not on disk yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct ReadMarkers {
    /// The buffered markers.
    held: BTreeMap<MarkerKey, BufferedMarker>,
    /// The keys of `held`, ordered by [`BufferedMarker::at`].
    deadlines: BTreeSet<(Time, MarkerKey)>,
    /// The last entry that an account has displayed, in each room whose recent history is not
    /// loaded yet. The room comes first in the key, so that its markers form a range.
    unresolved: BTreeMap<(RoomId, AccountId), Key>,
    /// No marker is written before this time. After a refused write all of them pause, because
    /// there may be too many to retry in each tick.
    paused_until: Time,
}

/// An account's buffered read position in a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct BufferedMarker {
    read: ReadState,
    state: MarkerState,
    /// The deadline: when the marker is written or, if it already was, dropped from the buffer.
    at: Time,
}

/// The progress of a buffered marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum MarkerState {
    /// This server has broadcast all of the marker.
    Announced,
    /// Part of the marker came from another server, and may not have reached all the others.
    Received,
    /// This server has written the marker, which has not reached the disk yet.
    Written,
}

impl ReadMarkers {
    /// An account's read state in a room, stored and buffered.
    pub(crate) fn read_state(&self, state: &ReplicatedState, marker: MarkerKey) -> ReadState {
        let mut read = stored_read_state(state, marker);
        if let Some(held) = self.held.get(&marker) {
            read.merge(&held.read);
        }
        read
    }

    /// The part of an account's read state that this server need not broadcast: what is stored, and
    /// what it has broadcast already.
    fn stored_or_announced(&self, state: &ReplicatedState, marker: MarkerKey) -> ReadState {
        let mut read = stored_read_state(state, marker);
        if let Some(held) = self.held.get(&marker)
            && held.state == MarkerState::Announced
        {
            read.merge(&held.read);
        }
        read
    }

    /// When this server writes a marker that is buffered now, unless another server does first.
    fn write_at(&self, node: &Node, now: Now) -> Time {
        // Servers of the first release, which precede `CHANGES_FROM`, don't buffer markers.
        let is_shared = node.links.values().any(|peer| peer.minor >= CHANGES_FROM);
        let can_wait_long = is_shared && self.held.len() < LONG_HELD_MAX;
        staggered_deadline(node, now, if can_wait_long { FULL_WAIT } else { WRITE_SOON })
    }

    /// Merges `read` into a buffered marker, which then has the given `state` and is due by `at`.
    /// Returns false if the buffer is full.
    fn hold(&mut self, marker: MarkerKey, read: &ReadState, state: MarkerState, at: Time) -> bool {
        if self.held.len() >= HELD_MAX && !self.held.contains_key(&marker) {
            return false;
        }
        let mut held =
            self.take(marker).unwrap_or(BufferedMarker { read: ReadState::default(), state, at });

        // Further reading does not postpone a write that is still to come.
        held.at = if held.state == MarkerState::Written { at } else { at.min(held.at) };
        held.state = state;
        held.read.merge(read);
        self.put(marker, held);
        true
    }

    fn put(&mut self, marker: MarkerKey, held: BufferedMarker) {
        self.deadlines.insert((held.at, marker));
        self.held.insert(marker, held);
    }

    fn take(&mut self, marker: MarkerKey) -> Option<BufferedMarker> {
        let held = self.held.remove(&marker)?;
        self.deadlines.remove(&(held.at, marker));
        Some(held)
    }

    /// Drops the part of a buffered marker that some server's write has stored, and postpones the
    /// rest until `next_write_at`. Otherwise, for a user who keeps reading, each server would write
    /// shortly after the previous one.
    fn written(&mut self, state: &ReplicatedState, marker: MarkerKey, next_write_at: Time) {
        let Some(held) = self.take(marker) else { return };
        let unstored = held.read.difference(&stored_read_state(state, marker));
        if unstored.is_empty() {
            return;
        }

        // The rest is not postponed if this server is stopping, or has written it already.
        let is_stopping = held.at == Time::default(); // set by `write_soon`
        let keeps_deadline = is_stopping || held.state == MarkerState::Written;
        let at = if keeps_deadline { held.at } else { next_write_at };
        self.put(marker, BufferedMarker { read: unstored, at, ..held });
    }

    /// Makes every unwritten marker due at once, including those from other servers, because this
    /// server may stop soon.
    pub(crate) fn write_soon(&mut self) {
        let unwritten = self.held.iter().filter(|(_, held)| held.state != MarkerState::Written);
        let markers: Vec<MarkerKey> = unwritten.map(|(marker, _)| *marker).collect();
        for marker in markers {
            if let Some(held) = self.take(marker) {
                self.put(marker, BufferedMarker { at: Time::default(), ..held });
            }
        }
    }

    /// The events that give a newly linked server the markers that are in no log yet.
    pub(crate) fn unwritten(&self) -> impl Iterator<Item = RawEphemeral> + '_ {
        let unwritten = self.held.iter().filter(|(_, held)| held.state != MarkerState::Written);
        unwritten.map(|(marker, held)| read_event(*marker, &held.read))
    }

    /// The buffered markers from `start` on, each with its key. That includes the written ones,
    /// which may not have reached the disk.
    pub(crate) fn events_from(
        &self,
        start: Bound<MarkerKey>,
    ) -> impl Iterator<Item = (MarkerKey, RawEphemeral)> + '_ {
        let markers = self.held.range((start, Bound::Unbounded));
        markers.map(|(marker, held)| (*marker, read_event(*marker, &held.read)))
    }

    /// Keeps the key of a displayed entry as an unresolved marker, until the room's recent history
    /// is loaded. Returns false if too many are waiting.
    fn defer_until_loaded(&mut self, room: RoomId, account: AccountId, key: Key) -> bool {
        let reader = (room, account);
        if self.unresolved.len() >= UNRESOLVED_MAX && !self.unresolved.contains_key(&reader) {
            return false;
        }

        let last_shown = self.unresolved.entry(reader).or_insert(key);
        *last_shown = key.max(*last_shown);
        true
    }

    /// Removes a room's unresolved markers. Returns each account with the last entry it displayed.
    fn take_unresolved(&mut self, room: RoomId) -> Vec<(AccountId, Key)> {
        let in_room = (room, AccountId::new(0))..=(room, AccountId::new(u128::MAX));
        let markers: Vec<(AccountId, Key)> =
            self.unresolved.range(in_room).map(|((_, account), key)| (*account, *key)).collect();
        for (account, _) in &markers {
            self.unresolved.remove(&(room, *account));
        }
        markers
    }

    pub(crate) fn next_deadline(&self) -> Option<Time> {
        self.deadlines.first().map(|(at, _)| self.paused_until.max(*at))
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.held.len() <= HELD_MAX, "marks held over their bound");
        assert!(self.unresolved.len() <= UNRESOLVED_MAX, "marks that wait over their bound");
        let all_have_deadlines =
            self.held.iter().all(|(marker, held)| self.deadlines.contains(&(held.at, *marker)));
        assert!(
            all_have_deadlines && self.deadlines.len() == self.held.len(),
            "each mark held has its end"
        );
    }
}

/// When this server is to write something that it buffers now: after `wait`, which is capped at
/// [`Timing::marks_wait`](crate::config::Timing), plus [`WRITE_STAGGER`] for each server before it
/// in the configuration.
pub(crate) fn staggered_deadline(node: &Node, now: Now, wait: Duration) -> Time {
    let wait = wait.min(node.config.timing.marks_wait);
    let servers_before = u32::try_from(node.members().index()).unwrap_or(0);
    now.time + wait + WRITE_STAGGER * servers_before
}

/// What the disk says that an account has read in a room, in either format: see `write.rs`.
fn stored_read_state(state: &ReplicatedState, marker: MarkerKey) -> ReadState {
    let (account, room) = marker;
    ReadState::with_legacy_marks(state, room, account)
}

/// The ephemeral event that carries a marker.
fn read_event(marker: MarkerKey, read: &ReadState) -> RawEphemeral {
    let (account, room) = marker;
    RawEphemeral { account, room, number: READ_EVENT, what: crate::types::to_bytes(read) }
}

impl Chat {
    /// Records that an account's client has displayed these entries. In each room, everything up to
    /// the last of them counts as read. An entry is ignored if it is not on this server's disk, or
    /// if the account has not joined its room.
    pub(crate) fn mark_rooms(
        &mut self,
        node: &mut Node,
        now: Now,
        account: AccountId,
        shown: &[(RoomId, Key)],
    ) {
        let durable = node.broadcast.durable().clone();
        let mut keys_by_room: BTreeMap<RoomId, Vec<Key>> = BTreeMap::new();
        for (room, key) in shown {
            if durable.covers(key.event()) && self.state.is_member(*room, account) {
                keys_by_room.entry(*room).or_default().push(*key);
            }
        }

        for (room, keys) in keys_by_room {
            self.mark_room(node, now, (account, room), &keys);
        }

        // Start loading the histories that `mark_room` has asked for.
        self.load_histories(node);
    }

    /// Records that the entries with these keys were displayed in one room. What is new of that is
    /// broadcast and buffered.
    fn mark_room(&mut self, node: &mut Node, now: Now, marker: MarkerKey, keys: &[Key]) {
        let (account, room) = marker;
        let Some(last) = keys.iter().max().copied() else { return };

        // `tails` caches the rooms' recent histories. `want` queues a missing one for loading.
        let message_count = self.state.sum(room).messages;
        let is_history_loaded = self.tails.want(room, message_count);
        if !is_history_loaded {
            let is_deferred = self.marks.defer_until_loaded(room, account, last);
            if is_deferred {
                return;
            }
        }

        // The displayed entries are read, and so are the cached messages up to the last of them.
        // A message that arrives later is unread, unless it sorts before `late_limit`.
        let late_limit = Hlc::at_ms(node.clock.client_time_ms(now).saturating_sub(LATE_MS));
        let mut read = match self.tails.get(room) {
            Some(history) => history.upto(last, late_limit),
            None => ReadState::default(),
        };
        keys.iter().for_each(|key| read.add(*key));

        let known = self.marks.read_state(&self.state, marker);
        let announced = self.marks.stored_or_announced(&self.state, marker);
        if read.difference(&announced).is_empty() {
            return;
        }
        let has_read_more = !read.difference(&known).is_empty();

        // Also broadcast what came from another server, which may have died before reaching all
        // the others.
        read.merge(&known);
        let unannounced = read.difference(&announced);
        self.ephemeral_outbox.push(read_event(marker, &unannounced));

        let write_at = self.marks.write_at(node, now);
        let is_buffered = self.marks.hold(marker, &unannounced, MarkerState::Announced, write_at);
        if !is_buffered && node.writable().is_ok() {
            write(node, now, &self.state, marker, &unannounced);
        }
        if has_read_more {
            // The account's clients get a new unread count.
            self.changed_for(now, account, room);
        }
    }

    /// Applies a room's unresolved markers, now that its recent history is loaded.
    pub(crate) fn resolve_marks(&mut self, node: &mut Node, now: Now, room: RoomId) {
        for (account, key) in self.marks.take_unresolved(room) {
            self.mark_room(node, now, (account, room), &[key]);
        }
    }

    /// Buffers a marker that another server has broadcast, unless it is invalid or holds nothing
    /// new.
    pub(crate) fn on_remote_read(&mut self, node: &Node, now: Now, event: &RawEphemeral) {
        let Ok(read) = postcard::from_bytes::<ReadState>(&event.what) else { return };
        let marker = (event.account, event.room);
        let known = self.marks.read_state(&self.state, marker);
        if read.len() > LOGS_MAX || read.difference(&known).is_empty() {
            return;
        }

        let write_at = self.marks.write_at(node, now);
        let is_buffered = self.marks.hold(marker, &read, MarkerState::Received, write_at);
        if is_buffered {
            self.changed_for(now, event.account, event.room);
        }
    }

    /// Writes the markers that are due. It runs at the end of every tick, because the callers of
    /// [`ReadMarkers::write_soon`] have no clock and so can't write.
    pub(crate) fn write_marks(&mut self, node: &mut Node, now: Now) {
        while let Some((at, marker)) = self.marks.deadlines.first().copied()
            && self.marks.paused_until.max(at) <= now.time
        {
            if node.writable().is_err() {
                self.marks.paused_until = now.time + RETRY_DELAY;
                return;
            }

            let Some(held) = self.marks.take(marker) else { return };
            let unstored = held.read.difference(&stored_read_state(&self.state, marker));
            if held.state == MarkerState::Written || unstored.is_empty() {
                continue; // there is nothing to write, so the marker is dropped
            }

            // A marker can be older than a deletion, by days if it comes from a checkpoint.
            let (account, room) = marker;
            if self.state.is_account_deleted(account) || self.state.is_deleted(room) {
                continue;
            }

            write(node, now, &self.state, marker, &unstored);

            // The marker stays buffered, so that it still counts until it reaches the disk.
            let state = MarkerState::Written;
            let at = now.time + DISK_WAIT;
            self.marks.put(marker, BufferedMarker { state, at, ..held });
        }
    }
}

#[cfg(test)]
mod tests;
