//! Heavy senders wait while the linked voters fall behind, and only then.

use crate::chat::sessions::request::backpressure::WINDOW_MIN;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::types::id::{LinkId, SessionId};

const FLOOD: usize = 600;

/// The first of three servers, whose peers have stored nothing of a flood from Ann.
fn flooded() -> (World, SessionId, SessionId) {
    let mut world = with_disk(Limits::default(), 3);
    (2..=3).for_each(|n| world.link(n));
    let [ann, bob] = ["ann", "bob"].map(|nick| world.guest(nick).0);
    (2..=3).for_each(|n| world.has(n, 0));
    (0..FLOOD).for_each(|n| _ = world.send_message(ann, room("lobby"), n as u128, "flood"));
    (world, ann, bob)
}

fn written(world: &World, text: &str) -> usize {
    world.written.iter().filter(|event| event.text() == Some(text)).count()
}

#[test]
fn heavy_sender_waits_for_the_quicker_voter_and_a_quiet_one_does_not() {
    let (mut world, ann, bob) = flooded();
    assert_eq!(written(&world, "flood") as u64, WINDOW_MIN);
    world.send_message(bob, room("lobby"), 1, "hello");
    assert_eq!(written(&world, "hello"), 1);

    // Server 3 never catches up.
    (0..2).for_each(|_| world.has(2, 0));
    assert_eq!(written(&world, "flood"), FLOOD);
    let received = world.take(ann);
    assert!(refused(&received).is_empty() && acknowledged(&received).is_sorted());
    assert_eq!(acknowledged(&received).len(), FLOOD);
}

#[test]
fn partition_holds_nobody_up() {
    let (mut world, ..) = flooded();
    (2..=3).for_each(|n| world.input(Input::LinkDown(LinkId(n))));
    assert_eq!(written(&world, "flood"), FLOOD);
}

#[test]
fn voters_that_respond_but_store_nothing_hold_senders_up_only_for_a_while() {
    let (mut world, ..) = flooded();
    for second in 1..=6 {
        assert_eq!(written(&world, "flood") == FLOOD, second == 6, "{second}");
        world.pass_ms(1000);
        (2..=3).for_each(|n| world.has(n, world.written.len() - 1));
    }
}
