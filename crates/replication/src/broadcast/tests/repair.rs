//! Requesting missing events: timing, choice of peer and retries.

use std::sync::Arc;

use chatty_protocol::types::event::Event;
use chatty_protocol::types::server::LinkState;
use chatty_protocol::wire::frame::{Frame, HAVES_MAX, Haves, Lagging, Push};

use super::harness::*;
use crate::config::{Config, Limits};

const NOTHING: [&str; 0] = [];

/// The times at which a frame was sent, in milliseconds.
fn moments(lines: &[String], needle: &str) -> Vec<u64> {
    let sent = lines.iter().filter(|line| line.contains(needle));
    sent.map(|line| line.split(' ').next().unwrap().parse().unwrap()).collect()
}

#[test]
fn announced_but_unpushed_events_are_requested() {
    let mut world = World::linked(&config(4));
    world.frame(2, have(&[(2, 3)]));
    assert_eq!(world.pass_ms(49), NOTHING);
    // Announcing more does not postpone the request, and announcing less does not cancel it.
    world.frame(3, have(&[(2, 4)]));
    world.frame(3, have(&[(2, 2)]));
    assert_eq!(world.broadcast.lag(), 4);
    assert_eq!((world.broadcast.behind(link(2)), world.broadcast.behind(link(3))), (3, 4));
    assert_eq!(world.broadcast.behind(link(9)), 0);
    assert_eq!(world.pass_ms(1), ["50 ms: to s2: want s2 1..3, and push"], "of its maker");
    world.frame(2, range(2, 1, 3, true));
    assert_eq!(world.flush(), ["to s4: events s2 1..3, 255 hops", "write s2 1, s2 2, s2 3"]);
    // Received events count as lag until they are on disk.
    assert_eq!((world.broadcast.lag(), world.broadcast.missing()), (4, 1));
    assert_eq!((world.broadcast.behind(link(2)), world.broadcast.behind(link(3))), (3, 4));
    world.settle();
    assert_eq!((world.broadcast.lag(), world.broadcast.missing()), (1, 1));
    assert_eq!((world.broadcast.behind(link(2)), world.broadcast.behind(link(3))), (0, 1));
}

#[test]
fn timely_events_are_not_requested() {
    let mut world = World::linked(&config(2));
    world.frame(2, have(&[(2, 2)]));
    world.pass_ms(30);
    world.frame(2, events(2, 1, 2, 0));
    world.settle();
    world.pass_ms(5);
    assert_eq!(world.broadcast.lag(), 0);
    assert_eq!(moments(&world.pass_ms(1000), "want"), []);
    assert_eq!(world.broadcast.counts().wants, 0);
}

#[test]
fn later_announcement_gets_its_own_timeout() {
    let mut world = World::linked(&config(2));
    world.frame(2, have(&[(2, 1)]));
    world.pass_ms(30);
    world.frame(2, have(&[(2, 5)]));
    world.frame(2, events(2, 1, 1, 0));
    world.settle();
    assert_eq!(moments(&world.pass_ms(49), "want"), [50], "the oldest is what counts");
    let mut world = World::linked(&config(2));
    world.frame(2, have(&[(2, 1)]));
    world.pass_ms(30);
    world.frame(2, events(2, 1, 1, 0));
    world.frame(2, have(&[(2, 5)]));
    world.frame(2, events(2, 2, 4, 0));
    world.settle();
    assert_eq!(moments(&world.pass_ms(49), "want"), []);
    assert_eq!(moments(&world.pass_ms(1), "want s2 5..5"), [80]);
}

#[test]
fn new_links_events_are_requested_immediately() {
    let mut world = World::new(&config(2), &loaded(&[]));
    world.link(2);
    world.flush();
    world.frame(2, vector(&[(2, 2), (3, 1)]));
    let lines = ["0 ms: to s2: want s2 1..2, and push", "0 ms: to s2: want s3 1..1, and push"];
    assert_eq!(world.pass_ms(0), lines);
}

#[test]
fn hole_is_requested_from_link_that_revealed_it() {
    let mut world = World::linked(&config(3));
    world.frame(3, events(2, 3, 3, 1));
    assert_eq!(world.pass_ms(19), NOTHING);
    world.frame(2, events(2, 4, 4, 1));
    assert_eq!(world.pass_ms(1), ["20 ms: to s3: want s2 1..3, and push"]);
    // If that link is gone, another is asked immediately.
    let mut world = World::linked(&config(3));
    world.frame(3, events(2, 3, 3, 1));
    world.frame(2, events(2, 3, 3, 1));
    world.broadcast.link_down(world.now, link(3));
    assert_eq!(world.flush(), ["to s2: want s2 1..3, and push"]);
}

#[test]
fn conflicting_buffered_events_are_counted_once() {
    let mut world = World::linked(&config(3));
    let longer = |frame: Frame| {
        let Frame::Events(mut chunk) = frame else { panic!("events") };
        for event in &mut chunk.events {
            let mut other = Event::clone(event);
            other.body.extend([b'x'; 33]);
            *event = Arc::new(other);
        }
        Frame::Events(chunk)
    };
    for (from, frame) in
        [(3, events(2, 3, 3, 1)), (2, longer(events(2, 3, 3, 1))), (3, events(2, 3, 3, 1))]
    {
        world.frame(from, frame);
        world.broadcast.assert_invariants();
    }
    world.frame(2, events(2, 1, 2, 1));
    world.broadcast.assert_invariants();
    world.settle();
    assert_eq!(world.broadcast.durable().upto(log(2)), 3);
}

#[test]
fn unanswered_request_alternates_links_forever() {
    let mut world = World::linked(&config(3));
    world.frame(2, have(&[(2, 1)]));
    world.frame(3, have(&[(2, 1)]));
    let sent = world.pass_ms(30_000);
    let requested: Vec<&str> = sent.iter().filter_map(|line| line.split(' ').nth(3)).collect();
    let wants: Vec<String> = sent.iter().filter(|line| line.contains("want")).cloned().collect();
    assert!(requested.len() >= wants.len());
    let to: Vec<char> = wants
        .iter()
        .map(|line| line.chars().nth(line.find("to s").unwrap() + 4).unwrap())
        .collect();
    assert_eq!(to.iter().collect::<String>(), "23".repeat(to.len() / 2 + 1)[..to.len()]);
    // The backoff doubles from 100 ms to 2 s, with up to 25% jitter.
    let at = moments(&sent, "want");
    assert_eq!(at[0], 50);
    for (nth, pair) in at.windows(2).enumerate() {
        let least = (100 << nth.min(10)).min(2000);
        let waited = pair[1] - pair[0];
        assert!((least..=least * 5 / 4 + 1).contains(&waited), "{waited} ms after the {nth}. want");
    }
    let waits: std::collections::BTreeSet<u64> =
        at.windows(2).skip(5).map(|pair| pair[1] - pair[0]).collect();
    assert!(waits.len() > 3, "not all at the same moment: {waits:?}");
    assert_eq!(world.broadcast.counts().wants, at.len() as u64);
}

#[test]
fn retry_waits_for_the_round_trip() {
    let mut world = World::linked(&config(3));
    let rtt = 600;
    for n in [2, 3] {
        world.broadcast.set_health(link(n), LinkState::Up, rtt * 1000);
        world.frame(n, have(&[(2, 10)]));
    }
    let requested = moments(&world.pass_ms(3000), "want");
    let waits: Vec<_> = requested.windows(2).map(|pair| pair[1] - pair[0]).collect();
    assert_eq!((requested[0], waits.len()), (50, 3), "{requested:?}");
    for (waited, least) in waits.iter().zip([100, 200, 400]) {
        assert!((rtt + least..=rtt + least * 5 / 4 + 1).contains(waited), "{waits:?}");
    }
    // The same applies between the parts of a response, since a sender may wait a round trip
    // between them.
    let to = if requested.len().is_multiple_of(2) { 3 } else { 2 };
    world.frame(to, range(2, 1, 3, false));
    world.settle();
    assert_eq!(moments(&world.pass_ms(rtt + 399), "want"), []);
    assert_eq!(moments(&world.pass_ms(1), "want").len(), 1);
}

#[test]
fn absurd_round_trip_does_not_delay_retry() {
    let mut world = World::linked(&config(2));
    world.broadcast.set_health(link(2), LinkState::Up, u64::MAX);
    world.frame(2, have(&[(2, 1)]));
    let requested = moments(&world.pass_ms(2175), "want");
    assert!(requested.len() == 2 && requested[1] >= 2150, "{requested:?}");
}

#[test]
fn single_link_is_retried() {
    let mut world = World::linked(&config(2));
    world.frame(2, have(&[(2, 1)]));
    assert!(moments(&world.pass_ms(1000), "to s2: want s2 1..1").len() >= 3);
}

#[test]
fn lost_links_request_is_redirected() {
    let mut world = World::linked(&config(3));
    world.frame(2, have(&[(2, 1)]));
    world.frame(3, have(&[(2, 1)]));
    world.pass_ms(50);
    world.broadcast.link_down(world.now, link(2));
    assert_eq!(world.flush(), ["to s3: want s2 1..1, and push"]);
    world.broadcast.link_down(world.now, link(3));
    assert_eq!(world.pass_ms(10_000), NOTHING, "nobody alive claims it");
    assert_eq!(world.broadcast.lag(), 0);
    // A new link that claims the events is asked.
    world.link(3);
    world.flush();
    world.frame(3, vector(&[(2, 1)]));
    assert_eq!(moments(&world.pass_ms(0), "to s3: want s2 1..1, and push"), [10_050]);
}

#[test]
fn multipart_response_is_awaited_and_next_window_requested() {
    let mut world = World::linked(&config(3));
    world.frame(2, have(&[(2, 10)]));
    world.frame(3, have(&[(2, 10)]));
    assert_eq!(moments(&world.pass_ms(50), "to s2: want s2 1..10"), [50]);
    // Each part extends the wait to four times as long.
    world.pass_ms(90);
    world.frame(2, range(2, 1, 2, false));
    world.settle();
    assert_eq!(moments(&world.pass_ms(399), "want"), []);
    world.frame(2, range(2, 3, 4, true));
    let sent = world.flush();
    assert!(sent.contains(&"to s2: want s2 5..10, and push".to_string()), "{sent:?}");
    world.frame(2, range(2, 5, 10, true));
    world.settle();
    assert_eq!(moments(&world.pass_ms(4000), "want"), [], "nothing is missing");
}

#[test]
fn empty_response_moves_request_to_another_link() {
    let mut world = World::linked(&config(3));
    world.frame(2, have(&[(2, 2)]));
    world.frame(3, have(&[(2, 2)]));
    world.pass_ms(50);
    world.frame(2, range(2, 1, 0, true));
    assert_eq!(world.flush(), NOTHING, "not at once: it may be everybody's answer");
    let sent = world.pass_ms(100);
    assert_eq!(sent, ["150 ms: to s3: want s2 1..2, and push"]);
    // An unsolicited response is handled like any other events.
    world.frame(2, range(2, 1, 0, true));
    assert_eq!(world.pass_ms(100), NOTHING);
}

#[test]
fn request_waits_until_disk_has_space() {
    let limits = Limits { unsaved_bytes: 2 * COST, ..Limits::default() };
    let mut world = World::linked(&Config { limits, ..config(2) });
    world.frame(2, have(&[(2, 4)]));
    world.pass_ms(50);
    world.frame(2, range(2, 1, 2, true));
    let sent = world.flush();
    assert_eq!(sent, ["write s2 1, s2 2"], "no next window into a full queue");
    assert_eq!(moments(&world.pass_ms(60_000), "want"), [], "it would be dropped");
    world.persist();
    assert_eq!(moments(&world.pass_ms(100), "want s2 3..4"), [60_150]);
}

#[test]
fn far_behind_server_pulls_then_grafts() {
    let mut world = World::linked(&config(2));
    world.frame(2, Frame::Lagging(Lagging {}));
    world.frame(2, have(&[(2, 1001)]));
    assert_eq!(world.pass_ms(50), ["50 ms: to s2: want s2 1..1001"]);
    assert!(world.broadcast.is_pruned(link(2), log(2)));
    world.frame(2, range(2, 1, 1, true));
    let sent = world.flush();
    assert!(sent.contains(&"to s2: want s2 2..1001, and push".to_string()), "{sent:?}");
    assert!(!world.broadcast.is_pruned(link(2), log(2)));
}

#[test]
fn oversized_announcement_is_a_protocol_violation() {
    let mut world = World::linked(&config(2));
    let many = |n: usize| match have(&[(2, 0)]) {
        Frame::Have(haves) => Frame::Have(Haves { haves: vec![haves.haves[0]; n] }),
        _ => unreachable!(),
    };
    assert_eq!(world.refusal(2, many(HAVES_MAX)), None);
    let refusal = world.refusal(2, many(HAVES_MAX + 1));
    assert_eq!(refusal.as_deref(), Some("more than 8192 prefixes in one frame"));
}

#[test]
fn window_reaching_the_end_needs_no_more_requests() {
    let mut world = World::linked(&config(3));
    world.frame(2, have(&[(2, 2)]));
    world.pass_ms(50);
    world.frame(2, range(2, 1, 2, true));
    world.settle();
    world.frame(3, have(&[(2, 3)]));
    world.frame(3, want(2, 1, 2, Push::Unchanged));
    let sent = world.pass_ms(100);
    assert_eq!(moments(&sent, "to s3: want s2 3..3, and push"), [100]);
}

#[test]
fn announcement_is_satisfied_by_its_last_event() {
    // All but the last event arrive, so the deadline stays.
    let mut world = World::linked(&config(2));
    world.frame(2, have(&[(2, 2)]));
    world.pass_ms(30);
    world.frame(2, events(2, 1, 1, 0));
    world.settle();
    assert_eq!(moments(&world.pass_ms(1000), "want s2 2..2")[0], 50);
    // All events arrive, so the next announcement gets its own timeout.
    let mut world = World::linked(&config(2));
    world.frame(2, have(&[(2, 2)]));
    world.pass_ms(10);
    world.frame(2, events(2, 1, 2, 0));
    world.settle();
    world.pass_ms(10);
    world.frame(2, have(&[(2, 3)]));
    assert_eq!(moments(&world.pass_ms(1000), "want s2 3..3")[0], 70);
}

/// Event 3 finds the buffer full after these frames, then event 1 arrives. Asserts that 2 and 3 are
/// requested.
#[track_caller]
fn assert_overflow_is_requested(before: &[Frame]) {
    let limits = Limits { buffer_events: 1, ..Limits::default() };
    let mut world = World::linked(&Config { limits, ..config(2) });
    before.iter().for_each(|frame| world.frame(2, frame.clone()));
    world.frame(2, events(2, 3, 3, 0));
    world.pass_ms(10);
    world.frame(2, events(2, 1, 1, 0));
    world.settle();
    world.broadcast.assert_repair_pending();
    assert_eq!(moments(&world.pass_ms(1000), "want s2 2..3")[0], 60);
}

#[test]
fn events_dropped_from_full_buffer_are_requested() {
    assert_overflow_is_requested(&[]);
    assert_overflow_is_requested(&[have(&[(2, 1)])]);
}

#[test]
fn second_hole_is_requested_in_turn() {
    let mut world = World::linked(&config(2));
    world.frame(2, events(2, 3, 3, 0));
    world.frame(2, events(2, 6, 6, 0));
    world.pass_ms(10);
    world.frame(2, events(2, 1, 2, 0));
    world.settle();
    assert_eq!(moments(&world.pass_ms(1000), "want s2 4..6")[0], 20);
}

#[test]
fn incomplete_response_keeps_request_open() {
    let mut world = World::linked(&config(2));
    world.frame(2, have(&[(2, 3)]));
    world.pass_ms(50);
    world.frame(2, range(2, 1, 2, false));
    world.settle();
    world.broadcast.assert_repair_pending();
    assert_eq!(moments(&world.pass_ms(400), "want s2 3..3"), [450]);
}

#[test]
fn lost_link_with_request_and_hole_is_replaced() {
    let mut world = World::linked(&config(3));
    world.frame(2, have(&[(2, 5)]));
    world.frame(3, have(&[(2, 5)]));
    assert_eq!(moments(&world.pass_ms(50), "to s2: want s2 1..5"), [50]);
    world.frame(2, events(2, 4, 4, 0));
    world.broadcast.link_down(world.now, link(2));
    assert_eq!(world.flush(), ["to s3: want s2 1..5, and push"]);
}

#[test]
fn claimed_events_are_held_or_awaited() {
    let mut world = World::linked(&config(3));
    world.frame(2, have(&[(2, 2)]));
    world.broadcast.assert_repair_pending();
    world.frame(2, events(2, 1, 2, 0));
    world.settle();
    world.pass_ms(1000);
    world.broadcast.assert_repair_pending();
}

#[test]
#[should_panic(expected = "a link has more, and nobody waits for it or asks")]
fn forgotten_claim_violates_invariant() {
    let mut world = World::linked(&config(3));
    world.broadcast.link_has(link(3), log(2), 3);
    world.broadcast.assert_repair_pending();
}
