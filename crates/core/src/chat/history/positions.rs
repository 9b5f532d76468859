//! Buffers and stores the *positions* that servers keep for gateway clients, such as IRC clients,
//! which have no state of their own. There are two kinds:
//! - A device's *cursor*: the events that it has received. A reconnect replays the rest.
//! - A *read time*: the time up to which a user has read a conversation.
//!
//! Each position has a register. Positions change often, and every write stays on every disk. So
//! like read markers, they are first only broadcast, and buffered on all servers. One server writes
//! each after [`Timing::marks_wait`](crate::config::Timing). Of two values, the one with the later
//! time wins. Until then, checkpoints (`replica/checkpoint.rs`) carry them over a power cut.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::time::Duration;

use crate::bugs::bug;
use crate::chat::author::Author;
use crate::chat::history::read_markers::{FULL_WAIT, staggered_deadline};
use crate::chat::registers::values::Position;
use crate::chat::registers::{DEVICE_CURSOR, READ_TIME, TypedKey};
use crate::chat::state::ReplicatedState;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::{Now, Time};
use crate::types::{first_sixteen, to_bytes};
use crate::wire::frame::RawEphemeral;

/// The number of the [`RawEphemeral`] that carries a position to the other servers.
pub(crate) const POSITION_EVENT: u16 = 27;

/// The most devices of an account that have a cursor.
const CURSORS_MAX: usize = 100;
/// The most conversations of an account that have a read time.
const READ_TIMES_MAX: usize = 10_000;
/// The most buffered positions. Beyond it, this server's own are written at once, and those from
/// other servers are ignored.
const BUFFERED_MAX: usize = 20_000;
/// How long a read time waits to be written while no other server is linked to buffer it too.
const UNSHARED_WAIT: Duration = Duration::from_secs(60);
/// How long after an attempt to write a position it is looked at again. It is then dropped from the
/// buffer if it is on disk, and otherwise written again.
const WRITE_WAIT: Duration = Duration::from_secs(10);

/// Identifies a position: an account's cursor for one device, or its read time in one conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct PositionKey {
    pub(crate) account: AccountId,
    /// The kind of its register: [`DEVICE_CURSOR`] or [`READ_TIME`].
    pub(crate) kind: u16,
    /// The subkey of its register: a hash of the device's name, or the conversation's ID.
    pub(crate) about: u128,
}

impl PositionKey {
    pub(crate) fn cursor(account: AccountId, device: &str) -> Self {
        Self {
            account,
            kind: DEVICE_CURSOR,
            about: first_sixteen(&blake3::hash(device.as_bytes())),
        }
    }

    pub(crate) const fn read_time(account: AccountId, room: RoomId) -> Self {
        Self { account, kind: READ_TIME, about: room.bits() }
    }

    fn register(self) -> TypedKey<Position> {
        match self.kind {
            DEVICE_CURSOR => registers::device_cursor(self.account, self.about),
            _ => registers::read_time(self.account, RoomId::new(self.about)),
        }
    }

    fn stored(self, state: &ReplicatedState) -> Option<Position> {
        state.get(self.register())
    }

    /// Whether the position is within its account's limit: it has a register already, or the
    /// account can have another of its kind.
    fn is_within_limit(self, state: &ReplicatedState) -> bool {
        // An account's registers are filed under a pseudo-room of its own.
        let own_room = RoomId::own(self.account);
        let max = if self.kind == DEVICE_CURSOR { CURSORS_MAX } else { READ_TIMES_MAX };
        state.has(self.register()) || state.features(self.kind, own_room).count() < max
    }
}

/// A position in the buffer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Buffered {
    position: Position,
    /// When the position is written, or dropped if it is on disk by then.
    due: Time,
    /// Whether this server has written the position, and only waits for it to reach the disk.
    is_written: bool,
}

/// The positions that may not be on disk yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Positions {
    buffered: BTreeMap<PositionKey, Buffered>,
    /// The keys of `buffered`, ordered by [`Buffered::due`].
    deadlines: BTreeSet<(Time, PositionKey)>,
}

impl Positions {
    /// The latest position, stored or buffered.
    pub(crate) fn get(&self, state: &ReplicatedState, key: PositionKey) -> Option<Position> {
        let buffered = self.buffered.get(&key).map(|buffered| buffered.position.clone());
        key.stored(state).into_iter().chain(buffered).max_by_key(|position| position.time_ms)
    }

    /// The conversations in which an account has a read time. Some may be listed twice.
    pub(crate) fn rooms_read<'a>(
        &'a self,
        state: &'a ReplicatedState,
        account: AccountId,
    ) -> impl Iterator<Item = RoomId> + 'a {
        let [first, last] =
            [0, u128::MAX].map(|bits| PositionKey::read_time(account, RoomId::new(bits)));
        let buffered = self.buffered.range(first..=last).map(|(key, _)| key.about);
        let stored = state.features(READ_TIME, RoomId::own(account)).map(|(subkey, ..)| subkey);
        buffered.chain(stored).map(RoomId::new)
    }

    /// Buffers a position, to be written at `due` at the latest. Returns false if the buffer is
    /// full.
    fn try_buffer(&mut self, key: PositionKey, position: Position, due: Time) -> bool {
        let previous = self.take(key);
        if previous.is_none() && self.buffered.len() >= BUFFERED_MAX {
            return false;
        }

        // A newer value does not postpone a write that is still to come.
        let due = match previous {
            Some(previous) if !previous.is_written => previous.due.min(due),
            _ => due,
        };
        self.put(key, Buffered { position, due, is_written: false });
        true
    }

    fn put(&mut self, key: PositionKey, buffered: Buffered) {
        self.deadlines.insert((buffered.due, key));
        self.buffered.insert(key, buffered);
    }

    fn take(&mut self, key: PositionKey) -> Option<Buffered> {
        let buffered = self.buffered.remove(&key)?;
        self.deadlines.remove(&(buffered.due, key));
        Some(buffered)
    }

    /// Removes the position with the earliest deadline from the buffer, if that deadline has come.
    fn take_due(&mut self, now: Time) -> Option<(PositionKey, Position)> {
        let (due, key) = self.deadlines.first().copied()?;
        if due > now {
            return None;
        }
        self.take(key).map(|buffered| (key, buffered.position))
    }

    /// Makes every unwritten position due at once, because this server may stop soon.
    pub(crate) fn write_soon(&mut self) {
        for (key, buffered) in std::mem::take(self).buffered {
            let due = if buffered.is_written { buffered.due } else { Time::default() };
            self.put(key, Buffered { due, ..buffered });
        }
    }

    /// The events that give a newly linked server all buffered positions.
    pub(crate) fn events_for_new_link(&self) -> impl Iterator<Item = RawEphemeral> + '_ {
        self.buffered.iter().map(|(key, buffered)| position_event(*key, &buffered.position))
    }

    /// The buffered positions from `start` on, each with its key.
    pub(crate) fn events_from(
        &self,
        start: Bound<PositionKey>,
    ) -> impl Iterator<Item = (PositionKey, RawEphemeral)> + '_ {
        let positions = self.buffered.range((start, Bound::Unbounded));
        positions.map(|(key, buffered)| (*key, position_event(*key, &buffered.position)))
    }

    pub(crate) fn next_deadline(&self) -> Option<Time> {
        self.deadlines.first().map(|(due, _)| *due)
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.buffered.len() <= BUFFERED_MAX, "buffered positions over their bound");
        assert_eq!(self.buffered.len(), self.deadlines.len(), "each position has one deadline");
    }
}

/// The ephemeral event that carries a position. Its `room` field holds the position's subkey, which
/// for a cursor is not a room.
fn position_event(key: PositionKey, position: &Position) -> RawEphemeral {
    let room = RoomId::new(key.about);
    let payload = to_bytes(&(key.kind, position));
    RawEphemeral { account: key.account, room, number: POSITION_EVENT, what: payload }
}

/// Broadcasts and buffers a new value of a position, for a client of this server. Returns false,
/// and does nothing, if the account has too many positions of that kind.
pub(crate) fn save(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    key: PositionKey,
    position: Position,
) -> bool {
    if !key.is_within_limit(&chat.state) {
        return false;
    }
    if !bug!(CursorNotShared) {
        chat.ephemeral_outbox.push(position_event(key, &position));
    }

    let due = write_deadline(&chat.state, node, now, key);
    let is_buffered = chat.positions.try_buffer(key, position.clone(), due);
    if !is_buffered {
        write(chat, node, now, key, &position);
    }
    true
}

/// When to write a position that a client of this server has just saved.
fn write_deadline(state: &ReplicatedState, node: &Node, now: Now, key: PositionKey) -> Time {
    let is_shared = !node.links.is_empty();

    // A cursor is written at once if no other server buffers it, or if it is the device's first.
    // Without a stored cursor nothing is replayed, whereas an old one only makes messages repeat.
    if key.kind == DEVICE_CURSOR && (!is_shared || key.stored(state).is_none()) {
        return now.time;
    }
    staggered_deadline(node, now, if is_shared { FULL_WAIT } else { UNSHARED_WAIT })
}

/// Buffers a position that another server has broadcast. Returns its key and its time in Unix
/// milliseconds, or `None` if it is invalid or no later than the known value.
pub(crate) fn on_remote(
    chat: &mut Chat,
    node: &Node,
    now: Now,
    event: &RawEphemeral,
) -> Option<(PositionKey, u64)> {
    let (kind, position): (u16, Position) = postcard::from_bytes(&event.what).ok()?;
    let key = PositionKey { account: event.account, kind, about: event.room.bits() };
    let time_ms = position.time_ms;
    let known = chat.positions.get(&chat.state, key);
    if ![DEVICE_CURSOR, READ_TIME].contains(&kind)
        || known.is_some_and(|known| known.time_ms >= time_ms)
    {
        return None;
    }

    chat.positions.try_buffer(key, position, staggered_deadline(node, now, FULL_WAIT));
    Some((key, time_ms))
}

/// Writes the positions that are due, and drops those that are on disk.
pub(crate) fn write_due(chat: &mut Chat, node: &mut Node, now: Now) {
    while let Some((key, position)) = chat.positions.take_due(now.time) {
        let is_stored =
            key.stored(&chat.state).is_some_and(|stored| stored.time_ms >= position.time_ms);
        if !is_stored && can_store(&chat.state, key) {
            let is_written = write(chat, node, now, key, &position);
            chat.positions.put(key, Buffered { position, due: now.time + WRITE_WAIT, is_written });
        }
    }
}

/// Whether a position may go to disk: its account must exist and be within its limit. The positions
/// of a visitor, who has no stored account, never do.
fn can_store(state: &ReplicatedState, key: PositionKey) -> bool {
    has_stored_account(state, key.account) && key.is_within_limit(state)
}

/// Whether a user is neither a visitor nor deleted.
pub(crate) fn has_stored_account(state: &ReplicatedState, account: AccountId) -> bool {
    // A visitor who has left is no longer known as a visitor, but has no nickname either.
    let has_account = state.wanted_nick(account).is_some() && !state.is_visitor(account);
    has_account && !state.is_account_deleted(account)
}

/// Writes a position to its register. Returns false if it may not be stored, or the write is
/// refused.
fn write(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    key: PositionKey,
    position: &Position,
) -> bool {
    let author = Author::without_session(key.account);

    can_store(&chat.state, key)
        && chat.write_change(node, now, author, key.register(), position).is_ok()
}
