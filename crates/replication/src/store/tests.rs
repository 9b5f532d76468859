//! Limits on what a query may scan and return, whatever cursor a client claims. Writes and complete
//! reads are tested in the submodules.

mod count;
mod disk;
mod read;
mod scrubs;
mod write;

use std::cell::Cell;
use std::convert::Infallible;

use chatty_protocol::types::event::{Body, Msg};
use chatty_protocol::types::id::{AccountId, Mid, Origin};
use chatty_protocol::wire::session::Line;

use super::*;
use crate::kit::{Disk, InterceptedDisk};

const LOG: Log = Log::of(Origin::new(1));

/// A disk with one log that counts its reads.
#[derive(Default)]
struct CountingDisk(Disk, ReadStats);

/// The number of reads, and the events and bytes that they returned.
#[derive(Default)]
struct ReadStats {
    reads: Cell<usize>,
    events: Cell<usize>,
    bytes: Cell<usize>,
}

impl CountingDisk {
    fn send_message(&mut self, room: u128, bytes: usize) -> Key {
        let seq = self.0.upto(LOG) + 1;
        let body = Body::Msg(Msg { nick: "ann".into(), text: "x".repeat(bytes) });
        let event = Event {
            seq,
            hlc: Hlc::from_bits(seq),
            wall_ms: 0,
            room: RoomId::new(room),
            actor: AccountId::new(1),
            mid: Mid::new(seq.into()),
            kind: body.kind(),
            body: body.encode(),
        };
        let key = event.key(LOG.origin);
        self.0.append(&[(LOG, event)]);
        key
    }

    fn read(&self, query: &Query) -> Rows {
        let ReadStats { reads: goes, events, bytes } = &self.1;
        let counted = |found: Vec<Entry>| {
            goes.set(goes.get() + 1);
            events.set(events.get() + found.len());
            bytes.set(bytes.get() + found.iter().map(|e| e.event.cost()).sum::<usize>());
            Ok::<_, Infallible>(found)
        };
        let Ok(rows) = answer(&InterceptedDisk { disk: &self.0, events: counted }, query);
        rows
    }

    fn since(&self, cursor: u64, bytes_max: usize) -> Rows {
        let cursor = [(LOG, cursor)].into_iter().collect();
        let within = self.0.within();
        let rooms = [RoomId::new(1)].into();
        self.read(&Query::Since { cursor, within, rooms, scan_max: 100, bytes_max })
    }
}

#[test]
fn cursor_beyond_the_end_misses_nothing() {
    let mut disk = CountingDisk::default();
    disk.send_message(1, 10);
    for cursor in [1, 2, u64::MAX - 1, u64::MAX] {
        assert_eq!(disk.since(cursor, 1 << 20), Rows::Since(Vec::new()));
    }
}

/// Keys that are not durable yet use up one scan of the timeline, so the next scan returns more
/// than fits in the page.
#[test]
fn full_page_reports_more() {
    let mut disk = CountingDisk::default();
    for _ in 0..60 {
        disk.send_message(1, 10);
    }
    let within: Arc<Vector> = Arc::new([(LOG, 55)].into_iter().collect());
    let query = |limit| Query::Page {
        room: RoomId::new(1),
        before: Key::MAX,
        limit,
        within: within.clone(),
    };
    for (limit, more) in [(50, true), (54, true), (55, false), (56, false)] {
        let Rows::Page(entries, has_more) = disk.read(&query(limit)) else { panic!("no page") };
        assert_eq!((entries.len(), has_more), (limit.min(55), more), "of {limit}");
    }
}

#[test]
fn oversized_replay_returns_its_start() {
    let mut disk = CountingDisk::default();
    let keys: Vec<Key> = (0..10).map(|_| disk.send_message(1, 1000)).collect();
    assert!(matches!(disk.since(0, 20_000), Rows::Since(entries) if entries.len() == 10));
    assert_eq!(disk.since(2, 5000), Rows::TooFar(keys[2]));
}

#[test]
fn missed_events_are_read_in_256_kib_chunks() {
    let mut disk = CountingDisk::default();
    for _ in 0..80 {
        disk.send_message(1, 16_000);
    }
    let each = 256 * 1024 / disk.0.logs[&LOG][0].event.cost() + 1;
    assert!(matches!(disk.since(0, 1 << 30), Rows::Since(entries) if entries.len() == 80));
    assert_eq!((disk.1.reads.get(), disk.1.events.get()), (80_usize.div_ceil(each), 80));
}

fn waiting(disk: &CountingDisk, rooms: u128, bytes_max: usize) -> (Vec<Line>, Vec<(RoomId, Key)>) {
    let query = Query::Waiting {
        account: AccountId::new(9),
        rooms: (1..=rooms).map(|room| (RoomId::new(room), Vector::new())).collect(),
        within: disk.0.within(),
        limit: 8,
        bytes_max,
        scan_max: 1000,
    };
    let Rows::Waiting(entries, cut) = disk.read(&query) else { panic!("no lines") };
    (entries, cut)
}

#[test]
fn unread_messages_share_a_byte_budget() {
    let mut disk = CountingDisk::default();
    let mut keys: BTreeMap<u128, Vec<Key>> = BTreeMap::new();
    for n in 0..300 {
        let room = if n < 10 { 3 } else { 1 + n % 2 };
        keys.entry(room).or_default().push(disk.send_message(room, 1000));
    }
    let (entries, cut) = waiting(&disk, 3, 9000);
    let bytes: usize = entries.iter().map(|entry| entry.event.cost()).sum();
    assert!(bytes <= 9000 + 1200, "{bytes}");
    for room in 1..=3 {
        let mine: Vec<Key> =
            entries.iter().filter(|l| l.event.room == RoomId::new(room)).map(Line::key).collect();
        assert!((2..=4).contains(&mine.len()), "{} of room {room}", mine.len());
        let newest = &keys[&room][keys[&room].len() - 8..];
        assert_eq!(mine, newest[8 - mine.len()..], "the newest");
        assert!(cut.contains(&(RoomId::new(room), newest[0])), "{cut:?}");
    }
}

#[test]
fn unread_messages_within_budget_are_all_returned() {
    let mut disk = CountingDisk::default();
    let keys: Vec<Key> = (0..6).map(|n| disk.send_message(1 + n % 3, 100)).collect();
    let (entries, cut) = waiting(&disk, 3, 1 << 20);
    assert_eq!(entries.iter().map(Line::key).collect::<Vec<_>>(), keys);
    assert_eq!(cut, []);
}

/// Runs the next scrub step of a room.
fn piece(disk: &CountingDisk, at: scrub::RoomPosition) -> scrub::ScrubStep {
    let within = disk.0.within();
    let rooms = Arc::new([at.room]);
    let query = Query::Scrub { at: scrub::ScrubPosition::Room(at), within, rooms };
    let Rows::Scrubbed(piece) = disk.read(&query) else { panic!("no piece") };
    piece
}

/// Scrubs a room and asserts that each step is bounded. Returns any problem and the number of
/// steps.
fn scrubbed(disk: &CountingDisk, room: RoomId) -> (Option<String>, usize) {
    let mut at = scrub::RoomPosition::start_of(room);
    for pieces in 1.. {
        disk.1.events.set(0);
        disk.1.bytes.set(0);
        let piece = piece(disk, at);
        assert!(disk.1.events.get() <= scrub::STEP_KEYS);
        assert!(
            disk.1.bytes.get() <= scrub::STEP_BYTES + chatty_protocol::types::event::BODY_BYTES_MAX
        );
        match (piece.problem().map(str::to_owned), piece.next) {
            (None, Some(scrub::ScrubPosition::Room(next))) => at = next,
            (wrong, _) => return (wrong, pieces),
        }
    }
    unreachable!("there are more pieces than can be counted")
}

#[test]
fn room_is_verified_in_bounded_steps() {
    for (count, bytes, pieces) in [(0, 0, 1), (1023, 10, 1), (1024, 10, 2), (40, 16_384, 3)] {
        let mut disk = CountingDisk::default();
        let keys: Vec<Key> = (0..count).map(|_| disk.send_message(1, bytes)).collect();
        assert_eq!(scrubbed(&disk, RoomId::new(1)), (None, pieces), "{count} lines");

        // The entries read up to the last one differ from those in the checksum.
        let Some(after) = keys.last().copied() else { continue };
        let found = RoomChecksum { messages: 1, digest: 1 };
        let piece = piece(&disk, scrub::RoomPosition { room: RoomId::new(1), after, found });
        assert!(piece.mismatch.is_some_and(|miscount| miscount.room == RoomId::new(1)));
    }
}
