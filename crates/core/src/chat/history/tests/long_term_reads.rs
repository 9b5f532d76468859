//! A room's read state over years, with a server restart every week.

use crate::chat::sessions::delivery::tests::fanout::deliver_from_s2;
use crate::chat::sessions::delivery::tests::follow::{follow, last, later, mark};
use crate::chat::sessions::delivery::tests::withheld::RemoteWriter;
use crate::chat::state::read_state::ReadState;
use crate::chat::tests::world::*;
use crate::chat::{Chat, registers};
use crate::config::Limits;
use crate::io::Input;
use crate::kit;
use crate::store::register::RegisterKey;
use crate::types::event::{Change, Merge};
use crate::types::id::{AccountId, LinkId, Mid, Origin, RoomId};
use crate::types::time::{Hlc, Key};
use crate::wire::session::{Mode, Welcome};

const WEEK_MS: u64 = 7 * 24 * 60 * 60 * 1000;

/// One of two servers. Ann and bob joined its lobby and disconnected.
fn lobby() -> (World, [Welcome; 2]) {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let users = ["ann", "bob"].map(|nick| {
        let (id, welcome) = world.guest(nick);
        world.open(id, "lobby", Mode::Join);
        world.input(Input::SessionDown(id));
        welcome
    });
    (world, users)
}

/// Uses a feature, so that first-release servers cannot rejoin.
fn use_a_feature(world: &mut World) {
    let nick = "ann".into();
    let value = vec![3];
    let change = Change { nick, feature: 1, about: 2, merge: Merge::Last, value };
    let about = (RoomId::new(7), AccountId::new(8), Mid::new(9));
    world.replica.append_change(world.now, Hlc::default(), about, &change).unwrap();
    world.run_until_idle();
}

/// Restarts the server this many weeks after the start.
fn started_again(mut world: World, week: u64) -> World {
    world.now.wall_ms = WALL_MS + week * WEEK_MS;
    let mut config = kit::config(1, 2);
    config.me.origin = Origin::at(world.now.wall_ms, 1);
    world.restart(config);
    world.written.clear();
    world.link(2);
    world
}

/// Ann sends a message, bob reads it, and the marker is written. Returns how many logs bob's read
/// state tracks.
fn reads(world: &mut World, [ann, bob]: &[Welcome; 2], nth: u128) -> usize {
    let [from, to] = [ann, bob].map(|who| world.again(who, Vec::new()));
    world.open(from, "lobby", Mode::Join);
    world.send_message(from, room("lobby"), nth, "hello");
    let key = last(world);
    mark(world, to, key);
    [Input::Drain, Input::Resume].into_iter().for_each(|input| world.input(input));
    ReadState::of(&world.replica.chat.state, RoomId::public("lobby"), bob.account).len()
}

/// Bob reads the lobby once a week. Returns the final world and the number of logs tracked each
/// week.
fn after(weeks: u64) -> (World, [Welcome; 2], Vec<usize>) {
    let (mut world, users) = lobby();
    use_a_feature(&mut world);
    let mut stored = Vec::new();
    for week in 1..=weeks {
        world = started_again(world, week);
        stored.push(reads(&mut world, &users, week.into()));
    }
    (world, users, stored)
}

#[test]
fn read_state_does_not_grow_over_years() {
    let (.., stored) = after(104);
    assert_eq!(stored[..6], [1, 2, 3, 4, 5, 5]);
    assert_eq!(stored.iter().max(), Some(&5), "the runs of a month");
}

#[test]
fn message_two_weeks_late_is_unread_and_five_weeks_late_is_not() {
    let (mut world, [_, bob], _) = after(10);
    let id = world.again(&bob, Vec::new());
    assert_eq!(follow(&mut world, id), ["lobby 0/0 ann: hello", "~done"]);
    deliver_from_s2(&mut world, 1, &[(5 * WEEK_MS, 1, "too late"), (8 * WEEK_MS, 2, "late")]);
    assert_eq!(later(&mut world, id), ["lobby 1/0 ann: hello"]);
}

#[test]
fn message_is_unread_after_clocks_were_months_ahead() {
    let (world, users, _) = after(10);
    let mut world = started_again(world, 40);
    reads(&mut world, &users, 40);
    let mut world = started_again(world, 11);
    let [ann, bob] = [0, 1].map(|nth| world.again(&users[nth], Vec::new()));
    world.open(ann, "lobby", Mode::Join);
    world.send_message(ann, room("lobby"), 11, "hello");
    assert_eq!(follow(&mut world, bob), ["lobby 1/0 ann: hello", "~done"]);
}

#[test]
fn far_future_message_stays_read() {
    let (mut world, users, _) = after(1);
    deliver_from_s2(&mut world, 1, &[(20 * WEEK_MS, 1, "ahead")]);
    let id = world.again(&users[1], Vec::new());
    let hlc = Hlc::at_ms(WALL_MS + 20 * WEEK_MS);
    mark(&mut world, id, Key { hlc, origin: Origin::at(WALL_MS, 2), seq: 1 });
    for week in 2..10 {
        world.input(Input::Drain);
        world = started_again(world, week);
        reads(&mut world, &users, week.into());
    }
    let id = world.again(&users[1], Vec::new());
    assert_eq!(follow(&mut world, id), ["lobby 0/0 zoe: ahead", "~done"]);
}

#[test]
fn legacy_marks_are_used_until_older_servers_cannot_return() {
    let (mut world, users) = lobby();
    let lobby = RoomId::public("lobby");
    let bob = users[1].account;
    let stored = |world: &World| {
        let registers = &world.disk.as_ref().unwrap().registers;
        let changed = RegisterKey::Feature(registers::READ, lobby, bob.bits());
        [RegisterKey::Mark(lobby, bob), changed].map(|name| registers.contains_key(&name))
    };
    reads(&mut world, &users, 1);
    assert_eq!(stored(&world), [true, false]);
    use_a_feature(&mut world);
    reads(&mut world, &users, 2);
    assert_eq!(stored(&world), [true, true]);
}

#[test]
fn marker_ids_are_not_indexed_on_disk() {
    let (mut world, users) = lobby();
    use_a_feature(&mut world);
    let names = |world: &World| {
        let keys = world.disk.as_ref().unwrap().keys.keys();
        keys.filter(|identity| identity.is_of_change()).count()
    };
    let before = names(&world);
    reads(&mut world, &users, 1);
    assert_eq!(names(&world), before);
}

/// Two servers write bob's read state concurrently: this one `ms` after the start, the other after
/// a second. Returns the number of logs stored, in effect, and stored a minute later.
fn written_at_once(ms: u64) -> [usize; 3] {
    let (mut world, [_, bob]) = lobby();
    use_a_feature(&mut world);
    world.pass_ms(ms);
    let tea = RoomId::public("tea");
    let bob = bob.account;
    let marker_change = |log| {
        let mut read = ReadState::default();
        read.add(Key { hlc: Hlc::at_ms(WALL_MS), origin: Origin::new(log), seq: 7 });
        registers::read_state(RoomId::new(0), bob).change(&read)
    };
    let about = (tea, bob, Mid::new(1));
    let now = world.now;
    world.replica.append_change(now, Hlc::default(), about, &marker_change(8)).unwrap();
    world.run_until_idle();
    let other = RemoteWriter::new(2).writes((Change::KIND, marker_change(9).encode()));
    world.input(Input::Frame(LinkId(2), other));
    let Chat { state, marks, .. } = &world.replica.chat;
    let [stored, counts] = [ReadState::of(state, tea, bob), marks.read_state(state, (bob, tea))];
    world.pass_ms(60_000);
    [stored.len(), counts.len(), ReadState::of(&world.replica.chat.state, tea, bob).len()]
}

#[test]
fn concurrent_read_state_writes_are_both_preserved() {
    assert_eq!([written_at_once(0), written_at_once(2000)], [[1, 2, 2]; 2]);
}
