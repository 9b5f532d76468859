//! Links that lose frames silently.

use chatty_protocol::wire::frame::Class;

use super::harness::*;
use crate::config::{Config, LinkReliability, Mesh};

const NOTHING: [&str; 0] = [];

/// s1 of three on lossy links, with one own event that is on its disk but was lost when pushed.
fn lossy() -> World {
    let mesh = Mesh { links: LinkReliability::Lossy, ..Mesh::default() };
    let mut world = World::new(&Config { mesh, ..config(3) }, &loaded(&[]));
    world.link(2);
    world.link(3);
    assert_eq!(world.flush(), NOTHING, "nothing is there to tell");
    world.persist();
    world.append_event();
    assert_eq!(world.flush()[0], "to s2 s3: events s1 1..1, 0 hops");
    world.persist();
    world
}

#[test]
fn news_is_sent_once_when_idle() {
    let mut world = lossy();
    assert_eq!(world.pass_ms(24), NOTHING, "a quarter of the tick");
    assert_eq!(world.pass_ms(1), ["25 ms: to s2: have s1 1", "25 ms: to s3: have s1 1"]);
    world.frame(2, have(&[(1, 1)]));
    world.frame(3, have(&[(1, 1)]));
    assert_eq!(world.pass_ms(60_000), NOTHING, "a quiet link costs nothing");
    assert_eq!(world.broadcast.next_deadline(), None);
    assert_eq!(world.broadcast.counts().have_frames, 2);
}

#[test]
fn new_link_gets_full_announcement() {
    let mesh = Mesh { links: LinkReliability::Lossy, ..Mesh::default() };
    let mut world = World::new(&Config { mesh, ..config(3) }, &loaded(&[(1, 2), (2, 1)]));
    world.link(2);
    assert_eq!(world.flush(), ["to s2: have s1 2, s2 1"]);
    assert_eq!(world.flush(), NOTHING);
}

#[test]
fn every_frame_carries_full_announcement() {
    let mut world = lossy();
    world.pass_ms(100);
    world.frame(2, events(2, 1, 1, 0));
    let lines = ["to s3: events s2 1..1, 1 hops", "to s3: have s1 1", "write s2 1"];
    assert_eq!(world.flush(), lines);
    world.persist();
    // s2 is the origin and is notified immediately. s3 is notified at its tick.
    assert_eq!(world.pass_ms(0), ["100 ms: to s2: have s1 1, s2 1"]);
    assert_eq!(world.pass_ms(100), ["125 ms: to s3: have s1 1, s2 1"]);
}

#[test]
fn lagging_peer_gets_own_events_again() {
    let mut world = lossy();
    world.pass_ms(100);
    world.frame(3, have(&[(1, 1)]));
    world.pass_ms(99);
    world.frame(2, have(&[]));
    assert_eq!(world.flush(), NOTHING, "the last word may be on its way");
    world.pass_ms(1);
    world.broadcast.wrote(link(2), Class::CatchUp, COST);
    world.frame(2, have(&[]));
    let sent: Vec<String> = world.flush();
    assert_eq!(sent, ["to s2: range s1 1..1, done", "to s2: have s1 1"]);
    world.frame(2, have(&[]));
    assert_eq!(world.flush(), NOTHING, "that may be on its way, too");
    world.frame(2, have(&[(1, 1)]));
    assert_eq!(world.pass_ms(60_000), NOTHING, "it has shown that it has it");
}

#[test]
fn long_silent_peer_is_probed() {
    let mut world = lossy();
    world.pass_ms(100);
    world.frame(3, have(&[(1, 1)]));
    let suspect = |world: &World| world.broadcast.rank(link(2), log(3)).0;
    // With two links, one peer that owes a proof is probed every half second.
    let probes = |sent: Vec<String>| -> Vec<String> {
        sent.into_iter().filter(|line| line.contains("have")).collect()
    };
    let at = [600, 1100, 1600].map(|at| format!("{at} ms: to s2: have s1 1"));
    assert_eq!(probes(world.pass_ms(1899)), at);
    assert!(!suspect(&world));
    world.pass_ms(1);
    assert!(suspect(&world));
    let sent = probes(world.pass_ms(10_000));
    assert!(sent.len() >= 20 && sent.iter().all(|line| line.contains("to s2: have")), "{sent:?}");
    // An announcement that shows less is no proof.
    world.frame(2, have(&[]));
    assert!(suspect(&world));
    world.frame(2, have(&[(1, 1)]));
    assert!(!suspect(&world));
    world.flush();
    assert_eq!(probes(world.pass_ms(60_000)), NOTHING);
}

#[test]
fn slightly_lagging_link_proves_enough() {
    let mut world = lossy();
    world.frame(3, have(&[(1, 1)]));
    for seq in 1..=10 {
        world.pass_ms(1500);
        world.append_event();
        world.flush();
        world.persist();
        world.frame(2, have(&[(1, seq)]));
        world.frame(3, have(&[(1, seq + 1)]));
        assert!(!world.broadcast.rank(link(2), log(3)).0, "after event {seq}");
    }
    world.pass_ms(1999);
    assert!(!world.broadcast.rank(link(2), log(3)).0);
    world.pass_ms(1);
    assert!(world.broadcast.rank(link(2), log(3)).0, "the last event is not proven");
}

#[test]
fn suspect_feed_is_replaced() {
    let mut world = lossy();
    world.pass_ms(100);
    world.frame(2, have(&[(1, 1)]));
    world.frame(3, have(&[(1, 1)]));
    world.link(4);
    world.settle();
    world.frame(4, have(&[(1, 1)]));
    world.frame(
        4,
        chatty_protocol::wire::frame::Frame::Lagging(chatty_protocol::wire::frame::Lagging {}),
    );
    world.append_event();
    world.flush();
    world.persist();
    world.frame(3, have(&[(1, 2)]));
    world.frame(4, have(&[(1, 2)]));
    let sent = world.pass_ms(2000);
    let wants: Vec<&String> = sent.iter().filter(|line| line.contains("want")).collect();
    assert_eq!(wants.len(), 3, "of each log but its own: {sent:?}");
    assert!(wants.iter().all(|line| line.starts_with("2100 ms: to s4: want")), "{sent:?}");
}

#[test]
fn only_a_have_reveals_missing_events() {
    let mut world = lossy();
    world.pass_ms(100); // s2 was notified again
    world.frame(3, events(3, 1, 1, 0));
    let sent = world.flush();
    assert!(!sent.iter().any(|line| line.contains("range")), "a push is none: {sent:?}");
    let mut world = lossy();
    world.pass_ms(100);
    world.frame(3, have(&[]));
    assert_eq!(world.flush()[0], "to s3: range s1 1..1, done");
}

#[test]
fn heal_fanout_skips_peers_with_response_in_flight() {
    let mut world = lossy();
    world.pass_ms(150); // s2 was notified again at 100 ms
    world.frame(3, have(&[]));
    assert_eq!(world.flush(), ["to s3: range s1 1..1, done", "to s3: have s1 1"]);
    // A little later its response would have arrived.
    let mut world = lossy();
    world.pass_ms(200);
    world.broadcast.wrote(link(2), Class::CatchUp, COST);
    world.frame(3, have(&[]));
    let sent: Vec<String> = world.flush();
    assert!(sent.contains(&"to s2: have s1 1".into()), "{sent:?}");
}

#[test]
fn overdue_own_event_is_resent_despite_recent_proof() {
    let mut world = lossy();
    world.frame(3, have(&[(1, 1)]));
    let post = |world: &mut World, at: u64| {
        world.pass_ms(at - world.now.time.as_micros() / 1000);
        world.append_event();
        world.flush();
        world.persist();
    };
    post(&mut world, 50);
    world.pass_ms(45);
    world.frame(2, have(&[(1, 1)])); // proves the first; the second may be on its way
    post(&mut world, 120);
    world.pass_ms(20);
    world.frame(2, have(&[(1, 1)]));
    let ranges = |sent: Vec<String>| -> Vec<String> {
        sent.into_iter().filter(|line| line.contains("range")).collect()
    };
    assert_eq!(ranges(world.flush()), NOTHING, "90 ms after the second event");
    world.pass_ms(15);
    world.frame(2, have(&[(1, 1)]));
    let resent = ranges(world.flush());
    assert_eq!(resent, ["to s2: range s1 2..3, done"], "105 ms after it");
}

#[test]
fn peer_lacking_foreign_events_is_updated_too() {
    let mut world = lossy();
    world.frame(3, events(3, 1, 1, 0));
    world.flush();
    world.persist();
    world.pass_ms(10);
    for n in [2, 3] {
        world.frame(n, have(&[(1, 1)]));
    }
    world.pass_ms(240); // s2 was already notified again
    world.frame(2, have(&[(1, 1)]));
    assert_eq!(world.flush(), ["to s2: have s1 1, s3 1"]);
}

#[test]
fn proof_is_owed_since_first_unconfirmed_event() {
    let mut world = lossy();
    world.frame(3, have(&[(1, 1)]));
    let suspect = |world: &World| world.broadcast.rank(link(2), log(3)).0;
    for seq in 2..=4 {
        world.pass_ms(500);
        world.append_event();
        world.flush();
        world.persist();
        world.frame(3, have(&[(1, seq)]));
    }
    world.pass_ms(499);
    assert!(!suspect(&world));
    world.pass_ms(1);
    assert!(suspect(&world), "two seconds after the first");
    // A peer that has confirmed everything owes nothing.
    let mut world = lossy();
    for n in [2, 3] {
        world.frame(n, have(&[(1, 5), (2, 1)]));
    }
    world.frame(2, events(2, 1, 1, 0));
    world.flush();
    world.persist();
    world.frame(3, have(&[(1, 5), (2, 1)]));
    world.pass_ms(5000);
    assert!(!suspect(&world) && !world.broadcast.rank(link(3), log(2)).0);
}
