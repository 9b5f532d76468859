//! Scrubbing: reads everything that a server has stored, to find damage that nobody has met yet.
//!
//! A scrub runs in bounded *steps*, so that it does not block other work. Each step is one
//! [`crate::store::Query`], which takes a [`ScrubPosition`] and returns the next. This file
//! verifies every log against its hash chain, and then every room's timeline against its checksum.
//! The runtime goes on to the database engine's own files and to the files attached to messages.
//!
//! A timeline may change between steps. The scan goes from oldest to newest, so most new entries
//! land ahead of it. They are then both scanned and included in the stored checksum, which is read
//! last. But an entry that is added or removed behind the scan causes a [`ChecksumMismatch`]
//! without any damage. The caller knows whether that has happened, and then scans the room again.

use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::{CHAIN_START, Identity};
use chatty_protocol::types::id::{Log, RoomId};
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;

use crate::store::execute_query::entry_at;
use crate::store::timeline::Timeline;
use crate::store::{ChainVerifier, RoomChecksum, StoreReader, entry_hash};

/// The maximum bytes of events read in one step, not counting its last event.
pub const STEP_BYTES: usize = 256 * 1024;
/// The maximum number of timeline keys looked up in one step.
pub const STEP_KEYS: usize = 1024;
/// The sequence number of a log's first event.
const FIRST_SEQ: u64 = 1;

/// Where the next step of a scrub begins.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ScrubPosition {
    /// In a log. The fields are the log, the sequence number of the next event to verify, and the
    /// chain up to the event before it.
    Log(Log, u64, u64),
    /// In a room's timeline.
    Room(RoomPosition),
    /// In the database engine's table files. The fields are the lowest keyspace ID and table number
    /// that are not checked yet. A store that has such files performs these steps itself, after the
    /// last timeline.
    Table(u64, u64),
    /// In an attached file. The fields are its message, and the number of its parts that are
    /// already checked. These files are outside the database, so the driver performs these steps.
    /// Damage does not end the scrub, because the file is simply fetched again.
    File(Identity, usize),
}

/// The position of a scrub within a timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct RoomPosition {
    /// The room.
    pub room: RoomId,
    /// The key of the last entry read so far.
    pub after: Key,
    /// The checksum of the entries read so far.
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
    /// How many events of a log this step has verified.
    pub events: u64,
    /// A description of the damage found, which ends the scrub.
    pub damage: Option<String>,
    /// Set if this step reached the end of a room, and the room's entries do not match its
    /// checksum.
    pub mismatch: Option<ChecksumMismatch>,
}

/// A room's entries do not match its checksum. This is damage unless entries were added or removed
/// during the scan.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ChecksumMismatch {
    /// The room.
    pub room: RoomId,
    /// The key of the last entry that the scan read.
    pub last: Key,
    /// A description of the mismatch.
    pub why: String,
}

impl ScrubStep {
    /// The problem found, assuming that nothing was written since the scrub started.
    pub fn problem(&self) -> Option<&str> {
        let mismatch = self.mismatch.as_ref().map(|mismatch| &mismatch.why);
        self.damage.as_ref().or(mismatch).map(String::as_str)
    }
}

/// The first position of a scrub, or `None` if there is nothing to verify. `within` has the number
/// of events to verify in each log, and `rooms` lists all rooms with messages in ascending order.
pub fn start(within: &Vector, rooms: &[RoomId]) -> Option<ScrubPosition> {
    match within.iter().find(|(_, event_count)| *event_count > 0) {
        Some((log, _)) => Some(start_of_log(log)),
        None => start_of_first_room(rooms),
    }
}

fn start_of_log(log: Log) -> ScrubPosition {
    ScrubPosition::Log(log, FIRST_SEQ, CHAIN_START)
}

fn start_of_first_room(rooms: &[RoomId]) -> Option<ScrubPosition> {
    rooms.first().map(|room| ScrubPosition::Room(RoomPosition::start_of(*room)))
}

/// Runs the step that begins at `at`. `within` and `rooms` are those that were passed to [`start`].
///
/// # Errors
/// A read failed, for example because the database itself detected damage.
pub fn step<S: StoreReader>(
    store: &S,
    at: &ScrubPosition,
    within: &Arc<Vector>,
    rooms: &[RoomId],
) -> Result<ScrubStep, S::Error> {
    match at {
        ScrubPosition::Log(log, next_seq, chain) => {
            let verifier = ChainVerifier { next: *next_seq, chain: *chain };
            log_step(store, *log, verifier, within, rooms)
        }
        ScrubPosition::Room(position) => room_step(store, *position, rooms),
        // A runtime that has such files performs these steps without calling this function.
        ScrubPosition::Table(..) | ScrubPosition::File(..) => Ok(ScrubStep::default()),
    }
}

/// Verifies about [`STEP_BYTES`] of a log, starting with the event that `verifier` expects next.
fn log_step<S: StoreReader>(
    store: &S,
    log: Log,
    mut verifier: ChainVerifier,
    within: &Arc<Vector>,
    rooms: &[RoomId],
) -> Result<ScrubStep, S::Error> {
    let first_seq = verifier.next;
    let last_seq = within.upto(log);
    let entries = store.events(log, first_seq, last_seq, STEP_BYTES)?;

    let mut result = ScrubStep::default();
    for entry in &entries {
        // The verifier advances only past an intact event.
        let is_intact = verifier.verify(entry);
        if !is_intact && !bug!(BlindScrub) {
            let seq = verifier.next;
            result.damage = Some(format!("event {seq} of log {log} is corrupt"));
            return Ok(result);
        }
        result.events += 1;
    }

    let next_seq = first_seq.saturating_add(result.events);
    if entries.is_empty() {
        result.damage =
            Some(format!("event {next_seq} of log {log} is missing, it holds {last_seq}"));
        return Ok(result);
    }

    result.next = if next_seq <= last_seq {
        Some(ScrubPosition::Log(log, next_seq, verifier.chain))
    } else {
        position_after_log(log, within, rooms)
    };
    Ok(result)
}

/// Where a scrub continues after a whole log: at the next log with events, or else at the rooms.
fn position_after_log(log: Log, within: &Vector, rooms: &[RoomId]) -> Option<ScrubPosition> {
    match within.iter().find(|(other, event_count)| *other > log && *event_count > 0) {
        Some((next_log, _)) => Some(start_of_log(next_log)),
        None => start_of_first_room(rooms),
    }
}

/// Adds the next entries of a room's timeline to a checksum. At the end of the timeline, compares
/// that checksum with the stored one.
fn room_step<S: StoreReader>(
    store: &S,
    position: RoomPosition,
    rooms: &[RoomId],
) -> Result<ScrubStep, S::Error> {
    let RoomPosition { room, after: mut last_key, found: mut scanned_sum } = position;
    let keys = Timeline::whole(room).after(store, last_key, STEP_KEYS)?;

    let mut result = ScrubStep::default();
    let mut is_room_finished = keys.len() < STEP_KEYS;
    let mut bytes_read = 0;
    for key in keys {
        if bytes_read >= STEP_BYTES {
            is_room_finished = false;
            break;
        }

        // The lookup goes by log and sequence number, so the timestamp still has to be compared.
        let Some(entry) = entry_at(store, key)?.filter(|entry| entry.key() == key) else {
            result.damage = Some(format!("room {room} has no event for its timeline entry {key}"));
            return Ok(result);
        };

        scanned_sum.add(entry_hash(key, &entry.event));
        bytes_read += entry.event.cost();
        last_key = key;
    }

    if !is_room_finished {
        let next = RoomPosition { room, after: last_key, found: scanned_sum };
        result.next = Some(ScrubPosition::Room(next));
        return Ok(result);
    }

    let stored_sum = store.sum(room)?;
    if stored_sum != scanned_sum && !bug!(BlindScrub) {
        let reason = format!(
            "room {room} has {} timeline entries, but its summary says {}; or one of them differs",
            scanned_sum.messages, stored_sum.messages
        );
        result.mismatch = Some(ChecksumMismatch { room, last: last_key, why: reason });
    }

    let finished_rooms = rooms.partition_point(|other| *other <= room);
    result.next = start_of_first_room(&rooms[finished_rooms..]);
    Ok(result)
}
