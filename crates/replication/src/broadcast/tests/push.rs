//! Pushing, persisting and announcing events.

use std::sync::Arc;

use chatty_protocol::types::event::{BODY_BYTES_MAX, Event};
use chatty_protocol::types::time::Hlc;
use chatty_protocol::wire::frame::{Class, Frame, PresenceUpdate};

use super::harness::*;
use crate::config::Limits;
use crate::store::LoadedState;

const NOTHING: [&str; 0] = [];

#[test]
fn an_own_event_is_pushed_to_all_then_written_then_announced() {
    let mut world = World::linked(&config(3));
    assert_eq!(world.broadcast.next_seq(), 1);
    world.append_event();
    world.append_event();
    assert_eq!(world.broadcast.next_seq(), 3);
    assert_eq!(world.flush(), ["to s2 s3: events s1 1..2, 0 hops", "write s1 1, s1 2"]);
    assert_eq!(world.broadcast.held().upto(log(1)), 2);
    assert_eq!(world.broadcast.durable().upto(log(1)), 0);
    assert!(!world.broadcast.is_saved());

    assert!(world.persist());
    assert_eq!(world.broadcast.durable().upto(log(1)), 2);
    assert!(world.broadcast.is_saved());
    assert_eq!(world.flush(), NOTHING, "announced at the tick, or with what goes anyway");
    assert_eq!(world.pass_ms(99), NOTHING);
    assert_eq!(world.pass_ms(1), ["100 ms: to s2: have s1 2", "100 ms: to s3: have s1 2"]);
    let counts = world.broadcast.counts();
    assert_eq!((counts.payload_sends, counts.have_frames, counts.duplicates), (4, 2, 0));
}

#[test]
fn next_batch_accumulates_during_write() {
    let mut world = World::linked(&config(1));
    world.append_event();
    assert_eq!(world.flush(), ["write s1 1"]);
    world.append_event();
    assert_eq!(world.flush(), NOTHING);
    world.append_event();
    assert_eq!(world.flush(), NOTHING);
    assert_eq!(world.broadcast.durable().upto(log(1)), 0);
    world.persist();
    assert_eq!(world.flush(), ["write s1 2, s1 3"]);
    assert_eq!(world.broadcast.durable().upto(log(1)), 1);
    let (token, batch) = world.broadcast.saving().map(|(t, b)| (t, b.clone())).unwrap();
    assert_eq!(batch.entries, [entry(1, 2), entry(1, 3)]);
    for other in [token.0 - 1, token.0 + 1].map(chatty_protocol::types::id::PersistToken) {
        assert_eq!(world.broadcast.persisted(world.now, other), None, "no such write");
    }
    assert_eq!(world.broadcast.persisted(world.now, token), Some(batch));
    assert_eq!(world.broadcast.saving(), None);
}

#[test]
fn large_backlog_is_written_in_parts() {
    let mut world = World::linked(&config(1));
    for seq in 1..=500 {
        let body = vec![0; BODY_BYTES_MAX];
        world.broadcast.append(Event { body, ..Arc::unwrap_or_clone(event(1, seq)) });
    }
    let mut parts = Vec::new();
    while let [write] = &world.flush()[..] {
        parts.push(write.split(", ").count());
        world.persist();
    }
    assert_eq!(parts, [239, 239, 22], "of 4 MiB at most");
    assert_eq!(world.broadcast.durable().upto(log(1)), 500);
}

#[test]
fn pushed_event_is_forwarded_except_to_sender_and_origin() {
    let mut world = World::linked(&config(4));
    world.frame(3, events(2, 1, 2, 1));
    assert_eq!(world.broadcast.take_received(), [event(2, 1).hlc, event(2, 2).hlc]);
    assert_eq!(world.broadcast.take_received(), [] as [Hlc; 0]);
    assert_eq!(world.flush(), ["to s4: events s2 1..2, 2 hops", "write s2 1, s2 2"]);

    // Duplicates are recognized by number and not forwarded.
    world.frame(4, events(2, 1, 2, 1));
    assert_eq!(world.flush(), NOTHING);
    assert_eq!(world.broadcast.counts().duplicates, 2);
    // Only the new half of a partly known frame is forwarded.
    world.frame(2, events(2, 2, 3, 0));
    assert_eq!(world.broadcast.counts().duplicates, 3);
    assert_eq!(world.flush(), ["to s3 s4: events s2 3..3, 1 hops"]);
    assert_eq!(world.broadcast.held().upto(log(2)), 3);
}

#[test]
fn events_a_peer_has_are_not_pushed() {
    let mut world = World::linked(&config(4));
    world.frame(4, have(&[(2, 1)]));
    world.frame(3, events(2, 1, 1, 1));
    assert_eq!(world.flush(), ["write s2 1"]);
    world.frame(3, events(2, 2, 2, 1));
    assert_eq!(world.flush(), ["to s4: events s2 2..2, 2 hops"]);
}

#[test]
fn origin_is_acknowledged_immediately_and_others_at_their_tick() {
    let mut world = World::linked(&config(3));
    world.frame(2, events(2, 1, 1, 0));
    assert_eq!(world.flush(), ["to s3: events s2 1..1, 1 hops", "write s2 1"]);
    world.persist();
    assert_eq!(world.pass_ms(0), ["0 ms: to s2: have s2 1"]);
    world.pass_ms(50);
    // The announcement is piggybacked on any frame in the second half of the tick.
    world.append_event();
    let lines = ["to s2 s3: events s1 1..1, 0 hops", "to s3: have s2 1", "write s1 1"];
    assert_eq!(world.flush(), lines);
    assert_eq!(world.pass_ms(1000), NOTHING);
}

#[test]
fn immediate_ack_covers_only_the_peers_own_log() {
    let mut world = World::linked(&config(3));
    world.frame(3, events(3, 1, 1, 0));
    world.settle();
    assert_eq!(world.pass_ms(10), NOTHING);
    world.frame(2, events(2, 1, 1, 0));
    let expected = ["to s3: events s2 1..1, 1 hops", "write s2 1", "to s2: have s2 1"];
    assert_eq!(world.settle(), expected);
    let ticks = ["100 ms: to s2: have s3 1"];
    assert_eq!(world.pass_ms(90), ticks);
    assert_eq!(world.pass_ms(10), ["110 ms: to s3: have s2 1"]);
    assert_eq!(world.pass_ms(1000), NOTHING);
}

#[test]
fn one_announcement_covers_half_a_tick() {
    let mut world = World::linked(&config(3));
    let mut sent = Vec::new();
    for seq in 1..=40 {
        world.frame(2, events(2, seq, seq, 0));
        sent.extend(world.settle());
        world.pass_ms(5);
    }
    let to = |peer: &str| sent.iter().filter(|line| line.starts_with(peer)).count();
    let haves = |line: &&String| line.starts_with("to s3: have");
    assert_eq!((to("to s2: have"), to("to s3: events")), (40, 40));
    assert_eq!(sent.iter().filter(haves).count(), 3, "in 200 ms, with what goes anyway: {sent:?}");
}

#[test]
fn pushed_frames_have_bounded_size() {
    let mut world = World::linked(&config(2));
    let max = chatty_protocol::wire::frame::EVENTS_BYTES_MAX / COST;
    (0..=max).for_each(|_| world.append_event());
    let last = max + 1;
    let lines = [
        format!("to s2: events s1 1..{max}, 0 hops"),
        format!("to s2: events s1 {last}..{last}, 0 hops"),
    ];
    assert_eq!(world.flush()[..2], lines);
}

#[test]
fn dead_servers_events_are_announced_immediately() {
    let mut world = World::linked(&config(4));
    world.frame(2, events(2, 1, 1, 0));
    world.settle();
    world.pass_ms(200);
    world.broadcast.link_down(world.now, link(2));
    assert_eq!(world.flush(), ["to s3: have s2 1", "to s4: have s2 1"]);
    // Nothing is announced for a server without events.
    world.broadcast.link_down(world.now, link(3));
    assert_eq!(world.flush(), NOTHING);
}

#[test]
fn slow_link_is_notified_and_muted() {
    let limits = Limits { live_queue_bytes: 2 * COST, ..Limits::default() };
    let mut world = World::linked(&crate::config::Config { limits, ..config(3) });
    world.append_event();
    world.append_event();
    assert_eq!(world.flush()[0], "to s2 s3: events s1 1..2, 0 hops");
    world.broadcast.wrote(link(3), Class::CatchUp, COST);
    world.broadcast.wrote(link(2), Class::Live, COST);
    world.append_event();
    let lines = [
        "to s2 s3: events s1 3..3, 0 hops",
        "log Info: slow peer s3",
        "drop the Live queue of s3",
        "to s3: lagging",
    ];
    assert_eq!(world.flush(), lines, "s2 wrote some of it");
    world.persist();
    world.broadcast.wrote(link(2), Class::Live, 5 * COST);
    world.append_event();
    assert_eq!(world.flush()[0], "to s2: events s1 4..4, 0 hops");
    assert_eq!(world.broadcast.counts().overflows, 1);
    // It asks to be pushed to again.
    world.frame(3, want(1, 4, 4, chatty_protocol::wire::frame::Push::Start));
    world.flush();
    world.append_event();
    assert_eq!(world.flush()[0], "to s2 s3: events s1 5..5, 0 hops");
}

#[test]
fn announcements_piggyback_on_presence() {
    let mut world = World::linked(&config(3));
    world.frame(2, events(2, 1, 1, 0));
    world.flush();
    world.persist();
    world.pass_ms(0);
    let update = PresenceUpdate { full: false, here: Vec::new(), gone: Vec::new() };
    let mut presence = || {
        world.broadcast.send_presence(vec![link(3)], Frame::Presence(update.clone()));
        let lines = world.flush();
        world.pass_ms(50);
        lines
    };
    assert_eq!(presence(), ["to s3: presence"], "more may come in this tick");
    assert_eq!(presence(), ["to s3: presence", "to s3: have s2 1"]);
    assert_eq!(presence(), ["to s3: presence"]);
}

#[test]
fn events_loaded_at_startup_are_announced() {
    let loaded = loaded(&[(1, 2), (2, 3)]);
    let mut world = World::new(&config(2), &loaded);
    assert_eq!(world.broadcast.next_seq(), 3);
    assert_eq!(world.broadcast.durable().upto(log(2)), 3);
    world.link(2);
    assert_eq!(world.flush(), ["to s2: digest"]);
    world.frame(2, digest(&[]));
    assert_eq!(world.settle(), ["to s2: vector s1 2, s2 3"]);
    world.frame(2, events(2, 4, 4, 0));
    assert_eq!(world.flush(), ["write s2 4"]);
}

#[test]
fn unknown_logs_become_known_when_named() {
    let mut world = World::new(&config(3), &LoadedState::default());
    assert!(world.broadcast.knows(log(1)) && !world.broadcast.knows(log(2)));
    world.link(2);
    assert!(world.broadcast.knows(log(2)), "its own, when it links");
    world.frame(2, have(&[(3, 1)]));
    assert!(world.broadcast.knows(log(3)));
}

#[test]
#[should_panic(expected = "unsaved bytes are counted")]
fn uncounted_bytes_violate_invariant() {
    let mut world = World::linked(&config(2));
    world.broadcast.writing.bytes += 1;
    world.broadcast.assert_invariants();
}
