//! Scrubbing: verifies the logs against their hash chains and the timelines against their
//! checksums.
//!
//! Bit rot shows only when data is read. A scrub reads the whole disk in bounded steps, so that it
//! does not block other work. Each step is one [`crate::store::Query`].
//!
//! A timeline changes while it is scrubbed. Since the scan goes from oldest to newest, most new
//! entries land ahead of it and are also in the checksum that the last step reads. The caller knows
//! about entries that landed elsewhere, and rescans such a room ([`ChecksumMismatch`]).

use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::{CHAIN_START, Identity};
use chatty_protocol::types::id::{Log, RoomId};
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;

use crate::store::timeline::Timeline;
use crate::store::{ChainVerifier, RoomChecksum, StoreReader, entry_hash};

/// The maximum bytes of events read in one step, not counting its last event.
pub const STEP_BYTES: usize = 256 * 1024;
/// The maximum number of timeline keys looked up in one step.
pub const STEP_KEYS: usize = 1024;

/// The position of a scrub.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ScrubPosition {
    /// Before this event of a log, with the preceding chain value.
    Log(Log, u64, u64),
    /// In a timeline.
    Room(RoomPosition),
    /// Before this keyspace and table of the database engine. A store that has such files continues
    /// with them after the last timeline.
    Table(u64, u64),
    /// In a message's file, after this many of its parts. Files are outside the database, so the driver
    /// performs these steps. Damage does not end the scrub, because the file is simply fetched again.
    File(Identity, usize),
}

/// The position of a scrub within a timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct RoomPosition {
    /// The room.
    pub room: RoomId,
    /// The last entry read.
    pub after: Key,
    /// The checksum of the entries read.
    pub found: RoomChecksum,
}

impl RoomPosition {
    /// The position before a room's first entry.
    pub fn start_of(room: RoomId) -> Self {
        Self { room, after: Key::MIN, found: RoomChecksum::default() }
    }
}

/// The result of one step.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct ScrubStep {
    /// Where to resume, or `None` if the scrub is complete.
    pub next: Option<ScrubPosition>,
    /// How many events were verified.
    pub events: u64,
    /// A description of the damage found, which ends the scrub.
    pub damage: Option<String>,
    /// Set if a room was completed and its entries do not match its checksum.
    pub mismatch: Option<ChecksumMismatch>,
}

/// A room's entries do not match its checksum. This is damage unless entries were added or removed
/// during the scan.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ChecksumMismatch {
    /// The room.
    pub room: RoomId,
    /// Its last entry.
    pub last: Key,
    /// A description of the mismatch.
    pub why: String,
}

impl ScrubStep {
    /// The problem found, assuming that nothing was written since the scrub started.
    pub fn problem(&self) -> Option<&str> {
        let miscount = self.mismatch.as_ref().map(|miscount| &miscount.why);
        self.damage.as_ref().or(miscount).map(String::as_str)
    }
}

/// The starting position for a scrub of the events in `within`.
pub fn start(within: &Vector, rooms: &[RoomId]) -> Option<ScrubPosition> {
    let log = within.iter().find(|(_, upto)| *upto > 0);
    log.map(|(log, _)| ScrubPosition::Log(log, 1, CHAIN_START)).or_else(|| first_room(rooms))
}

fn first_room(rooms: &[RoomId]) -> Option<ScrubPosition> {
    rooms.first().map(|room| ScrubPosition::Room(RoomPosition::start_of(*room)))
}

/// Runs the step at `at`. `rooms` lists all rooms with messages in ascending order.
///
/// # Errors
/// Damage that the disk itself detects.
pub fn step<S: StoreReader>(
    store: &S,
    at: &ScrubPosition,
    within: &Arc<Vector>,
    rooms: &[RoomId],
) -> Result<ScrubStep, S::Error> {
    match at {
        ScrubPosition::Log(log, from, chain) => log_step(store, *log, *from, *chain, within, rooms),
        ScrubPosition::Room(at) => room_step(store, *at, rooms),
        ScrubPosition::Table(..) | ScrubPosition::File(..) => Ok(ScrubStep::default()),
    }
}

fn log_step<S: StoreReader>(
    store: &S,
    log: Log,
    from: u64,
    chain: u64,
    within: &Arc<Vector>,
    rooms: &[RoomId],
) -> Result<ScrubStep, S::Error> {
    let upto = within.upto(log);
    let entries = store.events(log, from, upto, STEP_BYTES)?;
    let mut piece = ScrubStep::default();
    let mut walk = ChainVerifier { next: from, chain };
    for entry in &entries {
        if !walk.verify(entry) && !bug!(BlindScrub) {
            let seq = walk.next;
            piece.damage = Some(format!("event {seq} of log {log} is corrupt"));
            return Ok(piece);
        }
        piece.events += 1;
    }

    let next = from.saturating_add(piece.events);
    if entries.is_empty() {
        piece.damage = Some(format!("event {next} of log {log} is missing, it holds {upto}"));
        return Ok(piece);
    }

    piece.next = if next <= upto {
        Some(ScrubPosition::Log(log, next, walk.chain))
    } else {
        let after = within.iter().find(|(other, held)| *other > log && *held > 0);
        let log = after.map(|(log, _)| ScrubPosition::Log(log, 1, CHAIN_START));
        log.or_else(|| first_room(rooms))
    };
    Ok(piece)
}

fn room_step<S: StoreReader>(
    store: &S,
    at: RoomPosition,
    rooms: &[RoomId],
) -> Result<ScrubStep, S::Error> {
    let RoomPosition { room, mut after, mut found } = at;
    let mut piece = ScrubStep::default();
    let keys = Timeline::whole(room).after(store, after, STEP_KEYS)?;
    let mut all = keys.len() < STEP_KEYS;
    let mut bytes = 0;
    for key in keys {
        if bytes >= STEP_BYTES {
            all = false;
            break;
        }

        let entries = store.events(key.event().log, key.seq, key.seq, 1)?;
        let Some(entry) = entries.first().filter(|entry| entry.event.key(key.origin) == key) else {
            piece.damage = Some(format!("room {room} has no event for its timeline entry {key}"));
            return Ok(piece);
        };

        found.add(entry_hash(key, &entry.event));
        bytes += entry.event.cost();
        after = key;
    }

    if !all {
        piece.next = Some(ScrubPosition::Room(RoomPosition { room, after, found }));
        return Ok(piece);
    }

    let sum = store.sum(room)?;
    if sum != found && !bug!(BlindScrub) {
        let reason = format!(
            "room {room} has {} timeline entries, but its summary says {}; or one of them differs",
            found.messages, sum.messages
        );
        piece.mismatch = Some(ChecksumMismatch { room, last: after, why: reason });
    }
    piece.next = first_room(&rooms[rooms.partition_point(|other| *other <= room)..]);
    Ok(piece)
}
