//! Scrubbing a disk in steps to find corruption.

use std::sync::Arc;

use chatty_protocol::types::event::{Body, Event, Msg};
use chatty_protocol::types::id::RoomId;
use chatty_protocol::types::vector::Vector;

use super::disk::*;
use crate::kit::Disk;
use crate::store::scrub::{self, RoomPosition, ScrubPosition, ScrubStep};

/// Three logs and two rooms, each longer than one scrub step.
fn library() -> Disk {
    let mut disk = Disk::default();
    let mut events = Vec::new();
    for n in 1..=2100u64 {
        events.push((log(1 + u128::from(n % 2)), message(n.div_ceil(2), n, n)));
    }
    let mut other = message(1, 3000, 5000);
    other.room = RoomId::new(9);
    events.push((log(3), other));
    events.sort_by_key(|(log, event)| (*log, event.seq));
    disk.append(&events);
    disk
}

#[test]
fn a_scrub_reads_every_log_and_then_every_room() {
    let disk = library();
    assert_healthy(&disk);
    let rooms = [ROOM, RoomId::new(9)];
    let within = disk.within();
    let mut path = Vec::new();
    let mut at = scrub::start(&within, &rooms);
    while let Some(next) = at {
        let Ok(piece) = scrub::step(&disk, &next, &within, &rooms);
        path.push(match next {
            ScrubPosition::Log(log, from, _) => format!("{} of {}", from, log.origin.bits()),
            ScrubPosition::Room(at) => format!("room {} after {}", at.room, at.found.messages),
            other => panic!("{other:?}"),
        });
        at = piece.next;
    }
    let first = format!("room {}", rooms[0]);
    let second = format!("{first} after 0");
    let last = format!("room {} after 0", rooms[1]);
    let more = [1024, 2048].map(|count| format!("{first} after {count}"));
    let pieces = ["1 of 1", "1 of 2", "1 of 3", &second, &more[0], &more[1], &last];
    assert_eq!(path, pieces);
    assert_eq!(scrub::start(&Vector::new(), &[]), None);
    assert_eq!(
        scrub::start(&Vector::new(), &[ROOM]),
        Some(ScrubPosition::Room(RoomPosition::start_of(ROOM)))
    );
}

#[test]
fn long_log_is_read_in_steps() {
    let mut disk = Disk::default();
    let long = |n: u64| {
        let body = Body::Msg(Msg { nick: "ann".into(), text: "x".repeat(15_000) });
        Event { body: body.encode(), ..message(n, n, n) }
    };
    disk.append(&(1..=40).map(|n| (log(1), long(n))).collect::<Vec<_>>());
    let Ok(piece) = scrub::step(
        &disk,
        &ScrubPosition::Log(log(1), 1, chatty_protocol::types::event::CHAIN_START),
        &disk.within(),
        &[ROOM],
    );
    let chain = disk.logs[&log(1)][17].chain;
    let next = Some(ScrubPosition::Log(log(1), 19, chain));
    assert_eq!(piece, ScrubStep { next, events: 18, ..ScrubStep::default() }, "over 256 KiB");
    assert_healthy(&disk);
}

#[test]
fn scrub_detects_corruption() {
    let whole = library();
    let damage = |change: fn(&mut Disk)| {
        let mut disk = whole.clone();
        change(&mut disk);
        scrubbed(&disk).1.unwrap_or_default()
    };
    // An event with the wrong content, number or chain value, and a missing event.
    let changed = damage(|disk| {
        Arc::make_mut(&mut disk.logs.get_mut(&log(2)).unwrap()[9].event).body[0] ^= 1;
    });
    assert!(changed.starts_with("event 10 of log") && changed.ends_with("is corrupt"));
    let chain = damage(|disk| disk.logs.get_mut(&log(1)).unwrap()[3].chain ^= 1);
    assert!(chain.starts_with("event 4 of log"), "{chain}");
    let number = damage(|disk| {
        disk.logs.get_mut(&log(1)).unwrap().remove(1);
    });
    assert!(number.starts_with("event 2 of log"), "{number}");
    let short = {
        let mut disk = whole.clone();
        let within = disk.within();
        disk.logs.get_mut(&log(3)).unwrap().pop();
        let Ok(piece) = scrub::step(
            &disk,
            &ScrubPosition::Log(log(3), 1, chatty_protocol::types::event::CHAIN_START),
            &within,
            &[ROOM],
        );
        piece.damage.unwrap_or_default()
    };
    assert!(short.contains("is missing, it holds 1"), "{short}");
    // An entry without an event, an uncounted entry and a substituted entry.
    let line = damage(|disk| {
        disk.places.entry(ROOM).or_default().insert(key(1, 1, 7));
    });
    assert!(line.contains("has no event for its timeline entry"), "{line}");
    let sum = damage(|disk| disk.sums.get_mut(&ROOM).unwrap().digest ^= 1);
    assert!(sum.contains("has 2100 timeline entries, but its summary says 2100"), "{sum}");
    let last = damage(|disk| disk.sums.get_mut(&RoomId::new(9)).unwrap().messages += 1);
    assert!(last.contains("has 1 timeline entries, but its summary says 2"), "{last}");
}
