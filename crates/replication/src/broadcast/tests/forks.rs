//! Forked logs and duplicated runs.

use chatty_protocol::types::id::ServerId;
use chatty_protocol::wire::frame::{Events, Frame, Logs};

use super::harness::*;
use crate::io::Output;

const NOTHING: [&str; 0] = [];

#[test]
fn forked_log_is_neither_accepted_nor_served() {
    let mut world = World::linked(&config(3));
    world.frame(3, events(2, 1, 3, 1));
    world.settle();
    let other = |seq: u64, chain: u64| {
        let log = log(2);
        let events = vec![event(9, seq)];
        Frame::Events(Events { log, base: seq, hops: 0, events, chain })
    };
    let mut early = world.fork_state();
    // Different content under a held number, detected by the frame's final chain value.
    world.frame(2, other(3, 5));
    let lines = ["log Error: FORK", "to s2: forked s2"];
    assert_eq!(world.flush(), lines, "the maker hears of it");
    world.frame(2, other(3, 5));
    world.frame(3, events(2, 4, 4, 1));
    world.frame(3, have(&[(2, 9)]));
    world.frame(3, want(2, 1, 3, chatty_protocol::wire::frame::Push::Unchanged));
    assert_eq!(world.pass_ms(4000), NOTHING);
    assert_eq!(world.broadcast.held().upto(log(2)), 3);
    assert_eq!(world.broadcast.lag(), 0);
    assert_eq!(world.broadcast.on_disk_of(&nth_name(3), log(2)), 0);
    assert!(!world.broadcast.is_own_log_forked());

    // A new event whose chain does not follow.
    early.frame(2, other(4, 5));
    assert_eq!(early.flush(), lines);
    assert_eq!(early.broadcast.held().upto(log(2)), 3);
}

#[test]
fn buffered_events_are_verified_against_their_chain() {
    let mut world = World::linked(&config(2));
    let log = log(2);
    let events_ = vec![event(2, 2)];
    world.frame(2, Frame::Events(Events { log, base: 2, hops: 0, events: events_, chain: 5 }));
    world.frame(2, events(2, 1, 1, 0));
    assert_eq!(world.flush()[0], "log Error: FORK");
    assert_eq!(world.broadcast.held().upto(log), 1);
}

#[test]
fn foreign_events_of_own_run_reveal_a_clone() {
    let clone = |frame: Frame| {
        let mut world = World::linked(&config(2));
        world.frame(2, frame.clone());
        assert_eq!(world.flush(), ["log Error: FORK"]);
        world.frame(2, frame);
        assert_eq!(world.flush(), NOTHING, "told once");
        world.broadcast.is_own_log_forked()
    };
    assert!(clone(events(1, 1, 1, 1)));
    assert!(clone(have(&[(1, 1)])));
    // A peer can also report it. A report about another server's log is ignored.
    let forked = |n| Frame::Forked(Logs { logs: vec![log(n)] });
    assert!(clone(forked(1)));
    let mut world = World::linked(&config(2));
    world.frame(2, forked(2));
    assert_eq!(world.flush(), NOTHING);
    assert!(!world.broadcast.is_own_log_forked());
}

#[test]
fn origin_of_forked_log_is_notified_on_link_up() {
    let mut world = World::linked(&config(3));
    world.broadcast.link_down(world.now, link(2));
    world.frame(3, events(2, 1, 1, 1));
    world.frame(
        3,
        Frame::Have(match have(&[(2, 1)]) {
            Frame::Have(mut haves) => {
                haves.haves[0].chain += 1;
                haves
            }
            _ => unreachable!(),
        }),
    );
    assert_eq!(world.flush(), ["log Error: FORK", "write s2 1"]);
    world.link(2);
    assert_eq!(world.flush(), ["to s2: digest", "to s2: forked s2"]);
}

#[test]
fn identical_copies_are_no_fork() {
    let mut world = World::linked(&config(3));
    (0..3).for_each(|_| world.append_event());
    world.frame(2, events(2, 1, 3, 0));
    world.settle();
    world.frame(3, events(1, 2, 3, 1)); // only events that this run wrote
    world.frame(3, events(1, 1, 2, 1));
    world.frame(3, events(2, 1, 2, 1));
    assert_eq!(world.flush(), NOTHING);
    assert!(!world.broadcast.is_own_log_forked() && !world.broadcast.is_forked(log(2)));
    assert_eq!(world.broadcast.counts().duplicates, 6);
}

#[test]
fn fork_clears_only_its_own_buffer() {
    let mut world = World::linked(&config(3));
    world.frame(2, events(2, 1, 1, 0));
    world.frame(2, events(2, 5, 6, 0));
    world.frame(3, events(3, 2, 2, 0));
    world.flush();
    let Frame::Have(mut haves) = have(&[(2, 1)]) else { unreachable!() };
    haves.haves[0].chain ^= 1;
    world.frame(3, Frame::Have(haves));
    world.flush(); // the buffered bytes are counted
    world.frame(3, events(3, 1, 1, 0));
    assert_eq!(world.broadcast.held().upto(log(3)), 2);
}

#[test]
fn fork_log_message_names_the_cloned_server() {
    let sent = |frame: Frame| {
        let mut world = World::linked(&config(2));
        world.frame(2, events(2, 1, 1, 0));
        world.frame(2, frame);
        std::iter::from_fn(|| world.broadcast.poll_output()).find_map(|output| match output {
            Output::Log(_, text) => Some(text),
            _ => None,
        })
    };
    let own = sent(events(1, 1, 1, 1)).unwrap();
    assert!(own.contains("s2 has events of this run") && own.contains("Stop the clone"), "{own}");
    let Frame::Have(mut haves) = have(&[(2, 1)]) else { unreachable!() };
    haves.haves[0].chain ^= 1;
    let others = sent(Frame::Have(haves)).unwrap();
    assert!(others.contains("differs from the copy of s2 at or before event 1"), "{others}");
}

#[test]
fn announcement_with_different_chain_is_a_fork() {
    let mut world = World::linked(&config(3));
    world.frame(2, events(2, 1, 3, 0));
    world.settle();
    for upto in 1..=3 {
        let mut world = world.fork_state();
        world.frame(3, have(&[(2, upto)]));
        assert!(!world.broadcast.is_forked(log(2)), "the same content up to {upto}");
        let Frame::Have(mut haves) = have(&[(2, upto)]) else { unreachable!() };
        haves.haves[0].chain ^= 1;
        world.frame(3, Frame::Have(haves));
        assert!(world.broadcast.is_forked(log(2)), "another content at {upto}");
    }
    // What is not in memory cannot be compared.
    let mut world = World::new(&config(3), &loaded(&[(2, 3)]));
    world.link(3);
    let Frame::Have(mut haves) = have(&[(2, 2)]) else { unreachable!() };
    haves.haves[0].chain ^= 1;
    world.frame(3, Frame::Have(haves));
    assert!(!world.broadcast.is_forked(log(2)));
}

/// What two servers log when they link, each holding three events of a finished run.
fn logged_by_both(chain_here: u64, chain_there: u64) -> [Vec<String>; 2] {
    let side = |me: u8, chain: u64| {
        let mut config = config(3);
        config.me.slot = nth_name(me);
        config.me.server = ServerId::new(me.into());
        config.me.origin = peer(me).origin;
        let mut loaded = loaded(&[(101, 3)]);
        loaded.logs[0].chain = chain;
        World::new(&config, &loaded)
    };
    let mut sides = [side(1, chain_here), side(2, chain_there)];
    sides[0].link(2);
    sides[1].link(1);
    let mut logged = [Vec::new(), Vec::new()];
    // A digest, a vector or a digest in response, and nothing more.
    for _ in 0..4 {
        for at in 0..2 {
            let emitted: Vec<Output> =
                std::iter::from_fn(|| sides[at].broadcast.poll_output()).collect();
            for output in emitted {
                match output {
                    Output::Send { frame, .. } => {
                        sides[1 - at].frame(at as u8 + 1, Frame::clone(&frame));
                    }
                    Output::Log(_, line) => {
                        logged[at].push(line.split(':').next().unwrap().to_string());
                    }
                    other => panic!("{other:?}"),
                }
            }
        }
    }
    for (side, other) in sides.iter().zip([2, 1]) {
        assert!(side.broadcast.has_announced(link(other)));
        let counted = side.broadcast.on_disk_of(&nth_name(other), log(101));
        assert_eq!(counted, if chain_here == chain_there { 3 } else { 0 });
    }
    logged
}

#[test]
fn fork_of_equal_length_is_detected_on_link_up() {
    assert_eq!(logged_by_both(5, 5), [NOTHING; 2].map(Vec::from));
    assert_eq!(logged_by_both(5, 6), [["FORK"], ["FORK"]]);
}
