//! Serving peers' requests for events.

use chatty_protocol::wire::frame::{Class, EVENTS_BYTES_MAX, Push};

use super::harness::*;
use crate::config::{Config, Limits};
use crate::store::Rows;

const NOTHING: [&str; 0] = [];

/// s1 of three with `n` own events, the last `tail` of them cached, and a window of `window`
/// events.
fn world(n: u64, tail: usize, window: usize) -> World {
    let limits =
        Limits { tail_events: tail, range_window_bytes: window * COST, ..Limits::default() };
    let mut world = World::linked(&Config { limits, ..config(3) });
    (0..n).for_each(|_| world.append_event());
    world.settle();
    world.pass_ms(200);
    world
}

fn request_range(world: &mut World, from: u64, to: u64) -> Vec<String> {
    world.frame(2, want(1, from, to, Push::Unchanged));
    world.flush()
}

#[test]
fn cached_events_are_served() {
    let mut world = world(6, 4, 100);
    assert_eq!(request_range(&mut world, 3, 4), ["to s2: range s1 3..4, done"]);
    assert_eq!(request_range(&mut world, 6, 6), ["to s2: range s1 6..6, done"]);
    assert_eq!(world.broadcast.counts().range_sends, 3);
    // A request for more than exists returns what exists.
    assert_eq!(request_range(&mut world, 5, 99), ["to s2: range s1 5..6, done"]);
    assert_eq!(request_range(&mut world, 7, 99), ["to s2: nothing of s1 from 7, done"]);
    // An empty request gets no response.
    assert_eq!(request_range(&mut world, 5, 4), NOTHING);
    world.frame(2, want(9, 1, 1, Push::Start));
    assert_eq!(world.flush(), NOTHING, "of a log that nobody knows here");
    let refusal = world.refusal(2, want(1, 0, 1, Push::Start));
    assert_eq!(refusal.as_deref(), Some("a request for event 0; events are numbered from 1"));
}

#[test]
fn uncached_events_are_read_from_disk() {
    let mut world = world(6, 2, 100);
    assert_eq!(request_range(&mut world, 2, 6), ["read s1 2..6, 10000 bytes"]);
    assert_eq!(world.flush(), NOTHING, "the disk is awaited");
    let (token, _) = world.reads.pop_front().unwrap();
    let rows = || Rows::Events(vec![entry(1, 2), entry(1, 3)]);
    world.broadcast.read_done(token, rows());
    assert_eq!(world.flush(), ["to s2: range s1 2..3", "read s1 4..6, 9800 bytes"]);
    world.broadcast.read_done(token, rows());
    assert_eq!(world.flush(), NOTHING, "an answer that was given already");
    let (second, _) = world.reads.pop_front().unwrap();
    assert_ne!(second, token);
    world.broadcast.read_done(second, Rows::Events(vec![entry(1, 4)]));
    assert_eq!(world.flush(), ["to s2: range s1 4..4", "to s2: range s1 5..6, done"]);
}

#[test]
fn failed_read_sends_empty_response() {
    let mut world = world(6, 2, 100);
    request_range(&mut world, 2, 6);
    let (token, _) = world.reads.pop_front().unwrap();
    world.broadcast.read_done(token, Rows::Failed("bad sector".into()));
    let sent = world.flush();
    assert_eq!(sent.len(), 2, "{sent:?}");
    assert!(sent[0].starts_with("log Error: could not read log"), "{sent:?}");
    assert_eq!(sent[1], "to s2: nothing of s1 from 2, done");
}

#[test]
fn read_for_lost_link_is_discarded() {
    let mut world = world(6, 2, 100);
    request_range(&mut world, 2, 6);
    let (token, _) = world.reads.pop_front().unwrap();
    world.broadcast.link_down(world.now, link(2));
    world.settle();
    world.link(2);
    world.flush();
    world.broadcast.read_done(token, Rows::Events(vec![entry(1, 2)]));
    assert_eq!(world.flush(), NOTHING);
}

#[test]
fn response_ends_with_its_window() {
    let mut world = world(9, 100, 3);
    assert_eq!(request_range(&mut world, 1, 9), ["to s2: range s1 1..3, done"]);
    assert_eq!(request_range(&mut world, 4, 9), NOTHING, "a window waits for the network");
    world.broadcast.wrote(link(2), Class::Live, 3 * COST);
    assert_eq!(world.flush(), NOTHING);
    world.broadcast.wrote(link(2), Class::CatchUp, 1);
    assert_eq!(world.flush(), ["to s2: range s1 4..6, done"]);
    world.broadcast.wrote(link(2), Class::CatchUp, 9 * COST);
    assert_eq!(request_range(&mut world, 7, 9), ["to s2: range s1 7..9, done"]);
}

#[test]
fn window_smaller_than_an_event_serves_one() {
    let limits = Limits { range_window_bytes: 1, ..Limits::default() };
    let mut world = World::linked(&Config { limits, ..config(2) });
    world.append_event();
    world.append_event();
    world.settle();
    world.pass_ms(200);
    assert_eq!(request_range(&mut world, 1, 2), ["to s2: range s1 1..1, done"]);
}

#[test]
fn newest_request_per_log_wins() {
    let mut world = world(9, 2, 3);
    world.frame(3, events(3, 1, 2, 0));
    world.settle();
    world.pass_ms(200);
    assert_eq!(request_range(&mut world, 1, 9), ["read s1 1..9, 300 bytes"]);
    world.frame(2, want(3, 2, 2, Push::Unchanged));
    world.frame(2, want(1, 5, 6, Push::Unchanged));
    world.frame(2, want(3, 1, 2, Push::Unchanged));
    assert_eq!(world.flush(), NOTHING);
    let (token, _) = world.reads.pop_front().unwrap();
    let rows = Rows::Events((1..=3).map(|seq| entry(1, seq)).collect());
    world.broadcast.read_done(token, rows);
    assert_eq!(world.flush(), ["to s2: range s1 1..3, done"]);
    world.broadcast.wrote(link(2), Class::CatchUp, 3 * COST);
    assert_eq!(world.flush(), ["read s1 5..6, 300 bytes"]);
    let (token, _) = world.reads.pop_front().unwrap();
    world.broadcast.read_done(token, Rows::Events(vec![entry(1, 5), entry(1, 6)]));
    assert_eq!(world.flush(), ["to s2: range s1 5..6, done", "to s2: range s3 1..2, done"]);
}

#[test]
fn links_are_served_independently() {
    let mut world = world(4, 100, 2);
    assert_eq!(request_range(&mut world, 1, 4), ["to s2: range s1 1..2, done"]);
    world.frame(3, want(1, 3, 4, Push::Unchanged));
    assert_eq!(world.flush(), ["to s3: range s1 3..4, done"]);
}

#[test]
fn response_parts_fit_a_frame() {
    let max = (EVENTS_BYTES_MAX / COST) as u64;
    let mut world = world(max + 1, 10_000, 10_000);
    let lines =
        [format!("to s2: range s1 1..{max}"), format!("to s2: range s1 {0}..{0}, done", max + 1)];
    assert_eq!(request_range(&mut world, 1, max + 1), lines);
}

#[test]
fn one_read_is_split_into_frames() {
    let max = (EVENTS_BYTES_MAX / COST) as u64;
    let next = max + 2;
    let last = max + 4;
    let mut world = world(last, 2, 1000);
    request_range(&mut world, 1, last);
    let (token, _) = world.reads.pop_front().unwrap();
    let read = (1..next).map(|seq| entry(1, seq)).collect();
    world.broadcast.read_done(token, Rows::Events(read));
    let lines = [
        format!("to s2: range s1 1..{max}"),
        format!("to s2: range s1 {0}..{0}", max + 1),
        format!("read s1 {next}..{last}, 83600 bytes"),
    ];
    assert_eq!(world.flush(), lines);
}

#[test]
fn announcements_piggyback_on_responses() {
    let mut world = world(1, 100, 100);
    world.frame(3, events(3, 1, 1, 0));
    world.flush();
    world.persist();
    world.pass_ms(50);
    world.frame(2, want(1, 1, 1, Push::Unchanged));
    assert_eq!(world.flush(), ["to s2: range s1 1..1, done", "to s2: have s3 1"]);
}

#[test]
fn lost_link_cancels_only_its_own_reads() {
    let mut world = world(6, 2, 100);
    world.frame(3, want(1, 2, 3, Push::Unchanged));
    assert_eq!(world.flush(), ["read s1 2..3, 10000 bytes"]);
    request_range(&mut world, 2, 6);
    world.broadcast.link_down(world.now, link(2));
    world.settle();
    let (token, _) = world.reads.pop_front().unwrap();
    world.broadcast.read_done(token, Rows::Events(vec![entry(1, 2), entry(1, 3)]));
    assert_eq!(world.flush(), ["to s3: range s1 2..3, done"]);
}
