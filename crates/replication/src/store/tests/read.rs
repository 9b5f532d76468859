//! Queries: history pages, missed entries and unread direct messages.

use std::sync::Arc;

use chatty_protocol::types::event::{Body, Event, Floor, Msg};
use chatty_protocol::types::id::{AccountId, Log, Mid, Origin, RoomId};
use chatty_protocol::types::time::{Hlc, Key};
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::session::Line;

use crate::kit::Disk;
use crate::store::{Query, Rows};

const ROOM: RoomId = RoomId::new(7);
const MS: u64 = 1_700_000_000_000;

const fn log(n: u128) -> Log {
    Log::of(Origin::new(n))
}

/// Message `n` of an account in a room, as event `seq` with the timestamp `at`.
fn message(seq: u64, at: u64, n: u64, room: RoomId, actor: u128) -> Event {
    let body = Body::Msg(Msg { nick: "x".into(), text: format!("{n}") });
    Event {
        seq,
        hlc: Hlc::from_bits(at),
        wall_ms: 0,
        room,
        actor: AccountId::new(actor),
        mid: Mid::at(MS + n, n.into()),
        kind: body.kind(),
        body: body.encode(),
    }
}

fn texts(entries: &[Line]) -> Vec<String> {
    let text = |entry: &Line| match entry.event.body() {
        Some(Body::Msg(msg)) => msg.text,
        _ => "?".into(),
    };
    entries.iter().map(text).collect()
}

/// Messages 1 to `n` of account 1 in one room.
fn talk(n: u64) -> Disk {
    let mut disk = Disk::default();
    let events: Vec<_> = (1..=n).map(|n| (log(1), message(n, n, n, ROOM, 1))).collect();
    disk.append(&events);
    disk
}

fn page(disk: &Disk, before: Key, limit: usize, within: u64) -> (Vec<String>, bool) {
    let within = Arc::new([(log(1), within)].into_iter().collect());
    let Rows::Page(entries, more) = disk.read(&Query::Page { room: ROOM, before, limit, within })
    else {
        panic!("no page")
    };
    (texts(&entries), more)
}

#[test]
fn page_ends_with_timeline_or_reports_more() {
    let disk = talk(5);
    let page_of = |texts: &[&str], more| (texts.iter().map(|t| (*t).to_string()).collect(), more);
    assert_eq!(page(&disk, Key::MAX, 2, 5), page_of(&["4", "5"], true));
    assert_eq!(page(&disk, Key::MAX, 5, 5), page_of(&["1", "2", "3", "4", "5"], false));
    assert_eq!(page(&disk, Key::MAX, 6, 5), page_of(&["1", "2", "3", "4", "5"], false));
    let third = disk.logs[&log(1)][2].event.key(log(1).origin);
    assert_eq!(page(&disk, third, 9, 5), page_of(&["1", "2"], false));
    assert_eq!(page(&disk, third, 1, 5), page_of(&["2"], true));
    assert_eq!(page(&disk, Key::MAX, 2, 3), page_of(&["2", "3"], true), "of what is durable");
    assert_eq!(page(&Disk::default(), Key::MAX, 2, 0), page_of(&[], false));
}

#[test]
fn message_moving_to_undurable_key_is_shown_at_old_key() {
    let mut disk = Disk::default();
    let messages = [10, 20, 30].iter().zip(1..);
    let events: Vec<_> = messages.map(|(at, n)| (log(1), message(n, *at, n, ROOM, 1))).collect();
    disk.append(&events);
    disk.append(&[(log(2), message(1, 5, 2, ROOM, 1))]);
    let page = |before: Key, limit, logs: &[(Log, u64)]| {
        let within = Arc::new(logs.iter().copied().collect());
        let query = Query::Page { room: ROOM, before, limit, within };
        let Rows::Page(entries, more) = disk.read(&query) else { panic!("no page") };
        (texts(&entries).concat(), more)
    };
    let result_of = |texts: &str, more| (texts.to_string(), more);
    let one = [(log(1), 3)];
    let both = [(log(1), 3), (log(2), 1)];
    assert_eq!(page(Key::MAX, 9, &one), result_of("123", false));
    assert_eq!(page(Key::MAX, 9, &both), result_of("213", false));
    // Its old key is after the end of this page, so a reader paging back already has it.
    let second = disk.logs[&log(1)][1].event.key(log(1).origin);
    assert_eq!(page(second, 9, &one), result_of("1", false));
    assert_eq!(page(second, 9, &both), result_of("21", false));
    assert_eq!(
        page(Key::MAX, 9, &[(log(1), 1)]),
        result_of("1", false),
        "no place of it is durable"
    );
}

#[test]
fn page_scan_is_bounded() {
    let disk = talk(100);
    // None of the newest ninety is durable, so ten scans of two keys find nothing.
    assert_eq!(page(&disk, Key::MAX, 2, 10), (vec![], true));
    assert_eq!(page(&disk, Key::MAX, 10, 10).0.len(), 10);
    assert_eq!(page(&disk, Key::MAX, 9, 10), (vec![], true), "ninety places were looked at");
}

fn since(disk: &Disk, cursor: &[(u128, u64)], scan_max: usize, bytes_max: usize) -> Rows {
    let cursor = cursor.iter().map(|(n, upto)| (log(*n), *upto)).collect();
    let within = disk.within();
    let rooms = [ROOM].into();
    disk.read(&Query::Since { cursor, within, rooms, scan_max, bytes_max })
}

#[test]
fn missed_entries_are_ordered_and_limited_to_client_rooms() {
    let mut disk = talk(3);
    disk.append(&[
        (log(2), message(1, 2, 10, ROOM, 2)),
        (log(2), message(2, 9, 11, RoomId::new(8), 2)),
    ]);
    let result_of = |rows: Rows| match rows {
        Rows::Since(entries) => texts(&entries),
        other => panic!("{other:?}"),
    };
    assert_eq!(result_of(since(&disk, &[], 100, 1 << 20)), ["1", "2", "10", "3"]);
    assert_eq!(result_of(since(&disk, &[(1, 2)], 100, 1 << 20)), ["10", "3"]);
    assert_eq!(result_of(since(&disk, &[(1, 3), (2, 2)], 0, 0)), [] as [&str; 0]);
}

#[test]
fn oversized_replay_returns_earliest_start_of_all_logs() {
    let mut disk = talk(5);
    disk.append(&[(log(2), message(1, 4, 10, ROOM, 2))]);
    let key =
        |n: u128, seq: u64, at: u64| Key { hlc: Hlc::from_bits(at), origin: Origin::new(n), seq };
    assert!(matches!(since(&disk, &[], 6, 1 << 20), Rows::Since(entries) if entries.len() == 6));
    assert_eq!(since(&disk, &[], 5, 1 << 20), Rows::TooFar(key(1, 1, 1)));
    assert_eq!(since(&disk, &[(1, 4)], 1, 1 << 20), Rows::TooFar(key(2, 1, 4)));
    assert_eq!(since(&disk, &[(2, 1)], 4, 1 << 20), Rows::TooFar(key(1, 1, 1)));
    let cost: usize = disk.logs.values().flatten().map(|entry| entry.event.cost()).sum();
    assert!(matches!(since(&disk, &[], 6, cost), Rows::Since(_)));
    assert_eq!(since(&disk, &[], 6, cost - 1), Rows::TooFar(key(1, 1, 1)));
}

#[test]
fn aliased_message_is_returned_once() {
    let mut disk = Disk::default();
    // Message 1: as event 1 of log 1, and with a larger key as event 1 of log 2.
    disk.append(&[(log(1), message(1, 10, 1, ROOM, 1)), (log(2), message(1, 20, 1, ROOM, 1))]);
    let result_of = |cursor: &[(u128, u64)]| match since(&disk, cursor, 100, 1 << 20) {
        Rows::Since(entries) => entries.iter().map(|entry| entry.origin.bits()).collect::<Vec<_>>(),
        other => panic!("{other:?}"),
    };
    assert_eq!(result_of(&[]), [1], "the smaller one");
    assert_eq!(result_of(&[(1, 1)]), [] as [u128; 0], "it has it under the other");
    assert_eq!(result_of(&[(2, 1)]), [] as [u128; 0]);
}

#[test]
fn expired_messages_are_not_returned() {
    let mut disk = talk(3);
    let cutoff = Body::Floor(Floor { ms: MS + 2 });
    let event = Event {
        kind: cutoff.kind(),
        body: cutoff.encode(),
        actor: AccountId::new(0),
        mid: Mid::new(0),
        ..message(4, 50, 0, ROOM, 0)
    };
    disk.append(&[(log(1), event)]);
    let Rows::Since(entries) = since(&disk, &[], 100, 1 << 20) else { panic!("no lines") };
    assert_eq!(texts(&entries), ["3", "?"], "and the floor itself");
    assert_eq!(page(&disk, Key::MAX, 9, 9), (vec!["3".to_string()], false));
}

/// Queries the unread direct messages of account 9.
fn waiting(disk: &Disk, seen: u64, limit: usize, bytes_max: usize, scan_max: usize) -> Rows {
    let seen: Vector = [(log(1), seen)].into_iter().collect();
    let within = disk.within();
    let account = AccountId::new(9);
    let rooms = vec![(ROOM, seen)];
    disk.read(&Query::Waiting { account, rooms, within, limit, bytes_max, scan_max })
}

fn waits(rows: Rows) -> (Vec<String>, Option<u64>) {
    let Rows::Waiting(entries, cut) = rows else { panic!("no lines") };
    (texts(&entries), cut.first().map(|(_, key)| key.seq))
}

#[test]
fn unread_messages_exclude_read_and_own_ones() {
    let mut disk = talk(4);
    disk.append(&[(log(1), message(5, 5, 5, ROOM, 9)), (log(1), message(6, 6, 6, ROOM, 1))]);
    let some = |texts: &[&str]| texts.iter().map(|t| (*t).to_string()).collect::<Vec<_>>();
    let much = 1 << 20;
    assert_eq!(waits(waiting(&disk, 2, 9, much, 100)), (some(&["3", "4", "6"]), None));
    assert_eq!(waits(waiting(&disk, 0, 2, much, 100)), (some(&["6"]), None), "the newest two");
    // The scan limit is respected.
    assert_eq!(waits(waiting(&disk, 0, 9, much, 3)), (some(&["4", "6"]), None));
    assert_eq!(waits(waiting(&disk, 0, 9, much, 0)), (some(&[]), None));
    // One entry may exceed the byte limit. The oldest omitted key is reported.
    let cost = disk.logs[&log(1)][0].event.cost();
    assert_eq!(waits(waiting(&disk, 0, 9, cost, 100)), (some(&["6"]), Some(1)));
    assert_eq!(waits(waiting(&disk, 0, 9, cost + 1, 100)), (some(&["6"]), Some(1)));
    assert_eq!(waits(waiting(&disk, 3, 9, 3 * cost, 100)), (some(&["4", "6"]), None));
    assert_eq!(waits(waiting(&disk, 3, 9, 0, 100)), (some(&[]), Some(4)));
}

#[test]
fn many_keys_are_scanned_in_steps() {
    let disk = talk(700);
    let (entries, cut) = waits(waiting(&disk, 0, 600, 1 << 20, 1000));
    assert_eq!((entries.len(), entries[0].as_str(), cut), (600, "101", None));
    let (entries, _) = waits(waiting(&disk, 0, 1000, 1 << 20, 600));
    assert_eq!((entries.len(), entries[0].as_str()), (600, "101"));
    let (entries, _) = waits(waiting(&disk, 0, 1000, 1 << 20, 10_000));
    assert_eq!(entries.len(), 700);
}

#[test]
fn one_conversation_leaves_the_next_its_share() {
    let mut disk = Disk::default();
    let rooms: Vec<RoomId> = (1..=3).map(RoomId::new).collect();
    let mut events = Vec::new();
    for n in 1..=30u64 {
        let room = rooms[usize::try_from(n).unwrap() % 3];
        events.push((log(1), message(n, n, n, room, 1)));
    }
    disk.append(&events);
    let of = |scan_max: usize, bytes_max: usize| {
        let rooms = rooms.iter().map(|room| (*room, Vector::new())).collect();
        let account = AccountId::new(9);
        let within = disk.within();
        let query = Query::Waiting { account, rooms, within, limit: 100, bytes_max, scan_max };
        let Rows::Waiting(entries, cut) = disk.read(&query) else { panic!("no lines") };
        let counts: Vec<usize> = (1..=3)
            .map(|n| entries.iter().filter(|l| l.event.room == RoomId::new(n)).count())
            .collect();
        (counts, cut.len())
    };
    assert_eq!(of(1000, 1 << 20), (vec![10, 10, 10], 0));
    assert_eq!(of(12, 1 << 20), (vec![4, 4, 4], 0));
    let cost = disk.logs[&log(1)][29].event.cost();
    assert_eq!(of(1000, 6 * cost), (vec![2, 2, 2], 3));
}

#[test]
fn satisfied_conversation_passes_on_unused_scan_budget() {
    let mut disk = Disk::default();
    let one = RoomId::new(1);
    let two = RoomId::new(2);
    disk.append(&(1..=300).map(|n| (log(1), message(n, n, n, one, 1))).collect::<Vec<_>>());
    // In the second conversation, only the oldest entry, far back, is unread.
    disk.append(&[(log(3), message(1, 1, 1000, two, 1))]);
    disk.append(
        &(1..=943).map(|n| (log(2), message(n, 1000 + n, 2000 + n, two, 1))).collect::<Vec<_>>(),
    );
    let seen: Vector = [(log(2), 943)].into_iter().collect();
    let rooms = vec![(one, Vector::new()), (two, seen)];
    let account = AccountId::new(9);
    let within = disk.within();
    // The first uses 256 of its 600 keys in one step, which leaves 944.
    let limit = 256;
    let bytes_max = 1 << 20;
    let scan_max = 1200;
    let query = Query::Waiting { account, rooms, within, limit, bytes_max, scan_max };
    let Rows::Waiting(entries, _) = disk.read(&query) else { panic!("no lines") };
    let of = |room| entries.iter().filter(|entry| entry.event.room == room).count();
    assert_eq!((of(one), of(two)), (256, 1));
}
