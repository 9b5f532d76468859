//! Duplicate changes: no event is written if the value is already set, and otherwise it is shown
//! once.

use crate::chat::features::{Keep, Kick, LegacyRequest, Nick, Role, Topic};
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::types::event::{Event, Rank, Retention};
use crate::types::id::{AccountId, Log, Mid, Origin, RequestId, SessionId};
use crate::types::time::Hlc;
use crate::types::vector::Vector;
use crate::wire::frame::Frame;
use crate::wire::session::{Attach, Mode, Opened, Request, Welcome};

const NOTHING: [&str; 0] = [];
const S2: Log = Log::of(Origin::at(WALL_MS, 2));

/// s1 of two linked servers. Ann founded the lobby and set its topic, and bob joined it.
fn lobby() -> (World, SessionId, Welcome) {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let (ann, welcome) = world.guest("ann");
    let (bob, _) = world.guest("bob");
    world.open(ann, "lobby", Mode::Join);
    world.open(bob, "lobby", Mode::Join);
    world.take(ann);
    assert_eq!(world.exchange(ann, tea), ["ann sets the topic: tea", "#3 topic of lobby: tea"]);
    (world, ann, welcome)
}

fn tea(n: u64) -> Request {
    topic("tea")(RequestId(n)).into()
}

fn topic(text: &str) -> impl FnOnce(RequestId) -> Topic {
    let text = Some(text.to_string());
    move |request| Topic { request, room: "lobby".into(), text }
}

/// A change as sent by clients that give it an ID.
fn named<A: LegacyRequest>(
    name: u128,
    make_request: impl FnOnce(RequestId) -> A,
) -> impl FnOnce(u64) -> Request {
    move |n| make_request(RequestId(n)).with_mid(RequestId(n), Mid::at(WALL_MS, name))
}

fn op(n: u64) -> Request {
    let room = "lobby".into();
    let nick = "bob".into();
    Request::from(Role { request: RequestId(n), room, nick, rank: Rank::Op })
}

fn keep(n: u64) -> Request {
    let keep = Retention { age_ms: 0, messages: 100 };
    Request::from(Keep { request: RequestId(n), room: "lobby".into(), keep })
}

fn kick(n: u64) -> Request {
    let room = "lobby".into();
    let nick = "bob".into();
    let reason = "enough".into();
    Request::from(Kick { request: RequestId(n), room, nick, reason })
}

/// A topic as the first event of server 2.
fn at_s2(text: &str, by: AccountId) -> Event {
    let topic = crate::types::event::Topic { nick: "ann".into(), text: text.into() };
    first_event(WALL_MS + 500, by, topic)
}

/// Reattaches ann with this cursor.
fn again(world: &mut World, welcome: &Welcome, cursor: Vector) -> (SessionId, Vec<String>) {
    let rooms = vec![Opened { room: "lobby".into(), since: Hlc::default() }];
    let token = welcome.token.clone();
    let id = world.attach(Attach { token, rooms, nick: None, cursor, ..guest("x") });
    let mut received = world.transcript(id);
    received.retain(|line| line != "token");
    (id, received)
}

#[test]
fn redundant_change_writes_no_event() {
    let (mut world, ann, _) = lobby();
    let written = world.written.len();
    assert_eq!(world.exchange(ann, tea), ["#4 topic of lobby: tea"]);
    assert_eq!(world.written.len(), written);
    // The kick also shows the end of Bob's role.
    for (request, shown) in [op, keep, kick].into_iter().zip([1, 1, 2]) {
        assert_eq!(world.exchange(ann, request).len(), shown + 1, "it is shown and answered");
        let written = world.written.len();
        let again = world.exchange(ann, request);
        assert!(matches!(&again[..], [only] if only.ends_with(" done")), "{again:?}");
        assert_eq!(world.written.len(), written);
    }
}

#[test]
fn topic_retried_on_another_server_is_shown_once() {
    let (mut world, ann, welcome) = lobby();
    let own = Log::of(world.replica.node.config.me.origin);
    let before = world.replica.durable().upto(own) - 1;
    world.receive_events([at_s2("tea", welcome.account)]);
    assert_eq!(world.transcript(ann), NOTHING);
    let missed = |cursor: Vector| again(&mut world, &welcome, cursor).1;
    let cursors = [vec![(own, before)], vec![(own, before), (S2, 1)]];
    let [neither, shown_there] =
        cursors.map(|seen| seen.into_iter().collect::<Vector>()).map(missed);
    assert_eq!(neither, ["welcome ann", "ann sets the topic: tea"]);
    assert_eq!(shown_there, ["welcome ann"], "she was shown it by server 2");
}

#[test]
fn same_topic_by_another_user_is_shown() {
    let (mut world, ann, _) = lobby();
    world.receive_events([at_s2("tea", AccountId::new(5))]);
    assert_eq!(world.transcript(ann), ["ann sets the topic: tea"]);
}

#[test]
fn client_ahead_of_server_rewrites_unchanged_value() {
    let (mut world, _, welcome) = lobby();
    let seen = [(Log::of(Origin::at(WALL_MS, 7)), 1)].into_iter().collect();
    let (two, _) = again(&mut world, &welcome, seen);
    let written = world.written.len();
    world.exchange(two, tea);
    assert_eq!(world.written.len(), written + 1, "it may have been changed since");
}

#[test]
fn topic_retried_after_failover_does_not_override_later_topic() {
    let (mut world, ann, welcome) = lobby();
    let (eve, _) = world.guest("eve");
    // Server 2 died before acknowledging it.
    world.receive_events([at_s2("milk", welcome.account)]);
    world.exchange(eve, |n| topic("cocoa")(RequestId(n)).into());
    assert_eq!(world.transcript(ann), ["ann sets the topic: milk", "eve sets the topic: cocoa"]);
    let written = world.written.len();
    assert_eq!(world.exchange(ann, named(1, topic("milk"))), ["#5 topic of lobby: cocoa"]);
    assert_eq!(world.written.len(), written);
}

#[test]
fn change_retried_during_write_is_written_once_and_answered_when_durable() {
    let (mut world, ann, welcome) = lobby();
    let two = world.again(&welcome, Vec::new());
    world.take(two);
    world.fsync = Fsync::Manual;
    let written = world.written.len();
    for id in [ann, two] {
        assert_eq!(world.exchange(id, named(9, topic("milk"))), NOTHING);
    }
    world.persist_all();
    assert_eq!(world.transcript(two), ["#5 topic of lobby: milk"]);
    assert_eq!(world.written.len(), written + 1);
}

#[test]
fn retried_nick_change_returns_current_nick() {
    let (mut world, ann, _) = lobby();
    let nick = |nick: &str| {
        let nick = nick.to_string();
        move |request| Nick { request, nick }
    };
    world.exchange(ann, named(1, nick("anna")));
    world.exchange(ann, named(2, nick("anne")));
    assert_eq!(world.exchange(ann, named(1, nick("anna"))), ["#6 named anne"]);
}

#[test]
fn change_may_share_id_with_message() {
    let (mut world, ann, _) = lobby();
    world.send_message(ann, room("lobby"), 1, "hello");
    world.take(ann);
    let set = ["ann sets the topic: milk", "#5 topic of lobby: milk"];
    assert_eq!(world.exchange(ann, named(1, topic("milk"))), set);
}

#[test]
fn rank_and_retention_set_on_two_servers_are_shown_once() {
    let (mut world, ann, _) = lobby();
    for request in [op, keep] {
        world.exchange(ann, request);
    }
    let set = world.written.split_off(world.written.len() - 2);
    let again = (1..).zip(&set).map(|(seq, event)| {
        let hlc = Hlc::at_ms(WALL_MS + 500 + seq);
        let mid = Mid::at(WALL_MS, seq.into());
        Event { seq, hlc, mid, ..(**event).clone() }
    });
    world.receive_events(again);
    assert_eq!(world.transcript(ann), NOTHING);
}

#[test]
fn retried_nick_claim_waits_for_peers_again() {
    let (mut world, ann, _) = lobby();
    let anna = |request| Nick { request, nick: "anna".into() };
    world.exchange(ann, named(1, anna));
    world.sent.clear();
    assert_eq!(world.exchange(ann, named(1, anna)), ["#5 named anna"]);
    let requested = world.sent.iter().filter(|(_, frame)| matches!(**frame, Frame::Settle(_)));
    assert_eq!(requested.count(), 1);
}
