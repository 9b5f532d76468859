//! Read markers that are buffered in memory and not persisted yet.
//!
//! Users read constantly, and every persisted marker stays on every disk forever. Markers are
//! therefore first only broadcast to the other servers ([`READ_EVENT`]), including those that link
//! later. All servers buffer them for half an hour, and then one writes them: the first in the
//! configuration, or the next if it does not. One server's crash loses nothing. If all crash at
//! once, half an hour of reading is lost, so a server flushes its buffer at shutdown.
//!
//! A server may crash during a broadcast, so clients resend their latest markers to the next
//! server, which broadcasts them again.
//!
//! `read_markers/write.rs` persists them. Markers of direct messages are written immediately: see
//! `sessions/messages/mark_shown.rs`.

mod write;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::chat::Chat;
use crate::chat::state::ReplicatedState;
use crate::chat::state::read_state::{LATE_MS, LOGS_MAX, ReadState};
use crate::node::Node;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::{Hlc, Key, Now, Time};
use crate::wire::frame::{CHANGES_FROM, RawEphemeral};

use write::write;

/// The number of the [`RawEphemeral`] that carries an account's read position in a room, as a [`ReadState`].
pub(crate) const READ_EVENT: u16 = 1;

/// How many markers can wait the full [`Timing::marks_wait`](crate::config::Timing). Every new link
/// receives all of them.
const LONG_HELD_MAX: usize = 10_000;
/// The delay when there are more markers than that, or no linked server also holds them.
const WRITE_SOON: Duration = Duration::from_secs(60);
/// How much later each server writes than its predecessor in the configuration. Usually nothing is
/// left to write by then.
const WRITE_STAGGER: Duration = Duration::from_secs(2);
/// How long a written marker stays buffered while it is not on disk.
const HOLD_FOR: Duration = Duration::from_secs(600);
/// The retry delay while writes are refused.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// The maximum number of buffered markers, one per account and room. Beyond it, local markers are
/// written immediately and remote ones are ignored.
const HELD_MAX: usize = 100_000;
/// The maximum number of markers waiting for a room's history to load. Beyond it, only the entries
/// they name count as read.
const UNRESOLVED_MAX: usize = 10_000;

/// The account and the room.
type MarkerKey = (AccountId, RoomId);

/// The buffer of unpersisted read markers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct ReadMarkers {
    held: BTreeMap<MarkerKey, BufferedMarker>,
    /// Each marker's deadline.
    deadlines: BTreeSet<(Time, MarkerKey)>,
    /// The last entry read, for rooms whose recent history is not loaded yet.
    unresolved: BTreeMap<(RoomId, AccountId), Key>,
    /// Writes were refused and are paused until this time, because there may be too many markers to
    /// retry them all each tick.
    paused_until: Time,
}

/// An account's buffered read position in a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct BufferedMarker {
    read: ReadState,
    state: MarkerState,
    /// When it is written or dropped.
    at: Time,
}

/// The progress of a buffered marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum MarkerState {
    /// This server has broadcast all of it.
    Announced,
    /// Part of it came from another server, and may not have reached all the others.
    Received,
    /// It is being written to disk.
    Written,
}

impl ReadMarkers {
    /// An account's read state in a room, stored and buffered.
    pub(crate) fn read_state(&self, state: &ReplicatedState, marker: MarkerKey) -> ReadState {
        let (account, room) = marker;
        let mut seen = ReadState::with_legacy_marks(state, room, account);
        if let Some(held) = self.held.get(&(account, room)) {
            seen.merge(&held.read);
        }
        seen
    }

    /// The read state without what was only received from another server.
    fn announced(&self, state: &ReplicatedState, marker: MarkerKey) -> ReadState {
        let (account, room) = marker;
        let mut announced = ReadState::with_legacy_marks(state, room, account);
        let held = self.held.get(&(account, room));
        if let Some(held) = held.filter(|held| held.state == MarkerState::Announced) {
            announced.merge(&held.read);
        }
        announced
    }

    /// When this server writes a marker received now, unless another server does first.
    fn write_at(&self, node: &Node, now: Now) -> Time {
        // First-release servers ignore marker events.
        let is_announced = node.links.values().any(|peer| peer.minor >= CHANGES_FROM);
        let is_safe = is_announced && self.held.len() < LONG_HELD_MAX;
        staggered_deadline(node, now, if is_safe { Duration::MAX } else { WRITE_SOON })
    }

    /// Buffers a marker. Returns false if the buffer is full.
    fn hold(&mut self, marker: MarkerKey, read: &ReadState, state: MarkerState, at: Time) -> bool {
        if self.held.len() >= HELD_MAX && !self.held.contains_key(&marker) {
            return false;
        }
        let mut held =
            self.take(marker).unwrap_or(BufferedMarker { read: ReadState::default(), state, at });

        // Further reading does not postpone the write.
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

    /// Drops the persisted part of a marker and restarts the delay for the rest. Otherwise each
    /// server would write shortly after the previous one for a user who keeps reading.
    fn written(&mut self, state: &ReplicatedState, marker: MarkerKey, at: Time) {
        let Some(held) = self.take(marker) else { return };
        let read = held.read.difference(&ReadState::with_legacy_marks(state, marker.1, marker.0));
        if !read.is_empty() {
            // This server may be shutting down.
            let is_due = held.at == Time::default();
            let at = if is_due || held.state == MarkerState::Written { held.at } else { at };
            self.put(marker, BufferedMarker { read, at, ..held });
        }
    }

    /// Flushes all markers, including remote ones, at the end of the tick, because this server may
    /// stop soon.
    pub(crate) fn write_soon(&mut self) {
        let all = self.held.iter().filter(|(_, held)| held.state != MarkerState::Written);
        let all: Vec<MarkerKey> = all.map(|(marker, _)| *marker).collect();
        for marker in all {
            if let Some(held) = self.take(marker) {
                self.put(marker, BufferedMarker { at: Time::default(), ..held });
            }
        }
    }

    /// The events for a new link: markers that are in no log yet.
    pub(crate) fn unwritten(&self) -> impl Iterator<Item = RawEphemeral> + '_ {
        let all = self.held.iter().filter(|(_, held)| held.state != MarkerState::Written);
        all.map(|(marker, held)| read_event(*marker, &held.read))
    }

    /// Defers a marker until the room's recent history is loaded. Returns false if too many are
    /// waiting.
    fn defer_until_loaded(&mut self, room: RoomId, account: AccountId, key: Key) -> bool {
        let marker = (room, account);
        let is_held =
            self.unresolved.len() < UNRESOLVED_MAX || self.unresolved.contains_key(&marker);
        if is_held {
            let last = self.unresolved.entry(marker).or_insert(key);
            *last = key.max(*last);
        }
        is_held
    }

    fn take_unresolved(&mut self, room: RoomId) -> Vec<(AccountId, Key)> {
        let all = (room, AccountId::new(0))..=(room, AccountId::new(u128::MAX));
        let marks = self.unresolved.range(all).map(|((_, account), key)| (*account, *key));
        let marks: Vec<(AccountId, Key)> = marks.collect();
        for (account, _) in &marks {
            self.unresolved.remove(&(room, *account));
        }
        marks
    }

    pub(crate) fn next_deadline(&self) -> Option<Time> {
        self.deadlines.first().map(|(at, _)| self.paused_until.max(*at))
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.held.len() <= HELD_MAX, "marks held over their bound");
        assert!(self.unresolved.len() <= UNRESOLVED_MAX, "marks that wait over their bound");
        let ends =
            self.held.iter().all(|(marker, held)| self.deadlines.contains(&(held.at, *marker)));
        assert!(ends && self.deadlines.len() == self.held.len(), "each mark held has its end");
    }
}

/// This server's staggered deadline after `wait`, which is capped at
/// [`Timing::marks_wait`](crate::config::Timing).
pub(crate) fn staggered_deadline(node: &Node, now: Now, wait: Duration) -> Time {
    let wait = wait.min(node.config.timing.marks_wait);
    now.time + wait + WRITE_STAGGER * u32::try_from(node.members().index()).unwrap_or(0)
}

fn read_event(marker: MarkerKey, read: &ReadState) -> RawEphemeral {
    let (account, room) = marker;
    RawEphemeral { account, room, number: READ_EVENT, what: crate::types::to_bytes(read) }
}

impl Chat {
    /// Records that these entries were displayed. In a room that the account has joined, everything
    /// up to the last of them counts as read.
    pub(crate) fn mark_rooms(
        &mut self,
        node: &mut Node,
        now: Now,
        account: AccountId,
        shown: &[(RoomId, Key)],
    ) {
        let durable = node.broadcast.durable().clone();
        let mut rooms: BTreeMap<RoomId, Vec<Key>> = BTreeMap::new();
        for (room, key) in shown {
            if durable.covers(key.event()) && self.state.is_member(*room, account) {
                rooms.entry(*room).or_default().push(*key);
            }
        }

        for (room, keys) in rooms {
            self.mark_room(node, now, (account, room), &keys);
        }
        self.load_histories(node);
    }

    fn mark_room(&mut self, node: &mut Node, now: Now, marker: MarkerKey, keys: &[Key]) {
        let (account, room) = marker;
        let Some(last) = keys.iter().max().copied() else { return };
        let messages = self.state.sum(room).messages;
        if !self.tails.want(room, messages) && self.marks.defer_until_loaded(room, account, last) {
            return;
        }

        let long_ago = Hlc::at_ms(node.clock.client_time_ms(now).saturating_sub(LATE_MS));
        let tail = self.tails.get(room);
        let mut read = tail.map_or_else(ReadState::default, |tail| tail.upto(last, long_ago));
        keys.iter().for_each(|key| read.add(*key));
        let known = self.marks.read_state(&self.state, marker);
        let announced = self.marks.announced(&self.state, marker);
        if read.difference(&announced).is_empty() {
            return;
        }

        let is_news = !read.difference(&known).is_empty();
        // The server that sent the rest may have died before reaching all the others.
        read.merge(&known);
        let read = read.difference(&announced);
        self.ephemeral_outbox.push(read_event(marker, &read));

        let at = self.marks.write_at(node, now);
        if !self.marks.hold(marker, &read, MarkerState::Announced, at) && node.writable().is_ok() {
            write(node, now, &self.state, marker, &read);
        }
        if is_news {
            self.changed_for(now, account, room);
        }
    }

    /// Applies the markers that were waiting for a room's recent history.
    pub(crate) fn resolve_marks(&mut self, node: &mut Node, now: Now, room: RoomId) {
        for (account, key) in self.marks.take_unresolved(room) {
            self.mark_room(node, now, (account, room), &[key]);
        }
    }

    /// Handles a read marker from another server.
    pub(crate) fn on_remote_read(&mut self, node: &Node, now: Now, event: &RawEphemeral) {
        let Ok(read) = postcard::from_bytes::<ReadState>(&event.what) else { return };
        let marker = (event.account, event.room);
        let known = self.marks.read_state(&self.state, marker);
        if read.len() > LOGS_MAX || read.difference(&known).is_empty() {
            return;
        }

        let at = self.marks.write_at(node, now);
        if self.marks.hold(marker, &read, MarkerState::Received, at) {
            self.changed_for(now, event.account, event.room);
        }
    }

    /// Writes the markers that are due. This runs at the end of a tick, because the callers that
    /// make them due have no clock.
    pub(crate) fn write_marks(&mut self, node: &mut Node, now: Now) {
        while let Some((at, marker)) = self.marks.deadlines.first().copied()
            && self.marks.paused_until.max(at) <= now.time
        {
            if node.writable().is_err() {
                self.marks.paused_until = now.time + RETRY_DELAY;
                return;
            }
            let Some(held) = self.marks.take(marker) else { return };
            let (account, room) = marker;
            let read =
                held.read.difference(&ReadState::with_legacy_marks(&self.state, room, account));
            if held.state == MarkerState::Written || read.is_empty() {
                continue;
            }

            write(node, now, &self.state, marker, &read);
            let state = MarkerState::Written;
            let at = now.time + HOLD_FOR;
            self.marks.put(marker, BufferedMarker { state, at, ..held });
        }
    }
}

#[cfg(test)]
mod tests;
