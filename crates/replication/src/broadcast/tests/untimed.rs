//! The broadcast layer without a clock: which timers a checker may fire, and which state is
//! irrelevant.

use std::sync::Arc;

use chatty_protocol::types::event::{CHAIN_START, Event};
use chatty_protocol::types::id::AccountId;
use chatty_protocol::types::time::Time;
use chatty_protocol::wire::frame::{Class, Events, Frame, Push};

use super::harness::*;
use crate::broadcast::{Broadcast, Redundancy, Restarts, Timer};
use crate::config::{Config, InitialPush, Mesh};

const LATER: Time = Time::from_micros(u64::MAX);

/// Fires one timer and returns the outputs.
fn fire(world: &mut World, timer: Timer) -> Vec<String> {
    world.broadcast.expire(world.now, timer);
    world.broadcast.handle_timeout(world.now);
    world.settle()
}

/// s1 of four, where s2 announced an event that has not arrived.
fn announced() -> World {
    let mut world = World::linked(&config(4));
    world.frame(2, have(&[(2, 1)]));
    world.frame(3, have(&[(2, 1)]));
    world.settle();
    world.broadcast.forget_time();
    world
}

#[test]
fn checker_fires_exactly_the_chosen_timer() {
    let mut world = announced();
    let digests = [2, 3, 4].map(|n| Timer::Digest(link(n)));
    let all = [&[Timer::Repair(log(2))], &digests[..]].concat();
    assert_eq!(world.broadcast.timers(), all);
    for n in [2, 3, 4] {
        let digest = fire(&mut world.fork_state(), Timer::Digest(link(n)));
        assert_eq!(digest, [format!("to s{n}: digest")]);
    }
    assert_eq!(fire(&mut world, Timer::Repair(log(2))), ["to s2: want s2 1..1, and push"]);
    // A request may time out at any point, however often it already has.
    for n in [3, 2, 3, 2] {
        world.broadcast.forget_time();
        let want = format!("to s{n}: want s2 1..1, and push");
        assert_eq!(fire(&mut world, Timer::Repair(log(2))), [want]);
    }
    world.append_event();
    world.settle();
    world.broadcast.forget_time();
    let announces = [2, 3, 4].map(|n| Timer::Announce(link(n)));
    assert_eq!(world.broadcast.timers()[1..4], announces);
    assert_eq!(fire(&mut world, Timer::Announce(link(3))), ["to s3: have s1 1"]);
    assert_eq!(world.broadcast.timers()[1..3], [announces[0], announces[2]]);
}

#[test]
fn hole_may_be_requested_at_any_time() {
    let mut world = World::linked(&config(3));
    world.frame(3, events(2, 2, 2, 1));
    world.settle();
    world.broadcast.forget_time();
    assert_eq!(world.broadcast.buffered().collect::<Vec<_>>(), [(log(2), 2)]);
    assert_eq!(fire(&mut world, Timer::Repair(log(2))), ["to s3: want s2 1..2, and push"]);
}

/// Two servers receive the same inputs at different paces.
#[test]
fn times_and_counters_do_not_distinguish_states() {
    let at_a_pace_of = |ms: u64| {
        let mut world = World::linked(&config(4));
        let pass = |world: &mut World| {
            world.now.time = world.now.time + std::time::Duration::from_millis(ms);
        };
        for (seq, n) in [(1, 2), (1, 3), (1, 4), (2, 3), (2, 4), (2, 2)] {
            world.frame(n, events(2, seq, seq, 1));
            world.settle();
            pass(&mut world);
        }
        world.append_event();
        world.settle();
        pass(&mut world);
        world.frame(2, have(&[(2, 7)]));
        world.frame(3, events(3, 2, 2, 0));
        world.settle();
        assert!(world.broadcast.is_pruned(link(4), log(2)));
        world.broadcast.forget_time();
        world.broadcast
    };
    let one = at_a_pace_of(1);
    assert_eq!(one, at_a_pace_of(3));
    assert_eq!(one.counts(), crate::broadcast::BroadcastStats::default());
    let deadlines = one.next_deadline();
    assert_eq!(deadlines, Some(LATER), "nothing is due until the checker says so");
}

#[test]
fn feed_age_order_is_kept() {
    let stays = |first: u8, second: u8| {
        let mut world = World::linked(&config(4)); // two feeds
        for n in [first, second] {
            world.frame(n, events(4, 1, 1, 1));
            world.settle();
            world.now.time = world.now.time + std::time::Duration::from_millis(1);
        }
        world.broadcast.forget_time();
        // The origin pushes, so the worse feed is pruned, or the younger of two equal ones.
        for seq in 2..=3 {
            world.frame(4, events(4, seq, seq, 0));
            world.settle();
        }
        let pruned = |n: u8| world.broadcast.is_pruned(link(n), log(4));
        (pruned(first), pruned(second))
    };
    assert_eq!((stays(2, 3), stays(3, 2)), ((false, true), (false, true)));
}

#[test]
fn retry_count_is_forgotten() {
    let requested = |of: &[u8]| {
        let mut world = announced();
        for n in of {
            let want = format!("to s{n}: want s2 1..1, and push");
            assert_eq!(fire(&mut world, Timer::Repair(log(2))), [want]);
            world.broadcast.forget_time();
        }
        world.broadcast
    };
    assert_eq!(requested(&[2]), requested(&[2, 3, 2, 3, 2]));
}

/// s1 of three, where every server receives every log from both others.
fn flooded() -> World {
    let mesh = Mesh { start: InitialPush::Flooded, ..Mesh::default() };
    World::linked(&Config { mesh, ..config(3) })
}

/// Handles each frame in its own tick and completes all writes.
fn take(world: &mut World, frames: &[(u8, Frame)]) {
    for (n, frame) in frames {
        world.frame(*n, frame.clone());
        world.settle();
        for n in [2, 3] {
            world.broadcast.wrote(link(n), Class::Live, 1 << 20);
        }
    }
}

fn forgotten(world: &World, restarts: Restarts) -> Broadcast {
    let mut broadcast = world.broadcast.clone();
    broadcast.forget_time();
    broadcast.forget_shared_holdings();
    broadcast.forget_redundant(restarts);
    broadcast
}

#[test]
fn source_of_held_events_does_not_distinguish_states() {
    let by = |first: u8, second: u8| {
        let mut world = flooded();
        let hops = u8::from(first > second);
        take(&mut world, &[(first, events(4, 1, 1, hops)), (second, events(4, 1, 1, 1))]);
        take(&mut world, &[(first, have(&[(4, 1)])), (second, have(&[(4, 1)]))]);
        world
    };
    for restarts in [Restarts::Maybe, Restarts::Never] {
        let known = forgotten(&by(2, 3), restarts);
        assert_eq!(known, forgotten(&by(3, 2), restarts));
        assert!(known.links.values().all(|link| link.claims.all().next().is_none()), "it is here");
    }
    let mut claimed = by(2, 3);
    take(&mut claimed, &[(3, have(&[(4, 2)]))]);
    assert_eq!(forgotten(&claimed, Restarts::Never).missing(), 1, "what is missing is remembered");
}

#[test]
fn disk_counts_are_written_only_if_restart_is_possible() {
    let written = |restarts: Restarts| {
        let mut world = flooded();
        take(&mut world, &[(2, events(2, 1, 1, 0)), (2, have(&[(2, 1)])), (3, have(&[(2, 1)]))]);
        world.broadcast = forgotten(&world, restarts);
        world.append_event();
        world.flush();
        world.broadcast.saving().map_or(0, |(_, batch)| batch.disks.len())
    };
    assert_eq!([written(Restarts::Maybe), written(Restarts::Never)], [2, 0]);
    let being_written = |restarts: Restarts| {
        let mut world = flooded();
        take(&mut world, &[(2, events(2, 1, 1, 0)), (2, have(&[(2, 1)])), (3, have(&[(2, 1)]))]);
        world.append_event();
        world.flush();
        forgotten(&world, restarts).saving().map_or(0, |(_, batch)| batch.disks.len())
    };
    assert_eq!([being_written(Restarts::Maybe), being_written(Restarts::Never)], [2, 0]);
}

#[test]
fn next_announcement_is_exposed() {
    let mut world = flooded();
    take(&mut world, &[(3, events(4, 1, 1, 0))]);
    assert_eq!(world.broadcast.unannounced(link(2)).collect::<Vec<_>>(), [(log(4), 1)]);
    let holds = [(log(4), 1), (log(4), 2), (log(5), 0)];
    let holds = holds.map(|(log, upto)| world.broadcast.holds(log, upto));
    assert_eq!(holds, [true, false, false], "an unknown log is not held");
}

#[test]
fn frame_without_effect_is_redundant() {
    let mut world = flooded();
    let all = [events(2, 1, 1, 1), have(&[(2, 1)]), vector(&[(2, 1)])];
    let spent = |world: &World| {
        let of = |frame: &Frame| world.broadcast.redundancy(link(3), frame);
        all.iter().map(of).collect::<Vec<_>>()
    };
    assert_eq!(spent(&world), [None; 3], "the event is not here");
    take(&mut world, &[(2, events(2, 1, 1, 0))]);
    let counted = Some(Redundancy::ExceptDiskCount);
    assert_eq!(spent(&world), [Some(Redundancy::Total), counted, counted]);
    take(&mut world, &[(3, have(&[(2, 1)]))]);
    assert_eq!(spent(&world), [Some(Redundancy::Total), Some(Redundancy::Total), counted]);
    let before = forgotten(&world, Restarts::Maybe);
    take(&mut world, &[(3, all[0].clone()), (3, all[1].clone())]);
    assert_eq!(forgotten(&world, Restarts::Maybe), before);
    for frame in
        [have(&[(2, 2)]), have(&[(2, 1), (4, 1)]), have(&[(4, 0)]), want(2, 1, 1, Push::Start)]
    {
        assert_eq!(world.broadcast.redundancy(link(3), &frame), None, "{frame:?}");
    }
    // With more links than feeds, a duplicate reveals who pushes and may be surplus.
    let mut four = World::linked(&config(4));
    take(&mut four, &[(2, events(2, 1, 1, 0))]);
    assert_eq!(four.broadcast.redundancy(link(3), &all[0]), None);
}

/// The first event of server `n`, sent by `actor`.
fn first(n: u8, actor: u128) -> Frame {
    let event_copy = Arc::unwrap_or_clone(event(n, 1));
    let event = Arc::new(Event { actor: AccountId::new(actor), ..event_copy });
    let chain = event.chain(CHAIN_START);
    Frame::Events(Events { log: log(n), base: 1, hops: 0, events: vec![event], chain })
}

#[test]
fn batch_order_matters_only_within_one_message() {
    let batch = |frames: [Frame; 2], being_written: bool| {
        let mut world = flooded();
        world.append_event();
        world.flush(); // the disk is busy
        for frame in frames {
            world.frame(2, frame);
            world.flush();
        }
        if being_written {
            world.persist();
            world.flush();
            return forgotten(&world, Restarts::Never).saving().unwrap().1.clone();
        }
        Arc::new(forgotten(&world, Restarts::Never).writing.next)
    };
    for at in [false, true] {
        assert_eq!(batch([first(4, 1), first(5, 2)], at), batch([first(5, 2), first(4, 1)], at));
        assert_ne!(batch([first(4, 1), first(5, 1)], at), batch([first(5, 1), first(4, 1)], at));
    }
}

#[test]
fn pending_digest_can_be_forgotten() {
    let mut world = flooded();
    assert!(
        world.broadcast.has_pending_digest(link(2)) && world.broadcast.has_pending_digest(link(3))
    );
    world.broadcast.forget_pending_digest(link(2));
    assert!(
        !world.broadcast.has_pending_digest(link(2)) && world.broadcast.has_pending_digest(link(3))
    );
}

#[test]
fn disk_counts_are_forgotten_where_still_held() {
    let mut world = flooded();
    take(&mut world, &[(2, events(2, 1, 2, 0)), (2, have(&[(2, 2)])), (3, have(&[(2, 1)]))]);
    let counted = |world: &World| [2, 3].map(|n| world.broadcast.on_disk_of(&nth_name(n), log(2)));
    assert_eq!(counted(&world), [2, 1]);
    let server = peer(2).server;
    world.broadcast.forget_counted(server, |_, upto| upto < 2);
    assert_eq!(counted(&world), [2, 1], "less is there than was counted");
    world.broadcast.forget_counted(server, |_, upto| upto <= 2);
    assert_eq!(counted(&world), [0, 1]);
    assert!(!world.broadcast.counts_for(server) && world.broadcast.counts_for(peer(3).server));
}
