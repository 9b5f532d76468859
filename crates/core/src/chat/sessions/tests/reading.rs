//! What people have read: which marks count, how long they are held, and what it costs to be told what is new.

use std::sync::Arc;

use super::mine::{follow, later, lobby, with_disk_of};
use super::withheld::Elsewhere;
use super::world::*;
use crate::chat::features::Mark;
use crate::chat::features::mine::Follow;
use crate::chat::features::seen::Seen;
use crate::chat::marks;
use crate::config::Limits;
use crate::io::Input;
use crate::kit::asked;
use crate::store::Rows;
use crate::types::event::{self, Body, Event};
use crate::types::id::{AccountId, LinkId, Log, Mid, Origin, RoomId, SessionId};
use crate::types::time::Key;
use crate::types::vector::Vector;
use crate::wire::frame::{Frame, Word, Words};
use crate::wire::session::{Code, Mode, Request, Target};

/// Ann says something in the lobby; where that line stands.
fn said(world: &mut World, ann: SessionId) -> Key {
    world.say(ann, room("lobby"), 1, "hello");
    let line = world.written.iter().rfind(|event| event.identity().is_some()).unwrap();
    line.key(world.replica.node.config.me.origin)
}

fn marks(world: &mut World, id: SessionId, line: Key) {
    let (request, shown) = (world.request(), vec![(RoomId::public("lobby"), line)]);
    world.ask(id, Request::from(Mark { request, shown }));
}

/// What an account has read of the lobby, as far as it is known here.
fn seen(world: &World, account: AccountId) -> Vector {
    let chat = &world.replica.chat;
    chat.marks.seen(&chat.rooms, (account, RoomId::public("lobby"))).read()
}

/// How often it was written what somebody has read, here or elsewhere.
fn written(world: &World) -> usize {
    let is_mark = |event: &&Arc<Event>| matches!(event.body(), Some(Body::Mark(_)));
    world.written.iter().filter(is_mark).count()
}

/// The other server says that somebody has read something of so many logs.
fn hears(world: &mut World, account: AccountId, logs: u128) {
    hears_of(world, (account, RoomId::public("lobby")), logs);
}

fn hears_of(world: &mut World, (account, room): (AccountId, RoomId), logs: u128) {
    let mut read = Seen::default();
    (1..=logs).for_each(|n| read.add(Key { origin: Origin::new(n), seq: 1, ..Key::MIN }));
    let what = postcard::to_allocvec(&read).unwrap();
    let words = Words { words: vec![Word { account, room, number: marks::WORD, what }] };
    world.give(Input::Frame(LinkId(2), Frame::Words(words)));
}

#[test]
fn only_a_member_marks_a_room_and_only_lines_that_are_there() {
    let (mut world, ann, (bob, _)) = lobby();
    let (eve, _) = world.guest("eve");
    world.open(eve, "lobby", Mode::Watch);
    let line = said(&mut world, ann);
    marks(&mut world, eve, line);
    marks(&mut world, bob, Key { seq: line.seq + 100, ..line });
    assert_eq!(world.replica.chat.marks.next_deadline(), None);
    marks(&mut world, bob, line);
    assert!(world.replica.chat.marks.next_deadline().is_some());
}

#[test]
fn what_was_read_counts_while_it_is_written_and_is_not_held_once_it_is() {
    let (mut world, ann, (bob, welcome)) = lobby();
    let line = said(&mut world, ann);
    world.writes_marks_after(60_000);
    marks(&mut world, bob, line);
    world.fsync = Fsync::WhenToldTo;
    world.pass_ms(60_000);
    assert!(seen(&world, welcome.account).covers(line.event()));
    assert_eq!(world.replica.chat.marks.unwritten().count(), 0, "it is on its way");
    world.persist_all();
    assert_eq!(world.replica.chat.marks.next_deadline(), None);
    assert!(seen(&world, welcome.account).covers(line.event()));
}

#[test]
fn what_another_server_has_told_is_written_here_if_no_server_did_so() {
    let (mut world, _, (_, bob)) = lobby();
    world.writes_marks_after(60_000);
    hears(&mut world, bob.account, 1);
    let times = [59_999, 1, 600_000].map(|ms| {
        world.pass_ms(ms);
        written(&world)
    });
    assert_eq!((times, seen(&world, bob.account).len()), ([0, 1, 1], 1));
}

#[test]
fn what_another_server_has_told_is_written_before_this_one_goes_for_all_may_go_at_once() {
    let (mut world, _, (_, bob)) = lobby();
    hears(&mut world, bob.account, 1);
    world.give(Input::Stop);
    assert_eq!(written(&world), 1);
}

#[test]
fn what_was_read_since_another_server_wrote_waits_as_long_again() {
    let (mut world, ..) = lobby();
    world.writes_marks_after(4000);
    // Whoever writes at the other server is always this one.
    hears_of(&mut world, (AccountId::new(5), RoomId::public("tea")), 2);
    world.pass_ms(3000);
    let seen = [(Log::of(Origin::new(1)), 1)].into_iter().collect();
    let body = Body::Mark(event::Mark { seen });
    let writes = Elsewhere::new(2).writes((body.kind(), body.encode()));
    world.give(Input::Frame(LinkId(2), writes));
    let times = [0, 3999, 1].map(|ms| {
        world.pass_ms(ms);
        written(&world)
    });
    assert_eq!(times, [1, 1, 2]);
}

#[test]
fn a_mark_of_more_logs_than_the_last_lines_of_a_room_can_be_of_is_none() {
    let (mut world, _, (_, bob)) = lobby();
    hears(&mut world, bob.account, 257);
    assert_eq!(seen(&world, bob.account).len(), 0);
    hears(&mut world, bob.account, 256);
    assert_eq!(seen(&world, bob.account).len(), 256);
}

#[test]
fn whoever_asks_what_is_new_pays_for_each_of_his_rooms_and_conversations() {
    // Ten entries a second, and one of grace.
    let mut world = with_disk(Limits { list_rate: 10, ..Limits::default() }, 1);
    let ((ann, _), _) = (world.guest("ann"), world.guest("bob"));
    world.open(ann, "tea", Mode::Join);
    world.say(ann, Target::Nick("bob".into()), 1, "psst");
    world.take(ann);
    let mut is_told = || {
        let request = world.request();
        world.ask(ann, asked(request, Mid::default(), &Follow {}));
        !refused(&world.take(ann)).contains(&(request, Code::Busy))
    };
    assert_eq!((0..20).take_while(|_| is_told()).count(), 5, "two entries each");
}

#[test]
fn whoever_has_a_room_that_cannot_be_read_is_told_of_it_all_the_same() {
    let (mut world, ann, (_, bob)) = lobby();
    said(&mut world, ann);
    let mut world = with_disk_of(1, &world);
    let id = world.again(&bob, Vec::new());
    world.disk = None;
    follow(&mut world, id);
    world.read_done(Rows::Failed("bad sector".into()));
    let told = later(&mut world, id).concat();
    assert!(told.contains("lobby 0/0"), "{told}");
    let is_logged = |line: &String| line.starts_with("could not read the latest messages of");
    assert!(world.logged.iter().any(is_logged), "{:?}", world.logged);
}
