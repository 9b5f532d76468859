//! Rate limits for sessions, accounts, rooms and unattached clients.

use crate::chat::features::{ListRooms, Nick, Open};
use crate::chat::sessions::request::rate_limit::{ACCOUNT_RATES_MAX, TokenBucket};
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::store::Rows;
use crate::types::id::{AccountId, Mid, RequestId};
use crate::wire::session::{Code, Item, Level, Mode, Plain, Refused, Request, Send};

#[test]
fn message_retries_are_rate_limited() {
    let limits = Limits { session_rate: 10, ..Limits::default() };
    let mut world = world(limits);
    let (ann, _) = world.guest("ann");
    for _ in 0..100 {
        world.send_message(ann, room("lobby"), 7, "hello");
    }
    let received = world.take(ann);
    let refused = refused(&received);
    assert!(refused.len() >= 85, "{} refused", refused.len());
    assert!(refused.iter().all(|(_, code)| *code == Code::Busy));
}

#[test]
fn all_request_kinds_share_one_bucket() {
    let mut world = world(Limits { session_rate: 100, ..Limits::default() });
    let (ann, _) = world.guest("ann");
    let requests: [fn(RequestId, usize) -> Request; 4] = [
        |request, n| {
            let room = format!("room-{n}");
            Request::from(Open { request, room, last: 0, mode: Mode::Join })
        },
        |request, n| Request::from(Nick { request, nick: format!("ann-{n}") }),
        |request, _| Request::from(ListRooms { request }),
        |request, _| Request::Status(Plain { request }),
    ];
    for attempt in requests {
        world.pass_ms(10_000);
        world.take(ann);
        for n in 0..50 {
            let request = world.request();
            world.submit(ann, attempt(request, n));
        }
        let refused = refused(&world.take(ann));
        assert!(refused.len() >= 35, "only {} of 50 refused", refused.len());
        assert!(refused.iter().all(|(_, code)| *code == Code::Busy));
    }
}

#[test]
fn room_creation_succeeds_at_lowest_rate_and_is_charged_afterwards() {
    let mut world = world(Limits { session_rate: 1, ..Limits::default() });
    let (ann, _) = world.guest("ann");
    world.pass_ms(10_000);
    let received = world.open(ann, "lobby", Mode::Join);
    assert_eq!(refused(&received), []);
    world.send_message(ann, room("lobby"), 1, "hello");
    let received = world.take(ann);
    let Item::Refused(Refused { retry_ms, .. }) = &*received[0] else { panic!("{received:?}") };
    assert!(*retry_ms > 20_000, "a room and a member cost 30: {retry_ms} ms");
}

#[test]
fn busy_refusal_gives_retry_delay() {
    let mut world = world(Limits { unsaved_bytes: 3000, ..Limits::default() });
    let (ann, _) = world.guest("ann");
    let (bob, _) = world.guest("bob");
    world.fsync = Fsync::Manual;
    while !world.replica.broadcast().is_full() {
        world.send_message(ann, room("lobby"), 1, &"x".repeat(5000));
    }
    let requests: [fn(RequestId) -> Request; 3] = [
        |request| {
            let room = "lobby".into();
            Request::from(Open { request, room, last: 0, mode: Mode::Join })
        },
        |request| Request::from(Nick { request, nick: "rob".into() }),
        |request| {
            let to = room("lobby");
            let mid = Mid::at(WALL_MS, 2);
            let text = "hello".into();
            Request::Send(Send { request, to, mid, text, level: Level::Stored })
        },
    ];
    for attempt in requests {
        let request = world.request();
        world.submit(bob, attempt(request));
        let received = world.take(bob);
        let [item] = received.as_slice() else { panic!("{received:?}") };
        let Item::Refused(refused) = &**item else { panic!("{item:?}") };
        assert_eq!((refused.code, refused.reason.as_str()), (Code::Busy, "the disk can't keep up"));
        assert!(refused.retry_ms > 0, "{refused:?}");
    }
}

#[test]
fn unattached_client_is_rate_limited() {
    let mut world = world(Limits { session_rate: 100, ..Limits::default() });
    let nobody = world.session();
    for _ in 0..50 {
        let request = world.request();
        world.submit(nobody, Request::Status(Plain { request }));
    }
    assert!(refused(&world.take(nobody)).len() >= 40);
}

#[test]
fn session_can_send_500_messages_a_second() {
    let mut world = world(Limits::default());
    let (ann, _) = world.guest("ann");
    for n in 0..2000 {
        world.pass_ms(2);
        world.send_message(ann, room("lobby"), n, "hello");
    }
    assert_eq!(refused(&world.take(ann)), []);
}

#[test]
fn room_buckets_are_kept_while_not_full() {
    let mut world = with_disk(Limits { room_rate: 1, ..Limits::default() }, 1);
    let (ann, _) = world.guest("ann");
    for mid in 1..=2 {
        world.send_message(ann, room("lobby"), mid, "x");
    }
    let idle = crate::chat::sessions::request::rate_limit::TokenBucket::new(1);
    for n in 0..5000 {
        world.replica.chat.sessions.rates.rooms.insert(crate::types::id::RoomId::new(n), idle);
    }
    world.take(ann);
    let request = world.send_message(ann, room("tea"), 3, "x");
    assert_eq!(acknowledged(&world.take(ann)), [request]);
    assert_eq!(world.replica.chat.sessions.rates.rooms.len(), 2, "the idle ones are forgotten");
    let request = world.send_message(ann, room("lobby"), 4, "x");
    assert_eq!(refused(&world.take(ann)), [(request, Code::Busy)], "and not the others");
}

#[test]
fn account_has_one_rate_across_connections() {
    let mut world = world(Limits { session_rate: 10, ..Limits::default() });
    let (ann, welcome) = world.guest("ann");
    let (bob, _) = world.guest("bob");
    world.pass_ms(10_000);
    let busy = |world: &mut World, id, mid| {
        let request = world.send_message(id, room("lobby"), mid, "x");
        refused(&world.take(id)) == [(request, Code::Busy)]
    };
    let mut sent_count = 0;
    while !busy(&mut world, ann, 1000 + sent_count) {
        sent_count += 1;
        assert!(sent_count < 30, "nobody holds it to its rate");
    }
    // Neither a second nor a new connection gets more, but another account has its own bucket.
    let second = world.again(&welcome, Vec::new());
    world.take(second);
    assert!(busy(&mut world, second, 2000));
    world.input(Input::SessionDown(ann));
    world.input(Input::SessionDown(second));
    let third = world.again(&welcome, Vec::new());
    world.take(third);
    assert!(busy(&mut world, third, 3000));
    assert!(!busy(&mut world, bob, 4000));
    world.pass_ms(5000);
    assert!(!busy(&mut world, third, 5000), "and it fills again");
}

#[test]
fn idle_account_buckets_are_dropped_at_limit() {
    let mut world = world(Limits::default());
    let (ann, _) = world.guest("ann");
    let rates = &mut world.replica.chat.sessions.rates.accounts;
    let idle = (0..ACCOUNT_RATES_MAX as u128).map(|n| (AccountId::new(n), TokenBucket::new(1)));
    rates.extend(idle);
    assert_eq!(rates.len(), ACCOUNT_RATES_MAX);
    world.send_message(ann, room("lobby"), 1, "x");
    assert_eq!(world.replica.chat.sessions.rates.accounts.len(), 1, "hers");
}

#[test]
fn unattached_session_is_closed_after_ten_idle_seconds() {
    let mut world = world(Limits::default());
    let (ann, _) = world.guest("ann");
    let silent = world.session();
    let requesting = world.session();
    world.pass_ms(9999);
    assert_eq!((world.take(silent).len(), &world.closed), (0, &vec![]));
    world.status(requesting);
    world.pass_ms(1);
    let received = world.take(silent);
    assert_eq!(refused(&received), [(RequestId(0), Code::Protocol)]);
    assert_eq!(world.closed, [silent]);
    // Ten seconds after the last request.
    world.pass_ms(9998);
    assert_eq!(world.closed, [silent]);
    world.pass_ms(1);
    assert_eq!(world.closed, [silent, requesting]);
    world.pass_ms(100_000);
    assert_eq!(world.closed, [silent, requesting], "attached clients may be idle");
    world.send_message(ann, room("lobby"), 1, "x");
    assert_eq!(refused(&world.take(ann)), []);
}

#[test]
fn unattached_session_may_wait_for_verification() {
    let mut world = world(Limits::default());
    world.guest("ann");
    let waiting = world.session();
    let silent = world.session();
    world.reads.clear();
    let request = world.request();
    world.submit(waiting, Request::Verify(Plain { request }));
    world.pass_ms(25_000);
    assert_eq!(world.closed, [silent], "who waits is not the only one who is silent");
    world.read_done(Rows::Scrubbed(crate::store::scrub::ScrubStep::default()));
    assert!(matches!(&*world.take(waiting)[0], Item::Verified(verified) if verified.done));
    world.pass_ms(10_000);
    assert_eq!(world.closed, [silent, waiting]);
}
