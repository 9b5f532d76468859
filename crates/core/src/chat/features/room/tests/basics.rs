//! The basic room operations and permissions, checked by everything that each user receives.

use crate::chat::features::{
    Close, Keep, Kick, LegacyRequest, ListRooms, Nick, Open, Role, Topic, Who,
};
use crate::chat::tests::transcript::NOBODY;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::types::event::{Event, Rank, Retention};
use crate::types::id::{AccountId, Mid, RequestId, SessionId};
use crate::wire::Raw;
use crate::wire::session::{CloseMode, Mode, NICK_CHARS_MAX, Plain, Request, TOPIC_BYTES_MAX};

const NOTHING: [&str; 0] = [];

pub(crate) fn open(room: &str, last: u32, mode: Mode) -> impl FnOnce(u64) -> Request {
    let room = room.to_string();
    move |n| Request::from(Open { request: RequestId(n), room, last, mode })
}

fn close(mode: CloseMode) -> impl FnOnce(u64) -> Request {
    move |n| Request::from(Close { request: RequestId(n), room: "lobby".into(), mode })
}

fn kick(nick: &str) -> impl FnOnce(u64) -> Request {
    let nick = nick.to_string();
    move |n| {
        let room = "lobby".into();
        let reason = "enough".into();
        Request::from(Kick { request: RequestId(n), room, nick, reason })
    }
}

fn role(nick: &str, rank: Rank) -> impl FnOnce(u64) -> Request {
    let nick = nick.to_string();
    move |n| Request::from(Role { request: RequestId(n), room: "lobby".into(), nick, rank })
}

fn topic(room: &str, text: Option<&str>) -> impl FnOnce(u64) -> Request {
    let room = room.to_string();
    let text = text.map(str::to_string);
    move |n| Request::from(Topic { request: RequestId(n), room, text })
}

fn keep(keep: Retention) -> impl FnOnce(u64) -> Request {
    move |n| Request::from(Keep { request: RequestId(n), room: "lobby".into(), keep })
}

fn nick(nick: &str) -> impl FnOnce(u64) -> Request {
    let nick = nick.to_string();
    move |n| Request::from(Nick { request: RequestId(n), nick })
}

fn who(n: u64) -> Request {
    Request::from(Who { request: RequestId(n), room: "Lobby".into() })
}

fn list(n: u64) -> Request {
    Request::from(ListRooms { request: RequestId(n) })
}

/// Ann, who founded the lobby, and bob, who joined it.
fn lobby() -> (World, SessionId, SessionId) {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, _) = world.guest("ann");
    let (bob, _) = world.guest("bob");
    assert_eq!(world.exchange(ann, open("Lobby", 0, Mode::Join)), ["#1 open Lobby: "]);
    assert_eq!(world.exchange(bob, open("lobby", 5, Mode::Join)), ["#2 open Lobby: "]);
    assert_eq!(world.transcript(ann), ["bob joins"]);
    (world, ann, bob)
}

#[test]
fn first_join_founds_room_and_delivers_events() {
    let (mut world, ann, bob) = lobby();
    world.send_message(bob, room("LOBBY"), 1, "hello");
    assert_eq!(world.transcript(bob), ["bob: hello", "#3 replicated on 1"]);
    assert_eq!(world.transcript(ann), ["bob: hello"]);
    // Joining again changes nothing.
    assert_eq!(
        world.exchange(bob, open("lobby", 2, Mode::Join)),
        ["#4 open Lobby: bob: hello", "token"]
    );
    assert_eq!(world.transcript(ann), NOTHING);
    assert_eq!(world.exchange(ann, who), ["#5 in Lobby: ann founder at s1, bob member at s1"]);
    let (eve, _) = world.guest("eve");
    assert_eq!(world.exchange(eve, open("lobby", 0, Mode::Watch)), ["#6 open Lobby: "]);
    let users = "#7 in Lobby: ann founder at s1, bob member at s1, eve member watching at s1";
    assert_eq!(world.exchange(eve, who), [users]);
    let rooms = "#8 rooms Lobby () 3 people 1 messages";
    assert_eq!(world.exchange(eve, list), [rooms]);
}

#[test]
fn leaving_ends_membership_and_closing_does_not() {
    let (mut world, ann, bob) = lobby();
    assert_eq!(world.exchange(bob, close(CloseMode::Keep)), ["#3 done"]);
    world.send_message(ann, room("lobby"), 1, "hello");
    assert_eq!((world.transcript(ann).len(), world.transcript(bob)), (2, vec![]));
    assert_eq!(world.exchange(ann, who), ["#5 in Lobby: ann founder at s1, bob member at "]);
    let again = ["#6 Unknown: you are not in lobby"];
    assert_eq!(world.exchange(bob, close(CloseMode::Keep)), again);
    assert_eq!(world.exchange(bob, close(CloseMode::Leave)), ["#7 done"]);
    assert_eq!(world.transcript(ann), ["bob leaves"]);
    let again = ["#8 done"];
    assert_eq!(
        world.exchange(bob, close(CloseMode::Leave)),
        again,
        "the first response may have been lost"
    );
    assert_eq!(world.exchange(ann, who), ["#9 in Lobby: ann founder at s1"]);
    assert_eq!(world.exchange(ann, close(CloseMode::Leave)), ["#10 done"]);
    assert_eq!(world.exchange(bob, who), ["#11 in Lobby: "]);
}

#[test]
fn leaving_in_one_session_closes_all() {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, welcome) = world.guest("ann");
    world.open(ann, "lobby", Mode::Join);
    let two = world.again(&welcome, Vec::new());
    world.take(two);
    world.open(two, "lobby", Mode::Watch);
    assert_eq!(world.exchange(ann, close(CloseMode::Leave)), ["#3 done"]);
    assert_eq!(world.transcript(two), ["ann leaves", "left lobby"]);
}

#[test]
fn only_moderators_kick_and_set_roles_and_policies() {
    let (mut world, ann, bob) = lobby();
    let (eve, _) = world.guest("eve");
    world.open(eve, "lobby", Mode::Join);
    world.take(bob);
    let expected = "Forbidden: only moderators of lobby can do that";
    assert_eq!(world.exchange(bob, kick("eve")), [format!("#4 {expected}")]);
    assert_eq!(world.exchange(bob, role("bob", Rank::Op)), [format!("#5 {expected}")]);
    assert_eq!(world.exchange(bob, keep(Retention::default())), [format!("#6 {expected}")]);
    world.take(ann);
    let made = ["ann makes bob op", "#7 done"];
    assert_eq!(world.exchange(ann, role("bob", Rank::Op)), made);
    assert_eq!(world.transcript(bob), ["ann makes bob op"]);
    assert_eq!(world.exchange(bob, kick("eve")), ["bob kicks eve: enough", "#8 done"]);
    assert_eq!(world.transcript(eve)[1..], ["bob kicks eve: enough", "out of Lobby: bob, enough"]);
    let founder = "Invalid: the founder's role can't be changed";
    assert_eq!(world.exchange(bob, role("ann", Rank::Member)), [format!("#9 {founder}")]);
    assert_eq!(world.exchange(bob, role("eve", Rank::Founder)), [format!("#10 {founder}")]);
    let no_kick = "#11 Forbidden: the founder of a room can't be removed from it";
    assert_eq!(world.exchange(bob, kick("ann")), [no_kick]);
    let self_kick = "#12 Invalid: you can't kick yourself; leave the room instead";
    assert_eq!(world.exchange(bob, kick("bob")), [self_kick]);
    assert_eq!(world.exchange(bob, kick("eve")), ["#13 done"], "she is out");
    assert_eq!(world.exchange(bob, kick("nobody")), ["#14 Unknown: no user is named \"nobody\""]);
    let lost = ["ann makes bob member", "#15 done"];
    world.take(ann);
    assert_eq!(world.exchange(ann, role("bob", Rank::Member)), lost);
    world.take(bob);
    assert_eq!(world.exchange(bob, kick("eve")), [format!("#16 {expected}")]);
}

#[test]
fn kicked_user_can_do_nothing_until_rejoining() {
    let (mut world, ann, bob) = lobby();
    assert_eq!(world.exchange(ann, kick("bob")), ["ann kicks bob: enough", "#3 done"]);
    world.take(bob);
    let removed = "Kicked: ann removed you from lobby (enough); rejoin it first";
    world.send_message(bob, room("lobby"), 1, "hello");
    assert_eq!(world.transcript(bob), [format!("#4 {removed}")]);
    assert_eq!(world.exchange(bob, topic("lobby", Some("tea"))), [format!("#5 {removed}")]);
    assert_eq!(world.exchange(bob, topic("lobby", None)), ["#6 topic of Lobby: "], "bob can read");
    assert_eq!(world.exchange(bob, open("lobby", 0, Mode::Join)), ["#7 open Lobby: "]);
    world.send_message(bob, room("lobby"), 2, "again");
    assert_eq!(world.transcript(bob), ["bob: again", "#8 replicated on 1"]);
}

#[test]
fn watcher_can_be_kicked() {
    let (mut world, ann, _) = lobby();
    let (eve, _) = world.guest("eve");
    world.open(eve, "lobby", Mode::Watch);
    assert_eq!(world.exchange(ann, kick("eve")), ["ann kicks eve: enough", "#4 done"]);
    assert_eq!(world.transcript(eve), ["ann kicks eve: enough", "out of Lobby: ann, enough"]);
}

#[test]
fn topic_is_bounded_and_set_by_anyone_not_kicked() {
    let (mut world, ann, bob) = lobby();
    let set = ["bob sets the topic: tea", "#3 topic of Lobby: tea"];
    assert_eq!(world.exchange(bob, topic("LOBBY", Some("tea"))), set);
    assert_eq!(world.transcript(ann), ["bob sets the topic: tea"]);
    assert_eq!(world.exchange(ann, topic("lobby", None)), ["#4 topic of Lobby: tea"]);
    let unknown = "#5 Unknown: there is no room \"tea\"; join it or send a message to create it";
    assert_eq!(world.exchange(ann, topic("tea", None)), [unknown]);
    let longest = "x".repeat(TOPIC_BYTES_MAX);
    assert_eq!(world.exchange(ann, topic("lobby", Some(&longest))).len(), 2);
    let long = world.exchange(ann, topic("lobby", Some(&format!("{longest}x"))));
    assert_eq!(long, ["#7 Invalid: the topic is 1025 bytes long; the limit is 1024"]);
    let rooms = world.exchange(bob, list);
    assert!(rooms.last().unwrap().ends_with(" 2 people 0 messages"), "{rooms:?}");
}

#[test]
fn nick_is_unique_and_change_is_shown_to_neighbours() {
    let (mut world, ann, bob) = lobby();
    let (eve, _) = world.guest("eve");
    let taken = "#3 Conflict: \"ANN\" is taken; choose another nick";
    assert_eq!(world.exchange(bob, nick("ANN")), [taken]);
    assert_eq!(world.exchange(bob, nick("rob")), ["bob is rob now", "#4 named rob"]);
    assert_eq!(
        (world.transcript(ann), world.transcript(eve)),
        (vec!["bob is rob now".to_string()], vec![])
    );
    assert_eq!(world.exchange(bob, nick("rob")), ["#5 named rob"], "no news");
    assert_eq!(world.exchange(bob, nick("Rob")), ["rob is Rob now", "#6 named Rob"]);
    assert_eq!(world.exchange(eve, nick("bob")), ["#7 named bob"], "it is free again");
    let long = "x".repeat(NICK_CHARS_MAX + 1);
    let received = world.exchange(eve, nick(&long));
    assert_eq!(received, ["#8 Invalid: the nick has 33 characters; the limit is 32"]);
}

#[test]
fn taken_nick_in_attach_gets_suffix() {
    let mut world = with_disk(Limits::default(), 1);
    world.guest("ann");
    let (_, welcome) = world.guest("ann");
    assert!(welcome.nick.starts_with("ann~") && welcome.nick.len() == 10, "{}", welcome.nick);
}

#[test]
fn retention_policy_is_bounded_and_announced() {
    let (mut world, ann, bob) = lobby();
    let some = Retention { age_ms: 0, messages: 1_000_000 };
    let expected = "ann keeps Retention { age_ms: 0, messages: 1000000 }";
    assert_eq!(world.exchange(ann, keep(some)), [expected, "#3 done"]);
    assert_eq!(world.transcript(bob), [expected]);
    let more = Retention { age_ms: 0, messages: 1_000_001 };
    let forbidden = "#4 Invalid: a room keeps at most 1000000 messages, or all of them";
    assert_eq!(world.exchange(ann, keep(more)), [forbidden]);
}

#[test]
fn rooms_open_in_a_session_are_bounded() {
    let limits = Limits { session_rate: 1_000_000, ..Limits::default() };
    let mut world = with_disk(limits, 1);
    let (ann, _) = world.guest("ann");
    for n in 0..256 {
        world.open(ann, &format!("room-{n}"), Mode::Watch);
    }
    let received = world.exchange(ann, open("one-more", 0, Mode::Watch));
    assert_eq!(received, ["#257 Forbidden: you have 256 rooms open; close one first"]);
    let received = world.exchange(ann, open("room-7", 0, Mode::Watch));
    assert_eq!(received, ["#258 open room-7: "]);
}

#[test]
fn kick_applies_before_it_is_persisted() {
    let (mut world, ann, bob) = lobby();
    world.fsync = Fsync::Manual;
    world.exchange(ann, kick("bob"));
    world.send_message(bob, room("lobby"), 1, "but");
    let reason = "Kicked: ann removed you from Lobby (enough); rejoin it first";
    assert_eq!(world.transcript(bob), [format!("#4 {}", reason.replace("Lobby", "lobby"))]);
    world.persist_all();
    assert_eq!(world.transcript(bob), ["ann kicks bob: enough", "out of Lobby: ann, enough"]);
    world.transcript(ann);
    // A user who rejoins can post immediately.
    world.submit(bob, open("lobby", 0, Mode::Join)(5));
    world.send_message(bob, room("lobby"), 2, "sorry");
    world.persist_all();
    let received = world.transcript(ann);
    assert_eq!(received.last().map(String::as_str), Some("bob: sorry"), "{received:?}");
}

#[test]
fn direct_conversations_are_bounded_in_total_and_per_initiator() {
    let limits = Limits { conversations: 3, conversations_each: 1, ..Limits::default() };
    let mut world = with_disk(limits, 1);
    let [ann, bob, cid] = ["ann", "bob", "cid"].map(|nick| world.guest(nick).0);
    world.guest("dan");
    let to = |nick: &str| crate::wire::session::Target::Nick(nick.into());
    let mut mid = 0;
    let mut post = |world: &mut World, from, nick| {
        mid += 1;
        world.send_message(from, to(nick), mid, "psst");
        world.transcript(from).pop().unwrap()
    };
    assert_eq!(post(&mut world, ann, "bob"), "#1 replicated on 1");
    let refused = "Forbidden: you have reached the limit of 1 conversations started on this \
                   server; the server operator can raise the limit";
    assert_eq!(post(&mut world, ann, "cid"), format!("#2 {refused}"));
    assert_eq!(post(&mut world, ann, "bob"), "#3 replicated on 1", "what was begun goes on");
    assert_eq!(post(&mut world, bob, "ann"), "#4 replicated on 1", "and is answered");
    assert_eq!(
        post(&mut world, bob, "cid"),
        "#5 replicated on 1",
        "what others begin counts for them"
    );
    assert_eq!(post(&mut world, cid, "ann"), "#6 replicated on 1");
    assert_eq!(post(&mut world, ann, "cid"), "#7 replicated on 1");
    let (eve, _) = world.guest("eve");
    let refused = "Forbidden: the cluster has reached the limit of 3 conversations; the server \
                   operator can raise the limit";
    assert_eq!(post(&mut world, eve, "bob"), format!("#8 {refused}"));
    assert_eq!(post(&mut world, cid, "bob"), "#9 replicated on 1");
}

#[test]
fn persisting_older_kick_does_not_clear_pending_one() {
    let (mut world, ann, bob) = lobby();
    world.exchange(ann, role("bob", Rank::Op));
    let (eve, _) = world.guest("eve");
    let (dan, _) = world.guest("dan");
    world.exchange(eve, open("lobby", 0, Mode::Watch));
    world.fsync = Fsync::Manual;
    // During this write eve is kicked and rejoins, so both are in the next write.
    world.send_message(dan, room("elsewhere"), 1, "wait");
    world.exchange(ann, kick("eve"));
    world.exchange(eve, open("lobby", 0, Mode::Join));
    let step = |world: &mut World| {
        world.persist();
        world.run_until_idle();
    };
    step(&mut world);
    // During that write she is kicked again.
    world.exchange(bob, kick("eve"));
    step(&mut world);
    world.take(eve);
    world.send_message(eve, room("lobby"), 2, "but");
    let received = world.transcript(eve);
    let reason = "bob removed you from lobby (enough); rejoin it first";
    assert!(received.iter().any(|received| received.ends_with(reason)), "{received:?}");
    world.persist_all();
    assert!(!world.transcript(ann).iter().any(|received| received == "eve: but"));
    assert!(
        world.replica.chat.sessions.uncommitted.kicking.is_empty(),
        "what is written is on its way no more"
    );
}

#[test]
fn kick_cannot_be_turned_into_leave() {
    let (mut world, ann, bob) = lobby();
    world.fsync = Fsync::Manual;
    world.exchange(ann, kick("bob"));
    assert_eq!(world.exchange(bob, close(CloseMode::Leave)), ["#4 done"]);
    world.persist_all();
    world.transcript(bob);
    let received = world.exchange(bob, open("lobby", 0, Mode::Watch));
    assert_eq!(received, ["#5 Kicked: ann removed you from lobby (enough); rejoin it first"]);
}

#[test]
fn attach_must_come_first_and_only_once() {
    let mut world = with_disk(Limits::default(), 1);
    let nobody = world.session();
    let received = world.exchange(nobody, who);
    assert_eq!(received, ["Protocol: the first request must be an attach"]);
    assert_eq!(world.closed, [nobody]);
    let (ann, _) = world.guest("ann");
    world.submit(ann, Request::Attach(guest("ann")));
    assert_eq!(world.transcript(ann), ["Protocol: this session is already attached"]);
    assert_eq!(world.closed, [nobody, ann]);
    assert_eq!(world.exchange(ann, who), NOTHING, "nothing is taken from it any more");
    assert_eq!(world.replica.chat.presence.entry_count(), 0);
}

#[test]
fn only_sign_in_features_are_allowed_before_attach() {
    let mut world = with_disk(Limits::default(), 1);
    let nobody = world.session();
    let who = |n| {
        let request = RequestId(n);
        let room = "lobby".into();
        Who { request, room }.with_mid(request, Mid::at(WALL_MS, 1))
    };
    assert_eq!(world.exchange(nobody, who), ["Protocol: the first request must be an attach"]);
    assert_eq!(world.closed, [nobody]);
}

#[test]
fn undecodable_request_ends_session() {
    let (mut world, ann, _) = lobby();
    let received = world.exchange(ann, |_| Request::Topic(Raw(vec![7, 9])));
    assert_eq!(received, ["Protocol: the body of a frame of kind 6 does not parse"]);
    assert_eq!(world.closed, [ann]);
}

#[test]
fn detach_ends_presence_immediately() {
    let (mut world, ann, bob) = lobby();
    world.exchange(bob, |n| Request::Detach(Plain { request: RequestId(n) }));
    assert_eq!(world.closed, [bob]);
    assert_eq!(world.exchange(ann, who), ["#4 in Lobby: ann founder at s1, bob member at "]);
    world.input(Input::SessionDown(bob));
    // A lost connection stays present for the grace period.
    world.input(Input::SessionDown(ann));
    let (eve, _) = world.guest("eve");
    assert_eq!(world.exchange(eve, who), ["#5 in Lobby: ann founder at s1, bob member at "]);
    world.pass_ms(30_000);
    world.take(eve);
    assert_eq!(world.exchange(eve, who), ["#6 in Lobby: ann founder at , bob member at "]);
}

#[test]
fn direct_message_reaches_only_both_parties() {
    let (mut world, ann, bob) = lobby();
    let (eve, _) = world.guest("eve");
    world.send_message(ann, crate::wire::session::Target::Nick("bob".into()), 1, "psst");
    assert_eq!(world.transcript(ann), ["ann to bob: psst", "#3 replicated on 1"]);
    assert_eq!(world.transcript(bob), ["ann to bob: psst"]);
    assert_eq!(world.transcript(eve), NOTHING);
    world.send_message(ann, crate::wire::session::Target::Nick("ann".into()), 2, "note");
    assert_eq!(world.transcript(ann), ["ann to ann: note", "#4 replicated on 1"], "once");
    world.send_message(ann, crate::wire::session::Target::Nick("zoe".into()), 3, "hm");
    assert_eq!(world.transcript(ann), ["#5 Unknown: no user is named \"zoe\""]);
    world.send_message(ann, account(NOBODY), 4, "hm");
    assert_eq!(world.transcript(ann), ["#6 Unknown: there is no such account"]);
}

#[test]
fn nick_change_is_shown_where_user_is_member_or_watcher() {
    let (mut world, ann, bob) = lobby();
    let (eve, _) = world.guest("eve");
    world.open(eve, "lobby", Mode::Watch);
    assert_eq!(world.exchange(eve, nick("eva"))[0], "eve is eva now");
    assert_eq!(world.transcript(ann), ["eve is eva now"], "who watches");
    world.exchange(bob, close(CloseMode::Keep));
    assert_eq!(world.exchange(bob, nick("rob")), ["#6 named rob"]);
    assert_eq!(world.transcript(ann), ["bob is rob now"], "a member that is not there");
    world.exchange(eve, close(CloseMode::Keep));
    world.exchange(eve, nick("evi"));
    assert_eq!(world.transcript(ann), NOTHING, "neither");
}

#[test]
fn kick_reason_is_bounded() {
    let (mut world, ann, bob) = lobby();
    let reason = |bytes: usize| {
        move |n| {
            let room = "lobby".into();
            let nick = "bob".into();
            let reason = "x".repeat(bytes);
            Request::from(Kick { request: RequestId(n), room, nick, reason })
        }
    };
    let long = world.exchange(ann, reason(TOPIC_BYTES_MAX + 1));
    assert_eq!(long, ["#3 Invalid: the reason is 1025 bytes long; the limit is 1024"]);
    assert_eq!(world.exchange(ann, reason(TOPIC_BYTES_MAX))[1], "#4 done");
    assert_eq!(world.transcript(bob).len(), 2);
}

/// A kick that another server accepted at this time, as its first event.
fn kicked_elsewhere(account: AccountId, ms: u64) -> Event {
    let nick = "ann".into();
    let account_nick = "bob".into();
    let reason = "enough".into();
    let kick = crate::types::event::Kick { nick, account, account_nick, reason };
    first_event(ms, AccountId::new(5), kick)
}

#[test]
fn kick_in_same_batch_as_join_stays_in_force() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let (ann, _) = world.guest("ann");
    let (bob, of_bob) = world.guest("bob");
    world.open(ann, "lobby", Mode::Join);
    world.fsync = Fsync::Manual;
    // The join and the kick queue up behind a write in progress.
    world.send_message(ann, room("lobby"), 1, "hello");
    assert_eq!(world.exchange(bob, open("lobby", 0, Mode::Join)), NOTHING);
    world.receive_events([kicked_elsewhere(of_bob.account, WALL_MS + 1000)]);
    world.persist_all();
    let received = world.transcript(bob);
    assert_eq!(received, ["#3 Kicked: ann removed you from lobby (enough); rejoin it first"]);
}

#[test]
fn late_kick_does_not_close_later_join() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let (bob, of_bob) = world.guest("bob");
    world.open(bob, "lobby", Mode::Join);
    world.receive_events([kicked_elsewhere(of_bob.account, WALL_MS - 1000)]);
    assert_eq!(world.transcript(bob), ["ann kicks bob: enough"], "and no more");
    world.send_message(bob, room("lobby"), 1, "hello");
    assert_eq!(world.transcript(bob)[0], "bob: hello");
}

#[test]
fn kick_during_reread_of_joined_room_stays_in_force() {
    let limits = Limits { recent_lines: 1, ..Limits::default() };
    let mut world = with_disk(limits, 1);
    let (ann, _) = world.guest("ann");
    let (bob, of_bob) = world.guest("bob");
    for id in [ann, bob] {
        world.open(id, "lobby", Mode::Join);
    }
    let two = world.again(&of_bob, Vec::new());
    world.take(two);
    let disk = world.disk.take().unwrap();
    // Bob is a member, so the room is read immediately. The cache overflows meanwhile.
    assert_eq!(world.exchange(two, open("lobby", 5, Mode::Join)), NOTHING);
    world.exchange(ann, kick("bob"));
    for n in 1..=3 {
        world.send_message(ann, room("lobby"), n, "hello");
    }
    let rows = disk.read(&world.reads[0].1);
    world.read_done(rows);
    let received = world.transcript(two);
    assert!(received[0].contains("Kicked: ann removed you from lobby"), "{received:?}");
    assert!(world.reads.is_empty(), "{:?}", world.reads);
}

#[test]
fn room_is_complete_when_all_servers_are_linked_and_nothing_is_missing() {
    let mut world = with_disk(Limits::default(), 3);
    for n in [2, 3] {
        world.link(n);
    }
    let (ann, _) = world.guest("ann");
    assert_eq!(world.exchange(ann, open("lobby", 0, Mode::Watch)), ["#1 open lobby: "]);
    let have = crate::wire::frame::Have {
        log: crate::types::id::Log::of(crate::types::id::Origin::at(WALL_MS, 2)),
        upto: 1,
        chain: 5,
    };
    let frame = crate::wire::frame::Frame::Have(crate::wire::frame::Haves { haves: vec![have] });
    world.input(Input::Frame(crate::types::id::LinkId(2), frame));
    let received = world.exchange(ann, open("lobby", 0, Mode::Watch));
    assert_eq!(received, ["#2 open lobby: , not complete"], "an event of s2 is missing");
    world.input(Input::LinkDown(crate::types::id::LinkId(2)));
    let received = world.exchange(ann, open("lobby", 0, Mode::Watch));
    assert_eq!(received, ["#3 open lobby: , not complete"], "s2 may have more");
}

#[test]
fn starting_conversation_costs_more_than_continuing() {
    let limits = Limits { session_rate: 60, ..Limits::default() };
    let mut world = with_disk(limits, 1);
    let (ann, _) = world.guest("ann");
    for n in 0..5 {
        world.guest(&format!("bob-{n}"));
    }
    let taken = |world: &mut World, names: &[u8]| {
        world.pass_ms(60_000);
        world.take(ann);
        let mut taken = 0;
        for name in names.iter().cycle() {
            let to = crate::wire::session::Target::Nick(format!("bob-{name}"));
            world.send_message(ann, to, 1000 * u128::from(*name) + taken, "psst");
            if !refused(&world.take(ann)).is_empty() {
                break;
            }
            taken += 1;
        }
        taken
    };
    let begun = taken(&mut world, &[0]);
    assert!((40..=42).contains(&begun), "{begun}: the first counts for 21");
    let more = taken(&mut world, &[0]);
    assert!((60..=62).contains(&more), "{more}: now each for one");
    let new = taken(&mut world, &[1, 2, 3, 4]);
    assert!((2..=4).contains(&new), "{new} with others");
}
