//! Sequence numbers that no log can have.

use std::sync::Arc;

use super::startup::link_up;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::store::{LoadedLog, LoadedState};
use crate::types::event::Event;
use crate::types::id::{AccountId, LinkId, Log, Mid, Origin, RoomId, SEQ_MAX};
use crate::types::time::Hlc;
use crate::wire::frame::{Events, Frame, Have, Haves, Push, Range, Want};

const LOG: Log = Log::of(Origin::at(WALL_MS, 9));

fn event(seq: u64) -> Event {
    Event {
        seq,
        hlc: Hlc::at_ms(seq),
        wall_ms: 0,
        room: RoomId::new(1),
        actor: AccountId::new(1),
        mid: Mid::new(1),
        kind: 77,
        body: Vec::new(),
    }
}

/// Whether a peer is still linked after this frame and all its effects.
fn is_taken(loaded: &LoadedState, frame: Frame) -> bool {
    let mut world = world_of(Limits::default(), 3, loaded);
    link_up(&mut world, 2);
    world.input(Input::Frame(LinkId(2), frame));
    let taken = world.replica.node.links.contains_key(&LinkId(2));
    world.pass_ms(1000);
    taken
}

#[test]
fn peer_with_impossible_sequence_number_is_disconnected() {
    let none = LoadedState::default();
    for (upto, taken) in [(SEQ_MAX, true), (SEQ_MAX + 1, false), (u64::MAX, false)] {
        let haves = || Haves { haves: vec![Have { log: LOG, upto, chain: 1 }] };
        assert_eq!(is_taken(&none, Frame::Have(haves())), taken, "have {upto}");
        assert_eq!(is_taken(&none, Frame::Vector(haves())), taken, "vector {upto}");
        let events = || vec![Arc::new(event(upto))];
        let push = Events { log: LOG, base: upto, hops: 0, events: events(), chain: 1 };
        assert_eq!(is_taken(&none, Frame::Events(push)), taken, "events {upto}");
        let range = Range { log: LOG, base: upto, events: events(), chain: 1, done: true };
        assert_eq!(is_taken(&none, Frame::Range(range)), taken, "range {upto}");
    }
}

#[test]
fn full_log_is_served_and_accepts_no_more() {
    let head = LoadedLog { log: LOG, upto: SEQ_MAX, chain: 1, hlc: Hlc::at_ms(5) };
    let full = LoadedState { logs: vec![head], ..LoadedState::default() };
    let have = Have { log: LOG, upto: SEQ_MAX, chain: 1 };
    assert!(is_taken(&full, Frame::Vector(Haves { haves: vec![have] })));
    let want = Want { log: LOG, from: u64::MAX, to: u64::MAX, push: Push::Start };
    assert!(is_taken(&full, Frame::Want(want)));
    let next = Events {
        log: LOG,
        base: SEQ_MAX + 1,
        hops: 0,
        events: vec![Arc::new(event(SEQ_MAX + 1))],
        chain: 1,
    };
    assert!(!is_taken(&full, Frame::Events(next)));
}
