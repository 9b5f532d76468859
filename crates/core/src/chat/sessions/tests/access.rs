//! Bans, quiet people, doors, invitations and groups, by what everybody is told.

use std::collections::BTreeSet;

use super::world::*;
use crate::chat::features::ban::{Ban, Sentence};
use crate::chat::features::doors::{Door, Rules, SetRoom, Writers};
use crate::chat::features::group::Group;
use crate::chat::features::hand_over::HandOver;
use crate::chat::features::let_in::LetIn;
use crate::chat::features::mine::{Follow, Mine, With};
use crate::chat::features::quiet::{GetReadOnly, Quiet, ReadOnlyStatus};
use crate::chat::features::settings::{Set, Setting, Switch};
use crate::chat::features::whom::Whom;
use crate::chat::features::{Feature, Kick, Open, Role, Tell, Topic, TopicLine, register};
use crate::config::Limits;
use crate::io::{Came, Input};
use crate::kit::Disk;
use crate::store::register::{Membership, Register, RegisterKey};
use crate::types::event::{Rank, RoomCreate};
use crate::types::id::{RequestId, RoomId, SessionId};
use crate::types::secret::Secret;
use crate::types::time::{Hlc, Key};
use crate::wire::frame::Frame;
use crate::wire::session::{Attach, Item, Mode, Request, Welcome};

const NOTHING: [&str; 0] = [];

fn tea() -> RoomId {
    RoomId::public("tea")
}

fn whom(nick: &str) -> Whom {
    Whom::Nick(nick.into())
}

/// What somebody is told in answer to what he asks.
fn answer(world: &mut World, id: SessionId, ask: impl FnOnce(u64) -> Request) -> String {
    let told = world.asks(id, ask);
    let answer = told.iter().rev().find_map(|line| line.strip_prefix('#')?.split_once(' '));
    answer.map_or_else(String::new, |(_, answer)| answer.to_string())
}

fn does<F: Feature>(world: &mut World, id: SessionId, feature: &F) -> String {
    answer(world, id, |n| asked(n, feature))
}

fn opens(world: &mut World, id: SessionId, mode: Mode) -> String {
    let open = |n| Open { request: RequestId(n), room: "tea".into(), last: 0, mode };
    answer(world, id, |n| Request::from(open(n)))
}

/// What somebody is told when he says something.
fn says(world: &mut World, id: SessionId, mid: u128) -> String {
    world.say(id, room("tea"), mid, "hello");
    let told = world.heard(id).pop().unwrap_or_default();
    told.split_once(' ').map_or(told.clone(), |(_, answer)| answer.to_string())
}

/// What somebody who follows is told of his room a moment later.
pub(super) fn told_of_room(world: &mut World, id: SessionId) -> Option<With> {
    world.pass_ms(250);
    let items = world.take(id);
    let told = items.iter().filter_map(|item| match &**item {
        Item::Fact(fact) => Mine::read(fact),
        _ => None,
    });
    told.flat_map(|mine| mine.conversations).next_back().map(|told| told.with)
}

fn door(door: Door) -> SetRoom {
    SetRoom { room: tea(), door: Some(door), listing: None, writers: None }
}

fn ban(nick: &str, for_ms: u64) -> Ban {
    let sentence = Sentence::Banned { for_ms, reason: "spam".into() };
    Ban { room: tea(), whom: whom(nick), sentence }
}

/// Ann, who founded the room, bob, who joined it, and eve, who looks in.
fn people() -> (World, [SessionId; 3]) {
    let mut world = with_disk(Limits::default(), 1);
    let people = ["ann", "bob", "eve"].map(|nick| world.guest(nick).0);
    for (id, mode) in people.into_iter().zip([Mode::Join, Mode::Join, Mode::Watch]) {
        world.open(id, "tea", mode);
    }
    people.into_iter().for_each(|id| drop(world.take(id)));
    (world, people)
}

#[test]
fn whoever_is_banned_is_out_until_that_is_over_and_joins_again_then() {
    let (mut world, [ann, bob, _]) = people();
    assert_eq!(does(&mut world, ann, &ban("bob", 60_000)), "done");
    assert_eq!(world.heard(bob), ["out of tea: ann, spam"]);
    let banned = "Kicked: ann banned you from tea for 1 more minute (spam)";
    assert_eq!(opens(&mut world, bob, Mode::Join), banned);
    assert_eq!(says(&mut world, bob, 1), banned);
    world.pass_ms(61_000);
    world.take(bob);
    let out = "Kicked: ann removed you from tea (spam); rejoin it first";
    assert_eq!(opens(&mut world, bob, Mode::Watch), out);
    assert_eq!(opens(&mut world, bob, Mode::Join), "open tea: ");
}

#[test]
fn whoever_is_put_out_without_a_reason_is_told_no_empty_one() {
    let (mut world, [ann, bob, _]) = people();
    let (room, nick, reason) = ("tea".into(), "bob".into(), String::new());
    let kick = |n| Kick { request: RequestId(n), room, nick, reason };
    assert_eq!(answer(&mut world, ann, |n| kick(n).into()), "done");
    let out = "Kicked: ann removed you from tea; rejoin it first";
    assert_eq!(opens(&mut world, bob, Mode::Watch), out);
}

#[test]
fn a_member_is_told_what_he_may_do_in_his_room_whenever_that_changes() {
    let (mut world, [ann, bob, _]) = people();
    does(&mut world, bob, &Follow {});
    let tea_is = |rank, silence: &str| {
        let (name, silence) = ("tea".to_string(), silence.to_string());
        Some(With::Room { name, door: Door::Invited, rank, silence })
    };
    does(&mut world, ann, &SetRoom { writers: Some(Writers::Ops), ..door(Door::Invited) });
    let only_ops = tea_is(Rank::Member, "only the founder and ops write in tea");
    assert_eq!(told_of_room(&mut world, bob), only_ops);
    let (room, nick) = ("tea".into(), "bob".into());
    let op = |n| Request::from(Role { request: RequestId(n), room, nick, rank: Rank::Op });
    world.asks(ann, op);
    assert_eq!(told_of_room(&mut world, bob), tea_is(Rank::Op, ""));
    does(&mut world, ann, &Quiet { room: tea(), whom: whom("bob"), to: Switch::On });
    let quiet = tea_is(Rank::Op, "you can only read in tea; a moderator can change that");
    assert_eq!(told_of_room(&mut world, bob), quiet);
}

/// Somebody who comes from that address.
fn come_as(world: &mut World, attach: Attach, address: u8) -> (SessionId, Welcome) {
    let id = world.session();
    let from = Some([10, 0, 0, address].into());
    world.give(Input::Came(id, Came { from, ..Came::default() }));
    world.ask(id, Request::Attach(attach));
    let welcome = world.welcome(id);
    world.pass_ms(1);
    (id, welcome)
}

/// The same of a new guest.
fn come(world: &mut World, nick: &str, address: u8) -> SessionId {
    come_as(world, guest(nick), address).0
}

#[test]
fn a_new_guest_from_where_somebody_was_banned_does_not_set_the_topic_either() {
    let (mut world, [ann, ..]) = people();
    come(&mut world, "cid", 1);
    assert_eq!(does(&mut world, ann, &ban("cid", 0)), "done");
    let again = come(&mut world, "cyd", 1);
    let topic = |n| Topic { request: RequestId(n), room: "tea".into(), text: Some("spam".into()) };
    let barred = answer(&mut world, again, |n| topic(n).into());
    assert!(barred.starts_with("Forbidden: someone at your IP address was banned"), "{barred}");
}

#[test]
fn a_new_guest_from_where_somebody_was_banned_stays_out_until_he_is_let_in() {
    let (mut world, [ann, ..]) = people();
    let cid = come(&mut world, "cid", 1);
    assert_eq!(opens(&mut world, cid, Mode::Join), "open tea: ");
    assert_eq!(does(&mut world, ann, &ban("cid", 0)), "done");
    let (again, other) = (come(&mut world, "cyd", 1), come(&mut world, "dan", 2));
    let barred = opens(&mut world, again, Mode::Join);
    assert!(barred.starts_with("Forbidden: someone at your IP address was banned"), "{barred}");
    assert_eq!(opens(&mut world, other, Mode::Join), "open tea: ");
    assert_eq!(does(&mut world, ann, &LetIn { room: tea(), whom: whom("cyd") }), "done");
    assert_eq!(opens(&mut world, again, Mode::Join), "open tea: ");
}

#[test]
fn a_ban_that_is_made_longer_lets_no_account_in_that_was_made_since_it_began() {
    let (mut world, [ann, ..]) = people();
    let (_, of_cid) = come_as(&mut world, guest("cid"), 1);
    let told = [1, 2].map(|address| {
        // He comes again, and then from elsewhere.
        let token = of_cid.token.clone();
        come_as(&mut world, Attach { token, nick: None, ..guest("x") }, address);
        assert_eq!(does(&mut world, ann, &ban("cid", 60_000)), "done");
        let again = come(&mut world, "cyd", address);
        assert_eq!(does(&mut world, ann, &ban("cid", 0)), "done");
        opens(&mut world, again, Mode::Join)
    });
    let barred =
        |told: &String| told.starts_with("Forbidden: someone at your IP address was banned");
    assert!(told.iter().all(barred), "{told:?}");
}

#[test]
fn a_ban_holds_before_it_is_on_the_disk_and_until_it_is_lifted() {
    let (mut world, [ann, bob, _]) = people();
    world.fsync = Fsync::WhenToldTo;
    does(&mut world, ann, &ban("bob", 0));
    world.ask(
        bob,
        Request::from(Open {
            request: RequestId(70),
            room: "tea".into(),
            last: 0,
            mode: Mode::Join,
        }),
    );
    world.persist_all();
    world.fsync = Fsync::AtOnce;
    let banned = "#70 Kicked: ann banned you from tea permanently (spam)";
    assert!(world.heard(bob).iter().any(|told| told == banned));
    let lift = Ban { room: tea(), whom: whom("bob"), sentence: Sentence::Lifted };
    assert_eq!(does(&mut world, ann, &lift), "done");
    assert_eq!(opens(&mut world, bob, Mode::Join), "open tea: ");
    assert_eq!(does(&mut world, ann, &lift), "Unknown: bob is not banned from tea");
}

#[test]
fn whoever_is_quiet_reads_and_does_not_write() {
    let (mut world, [ann, bob, _]) = people();
    let quiet = |to| Quiet { room: tea(), whom: whom("bob"), to };
    assert_eq!(does(&mut world, ann, &quiet(Switch::On)), "done");
    assert_eq!(
        says(&mut world, bob, 1),
        "Kicked: you can only read in tea; a moderator can change that"
    );
    world.say(ann, room("tea"), 2, "hello");
    assert_eq!(world.heard(bob), ["ann: hello"]);
    assert_eq!(does(&mut world, ann, &quiet(Switch::Off)), "done");
    assert_eq!(says(&mut world, bob, 3), "replicated on 1");
}

#[test]
fn only_moderators_can_ask_who_is_read_only() {
    let (mut world, [ann, bob, _]) = people();
    let (_, cid) = world.guest("cid");
    let question = GetReadOnly { room: tea(), account: cid.account };
    for to in [Switch::On, Switch::Off] {
        assert_eq!(does(&mut world, ann, &Quiet { room: tea(), whom: whom("cid"), to }), "done");
        let request = world.request();
        world.ask(ann, asked(request.0, &question));
        let status = world.take(ann).iter().find_map(|item| match &**item {
            Item::Fact(fact) => ReadOnlyStatus::read(fact),
            _ => None,
        });
        assert_eq!(status.map(|status| status.is_read_only), Some(to == Switch::On));
    }
    assert!(does(&mut world, bob, &question).starts_with("Forbidden"));
}

#[test]
fn ops_say_who_may_write_and_set_the_topic() {
    let (mut world, [ann, bob, eve]) = people();
    let mut set = |writers| {
        let set = SetRoom { room: tea(), door: None, listing: None, writers: Some(writers) };
        assert_eq!(does(&mut world, ann, &set), "done");
        let mid = 10 * writers as u128;
        [ann, bob, eve].map(|id| says(&mut world, id, mid).starts_with("replicated"))
    };
    assert_eq!(set(Writers::Members), [true, true, false]);
    assert_eq!(set(Writers::Registered), [true, false, false]);
    assert_eq!(set(Writers::Ops), [true, false, false]);
    let topic = |n| Topic { request: RequestId(n), room: "tea".into(), text: Some("milk".into()) };
    let refused = answer(&mut world, bob, |n| topic(n).into());
    assert_eq!(refused, "Forbidden: only the founder and ops write in tea");
}

#[test]
fn whoever_comes_later_is_told_who_set_the_topic() {
    let (mut world, [ann, bob, _]) = people();
    let topic = |n| Topic { request: RequestId(n), room: "tea".into(), text: Some("milk".into()) };
    answer(&mut world, ann, |n| topic(n).into());
    says(&mut world, bob, 1);
    let (cid, _) = world.guest("cid");
    let told = does(&mut world, cid, &TopicLine { room: tea() });
    assert!(told.starts_with("page ann sets the topic: milk"), "{told}");
}

#[test]
fn who_looks_in_is_put_out_when_a_room_is_closed_and_who_joined_it_stays() {
    let (mut world, [ann, bob, eve]) = people();
    assert_eq!(does(&mut world, ann, &door(Door::Invited)), "done");
    assert_eq!(world.heard(eve), ["out of tea: ann, the room is now private"]);
    world.say(ann, room("tea"), 1, "hello");
    assert_eq!((world.heard(bob), world.heard(eve)), (vec!["ann: hello".to_string()], vec![]));
    let shut =
        "Forbidden: you may not go to tea; ask a moderator to add you, or choose another name";
    assert_eq!([Mode::Join, Mode::Watch].map(|mode| opens(&mut world, eve, mode)), [shut; 2]);
}

#[test]
fn whoever_is_let_in_joins_once_and_needs_it_again_after_he_was_put_out() {
    let (mut world, [ann, bob, eve]) = people();
    does(&mut world, ann, &door(Door::Invited));
    let let_in = LetIn { room: tea(), whom: whom("eve") };
    assert_eq!(does(&mut world, bob, &let_in), "Forbidden: only moderators of tea can do that");
    assert_eq!(does(&mut world, ann, &let_in), "done");
    assert_eq!(opens(&mut world, eve, Mode::Watch), "Forbidden: join tea first");
    assert_eq!(opens(&mut world, eve, Mode::Join), "open tea: ");
    let kick = |n| Kick {
        request: RequestId(n),
        room: "tea".into(),
        nick: "eve".into(),
        reason: "spam".into(),
    };
    assert_eq!(answer(&mut world, ann, |n| kick(n).into()), "done");
    let out = "Kicked: ann removed you from tea (spam); only a moderator can add you again";
    assert_eq!(opens(&mut world, eve, Mode::Join), out);
    does(&mut world, ann, &let_in);
    assert_eq!(opens(&mut world, eve, Mode::Join), "open tea: ");
}

/// What somebody is told when he puts another one out.
fn puts_out(world: &mut World, id: SessionId, nick: &str) -> String {
    let (room, nick, reason) = ("tea".into(), nick.into(), "spam".into());
    answer(world, id, |n| Kick { request: RequestId(n), room, nick, reason }.into())
}

#[test]
fn whoever_is_put_out_before_he_comes_has_to_be_let_in_again() {
    let (mut world, [ann, _, eve]) = people();
    does(&mut world, ann, &door(Door::Invited));
    let let_in = LetIn { room: tea(), whom: whom("eve") };
    let out = "Kicked: ann removed you from tea (spam); only a moderator can add you again";
    for _ in 0..2 {
        assert_eq!(does(&mut world, ann, &let_in), "done");
        assert_eq!(puts_out(&mut world, ann, "eve"), "done");
        assert_eq!(opens(&mut world, eve, Mode::Join), out);
    }
    assert_eq!(does(&mut world, ann, &let_in), "done");
    assert_eq!(does(&mut world, ann, &ban("eve", 60_000)), "done");
    world.pass_ms(61_000);
    world.take(eve);
    assert_eq!(opens(&mut world, eve, Mode::Join), out, "the ban is over");
}

#[test]
fn nobody_learns_of_a_closed_room_by_being_put_out_where_he_never_was() {
    let (mut world, [ann, _, eve]) = people();
    does(&mut world, ann, &door(Door::Invited));
    assert_eq!(puts_out(&mut world, ann, "eve"), "Invalid: eve is not in tea");
    let shut =
        "Forbidden: you may not go to tea; ask a moderator to add you, or choose another name";
    assert_eq!(opens(&mut world, eve, Mode::Join), shut);
}

#[test]
fn somebody_who_writes_without_ever_being_there_is_put_out() {
    let (mut world, [ann, ..]) = people();
    let (cid, _) = world.guest("cid");
    assert_eq!(says(&mut world, cid, 1), "replicated on 1");
    let kick = |n| Kick {
        request: RequestId(n),
        room: "tea".into(),
        nick: "cid".into(),
        reason: "spam".into(),
    };
    assert_eq!(answer(&mut world, ann, |n| kick(n).into()), "done");
    assert_eq!(
        says(&mut world, cid, 2),
        "Kicked: ann removed you from tea (spam); rejoin it first"
    );
}

#[test]
fn a_room_is_handed_to_a_member_and_not_back_by_who_had_it() {
    let (mut world, [ann, bob, _]) = people();
    let to = |nick| HandOver { room: tea(), to: whom(nick) };
    let no_member = "Invalid: eve is not a member of tea; they must join it first";
    assert_eq!(does(&mut world, ann, &to("eve")), no_member);
    assert_eq!(does(&mut world, ann, &to("bob")), "done");
    assert_eq!(world.heard(bob), ["ann makes bob founder"]);
    assert_eq!(does(&mut world, ann, &to("ann")), "Forbidden: only the founder of tea can do that");
    let rooms = world.replica.rooms();
    let ranks = ["ann", "bob"].map(|nick| rooms.rank(tea(), rooms.account(nick).unwrap()));
    assert_eq!(ranks, [Rank::Op, Rank::Founder]);
}

#[test]
fn a_group_is_there_in_one_step_and_asked_for_again_it_is_the_same() {
    let (mut world, [ann, bob, eve]) = people();
    let group = Group { name: None, people: vec![whom("bob"), whom("bob")] };
    for _ in 0..2 {
        assert_eq!(does(&mut world, ann, &group), "open ann-bob: ");
    }
    let rooms = world.replica.rooms();
    let room = rooms.find("ann-bob").unwrap();
    let members = rooms.members(room).filter_map(|account| rooms.nick(account));
    let members: BTreeSet<String> = members.collect();
    assert_eq!((members, rooms.count()), (["ann", "bob"].map(String::from).into(), 2));
    assert_eq!(does(&mut world, bob, &group), "Invalid: a group needs you and 1 to 30 other users");
    let taken = Group { name: Some("ann-bob".into()), people: vec![whom("ann")] };
    let refused = does(&mut world, eve, &taken);
    assert_eq!(refused, "Conflict: ann-bob can't be created; choose another name");
    assert_eq!(world.heard(eve), NOTHING);
}

/// Somebody wants to hear nothing of ann any more.
fn ignores_ann(world: &mut World, id: SessionId) {
    let ann = world.replica.rooms().account("ann").unwrap();
    let ignored = Set { what: Setting::Ignored(ann), to: Switch::On };
    assert_eq!(does(world, id, &ignored), "done");
}

#[test]
fn nobody_is_put_into_a_new_group_by_whom_he_ignores() {
    let (mut world, [ann, bob, eve]) = people();
    let with =
        |people: &[&str]| Group { name: None, people: people.iter().copied().map(whom).collect() };
    assert_eq!(does(&mut world, ann, &with(&["bob"])), "open ann-bob: ");
    ignores_ann(&mut world, bob);
    let no = "Forbidden: bob can't be added to a new group; ask them first, then invite them";
    assert_eq!(does(&mut world, ann, &with(&["eve", "bob"])), no);
    assert_eq!(does(&mut world, ann, &with(&["bob"])), "open ann-bob: ", "it is there");
    assert_eq!(does(&mut world, eve, &with(&["ann", "bob"])), "open eve-ann-bob: ");
}

#[test]
fn whoever_is_let_in_by_somebody_whom_he_ignores_may_join_and_is_not_told_so() {
    let (mut world, [ann, ..]) = people();
    does(&mut world, ann, &door(Door::Invited));
    let [cid, dan] = ["cid", "dan"].map(|nick| world.guest(nick).0);
    ignores_ann(&mut world, dan);
    let told = [(cid, "cid"), (dan, "dan")].map(|(id, nick)| {
        does(&mut world, id, &Follow {});
        assert_eq!(does(&mut world, ann, &LetIn { room: tea(), whom: whom(nick) }), "done");
        (world.heard(id).len(), opens(&mut world, id, Mode::Join))
    });
    assert_eq!(told, [1, 0].map(|told| (told, "open tea: ".to_string())));
}

#[test]
fn a_group_is_there_once_the_other_servers_have_heard_of_it() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let [ann, _] = ["ann", "bob"].map(|nick| world.guest(nick).0);
    world.sent.clear();
    let told = does(&mut world, ann, &Group { name: None, people: vec![whom("bob")] });
    assert!(told.starts_with("open ann-bob: "), "{told}");
    let asked = world.sent.iter().filter(|(_, frame)| matches!(**frame, Frame::Settle(_)));
    assert_eq!(asked.count(), 1);
}

/// Another server, which has heard of each log up to the first event of that kind.
fn having_heard_upto(kind: u16, world: &World) -> World {
    let mut heard = Disk::default();
    for (log, entries) in &world.disk.as_ref().unwrap().logs {
        let upto = entries.iter().position(|entry| entry.event.kind == kind).unwrap();
        let events = entries[..=upto].iter().map(|entry| (*log, (*entry.event).clone()));
        heard.append(&events.collect::<Vec<_>>());
    }
    let mut other = world_as(2, Limits::default(), 2, &heard.load());
    other.disk = Some(heard);
    other
}

#[test]
fn a_group_whose_server_died_while_it_told_the_others_is_made_whole_by_the_next() {
    let mut world = with_disk(Limits::default(), 1);
    let ((ann, welcome), (bob, _)) = (world.guest("ann"), world.guest("bob"));
    does(&mut world, bob, &Set { what: Setting::Word("tea".into()), to: Switch::On });
    let group = Group { name: None, people: vec![whom("bob")] };
    let group = asked(9, &group);
    world.ask(ann, group.clone());
    let mut other = having_heard_upto(RoomCreate::KIND, &world);
    other.link(1);
    let ann = other.again(&welcome, Vec::new());
    other.ask(ann, group);
    let rooms = other.replica.rooms();
    let room = rooms.find("ann-bob").unwrap();
    assert_eq!((rooms.members(room).count(), Rules::of(rooms, room).door), (2, Door::Invited));
}

#[test]
fn nobody_joins_a_group_of_which_a_dying_server_told_no_more_than_that_it_is_there() {
    let mut world = with_disk(Limits::default(), 1);
    let [ann, _] = ["ann", "bob"].map(|nick| world.guest(nick).0);
    does(&mut world, ann, &Group { name: Some("tea".into()), people: vec![whom("bob")] });
    let mut other = having_heard_upto(RoomCreate::KIND, &world);
    other.link(1);
    let (eve, _) = other.guest("eve");
    let shut =
        "Forbidden: you may not go to tea; ask a moderator to add you, or choose another name";
    assert_eq!(opens(&mut other, eve, Mode::Join), shut);
}

#[test]
fn two_groups_of_one_name_that_are_made_at_once_are_two_rooms() {
    let (mut world, [ann, _, eve]) = people();
    world.fsync = Fsync::WhenToldTo;
    for id in [ann, eve] {
        let group = Group { name: Some("den".into()), people: vec![whom("bob")] };
        assert_eq!(does(&mut world, id, &group), "");
    }
    world.fsync = Fsync::AtOnce;
    world.persist_all();
    let told = [ann, eve].map(|id| world.heard(id).concat());
    assert!(told[0].contains("open den: ") && told[1].contains("open den~"), "{told:?}");
    let rooms = world.replica.rooms();
    let dens = rooms.rooms().filter(|(_, name)| name.starts_with("den"));
    let people: Vec<usize> = dens.map(|(room, _)| rooms.members(room).count()).collect();
    assert_eq!(people, [2, 2]);
}

#[test]
fn a_ban_that_is_made_longer_for_the_same_reason_lasts_longer() {
    let (mut world, [ann, bob, _]) = people();
    assert_eq!(does(&mut world, ann, &ban("bob", 60_000)), "done");
    assert_eq!(does(&mut world, ann, &ban("bob", 0)), "done");
    world.pass_ms(61_000);
    world.take(bob);
    let told = opens(&mut world, bob, Mode::Join);
    assert!(told.starts_with("Kicked: ann banned you from tea"), "{told}");
}

#[test]
fn a_ban_of_somebody_who_is_not_there_is_no_line_in_the_room() {
    let (mut world, [ann, bob, _]) = people();
    world.guest("cid");
    assert_eq!(does(&mut world, ann, &ban("cid", 0)), "done");
    assert_eq!(world.heard(bob), NOTHING);
}

#[test]
fn a_ban_of_which_a_part_would_not_count_is_not_written_at_all() {
    let (mut world, [ann, ..]) = people();
    let bob = world.replica.rooms().account("bob").unwrap();
    // He joined at a server whose clock was an hour ahead.
    let key = Key { hlc: Hlc::at_ms(WALL_MS + 3_600_000), ..Key::MIN };
    let joined = Register::Member { key, state: Membership::Joined };
    world.replica.chat.rooms.write_for_tests(RegisterKey::Member(tea(), bob), joined);
    let written = world.written.len();
    let told = does(&mut world, ann, &ban("bob", 0));
    assert!(told.starts_with("ClockSkew: "), "{told}");
    assert_eq!(world.written.len(), written);
}

#[test]
fn whoever_registers_is_told_that_he_may_write_where_only_such_people_do() {
    let (mut world, [ann, bob, _]) = people();
    does(&mut world, bob, &Follow {});
    let writers = Some(Writers::Registered);
    does(&mut world, ann, &SetRoom { room: tea(), door: None, listing: None, writers });
    let silence = |world: &mut World| match told_of_room(world, bob) {
        Some(With::Room { silence, .. }) => silence,
        other => panic!("{other:?}"),
    };
    assert_eq!(silence(&mut world), "only registered users can post in tea");
    let (name, device) = ("bob".to_string(), "phone".to_string());
    let password = Secret::new("correct horse");
    assert_eq!(does(&mut world, bob, &register::Register { name, password, device }), "done");
    assert_eq!(silence(&mut world), "");
}

#[test]
fn a_private_room_can_start_with_its_founder_alone() {
    let (mut world, [ann, bob, _]) = people();
    let alone = |name: Option<&str>| Group { name: name.map(str::to_owned), people: vec![] };
    assert_eq!(does(&mut world, ann, &alone(Some("plans"))), "open plans: ");
    let rooms = world.replica.rooms();
    let room = rooms.find("plans").unwrap();
    assert_eq!((Rules::of(rooms, room).door, rooms.members(room).count()), (Door::Invited, 1));
    assert!(does(&mut world, bob, &alone(Some("plans"))).contains("choose another name"));
    assert!(does(&mut world, bob, &alone(None)).starts_with("Invalid"));
}
