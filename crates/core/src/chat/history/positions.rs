//! Positions that gateway clients leave with the cluster: each device's cursor, and the time up to
//! which a user has read each conversation.
//!
//! They change often, and every write stays on every disk. So like read markers, they are broadcast
//! and buffered on all servers, and one server writes each after
//! [`Timing::marks_wait`](crate::config::Timing). Of two values, the later one wins.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::bugs::bug;
use crate::chat::author::Author;
use crate::chat::history::read_markers::staggered_deadline;
use crate::chat::registers::values::Position;
use crate::chat::registers::{DEVICE_CURSOR, READ_TIME, TypedKey};
use crate::chat::state::ReplicatedState;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::{Now, Time};
use crate::types::{first_sixteen, to_bytes};
use crate::wire::frame::RawEphemeral;

/// The number of the [`RawEphemeral`] that carries a position. Its room is the position's subkey.
pub(crate) const POSITION_EVENT: u16 = 27;

/// The most devices of an account that have a cursor.
const CURSORS_MAX: usize = 100;
/// The most conversations of an account that have a read time.
const READ_TIMES_MAX: usize = 10_000;
/// The most buffered positions. Beyond it, local ones are written at once and remote ones are ignored.
const BUFFERED_MAX: usize = 20_000;
/// How long a read time waits if no other server has it.
const UNSHARED_WAIT: Duration = Duration::from_secs(60);
/// How long a position stays buffered after a write, or until a write is tried again.
const WRITE_WAIT: Duration = Duration::from_secs(10);

/// Whose position it is, and in what.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct PositionKey {
    pub(crate) account: AccountId,
    /// The kind of its register.
    pub(crate) kind: u16,
    /// The subkey of its register.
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

    /// Whether it has a register, or the account can have another.
    fn fits(self, state: &ReplicatedState) -> bool {
        let own = RoomId::own(self.account);
        let max = if self.kind == DEVICE_CURSOR { CURSORS_MAX } else { READ_TIMES_MAX };
        state.has(self.register()) || state.features(self.kind, own).count() < max
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Buffered {
    position: Position,
    /// When it is written or dropped.
    due: Time,
    is_written: bool,
}

/// The positions that may not be on disk yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Positions {
    buffered: BTreeMap<PositionKey, Buffered>,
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
        let stored = state.features(READ_TIME, RoomId::own(account)).map(|(about, ..)| about);
        buffered.chain(stored).map(RoomId::new)
    }

    /// Buffers a position, without postponing its write. Returns false if the buffer is full.
    fn hold(&mut self, key: PositionKey, position: Position, due: Time) -> bool {
        let before = self.take(key);
        if before.is_none() && self.buffered.len() >= BUFFERED_MAX {
            return false;
        }

        let due = before
            .filter(|buffered| !buffered.is_written)
            .map_or(due, |buffered| buffered.due.min(due));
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

    /// Makes every position due, because this server may stop soon.
    pub(crate) fn write_soon(&mut self) {
        for (key, buffered) in std::mem::take(self).buffered {
            let due = if buffered.is_written { buffered.due } else { Time::default() };
            self.put(key, Buffered { due, ..buffered });
        }
    }

    pub(crate) fn events_for_new_link(&self) -> impl Iterator<Item = RawEphemeral> + '_ {
        self.buffered.iter().map(|(key, buffered)| event(*key, &buffered.position))
    }

    pub(crate) fn next_deadline(&self) -> Option<Time> {
        self.deadlines.first().map(|(due, _)| *due)
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.buffered.len() <= BUFFERED_MAX, "buffered positions over their bound");
        assert_eq!(self.buffered.len(), self.deadlines.len(), "each position has one deadline");
    }
}

fn event(key: PositionKey, position: &Position) -> RawEphemeral {
    let room = RoomId::new(key.about);
    let payload = to_bytes(&(key.kind, position));
    RawEphemeral { account: key.account, room, number: POSITION_EVENT, what: payload }
}

/// Replaces a position by a later one. Returns false if the account has too many.
pub(crate) fn save(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    key: PositionKey,
    position: Position,
) -> bool {
    if !key.fits(&chat.state) {
        return false;
    }
    if !bug!(CursorNotShared) {
        chat.ephemeral_outbox.push(event(key, &position));
    }
    let is_shared = !node.links.is_empty();

    // Without a cursor nothing is replayed, whereas an old one only makes messages repeat.
    let due = if key.kind == DEVICE_CURSOR && !(is_shared && key.stored(&chat.state).is_some()) {
        now.time
    } else {
        staggered_deadline(node, now, if is_shared { Duration::MAX } else { UNSHARED_WAIT })
    };
    if !chat.positions.hold(key, position.clone(), due) {
        write(chat, node, now, key, &position);
    }
    true
}

/// Handles a position from another server, and returns it if it is later than the known one.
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

    chat.positions.hold(key, position, staggered_deadline(node, now, Duration::MAX));
    Some((key, time_ms))
}

/// Writes the positions that are due, and drops those that are on disk.
pub(crate) fn write_due(chat: &mut Chat, node: &mut Node, now: Now) {
    while let Some((_, key)) =
        chat.positions.deadlines.first().filter(|deadline| deadline.0 <= now.time).copied()
        && let Some(Buffered { position, .. }) = chat.positions.take(key)
    {
        let is_stored =
            key.stored(&chat.state).is_some_and(|stored| stored.time_ms >= position.time_ms);
        if !is_stored && can_store(&chat.state, key) {
            let is_written = write(chat, node, now, key, &position);
            chat.positions.put(key, Buffered { position, due: now.time + WRITE_WAIT, is_written });
        }
    }
}

/// Whether a position may go to disk. Those of a visitor, present or gone, never do.
fn can_store(state: &ReplicatedState, key: PositionKey) -> bool {
    let has_account = state.wanted_nick(key.account).is_some() && !state.is_visitor(key.account);
    has_account && !state.is_account_deleted(key.account) && key.fits(state)
}

fn write(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    key: PositionKey,
    position: &Position,
) -> bool {
    let by = Author::without_session(key.account);

    can_store(&chat.state, key)
        && chat.write_change(node, now, by, key.register(), position).is_ok()
}
