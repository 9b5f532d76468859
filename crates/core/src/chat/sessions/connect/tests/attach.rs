//! Attaching and reattaching: waits, session limits and token coverage.

use crate::chat::features;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::kit::Disk;
use crate::store::LoadedState;
use crate::store::register::{Register, RegisterKey};
use crate::types::event::Nick;
use crate::types::id::{AccountId, ClusterId, LinkId, Log, Origin, RequestId, RoomId, SessionId};
use crate::types::time::{Hlc, Key};
use crate::types::token::{Token, TokenKey};
use crate::types::vector::Vector;
use crate::wire::frame::{Frame, Haves};
use crate::wire::session::{Attach, Code, Item, Mode, Opened};

const NOTHING: [&str; 0] = [];
const ELSEWHERE: Log = Log::of(Origin::at(WALL_MS, 9));

/// The events that a token covers because not every server has them.
fn covered(token: &[u8]) -> Vector {
    Token::open(token, &TokenKey::new([1; 32]), ClusterId::new(1)).unwrap().vector
}

fn tokens(received: &[std::sync::Arc<Item>]) -> Vec<crate::wire::session::TokenBytes> {
    let token = |item: &std::sync::Arc<Item>| match &**item {
        Item::Token(token) => Some(token.clone()),
        _ => None,
    };
    received.iter().filter_map(token).collect()
}

/// One server of three that has everything from the `announced` peers, and a client that has seen an
/// event of an unknown server.
fn seen_elsewhere(announced: &[u8], unannounced: &[u8]) -> (World, SessionId) {
    let mut world = world_of(Limits::default(), 3, &LoadedState::default());
    for n in announced {
        world.link(*n);
    }
    for n in unannounced {
        world.input(Input::LinkUp(LinkId(u64::from(*n)), peer(*n)));
    }
    world.pass_ms(1600); // past the wait for unlinked servers
    for n in announced.iter().chain(unannounced) {
        let alive = Frame::Have(Haves { haves: Vec::new() });
        world.input(Input::Frame(LinkId(u64::from(*n)), alive));
    }
    world.pass_ms(137);
    let cursor = [(ELSEWHERE, 1)].into_iter().collect();
    let id = world.attach(Attach { cursor, ..guest("ann") });
    (world, id)
}

#[test]
fn attach_waits_two_seconds_only_if_a_server_may_have_the_events() {
    let (mut world, ann) = seen_elsewhere(&[2, 3], &[]);
    assert_eq!(world.transcript(ann)[0], "welcome ann", "all servers have said what they hold");
    for (announced, unannounced) in [(&[2][..], &[][..]), (&[2], &[3])] {
        let (mut world, ann) = seen_elsewhere(announced, unannounced);
        assert_eq!(world.transcript(ann), NOTHING);
        let now = world.now.time;
        let due = world.replica.chat.sessions.next_deadline();
        assert_eq!(due, Some(now + std::time::Duration::from_secs(2)));
        world.pass_ms(1999);
        assert_eq!(world.transcript(ann), NOTHING);
        world.pass_ms(1);
        assert_eq!(world.transcript(ann)[0], "welcome ann");
    }
}

#[test]
fn session_count_is_bounded() {
    let mut world = world(Limits { sessions: 2, ..Limits::default() });
    let (ann, _) = world.guest("ann");
    world.guest("bob");
    for _ in 0..2 {
        let id = world.attach(guest("eve"));
        assert_eq!(
            refused(&world.take(id)).iter().map(|(_, code)| *code).collect::<Vec<_>>(),
            [Code::Busy]
        );
        assert_eq!(world.closed.pop(), Some(id));
        world.input(Input::SessionDown(id));
    }
    world.input(Input::SessionDown(ann));
    world.guest("eve");
    assert_eq!(world.replica.drain().sessions, 2);
}

#[test]
fn rooms_in_attach_are_bounded() {
    let mut world = world(Limits::default());
    let rooms = |n: usize| {
        (0..n).map(|n| Opened { room: format!("room-{n}"), since: Hlc::default() }).collect()
    };
    let id = world.attach(Attach { rooms: rooms(256), ..guest("ann") });
    assert_eq!(world.welcome(id).rooms.len(), 256);
    let id = world.attach(Attach { rooms: rooms(257), ..guest("bob") });
    let reason = "Invalid: a session can have at most 256 rooms open";
    assert_eq!(world.transcript(id), [reason]);
}

#[test]
fn room_with_overlong_suffixed_name_reopens() {
    let name = "x".repeat(64);
    let founded = |room, seq| {
        let key = Key { seq, ..Key::MIN };
        let founder = AccountId::new(5);
        (RegisterKey::Room(room), Register::Room { key, founder, name: name.clone() })
    };
    let second = RoomId::new(7);
    let registers = vec![founded(RoomId::public(&name), 1), founded(second, 2)];
    let mut world =
        world_of(Limits::default(), 1, &LoadedState { registers, ..LoadedState::default() });
    world.disk = Some(Disk::default());
    let room = world.replica.replicated_state().name(second).unwrap().to_owned();
    let (_, welcome) = world.guest("ann");
    let again = world.again(&welcome, vec![Opened { room, since: Hlc::default() }]);
    assert_eq!(world.welcome(again).rooms.len(), 1);
}

#[test]
fn attach_without_nick_gets_numbered_guest_name() {
    let mut world = world(Limits::default());
    let id = world.attach(Attach { nick: None, ..guest("x") });
    let welcome = world.welcome(id);
    let number = welcome.nick.strip_prefix("guest-").and_then(|number| number.parse::<u32>().ok());
    assert!(number.is_some_and(|number| number < 1_000_000), "{}", welcome.nick);
    let again = world.again(&welcome, Vec::new());
    assert_eq!(world.welcome(again).nick, welcome.nick);
}

#[test]
fn token_covers_unreplicated_events_and_sends_delta() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let own = Log::of(world.replica.node.config.me.origin);
    let (ann, first) = world.guest("ann");
    let durable = world.replica.durable().upto(own);
    assert_eq!(covered(&first.token), [(own, durable)].into_iter().collect());
    world.has(2, 0);
    let again = world.again(&first, Vec::new());
    assert_eq!(covered(&world.welcome(again).token), Vector::new(), "it is on both disks");
    world.input(Input::SessionDown(again));
    // One of two logs grows.
    crate::chat::sessions::delivery::tests::fanout::deliver_from_s2(
        &mut world,
        1,
        &[(0, 1, "one")],
    );
    world.pass_ms(2000);
    world.take(ann);
    world.open(ann, "lobby", Mode::Join);
    world.pass_ms(2000);
    let given = tokens(&world.take(ann));
    let [token] = &given[..] else { panic!("one token for one change: {given:?}") };
    let durable = world.replica.durable().upto(own);
    assert_eq!(token.vector, [(own, durable)].into_iter().collect());
    world.pass_ms(5000);
    assert_eq!(tokens(&world.take(ann)), [], "nothing is new");
}

#[test]
fn session_with_gap_gets_no_token_until_told() {
    let limits = Limits { session_queue_bytes: 2000, ..Limits::default() };
    let mut world = with_disk(limits, 1);
    let (ann, _) = world.guest("ann");
    let (bob, _) = world.guest("bob");
    for id in [ann, bob] {
        world.open(id, "lobby", Mode::Watch);
    }
    world.pass_ms(2000);
    world.take(ann);
    for n in 0..20 {
        world.send_message(bob, room("lobby"), n, &"x".repeat(200));
        world.take(bob);
    }
    assert!(!world.replica.chat.sessions.all[&ann].pending.gapped.is_empty());
    world.pass_ms(5000);
    assert_eq!(tokens(&world.take(ann)), [], "it would cover what was dropped");
    world.pass_ms(1000);
    assert_eq!(tokens(&world.take(ann)).len(), 1);
}

#[test]
fn tokens_of_nearby_attaches_are_batched() {
    let mut world = world(Limits::default());
    world.pass_ms(7);
    for n in 0..10 {
        world.guest(&format!("guest-{n}"));
        world.pass_ms(1);
    }
    let moments: std::collections::BTreeSet<u64> =
        world.replica.chat.sessions.schedule.tokens.iter().map(|(at, _)| at.as_micros()).collect();
    // They are due a second later, rounded to a twentieth of it.
    assert_eq!(moments, [2_050_000].into());
}

#[test]
fn returning_device_does_not_restore_old_nick() {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, welcome) = world.guest("ann");
    let token = welcome.token;
    let cursor = (**world.replica.durable()).clone();
    let sleeping = Attach { token, cursor, ..guest("ann") };
    let nick = "anna".to_string();
    world.exchange(ann, |n| features::Nick { request: RequestId(n), nick }.into());
    let woken = world.attach(sleeping.clone());
    assert_eq!(world.transcript(woken)[..2], ["welcome anna", "named anna"]);
    // It knows the new name by then, and wants the old one back.
    let cursor = (**world.replica.durable()).clone();
    let again = world.attach(Attach { cursor, ..sleeping });
    assert_eq!(world.transcript(again)[0], "welcome ann");
}

#[test]
fn nick_changes_through_attach_are_charged() {
    let mut world = with_disk(Limits { session_rate: 100, ..Limits::default() }, 1);
    let (_, welcome) = world.guest("ann");
    for n in 0..20 {
        let nick = format!("ann{n}");
        let id = world.attach(Attach { token: welcome.token.clone(), ..guest(&nick) });
        assert!(world.transcript(id)[0].starts_with("welcome ann"), "admitted anyway");
        world.input(Input::SessionDown(id));
    }
    let names = world.written.iter().filter(|event| event.kind == Nick::KIND).count();
    assert_eq!(names, 6, "a second of asking, and no more");
}

#[test]
fn writes_are_ordered_after_timestamp_seen_elsewhere() {
    let mut world = with_disk(Limits::default(), 1);
    let (_, welcome) = world.guest("ann");
    let cluster = ClusterId::new(1);
    let account = welcome.account;
    let hlc = Hlc::at_ms(WALL_MS + 1500);
    let seen = Token { cluster, account, vector: Vector::new(), hlc, given: None };
    let token = seen.seal(&TokenKey::new([1; 32]));
    let id = world.attach(Attach { token, nick: None, ..guest("x") });
    let before = world.written.len();
    let name = "ann".into();
    let device = "phone".into();
    let password = crate::types::secret::Secret::new("correct horse");
    let register =
        crate::chat::features::account::register::RegisterAccount { name, password, device };
    let request = world.request();
    world.submit(
        id,
        crate::kit::feature_request(request, crate::types::id::Mid::at(WALL_MS, 1), &register),
    );
    let written = &world.written[before..];
    assert!(written.len() > 1 && written.iter().all(|event| event.hlc > hlc), "{written:?}");
}
