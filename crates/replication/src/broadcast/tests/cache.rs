//! The size limits of the cache of recent events.

use super::harness::*;
use crate::config::Limits;

#[test]
fn cache_per_log_is_bounded() {
    let limits = Limits { tail_events: 3, ..Limits::default() };
    let mut world = World::linked(&crate::config::Config { limits, ..config(2) });
    for _ in 0..5 {
        world.append_event();
    }
    world.settle();
    world.frame(2, want(1, 3, 5, chatty_protocol::wire::frame::Push::Unchanged));
    assert_eq!(world.flush()[0], "to s2: range s1 3..5, done");
    world.frame(2, want(1, 2, 5, chatty_protocol::wire::frame::Push::Unchanged));
    assert_eq!(world.flush(), ["read s1 2..5, 262144 bytes"]);
}

#[test]
fn total_cache_evicts_longest_idle_log_first() {
    let limits = Limits { tails_bytes: 10 * COST, ..Limits::default() };
    let config = crate::config::Config { limits, ..config(2) };
    // Finished runs that end at increasing times.
    let mut world = World::new(&config, &loaded(&[(102, 10), (103, 20)]));
    world.link(2);
    for (run, from, to) in [(101, 1, 4), (102, 11, 14), (103, 21, 22)] {
        world.frame(2, events(run, from, to, 0));
    }
    world.settle();
    let requested = |world: &World, run, from, to| {
        let mut world = world.fork_state();
        world.frame(2, want(run, from, to, chatty_protocol::wire::frame::Push::Unchanged));
        world.flush()
    };
    assert_eq!(requested(&world, 101, 1, 4), ["to s2: range s101 1..4, done"], "all ten fit");
    world.frame(2, events(103, 23, 23, 0));
    world.settle();
    assert_eq!(requested(&world, 101, 1, 4), ["read s101 1..4, 262144 bytes"]);
    assert_eq!(requested(&world, 102, 11, 14), ["to s2: range s102 11..14, done"]);
    // A single log keeps its newest events.
    world.frame(2, events(103, 24, 40, 0));
    world.settle();
    assert_eq!(requested(&world, 102, 14, 14), ["read s102 14..14, 262144 bytes"]);
    assert_eq!(requested(&world, 103, 30, 40), ["read s103 30..40, 262144 bytes"]);
    assert_eq!(requested(&world, 103, 31, 40), ["to s2: range s103 31..40, done"]);
}

#[test]
fn eviction_frees_an_eighth_at_once() {
    let limits = Limits { tails_bytes: 8 * COST, ..Limits::default() };
    let mut world = World::linked(&crate::config::Config { limits, ..config(2) });
    (0..9).for_each(|_| world.append_event());
    world.settle();
    world.frame(2, want(1, 3, 9, chatty_protocol::wire::frame::Push::Unchanged));
    assert_eq!(world.flush()[0], "to s2: range s1 3..9, done");
    world.frame(2, want(1, 2, 9, chatty_protocol::wire::frame::Push::Unchanged));
    assert_eq!(world.flush(), ["read s1 2..9, 262144 bytes"]);
}

#[test]
#[should_panic(expected = "what is in memory is counted")]
fn uncounted_cached_events_violate_invariant() {
    let mut world = World::linked(&config(2));
    world.broadcast.tails_bytes += 1;
    world.broadcast.assert_invariants();
}
