//! Bounds on the memory that one session can use through queued requests and retried messages.

use crate::chat::features::{Mark, Nick, Open, Topic};
use crate::chat::sessions::request::disk_reads::ReadPurpose;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::store::Rows;
use crate::types::id::{Mid, ReadToken, RequestId, RoomId, SessionId};
use crate::types::time::Key;
use crate::wire::session::{
    Code, Item, Level, MARKS_MAX, Mode, Refused, Request, Send, TOPIC_BYTES_MAX,
};

#[test]
fn retries_of_pending_message_share_one_wait_and_ack() {
    let mut world = world(Limits::default());
    let (ann, _) = world.guest("ann");
    world.fsync = Fsync::Manual;
    world.send_message(ann, room("lobby"), 7, "hello");
    let mut last = RequestId(0);
    for _ in 0..20 {
        last = world.send_message(ann, room("lobby"), 7, "hello");
    }
    assert_eq!(world.replica.chat.sessions.acks.count(), 1);
    world.persist_all();
    assert_eq!(acknowledged(&world.take(ann)), [last]);
}

#[test]
fn queued_requests_are_bounded_in_bytes() {
    let limits = Limits { session_request_bytes: 100_000, ..Limits::default() };
    let mut world = world(limits);
    let (ann, _) = world.guest("ann");
    let request = world.request();
    let open = Open { request, room: "lobby".into(), last: 9, mode: Mode::Watch };
    world.submit(ann, Request::from(open));
    assert_eq!(world.reads.len(), 1);
    for n in 0..100 {
        world.send_message(ann, room("lobby"), n, &"x".repeat(16_000));
    }
    let refused = refused(&world.take(ann));
    assert!(refused.len() >= 90, "{} refused", refused.len());
    world.read_done(Rows::Page(Vec::new(), false));
    assert_eq!(acknowledged(&world.take(ann)).len() + refused.len(), 100);
}

#[test]
fn oversized_request_is_refused_before_queueing() {
    let mut world = world(Limits::default());
    let (ann, _) = world.guest("ann");
    world.fsync = Fsync::Manual;
    world.send_message(ann, room("lobby"), 1, "hello");
    let long = "x".repeat(100_000);
    let a = world.request();
    let b = world.request();
    let c = world.request();
    let mid = Mid::at(WALL_MS, 2);
    let requests = [
        Request::Send(Send {
            request: a,
            to: room("lobby"),
            mid,
            text: long.clone(),
            level: Level::Stored,
        }),
        Request::from(Topic {
            request: b,
            room: "lobby".into(),
            text: Some("x".repeat(TOPIC_BYTES_MAX + 1)),
        }),
        Request::from(Nick { request: c, nick: long }),
    ];
    for request in requests {
        world.submit(ann, request);
    }
    let received = world.take(ann);
    assert_eq!(refused(&received), [a, b, c].map(|request| (request, Code::Invalid)));
    let Item::Refused(Refused { reason, .. }) = &*received[0] else { unreachable!() };
    assert_eq!(reason, "the text is 100000 bytes long; the limit is 16384");
}

#[test]
fn two_sessions_retrying_one_message_write_it_once() {
    let limits = Limits { recent_mids: 2, ..Limits::default() };
    let mut world = world(limits);
    let (ann, welcome) = world.guest("ann");
    let two = world.again(&welcome, Vec::new());
    world.take(two);
    // An ID older than the cache requires a disk lookup.
    for n in 0..2 {
        world.send_message(ann, room("lobby"), n, "hello");
    }
    world.take(ann);
    let request = world.request();
    let mid = Mid::at(WALL_MS - 5000, 9);
    let send = Send { request, to: room("lobby"), mid, text: "once".into(), level: Level::Stored };
    for id in [ann, two] {
        world.submit(id, Request::Send(send.clone()));
    }
    assert_eq!(world.reads.len(), 2);
    for _ in 0..2 {
        world.read_done(Rows::Message(None));
    }
    let written = world.written.iter().filter(|event| event.mid == mid).count();
    assert_eq!(written, 1);
    assert_eq!(
        (acknowledged(&world.take(ann)).len(), acknowledged(&world.take(two)).len()),
        (1, 1)
    );
}

#[test]
fn lagging_disk_refuses_writes_on_every_path() {
    let limits = Limits { unsaved_bytes: 5000, recent_mids: 2, ..Limits::default() };
    let mut world = world(limits);
    let (ann, _) = world.guest("ann");
    for n in 0..2 {
        world.send_message(ann, room("lobby"), n, "hello");
    }
    world.take(ann);
    let request = world.request();
    let mid = Mid::at(WALL_MS - 5000, 9);
    let send = Send { request, to: room("lobby"), mid, text: "late".into(), level: Level::Stored };
    world.submit(ann, Request::Send(send));
    // Writes stall during the lookup.
    world.fsync = Fsync::Manual;
    let bob = world.attach(guest("bob"));
    world.persist_all();
    world.take(bob);
    for n in 10..20 {
        world.pass_ms(1); // newer than the entries evicted from memory
        world.send_message(bob, room("lobby"), n, &"x".repeat(1000));
    }
    assert!(world.replica.broadcast().is_full());
    world.read_done(Rows::Message(None));
    assert_eq!(refused(&world.take(ann)), [(request, Code::Busy)]);
    let cid = world.attach(guest("cid"));
    assert_eq!(refused(&world.take(cid)), [(RequestId(0), Code::Busy)]);
    assert_eq!(world.closed, [cid]);
    world.persist_all();
    assert!(world.written.iter().all(|event| event.mid != mid));
}

#[test]
fn request_queue_fills_exactly_to_byte_limit() {
    let one = Request::from(Mark { request: RequestId(1), shown: Vec::new() });
    let bytes = crate::chat::sessions::request::size::bytes(&one);
    let of_one = |session_request_bytes| Limits { session_request_bytes, ..Limits::default() };
    let of_all = |requests_bytes| Limits { requests_bytes, ..Limits::default() };
    let three = 3 * bytes;
    let less = 3 * bytes - 1;
    for (limits, waiting) in
        [(of_one(three), 3), (of_one(less), 2), (of_all(three), 3), (of_all(less), 2)]
    {
        let mut world = world(limits);
        let (ann, _) = world.guest("ann");
        let open = |request| Open { request, room: "lobby".into(), last: 9, mode: Mode::Watch };
        let request = world.request();
        world.submit(ann, Request::from(open(request)));
        for _ in 0..5 {
            world.submit(ann, one.clone());
        }
        assert_eq!(refused(&world.take(ann)).len(), 5 - waiting);
    }
}

/// A user whose requests are queued behind opening a room, because the disk does not respond.
fn waiting(limits: Limits) -> (World, SessionId) {
    let mut world = world(limits);
    let (ann, _) = world.guest("ann");
    let request = world.request();
    let open = Open { request, room: "lobby".into(), last: 9, mode: Mode::Watch };
    world.submit(ann, Request::from(open));
    (world, ann)
}

#[test]
fn queued_requests_are_bounded_in_number() {
    let (mut world, ann) = waiting(Limits { session_requests: 3, ..Limits::default() });
    let requested: Vec<RequestId> =
        (0..5).map(|n| world.send_message(ann, room("lobby"), n, "x")).collect();
    let busy = [requested[3], requested[4]].map(|request| (request, Code::Busy));
    assert_eq!(refused(&world.take(ann)), busy);
}

#[test]
#[should_panic(expected = "the inbox's bytes are counted")]
fn uncounted_requests_violate_invariant() {
    let (mut world, ann) = waiting(Limits::default());
    world.send_message(ann, room("lobby"), 1, "x");
    world.replica.chat.sessions.all.get_mut(&ann).unwrap().requests.inbox.clear();
    world.replica.assert_invariants();
}

#[test]
#[should_panic(expected = "a read knows its session")]
fn untracked_read_violates_invariant() {
    let (mut world, ann) = waiting(Limits::default());
    let session = world.replica.chat.sessions.all.get_mut(&ann).unwrap();
    session.requests.reading = Some((ReadToken(99), ReadPurpose::Missed));
    world.replica.assert_invariants();
}

#[test]
fn mark_writes_only_known_unmarked_entries() {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, _) = world.guest("ann");
    let (bob, of_bob) = world.guest("bob");
    world.send_message(ann, account(of_bob.account), 1, "psst");
    let key = world.take(bob).iter().find_map(|item| match &**item {
        Item::Event(shown) => Some((shown.line.event.room, shown.line.key())),
        _ => None,
    });
    let (room, key) = key.unwrap();
    let mut marks = |key: Key| {
        let before = world.written.len();
        let request = world.request();
        let shown = vec![(room, key)];
        world.submit(bob, Request::from(Mark { request, shown }));
        world.take(bob);
        world.written.len() - before
    };
    let later = Key { seq: key.seq + 100, ..key };
    assert_eq!(marks(later), 0, "nobody has that");
    assert_eq!((marks(key), marks(key)), (1, 0));
}

#[test]
fn marks_per_request_are_bounded() {
    let mut world = world(Limits::default());
    let (ann, _) = world.guest("ann");
    let mut mark = |count: usize| {
        let shown = vec![(RoomId::new(1), Key::MAX); count];
        world.exchange(ann, |n| Request::from(Mark { request: RequestId(n), shown })).concat()
    };
    assert_eq!(mark(MARKS_MAX), "#1 done");
    assert_eq!(mark(MARKS_MAX + 1), "#2 Invalid: a request can contain at most 512 read markers");
}

#[test]
fn global_queue_limit_allows_one_request_per_client() {
    let mut world = world(Limits { requests_bytes: 100_000, ..Limits::default() });
    let waiting = |world: &mut World| {
        let (id, _) = world.guest("p");
        let request = world.request();
        let open = Open { request, room: "lobby".into(), last: 9, mode: Mode::Watch };
        world.submit(id, Request::from(open));
        for n in 0..5 {
            world.send_message(id, room("lobby"), n, &"x".repeat(10_000));
        }
        let refused = refused(&world.take(id));
        assert!(refused.iter().all(|(_, code)| *code == Code::Busy));
        assert!(refused.len() < 5, "one waits, whatever others do");
        (id, 5 - refused.len())
    };
    let (ids, waits): (Vec<_>, Vec<_>) = (0..10).map(|_| waiting(&mut world)).unzip();
    assert_eq!(waits, [5, 4, 1, 1, 1, 1, 1, 1, 1, 1], "nine fit, and one of each who came later");
    ids.into_iter().for_each(|id| world.input(Input::SessionDown(id)));
    assert_eq!(waiting(&mut world).1, 5, "who goes leaves room");
}
