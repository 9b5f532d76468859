//! Choosing and pruning the feeds of a log.

use chatty_protocol::types::server::LinkState;
use chatty_protocol::wire::frame::{Frame, Lagging, Push};

use super::harness::*;
use crate::config::{Config, Feeds, InitialPush, Mesh};

const NOTHING: [&str; 0] = [];

/// Each listed server pushes event `seq` of s2 with the given hop count.
fn flood(world: &mut World, seq: u64, hops: &[(u8, u8)]) -> Vec<String> {
    for (n, hops) in hops {
        world.frame(*n, events(2, seq, seq, *hops));
    }
    let lines = world.settle();
    lines.into_iter().filter(|line| line.contains("prune") || line.contains("want")).collect()
}

#[test]
fn third_feed_is_pruned_at_second_duplicate() {
    let mut world = World::linked(&config(4));
    let hops = [(2, 0), (3, 1), (4, 1)];
    assert_eq!(flood(&mut world, 1, &hops), NOTHING, "one copy too many may be chance");
    world.pass_ms(10);
    assert_eq!(flood(&mut world, 2, &hops), ["to s4: prune s2"]);
    assert_eq!(world.broadcast.counts().prunes, 1);
    assert!(world.broadcast.is_pruned(link(4), log(2)));
    assert!(!world.broadcast.is_pruned(link(3), log(2)));
    // Frames in flight do not trigger another prune.
    for seq in 3..9 {
        assert_eq!(flood(&mut world, seq, &hops), NOTHING);
    }
}

#[test]
fn a_better_feed_displaces_the_worst() {
    let mut world = World::linked(&config(4));
    let hops = [(3, 1), (4, 2), (2, 0)];
    assert_eq!(flood(&mut world, 1, &hops), NOTHING);
    assert_eq!(flood(&mut world, 2, &hops), ["to s4: prune s2"], "of most hops");
    // A feed whose path has become longer is now the worst.
    world.link(5);
    let hops = [(2, 0), (3, 3), (5, 1)];
    world.pass_ms(1000);
    assert_eq!(flood(&mut world, 3, &hops), NOTHING);
    assert_eq!(flood(&mut world, 4, &hops), ["to s3: prune s2"]);
}

#[test]
fn older_feed_wins_at_equal_hops() {
    let mut world =
        World::linked(&Config { feeds: Feeds::Some(std::num::NonZeroU8::MIN), ..config(3) });
    flood(&mut world, 1, &[(3, 1)]);
    world.pass_ms(1);
    assert_eq!(flood(&mut world, 2, &[(3, 1), (2, 1)]), NOTHING);
    assert_eq!(flood(&mut world, 3, &[(3, 1), (2, 1)]), ["to s2: prune s2"]);
}

#[test]
fn duplicates_far_apart_do_not_prune() {
    let mut world = World::linked(&config(4));
    for seq in 1..5 {
        assert_eq!(flood(&mut world, seq, &[(2, 0), (3, 1), (4, 1)]), NOTHING);
        world.pass_ms(10_001);
    }
    // At the end of the window they still do.
    flood(&mut world, 6, &[(4, 1)]);
    let mut world = World::linked(&config(4));
    flood(&mut world, 1, &[(2, 0), (3, 1), (4, 1)]);
    world.pass_ms(10_000);
    assert_eq!(flood(&mut world, 2, &[(2, 0), (3, 1), (4, 1)]), ["to s4: prune s2"]);
}

#[test]
fn link_is_pruned_at_most_once_a_second() {
    let mut world = World::linked(&config(4));
    let hops = [(2, 0), (3, 1), (4, 1)];
    flood(&mut world, 1, &hops);
    flood(&mut world, 2, &hops);
    // It pushes again because it was asked to, and is surplus again.
    let again = |world: &mut World, from: u64, ms: u64| {
        world.broadcast.set_health(link(3), LinkState::Suspect, 0);
        world.broadcast.check_feeds(world.now);
        world.broadcast.set_health(link(3), LinkState::Up, 0);
        let mut sent = world.flush();
        world.pass_ms(ms);
        sent.extend(flood(world, from, &hops));
        sent.extend(flood(world, from + 1, &hops));
        sent
    };
    assert_eq!(again(&mut world, 3, 999), ["to s4: want s2 3..2, and push"]);
    world.pass_ms(1);
    assert_eq!(flood(&mut world, 5, &hops), ["to s4: prune s2"]);
}

#[test]
fn pruning_peer_gets_no_pushes_until_it_grafts() {
    let mut world = World::linked(&config(3));
    world.frame(3, prune(1));
    world.append_event();
    assert_eq!(world.flush()[0], "to s2: events s1 1..1, 0 hops");
    assert!(!world.broadcast.pushes(link(3), log(1)) && world.broadcast.pushes(link(2), log(1)));
    // One direction and one log only.
    world.frame(2, events(2, 1, 1, 0));
    assert_eq!(world.flush()[0], "to s3: events s2 1..1, 1 hops");
    // Requesting existing events does not request pushes.
    world.frame(3, want(1, 1, 1, Push::Unchanged));
    assert_eq!(world.flush(), ["to s3: range s1 1..1, done"]);
    assert!(!world.broadcast.pushes(link(3), log(1)));
    // A `to` below `from` requests only pushes.
    world.frame(3, want(1, 2, 1, Push::Start));
    assert_eq!(world.flush(), NOTHING);
    assert!(world.broadcast.pushes(link(3), log(1)));
    world.append_event();
    world.append_event();
    assert_eq!(world.flush()[0], "to s2 s3: events s1 2..3, 0 hops");
}

/// s1 of four, which has pruned s4.
fn pruned() -> World {
    let mut world = World::linked(&config(4));
    let hops = [(2, 0), (3, 1), (4, 1)];
    flood(&mut world, 1, &hops);
    flood(&mut world, 2, &hops);
    world.pass_ms(200);
    world
}

#[test]
fn lost_feed_is_replaced_proactively() {
    let mut world = pruned();
    world.broadcast.link_down(world.now, link(3));
    assert_eq!(world.flush(), ["to s4: want s2 3..2, and push"]);
    assert_eq!(world.broadcast.counts().wants, 1);
    assert!(!world.broadcast.is_pruned(link(4), log(2)));
    // Two links are left, and both push.
    world.broadcast.check_feeds(world.now);
    assert_eq!(world.flush(), NOTHING);
}

#[test]
fn silent_feed_is_replaced_at_most_once_a_second() {
    let mut world = pruned();
    world.broadcast.check_feeds(world.now);
    assert_eq!(world.flush(), NOTHING, "two push: enough");
    world.broadcast.set_health(link(4), LinkState::Suspect, 0);
    world.broadcast.set_health(link(3), LinkState::Suspect, 0);
    world.broadcast.check_feeds(world.now);
    assert_eq!(world.flush(), NOTHING, "nobody alive is left to ask");
    world.broadcast.set_health(link(4), LinkState::Up, 0);
    world.broadcast.check_feeds(world.now);
    assert_eq!(world.flush(), ["to s4: want s2 3..2, and push"]);
    // It is pruned again, as are those after it, and one is grafted each second.
    world.broadcast.set_health(link(3), LinkState::Up, 0);
    world.pass_ms(999);
    flood(&mut world, 3, &[(4, 1)]);
    flood(&mut world, 4, &[(4, 1)]);
    world.broadcast.set_health(link(3), LinkState::Suspect, 0);
    world.broadcast.check_feeds(world.now);
    assert_eq!(world.flush(), NOTHING);
}

#[test]
fn own_log_is_never_grafted() {
    let mut world = World::linked(&config(4));
    world.append_event();
    world.settle();
    for n in 2..=4 {
        world.frame(n, Frame::Lagging(Lagging {}));
    }
    assert!(world.broadcast.is_pruned(link(2), log(1)));
    world.broadcast.check_feeds(world.now);
    let sent = world.flush();
    assert_eq!(sent.iter().filter(|line| line.contains("want s1")).count(), 0, "{sent:?}");
}

#[test]
fn graft_prefers_origin_then_nearest() {
    let requested = |gone: u8, rtts: &[(u8, u64)]| {
        let mut world = World::linked(&config(6));
        for n in 2..=6 {
            world.frame(n, Frame::Lagging(Lagging {}));
        }
        for (n, rtt) in rtts {
            world.broadcast.set_health(link(*n), LinkState::Up, *rtt);
        }
        world.broadcast.link_down(world.now, link(gone));
        let sent = world.flush();
        sent.into_iter().find(|line| line.contains("want s2")).unwrap()
    };
    let rtts = [(2, 9000), (3, 300), (4, 100), (5, 200)];
    assert_eq!(requested(6, &rtts), "to s2: want s2 1..0, and push");
    assert_eq!(requested(2, &rtts), "to s6: want s2 1..0, and push", "not measured yet: zero");
    assert_eq!(requested(6, &rtts[1..]), "to s2: want s2 1..0, and push");
}

#[test]
fn lagging_peer_counts_as_pruned() {
    let mut world = World::linked(&config(4));
    flood(&mut world, 1, &[(2, 0), (3, 1)]);
    world.frame(3, Frame::Lagging(Lagging {}));
    assert!(
        world.broadcast.is_pruned(link(3), log(2)) && world.broadcast.is_pruned(link(3), log(1))
    );
    // Another takes its place.
    assert_eq!(flood(&mut world, 2, &[(2, 0), (4, 1)]), NOTHING);
    assert_eq!(flood(&mut world, 3, &[(2, 0), (4, 1)]), NOTHING);
}

#[test]
fn log_started_after_queue_drop_is_grafted_too() {
    let mut world = World::linked(&config(3));
    world.frame(2, Frame::Lagging(Lagging {}));
    // The start of this log may have been in that queue.
    world.frame(3, events(101, 1, 1, 1));
    world.settle();
    assert!(world.broadcast.is_pruned(link(2), log(101)));
    world.broadcast.check_feeds(world.now);
    let sent = world.flush();
    assert!(sent.contains(&"to s2: want s101 2..1, and push".to_string()), "{sent:?}");
    assert!(!world.broadcast.is_pruned(link(2), log(101)));
}

#[test]
fn reconnected_link_pushes_in_both_directions() {
    let mut world = pruned();
    world.frame(4, prune(1));
    world.broadcast.link_down(world.now, link(4));
    world.link(4);
    assert!(world.broadcast.pushes(link(4), log(1)));
    assert!(!world.broadcast.is_pruned(link(4), log(2)));
}

/// A known mesh starts without floods, because the feeds are planned.
#[test]
fn planned_mesh_pushes_each_log_once_per_feed() {
    for servers in 2..=6u8 {
        for feeds in 1..=3u8 {
            let planned = |me: u8| {
                let mut config = Config {
                    feeds: Feeds::Some(feeds.try_into().unwrap()),
                    mesh: Mesh { start: InitialPush::Pruned, ..Mesh::default() },
                    ..config(servers)
                };
                let peer = peer(me);
                config.me.slot = peer.slot;
                config.me.server = peer.server;
                config.me.origin = peer.origin;
                let mut world = World::new(&config, &crate::store::LoadedState::default());
                (1..=servers).filter(|n| *n != me).for_each(|n| world.link(n));
                world
            };
            let worlds: Vec<World> = (1..=servers).map(planned).collect();
            for maker in 1..=servers {
                for to in (1..=servers).filter(|to| *to != maker) {
                    let pushes = |from: &u8| {
                        let world = &worlds[usize::from(*from) - 1];
                        world.broadcast.pushes(link(to), log(maker))
                    };
                    let others = (1..=servers).filter(|n| *n != to);
                    let pushing: Vec<u8> = others.filter(pushes).collect();
                    let message = format!("{pushing:?} push s{maker} to s{to} of {servers}");
                    assert!(pushing.contains(&maker), "{message}");
                    let max = usize::from(feeds.min(servers - 1));
                    assert_eq!(pushing.len(), max, "{message}, {feeds} feeds");
                    // Both ends know the plan, so the receiver expects exactly those feeds.
                    let world = &worlds[usize::from(to) - 1];
                    let declines = |n: u8| world.broadcast.declines(link(n), log(maker));
                    let expected: Vec<u8> =
                        (1..=servers).filter(|n| *n != to && !declines(*n)).collect();
                    assert_eq!(pushing, expected, "{message}, as s{to} sees it");
                }
            }
        }
    }
}

#[test]
fn a_server_outside_the_plan_is_pushed_everything() {
    let mesh = Mesh { start: InitialPush::Pruned, ..Mesh::default() };
    let one = Feeds::Some(std::num::NonZeroU8::MIN);
    let mut world = World::new(&Config { feeds: one, mesh, ..config(3) }, &loaded(&[]));
    for n in [2, 3, 9] {
        world.link(n);
    }
    assert!(world.broadcast.pushes(link(9), log(2)) && !world.broadcast.pushes(link(3), log(2)));
    assert!(world.broadcast.pushes(link(9), log(1)) && world.broadcast.pushes(link(2), log(9)));
}

/// A log that was requested before its origin's link came up keeps being pushed.
#[test]
fn plan_preserves_earlier_grafts() {
    let mesh = Mesh { start: InitialPush::Pruned, ..Mesh::default() };
    let one = Feeds::Some(std::num::NonZeroU8::MIN);
    let mut world = World::new(&Config { feeds: one, mesh, ..config(3) }, &loaded(&[]));
    world.link(3);
    world.frame(3, have(&[(2, 1)]));
    world.frame(3, want(2, 1, 1, Push::Start));
    world.link(2);
    assert!(world.broadcast.pushes(link(3), log(2)));
    // This also holds if the log was unknown here, until the peer prunes it.
    for enough in [false, true] {
        let mut world = World::new(&Config { feeds: one, mesh, ..config(3) }, &loaded(&[]));
        world.link(3);
        world.frame(3, want(2, 1, 0, Push::Start));
        if enough {
            world.frame(3, prune(2));
        }
        world.link(2);
        assert_eq!(world.broadcast.pushes(link(3), log(2)), !enough);
    }
    // A link that was seen to push the log is expected to continue.
    let mut world = World::new(&Config { feeds: one, mesh, ..config(3) }, &loaded(&[]));
    world.link(3);
    world.frame(3, events(2, 1, 1, 1));
    world.link(2);
    assert!(!world.broadcast.declines(link(3), log(2)));
}

#[test]
fn lost_link_removes_only_its_own_feed() {
    let mut world = World::linked(&config(5));
    flood(&mut world, 1, &[(2, 0), (3, 1)]);
    world.broadcast.link_down(world.now, link(3));
    world.flush();
    for seq in 2..6 {
        assert_eq!(flood(&mut world, seq, &[(2, 0), (4, 1)]), NOTHING, "two feeds again");
    }
    for seq in 6..7 {
        assert_eq!(flood(&mut world, seq, &[(2, 0), (4, 1), (5, 1)]), NOTHING);
    }
    assert_eq!(flood(&mut world, 7, &[(2, 0), (4, 1), (5, 1)]), ["to s5: prune s2"]);
}

#[test]
fn unlimited_feeds_are_never_pruned() {
    let mut world = World::linked(&Config { feeds: Feeds::All, ..config(6) });
    for seq in 1..5 {
        for n in 2..=6 {
            world.frame(n, events(2, seq, seq, 1));
        }
        world.settle();
    }
    assert_eq!(world.broadcast.counts().prunes, 0);
}

#[test]
#[should_panic(expected = "no more feeds than configured")]
fn surplus_feed_violates_invariant() {
    let mut world = World::linked(&config(2));
    world.frame(2, events(2, 1, 1, 0));
    world.broadcast.logs[&log(2)].feeding.assert_invariants(0);
}
