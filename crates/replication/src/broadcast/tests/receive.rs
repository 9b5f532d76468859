//! Receiving events: early ones are buffered and invalid ones are rejected.

use std::sync::Arc;

use chatty_protocol::types::event::BODY_BYTES_MAX;
use chatty_protocol::types::server::LinkState;
use chatty_protocol::wire::frame::{Class, Events, Frame, Range};

use super::harness::*;
use crate::config::Limits;

const NOTHING: [&str; 0] = [];

#[test]
fn early_events_wait_for_predecessors() {
    let mut world = World::linked(&config(3));
    world.frame(2, events(2, 3, 4, 0));
    world.frame(2, events(2, 6, 6, 0));
    assert_eq!(world.flush(), NOTHING);
    assert_eq!(world.broadcast.held().upto(log(2)), 0);
    world.frame(2, events(2, 1, 2, 0));
    let lines = ["to s3: events s2 1..4, 1 hops", "write s2 1, s2 2, s2 3, s2 4"];
    assert_eq!(world.flush(), lines, "up to the next hole");
    world.frame(2, events(2, 4, 5, 0));
    world.persist();
    let lines = ["to s3: events s2 5..6, 1 hops", "to s2: have s2 4", "write s2 5, s2 6"];
    assert_eq!(world.flush(), lines);
    assert_eq!(world.broadcast.held().upto(log(2)), 6);
    assert_eq!(world.pass_ms(15), NOTHING, "the hole is filled, nobody is asked");
}

#[test]
fn buffer_is_bounded_by_count_and_bytes() {
    let of = |limits: Limits| {
        let mut world = World::linked(&crate::config::Config { limits, ..config(3) });
        world.frame(2, events(2, 2, 9, 0));
        world.frame(3, events(3, 2, 9, 0));
        world.frame(2, events(2, 1, 1, 0));
        world.frame(3, events(3, 1, 1, 0));
        let held = world.broadcast.held();
        (held.upto(log(2)), held.upto(log(3)))
    };
    assert_eq!(of(Limits::default()), (9, 9));
    assert_eq!(of(Limits { buffer_events: 5, ..Limits::default() }), (5, 5), "numbers 2 to 5");
    assert_eq!(of(Limits { buffer_bytes: 3 * COST, ..Limits::default() }), (4, 4));
    assert_eq!(of(Limits { buffer_bytes: 3 * COST - 1, ..Limits::default() }), (3, 3));
    assert_eq!(of(Limits { buffers_bytes: 10 * COST, ..Limits::default() }), (9, 3), "of all logs");
}

#[test]
fn duplicate_early_event_is_counted_once() {
    let limits = Limits { buffer_bytes: 3 * COST, ..Limits::default() };
    let mut world = World::linked(&crate::config::Config { limits, ..config(3) });
    for _ in 0..5 {
        world.frame(2, events(2, 2, 3, 0));
        world.flush();
    }
    world.frame(2, events(2, 4, 4, 0));
    world.frame(2, events(2, 1, 1, 0));
    assert_eq!(world.broadcast.held().upto(log(2)), 4);
}

#[test]
fn full_write_queue_drops_events_and_requests_later() {
    let limits = Limits { unsaved_bytes: 2 * COST, ..Limits::default() };
    let mut world = World::linked(&crate::config::Config { limits, ..config(2) });
    world.append_event();
    assert_eq!((world.broadcast.is_full(), world.broadcast.unsaved_bytes()), (false, COST));
    world.append_event();
    assert_eq!((world.broadcast.is_full(), world.broadcast.unsaved_bytes()), (true, 2 * COST));
    world.flush();
    world.frame(2, events(2, 1, 1, 0));
    assert_eq!(world.broadcast.held().upto(log(2)), 0);
    world.persist();
    assert!(!world.broadcast.is_full(), "what is on the disk does not count");
    assert_eq!(world.pass_ms(99), NOTHING);
    let lines = ["100 ms: to s2: have s1 2", "100 ms: to s2: want s2 1..1, and push"];
    let mut sent = world.pass_ms(1);
    sent.sort();
    assert_eq!(sent, lines);
}

#[test]
fn invalid_events_are_a_protocol_violation() {
    let frame = |base: u64, seqs: &[u64]| {
        let events = seqs.iter().map(|seq| event(2, *seq)).collect();
        Frame::Events(Events { log: log(2), base, hops: 0, events, chain: 0 })
    };
    let mut world = World::linked(&config(2));
    let mut refusal = |frame| world.refusal(2, frame).unwrap_or_default();
    let placeless = "events with an invalid log position";
    assert_eq!(refusal(frame(0, &[0])), placeless);
    assert_eq!(refusal(frame(1, &[])), placeless);
    assert_eq!(refusal(frame(u64::MAX, &[u64::MAX])), placeless);
    let holed = "events with a gap in their sequence numbers";
    assert_eq!(refusal(frame(1, &[1, 3])), holed);
    assert_eq!(refusal(frame(1, &[2, 3])), holed);
    let sized = |bytes| {
        let body = vec![0; bytes];
        let event =
            chatty_protocol::types::event::Event { body, ..Arc::unwrap_or_clone(event(2, 1)) };
        let chain = event.chain(chatty_protocol::types::event::CHAIN_START);
        Range { log: log(2), base: 1, events: vec![Arc::new(event)], chain, done: true }
    };
    let long = Frame::Range(sized(BODY_BYTES_MAX + 1));
    assert_eq!(refusal(long), "an event with a body over 17408 bytes");
    assert_eq!(refusal(Frame::Range(sized(BODY_BYTES_MAX))), "");
    assert_eq!(world.broadcast.held().upto(log(2)), 1);
}

#[test]
fn frames_of_a_link_that_is_down_change_nothing() {
    let mut world = World::linked(&config(3));
    world.broadcast.link_down(world.now, link(2));
    let before = world.broadcast.clone();
    world.frame(2, events(2, 1, 1, 0));
    world.frame(2, have(&[(2, 7)]));
    world.broadcast.wrote(link(2), Class::Live, 9);
    world.broadcast.set_health(link(2), LinkState::Suspect, 9);
    world.broadcast.link_down(world.now, link(2));
    assert_eq!(world.broadcast, before);
}

#[test]
fn buffered_duplicates_are_dropped() {
    let mut world = World::linked(&config(3));
    world.frame(2, events(2, 3, 3, 0));
    world.frame(2, events(2, 1, 4, 0));
    assert_eq!(world.flush(), ["to s3: events s2 1..4, 1 hops", "write s2 1, s2 2, s2 3, s2 4"]);
    assert_eq!(world.broadcast.held().upto(log(2)), 4);
}
