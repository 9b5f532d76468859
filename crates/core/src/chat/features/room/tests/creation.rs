//! Room creation and its limits.

use super::basics::open;
use crate::chat::features::room::naming::MakeRoom;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::wire::session::Mode;

#[test]
fn rooms_are_bounded_in_total_and_per_founder() {
    let limits = Limits { rooms: 3, rooms_founded: 2, ..Limits::default() };
    let mut world = with_disk(limits, 1);
    let (ann, _) = world.guest("ann");
    let (bob, _) = world.guest("bob");
    for name in ["one", "two"] {
        world.open(ann, name, Mode::Join);
    }
    let received = world.exchange(ann, open("three", 0, Mode::Join));
    let reason = "you have reached the limit of 2 rooms; ask someone else to create it";
    assert_eq!(received, [format!("#3 Forbidden: can't create three: {reason}")]);
    world.send_message(ann, room("three"), 1, "hello");
    assert_eq!(world.transcript(ann).len(), 1);
    assert_eq!(world.exchange(bob, open("three", 0, Mode::Join)), ["#5 open three: "]);
    let received = world.exchange(bob, open("four", 0, Mode::Join));
    let reason =
        "the cluster has reached the limit of 3 rooms; the server operator can raise the limit";
    assert_eq!(received, [format!("#6 Forbidden: can't create four: {reason}")]);
    assert_eq!(world.exchange(bob, open("two", 0, Mode::Join)), ["#7 open two: "]);
}

#[test]
fn uncommitted_rooms_count_toward_limit() {
    let mut world = with_disk(Limits { rooms: 2, ..Limits::default() }, 1);
    let (ann, _) = world.guest("ann");
    world.fsync = Fsync::Manual;
    for (n, name) in ["one", "two", "three"].into_iter().enumerate() {
        world.send_message(ann, room(name), n as u128, "hello");
    }
    world.persist_all();
    let received = world.transcript(ann);
    let refused: Vec<&String> =
        received.iter().filter(|line| line.contains("can't create")).collect();
    let reason =
        "the cluster has reached the limit of 2 rooms; the server operator can raise the limit";
    assert_eq!(refused, [&format!("#3 Forbidden: can't create three: {reason}")]);
}

#[test]
fn second_of_concurrent_creations_is_refused() {
    let mut world = with_disk(Limits::default(), 1);
    let users = ["ann", "bob"].map(|nick| world.guest(nick).0);
    world.fsync = Fsync::Manual;
    for id in users {
        let request = world.request();
        world.submit(id, numbered_request(request.0, &MakeRoom { name: "tea".into() }));
    }
    world.persist_all();
    let received = users.map(|id| world.transcript(id).concat());
    assert!(
        received[0].contains("done") && received[1].contains("a room named tea already exists"),
        "{received:?}"
    );
}
