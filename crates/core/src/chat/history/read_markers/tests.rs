//! Tests of buffering, broadcasting and writing read markers.

use super::*;
use crate::chat::features::SINCE;
use crate::io::Peer;
use crate::kit::{self, WALL_MS};
use crate::store::LoadedState;
use crate::store::register::{Register, RegisterKey};
use crate::types::id::{LinkId, Origin};
use crate::types::rng::Rng;

const ANN: MarkerKey = (AccountId::new(1), RoomId::new(7));
const NOW: Now = Now { time: Time::from_micros(0), wall_ms: WALL_MS };

/// A read state up to the entry with this sequence number, sent that many milliseconds after the
/// epoch.
fn read(seq: u64) -> ReadState {
    let mut read = ReadState::default();
    read.add(Key { hlc: Hlc::at_ms(seq), origin: Origin::new(1), seq });
    read
}

fn at(seconds: u64) -> Time {
    Time::from_micros(seconds * 1_000_000)
}

#[test]
fn further_reading_does_not_postpone_write() {
    let mut marks = ReadMarkers::default();
    assert!(marks.hold(ANN, &read(1), MarkerState::Written, at(600)));
    marks.write_soon();
    assert_eq!(marks.next_deadline(), Some(at(600)), "it is on its way");
    assert!(marks.hold(ANN, &read(2), MarkerState::Received, at(700)));
    assert!(marks.hold(ANN, &read(3), MarkerState::Announced, at(701)));
    assert!(marks.hold(ANN, &read(4), MarkerState::Received, at(702)));
    marks.assert_invariants();
    assert_eq!(
        marks.held[&ANN],
        BufferedMarker { read: read(4), state: MarkerState::Received, at: at(700) }
    );
    assert_eq!(marks.read_state(&ReplicatedState::default(), ANN), read(4));
    assert!(marks.hold(ANN, &read(4), MarkerState::Announced, at(650)));
    assert_eq!(marks.next_deadline(), Some(at(650)));
    marks.write_soon();
    assert_eq!(marks.next_deadline(), Some(at(0)));
}

/// A buffer with markers for this many accounts.
fn of(accounts: usize) -> ReadMarkers {
    let mut marks = ReadMarkers::default();
    for account in 1..=accounts as u128 {
        let held = BufferedMarker { read: read(1), state: MarkerState::Announced, at: at(1) };
        marks.put((AccountId::new(account), ANN.1), held);
    }
    marks
}

#[test]
fn write_waits_half_an_hour_unless_buffer_is_large_or_server_alone() {
    let config = kit::config(2, 2);
    let mut node = Node::new(config, &LoadedState::default(), SINCE, Rng::new(1), NOW);
    assert_eq!(of(0).write_at(&node, NOW), at(62));
    node.links.insert(LinkId(1), kit::peer(1));
    assert_eq!(of(LONG_HELD_MAX - 1).write_at(&node, NOW), at(30 * 60 + 2));
    assert_eq!(of(LONG_HELD_MAX).write_at(&node, NOW), at(62));
}

#[test]
fn write_is_early_with_only_first_release_peers() {
    let mut node = Node::new(kit::config(2, 2), &LoadedState::default(), SINCE, Rng::new(1), NOW);
    let mut peer = Peer { minor: CHANGES_FROM - 1, ..kit::peer(1) };
    node.links.insert(LinkId(1), peer.clone());
    assert_eq!(of(0).write_at(&node, NOW), at(62));
    peer.minor = CHANGES_FROM;
    node.links.insert(LinkId(2), peer);
    assert_eq!(of(0).write_at(&node, NOW), at(30 * 60 + 2));
}

#[test]
fn full_buffer_still_updates_existing_markers() {
    let mut marks = of(HELD_MAX);
    let somebody = (AccountId::new(0), ANN.1);
    assert!(!marks.hold(somebody, &read(1), MarkerState::Announced, at(1)));
    assert!(marks.hold(ANN, &read(2), MarkerState::Announced, at(1)));
    marks.assert_invariants();
}

/// A single server with an empty disk.
fn alone() -> (Chat, Node) {
    let config = kit::config(1, 1);
    let node = Node::new(config, &LoadedState::default(), SINCE, Rng::new(1), NOW);
    (Chat::new(&node, &LoadedState::default(), NOW), node)
}

#[test]
fn overflowing_marker_is_written_immediately_if_writable() {
    let (mut chat, mut node) = alone();
    chat.marks = of(HELD_MAX);
    let somebody = (AccountId::new(0), ANN.1);
    let key = Key { seq: 1, ..Key::MIN };
    let mut written = |room| {
        node.set_disk_space(room);
        chat.mark_room(&mut node, NOW, somebody, &[key]);
        node.broadcast.next_seq() - 1
    };
    assert_eq!([written(Err("full".into())), written(Ok(()))], [0, 2], "the log begins, too");
}

#[test]
fn refused_writes_are_retried_once_a_second() {
    let (mut chat, mut node) = alone();
    chat.marks = of(2);
    let due = chat.marks.deadlines.clone();
    let mut written = |seconds, room| {
        node.set_disk_space(room);
        chat.write_marks(&mut node, Now { time: at(seconds), ..NOW });
        (chat.marks.deadlines != due, chat.marks.next_deadline())
    };
    assert_eq!(written(5, Err("full".into())), (false, Some(at(6))));
    assert_eq!(written(6, Ok(())), (true, Some(at(606))));
}

#[test]
fn marker_is_written_once_and_dropped_after_ten_minutes() {
    let (mut chat, mut node) = alone();
    chat.marks = of(1);
    let mut written = |seconds| {
        chat.write_marks(&mut node, Now { time: at(seconds), ..NOW });
        (node.broadcast.next_seq() - 1, chat.marks.next_deadline())
    };
    let expected = [(2, Some(at(601))), (2, None)];
    assert_eq!([written(1), written(601)], expected, "the log begins, too");
}

#[test]
fn marker_is_broadcast_once() {
    let (mut chat, mut node) = alone();
    let key = Key { seq: 1, ..Key::MIN };
    let announced = [(); 2].map(|()| {
        chat.mark_room(&mut node, NOW, ANN, &[key]);
        chat.ephemeral_outbox.len()
    });
    assert_eq!(announced, [1, 1]);
}

#[test]
fn persisted_part_is_dropped_and_rest_waits_again() {
    let mut replicated = ReplicatedState::default();
    let on_disk = Register::Mark { seen: read(1).to_vector() };
    replicated.write_for_tests(RegisterKey::Mark(ANN.1, ANN.0), on_disk);
    let mut rest = ReadState::default();
    let mut all = read(1);
    rest.add(Key { hlc: Hlc::at_ms(2), origin: Origin::new(2), seq: 2 });
    all.merge(&rest);
    let waits_until = |state, until| {
        let mut marks = ReadMarkers::default();
        marks.hold(ANN, &all, state, until);
        marks.written(&replicated, ANN, at(900));
        assert_eq!(marks.held[&ANN].read, rest);
        marks.held[&ANN].at
    };
    assert_eq!(waits_until(MarkerState::Announced, at(60)), at(900));
    assert_eq!(waits_until(MarkerState::Announced, at(0)), at(0), "this server may be about to go");
    assert_eq!(waits_until(MarkerState::Written, at(600)), at(600), "it is on its way");
}

#[test]
fn deferred_marker_waits_only_for_its_room() {
    let mut marks = ReadMarkers::default();
    let key = |seq| Key { hlc: Hlc::from_bits(seq), origin: Origin::new(1), seq };
    for (room, account, seq) in [(7, 1, 5), (7, 1, 4), (7, 2, 6), (8, 1, 9)] {
        marks.defer_until_loaded(RoomId::new(room), AccountId::new(account), key(seq));
    }
    let taken = [(AccountId::new(1), key(5)), (AccountId::new(2), key(6))];
    assert_eq!(marks.take_unresolved(RoomId::new(7)), taken);
    assert_eq!(marks.take_unresolved(RoomId::new(7)), []);
    assert_eq!(marks.unresolved.len(), 1);
}

#[test]
fn deferred_markers_are_bounded_but_updatable() {
    let mut marks = ReadMarkers::default();
    let account = |n: usize| AccountId::new(n as u128);
    let key = |seq| Key { hlc: Hlc::from_bits(seq), origin: Origin::new(1), seq };
    for n in 0..=UNRESOLVED_MAX {
        marks.defer_until_loaded(ANN.1, account(n), key(1));
    }
    marks.assert_invariants();
    marks.defer_until_loaded(ANN.1, account(0), key(2));
    let waiting = marks.take_unresolved(ANN.1);
    assert_eq!((waiting.len(), waiting[0]), (UNRESOLVED_MAX, (account(0), key(2))));
}

#[test]
#[should_panic(expected = "each mark held has its end")]
fn marker_without_deadline_violates_invariant() {
    let mut marks = ReadMarkers::default();
    marks.hold(ANN, &read(1), MarkerState::Announced, at(60));
    marks.deadlines.clear();
    marks.assert_invariants();
}
