//! Verifying a room that changes while it is counted.

use std::sync::Arc;

use crate::chat::features::room::policy::{Door, SetRoom};
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::store::scrub::{ChecksumMismatch, RoomPosition, ScrubPosition, ScrubStep};
use crate::store::{LoadedState, Query, RetentionCount, RoomChecksum, Rows};
use crate::types::id::{AccountId, Mid, Origin, RoomId, SessionId};
use crate::types::time::{Hlc, Key};
use crate::wire::session::{Item, Mode, Plain, Request, Verified};

fn lobby() -> RoomId {
    RoomId::public("lobby")
}

const fn key(ms: u64) -> Key {
    Key { hlc: Hlc::at_ms(ms), origin: Origin::new(1), seq: 1 }
}

/// A server that is counting the lobby, with a user in it.
fn counting() -> (World, SessionId) {
    let sums = vec![(lobby(), RoomChecksum { messages: 2, digest: 5 })];
    let mut world = world_of(Limits::default(), 1, &LoadedState { sums, ..LoadedState::default() });
    let (ann, _) = world.guest("ann");
    world.open(ann, "lobby", Mode::Join);
    world.reads.clear();
    let request = world.request();
    world.submit(ann, Request::Verify(Plain { request }));
    piece(
        &mut world,
        ScrubStep {
            next: Some(ScrubPosition::Room(RoomPosition::start_of(lobby()))),
            ..ScrubStep::default()
        },
    );
    world.take(ann);
    (world, ann)
}

fn piece(world: &mut World, piece: ScrubStep) {
    assert!(matches!(world.reads.front(), Some((_, Query::Scrub { .. }))), "{:?}", world.reads);
    world.read_done(Rows::Scrubbed(piece));
}

/// Completes a chunk that ends at this key, with more to come.
fn read_to(world: &mut World, after: Key) {
    let at = RoomPosition { after, ..RoomPosition::start_of(lobby()) };
    piece(world, ScrubStep { next: Some(ScrubPosition::Room(at)), ..ScrubStep::default() });
}

/// Completes the room at this key, with a mismatching summary.
fn miscounted(world: &mut World, last: Key) {
    let miscount = Some(ChecksumMismatch { room: lobby(), last, why: "another sum".into() });
    piece(world, ScrubStep { mismatch: miscount, ..ScrubStep::default() });
}

/// Whether the room is being read again from the start.
fn is_counted_again(world: &World) -> bool {
    match world.reads.front() {
        Some((_, Query::Scrub { at: ScrubPosition::Room(at), .. })) => {
            *at == RoomPosition::start_of(lobby())
        }
        _ => false,
    }
}

/// The result, if verification has finished.
fn verdict(world: &mut World, id: SessionId) -> Option<Option<String>> {
    let verified = |item: &Arc<Item>| match &**item {
        Item::Verified(Verified { done: true, damage, .. }) => Some(damage.clone()),
        _ => None,
    };
    world.take(id).iter().find_map(verified)
}

#[test]
fn unchanged_room_with_wrong_summary_is_damaged() {
    let (mut world, ann) = counting();
    read_to(&mut world, key(5));
    miscounted(&mut world, key(9));
    assert_eq!(verdict(&mut world, ann), Some(Some("another sum".into())));
}

#[test]
fn message_ahead_of_count_does_not_excuse_mismatch() {
    let (mut world, ann) = counting();
    world.send_message(ann, room("lobby"), 1, "now");
    read_to(&mut world, key(5));
    miscounted(&mut world, key(9));
    assert_eq!(verdict(&mut world, ann), Some(Some("another sum".into())));
}

#[test]
fn room_changed_behind_count_is_recounted() {
    for before_the_piece in [true, false] {
        let (mut world, ann) = counting();
        if before_the_piece {
            world.send_message(ann, room("lobby"), 1, "now");
        }
        read_to(&mut world, key(WALL_MS + 1000));
        if !before_the_piece {
            world.send_message(ann, room("lobby"), 1, "now");
        }
        miscounted(&mut world, key(WALL_MS + 2000));
        assert!(is_counted_again(&world), "{:?}", world.reads);
        piece(&mut world, ScrubStep::default());
        assert_eq!(verdict(&mut world, ann), Some(None));
    }
}

#[test]
fn constantly_changing_room_is_eventually_skipped() {
    let (mut world, ann) = counting();
    for nth in 1.. {
        read_to(&mut world, key(WALL_MS + 1000));
        world.send_message(ann, room("lobby"), nth, "again");
        miscounted(&mut world, key(WALL_MS + 2000));
        if !is_counted_again(&world) {
            assert_eq!(nth, 8);
            break;
        }
    }
    assert_eq!(verdict(&mut world, ann), Some(None));
}

/// Reports a batch without messages that changed this room's summary.
fn written(world: &mut World, sweep: bool, room: RoomId) {
    let sum = RoomChecksum { messages: 1, digest: 5 };
    let batch = crate::store::Batch { sweep: sweep.then_some(None), ..Default::default() };
    let committed = crate::store::Committed { sums: vec![(room, sum)], ..Default::default() };
    world.replica.chat.sessions.verify_written(&batch, &committed);
}

#[test]
fn sweep_excuses_only_the_swept_room() {
    let again = |sweep: bool, room: RoomId| {
        let (mut world, ann) = counting();
        written(&mut world, sweep, room);
        read_to(&mut world, key(5));
        miscounted(&mut world, key(9));
        let again = is_counted_again(&world);
        assert_eq!(again, verdict(&mut world, ann).is_none());
        again
    };
    assert!(again(true, lobby()), "a sweep may take any line");
    assert!(!again(true, RoomId::public("tea")));
    assert!(!again(false, lobby()), "a line that came is where it came");
}

#[test]
fn mismatched_disk_result_is_reported() {
    let (mut world, ann) = counting();
    world.read_done(Rows::Counted(RetentionCount::new(1, 0)));
    let reason = "unexpected response from storage".to_string();
    assert_eq!(verdict(&mut world, ann), Some(Some(reason)));
}

#[test]
fn damage_names_only_public_rooms() {
    let den = RoomId::public("den");
    let user = AccountId::new(1);
    let hidden = "data in a non-public room is corrupt";
    for room in [lobby(), den, RoomId::direct(user, AccountId::new(2))] {
        let (mut world, ann) = counting();
        world.open(ann, "den", Mode::Join);
        let close = SetRoom { room: den, door: Some(Door::Invited), listing: None, writers: None };
        let request = world.request();
        world.submit(ann, crate::kit::feature_request(request, Mid::at(WALL_MS, 1), &close));
        let damage = format!("room {room} has no event for its timeline entry 7");
        piece(&mut world, ScrubStep { damage: Some(damage.clone()), ..ScrubStep::default() });
        let expected = if room == lobby() { damage } else { hidden.to_string() };
        assert_eq!(verdict(&mut world, ann), Some(Some(expected)));
    }
}
