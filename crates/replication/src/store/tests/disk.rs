//! Helpers that write test disks, and checks that the data is stored as written.

use chatty_protocol::types::event::{Body, Event, Floor, Identity, Msg};
use chatty_protocol::types::id::{AccountId, Log, Mid, Origin, RoomId};
use chatty_protocol::types::time::{Hlc, Key};

use crate::kit::Disk;
use crate::store::{Query, Rows, scrub};

pub(super) const ROOM: RoomId = RoomId::new(7);
/// The unix millisecond of message 1; each later one is a millisecond later.
pub(super) const MS: u64 = 1_700_000_000_000;

pub(super) const fn log(n: u128) -> Log {
    Log::of(Origin::new(n))
}

/// Message `n` of ann, with the timestamp `at`.
pub(super) fn message(seq: u64, at: u64, n: u64) -> Event {
    let body = Body::Msg(Msg { nick: "ann".into(), text: format!("message {n}") });
    Event {
        seq,
        hlc: Hlc::from_bits(at),
        wall_ms: 0,
        room: ROOM,
        actor: AccountId::new(1),
        mid: Mid::at(MS + n, n.into()),
        kind: body.kind(),
        body: body.encode(),
    }
}

pub(super) fn cutoff_event(seq: u64, at: u64, ms: u64) -> Event {
    let body = Body::Floor(Floor { ms });
    Event {
        actor: AccountId::new(0),
        mid: Mid::new(0),
        kind: body.kind(),
        body: body.encode(),
        ..message(seq, at, 0)
    }
}

pub(super) fn identity(n: u64) -> Identity {
    Identity { room: ROOM, account: AccountId::new(1), mid: Mid::at(MS + n, n.into()) }
}

pub(super) fn key(origin: u128, seq: u64, at: u64) -> Key {
    Key { hlc: Hlc::from_bits(at), origin: Origin::new(origin), seq }
}

/// The texts of a room, oldest first.
pub(super) fn page(disk: &Disk) -> Vec<String> {
    let query = Query::Page { room: ROOM, before: Key::MAX, limit: 1000, within: disk.within() };
    let Rows::Page(entries, false) = disk.read(&query) else { panic!("not a whole page") };
    let text = |event: &Event| match event.body() {
        Some(Body::Msg(msg)) => msg.text,
        other => panic!("{other:?}"),
    };
    entries.iter().map(|entry| text(&entry.event)).collect()
}

/// Scrubs the whole disk.
pub(super) fn scrubbed(disk: &Disk) -> (u64, Option<String>) {
    let rooms: Vec<RoomId> = disk.sums.keys().copied().collect();
    let within = disk.within();
    let mut events = 0;
    let mut at = scrub::start(&within, &rooms);
    while let Some(next) = at {
        let query = Query::Scrub { at: next, within: within.clone(), rooms: rooms.clone().into() };
        let Rows::Scrubbed(piece) = disk.read(&query) else { panic!("no piece") };
        events += piece.events;
        if let Some(wrong) = piece.problem() {
            return (events, Some(wrong.to_string()));
        }
        at = piece.next;
    }
    (events, None)
}

#[track_caller]
pub(super) fn assert_healthy(disk: &Disk) {
    let events = disk.logs.values().map(|log| log.len() as u64).sum();
    assert_eq!(scrubbed(disk), (events, None));
}
