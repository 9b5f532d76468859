//! Backpressure: how much unsent output a server holds, and which clients it disconnects.

use crate::chat::features::{History, Open, Topic};
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::types::id::{RequestId, SessionId};
use crate::wire::session::{Code, Item, Mode, Plain, Request, TOPIC_BYTES_MAX};

#[test]
fn responses_waiting_for_disk_are_bounded_in_bytes() {
    let limits = Limits { session_queue_bytes: 2000, ..Limits::default() };
    let mut world = world(limits);
    let (ann, _) = world.guest("ann");
    world.fsync = Fsync::Manual;
    world.send_message(ann, room("lobby"), 1, "hello");
    for _ in 0..900 {
        let request = world.request();
        world.submit(ann, Request::Ping(Plain { request }));
    }
    assert_eq!(world.closed, [ann], "it is cut off");
}

/// Fills a session's queue until an entry is dropped, and leaves it unread.
fn dropped(world: &mut World, ann: SessionId, bob: SessionId) {
    let mut n = 100;
    while world.replica.chat.sessions.all[&ann].pending.gapped.is_empty() {
        n += 1;
        world.send_message(bob, room("lobby"), n, &"x".repeat(400));
        world.take(bob);
    }
}

#[test]
fn no_response_implies_dropped_entries() {
    let mut world = world(Limits { session_queue_bytes: 4000, ..Limits::default() });
    let (ann, _) = world.guest("ann");
    let (bob, _) = world.guest("bob");
    for id in [ann, bob] {
        world.open(id, "lobby", Mode::Join);
    }
    world.take(ann);
    dropped(&mut world, ann, bob);
    let request = world.send_message(ann, room("elsewhere"), 1, "hello");
    let unread: Vec<_> =
        world.delivered.iter().filter(|delivery| delivery.0 == ann).cloned().collect();
    let items: Vec<_> = unread.iter().map(|delivery| delivery.1.clone()).collect();
    assert_eq!(acknowledged(&items), [], "it waits for the gap");
    world.delivered.retain(|delivery| delivery.0 != ann);
    world.input(Input::Drained(ann, unread.iter().map(|delivery| delivery.2).sum()));
    let received: Vec<_> = world.take(ann);
    let gap = received.iter().position(|item| matches!(&**item, Item::Gap(_)));
    let answer =
        received.iter().position(|item| matches!(&**item, Item::Sent(s) if s.request == request));
    assert!(gap.is_some() && gap < answer, "{received:?}");
}

#[test]
fn responses_fill_exactly_to_byte_limit() {
    // Sixteen times the queue: ten answers of 128 bytes.
    let limits = Limits { session_queue_bytes: 80, ..Limits::default() };
    let ping = |world: &mut World, id: SessionId, times: usize| {
        for _ in 0..times {
            let request = world.request();
            world.submit(id, Request::Ping(Plain { request }));
        }
    };
    // Queued, since the client does not read.
    let mut queued = world(limits.clone());
    let (ann, _) = queued.guest("ann");
    queued.take(ann);
    ping(&mut queued, ann, 10);
    assert_eq!(queued.closed, []);
    ping(&mut queued, ann, 1);
    assert_eq!(queued.closed, [ann]);
    // Held back, because the session's writes are not on disk.
    let mut held = world(limits);
    let (ann, _) = held.guest("ann");
    held.take(ann);
    held.fsync = Fsync::Manual;
    held.send_message(ann, room("lobby"), 1, "hello");
    ping(&mut held, ann, 10);
    assert_eq!(held.closed, []);
    ping(&mut held, ann, 1);
    assert_eq!(held.closed, [ann]);
}

#[test]
#[should_panic(expected = "held answers are counted")]
fn uncounted_responses_violate_invariant() {
    let mut world = world(Limits::default());
    let (ann, _) = world.guest("ann");
    world.replica.chat.sessions.all.get_mut(&ann).unwrap().pending.held_bytes += 1;
    world.replica.assert_invariants();
}

fn page(request: RequestId) -> Request {
    let of = room("lobby");
    let before = None;
    let limit = 500;
    Request::from(History { request, of, before, limit })
}

/// The unread bytes of all clients that are still connected.
fn untaken(world: &World) -> usize {
    let is_open = |delivery: &&Delivery| !world.closed.contains(&delivery.0);
    world.delivered.iter().filter(is_open).map(|(.., cost)| cost).sum()
}

#[test]
fn unread_responses_have_global_limit_and_readers_are_served() {
    let mut world = with_disk(Limits { answers_bytes: 100_000, ..Limits::default() }, 1);
    let (ann, _) = world.guest("ann");
    let (bob, _) = world.guest("bob");
    for n in 0..10 {
        world.send_message(ann, room("lobby"), n, &"x".repeat(1000));
    }
    world.take(ann);
    let mut stalled: Vec<_> = (0..30).map(|n| world.guest(&format!("deaf-{n}")).0).collect();
    stalled.reverse(); // the last to attach sends the first request
    for id in &stalled {
        let requested = world.request();
        world.submit(*id, page(requested));
        assert!(untaken(&world) <= 100_000, "{} bytes after {id:?}", untaken(&world));
        let requested = world.request();
        world.submit(bob, page(requested));
        assert!(world.take(bob).iter().any(|item| matches!(&**item, Item::Page(_))));
    }
    // The longest stalled are disconnected, and no more than necessary.
    let cut = world.closed.len();
    assert!((20..=25).contains(&cut) && world.closed == stalled[..cut], "{:?}", world.closed);
}

#[test]
fn stalled_clients_are_disconnected_in_batches() {
    const PONG: usize = 128;
    let mut world = world(Limits { answers_bytes: 80 * PONG, ..Limits::default() });
    let stalled: Vec<_> = (0..100).map(|n| world.guest(&format!("deaf-{n}")).0).collect();
    for id in stalled {
        let request = world.request();
        world.submit(id, Request::Ping(Plain { request }));
    }
    // The scan runs after each further eighth of the limit.
    let ten = "disconnected 10 clients that are not reading: send queues are full";
    assert_eq!(world.logged[1..], [ten; 3], "{:?}", world.logged);
}

#[test]
fn held_responses_share_global_limit() {
    let mut world = world(Limits { answers_bytes: 10_000, ..Limits::default() });
    let ids: Vec<_> = (0..10).map(|n| world.guest(&format!("p{n}")).0).collect();
    world.fsync = Fsync::Manual;
    for id in ids {
        world.send_message(id, room("lobby"), 1, "hello");
        for _ in 0..20 {
            let request = world.request();
            world.submit(id, Request::Ping(Plain { request }));
        }
    }
    // 2560 bytes each.
    assert!((7..=8).contains(&world.closed.len()), "{:?}", world.closed);
}

#[test]
fn responses_count_per_client_and_entries_once() {
    let mut world = world(Limits::default());
    let ids = ["ann", "bob", "cid"].map(|nick| world.guest(nick).0);
    ids.iter().for_each(|id| drop(world.open(*id, "lobby", Mode::Join)));
    ids.iter().for_each(|id| drop(world.take(*id)));
    assert_eq!(world.replica.chat.sessions.unsent_bytes(), (0, 0));
    world.send_message(ids[0], room("lobby"), 1, "hello");
    let cost =
        |is: fn(&Item) -> bool| world.delivered.iter().find(|delivery| is(&delivery.1)).unwrap().2;
    let answer = cost(|item| matches!(item, Item::Sent(_)));
    let entry_cost = cost(|item| matches!(item, Item::Event(_)));
    assert_eq!(world.replica.chat.sessions.unsent_bytes(), (answer, entry_cost as u64));
}

#[test]
fn topic_counts_in_full_each_time_sent() {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, _) = world.guest("ann");
    world.open(ann, "lobby", Mode::Join);
    world.take(ann);
    let text = Some("x".repeat(TOPIC_BYTES_MAX));
    for text in [text, None] {
        let request = world.request();
        world.submit(ann, Request::from(Topic { request, room: "lobby".into(), text }));
    }
    let topics = world.delivered.iter().filter(|delivery| matches!(&*delivery.1, Item::TopicIs(_)));
    let costs: Vec<usize> = topics.map(|(.., cost)| *cost).collect();
    assert!(costs.len() == 2 && costs.iter().all(|cost| *cost > TOPIC_BYTES_MAX), "{costs:?}");
}

#[test]
fn backlogged_client_gets_no_pages_until_drained() {
    let mut world = with_disk(Limits { session_queue_bytes: 6000, ..Limits::default() }, 1);
    let (ann, _) = world.guest("ann");
    let (bob, _) = world.guest("bob");
    for n in 0..2 {
        world.send_message(ann, room("lobby"), n, &"x".repeat(1000));
    }
    for n in 2..4 {
        let requested: Vec<RequestId> = (0..10).map(|_| world.request()).collect();
        requested.iter().for_each(|request| world.submit(bob, page(*request)));
        let sent = world.send_message(bob, room("lobby"), n, "x");
        let received = world.take(bob);
        assert_eq!(acknowledged(&received), [sent], "the user can still send");
        let pages = received.iter().filter(|item| matches!(&***item, Item::Page(_))).count();
        assert_eq!(pages, 3, "the third goes over 6000 bytes");
        let busy: Vec<_> = requested[3..].iter().map(|request| (*request, Code::Busy)).collect();
        assert_eq!(refused(&received), busy);
    }
    assert_eq!(world.closed, []);
}

#[test]
fn backlogged_client_can_open_room_without_history() {
    let mut world = with_disk(Limits { session_queue_bytes: 1000, ..Limits::default() }, 1);
    let (ann, _) = world.guest("ann");
    for _ in 0..10 {
        let request = world.request();
        world.submit(ann, Request::Ping(Plain { request }));
    }
    let [with_entries, _] = [9, 0].map(|last| {
        let request = world.request();
        let room = "lobby".into();
        world.submit(ann, Request::from(Open { request, room, last, mode: Mode::Watch }));
        request
    });
    let received = world.take(ann);
    assert_eq!(refused(&received), [(with_entries, Code::Busy)]);
    assert!(matches!(&**received.last().unwrap(), Item::RoomOpened(_)), "{received:?}");
}

#[test]
fn join_delivers_history_despite_backlog_meanwhile() {
    let mut world = with_disk(Limits { session_queue_bytes: 200, ..Limits::default() }, 1);
    let (ann, _) = world.guest("ann");
    world.send_message(ann, room("tea"), 1, "hello");
    world.take(ann);
    world.fsync = Fsync::Manual;
    let request = world.request();
    let open = Open { request, room: "lobby".into(), last: 9, mode: Mode::Join };
    world.submit(ann, Request::from(open));
    world.pass_ms(1000);
    assert!(untaken(&world) > 200, "a token came");
    world.persist_all();
    let received = world.take(ann);
    assert!(matches!(&**received.last().unwrap(), Item::RoomOpened(_)), "{received:?}");
}

/// Three clients read, one of them always an entry behind, and `stalled` clients read nothing. Sends
/// 1000-byte messages until one is disconnected, up to a hundred, and returns the count.
fn messages_until_disconnect(stalled: usize) -> usize {
    let limits = Limits { session_queue_bytes: 3000, lines_bytes: 40_000, ..Limits::default() };
    let mut world = with_disk(limits, 1);
    let listeners = ["ann", "bob", "eve"].map(|nick| world.guest(nick).0);
    let [ann, bob, eve] = listeners;
    let stalled: Vec<_> = (0..stalled).map(|n| world.guest(&format!("deaf-{n}")).0).collect();
    for id in listeners.iter().chain(&stalled) {
        world.open(*id, "lobby", Mode::Join);
    }
    listeners.iter().chain(&stalled).for_each(|id| drop(world.take(*id)));
    for sent_count in 1..=100 {
        world.send_message(ann, room("lobby"), sent_count, &"x".repeat(900));
        // Eve never drains completely.
        let (of_eve, others): (Vec<Delivery>, _) = std::mem::take(&mut world.delivered)
            .into_iter()
            .partition(|delivery| delivery.0 == eve);
        let (last, taken) = of_eve.split_last().unwrap();
        let bytes = taken.iter().map(|(.., cost)| cost).sum();
        world.delivered = others;
        world.delivered.push(last.clone());
        world.input(Input::Drained(eve, bytes));
        [ann, bob].iter().for_each(|id| drop(world.take(*id)));
        if !world.closed.is_empty() {
            assert_eq!(world.closed, stalled);
            return sent_count as usize;
        }
    }
    100
}

#[test]
fn clients_pinning_old_entries_are_disconnected() {
    let sent_count = messages_until_disconnect(15);
    assert!((30..=40).contains(&sent_count), "{sent_count} lines");
}

#[test]
fn client_pinning_little_memory_is_never_disconnected() {
    assert_eq!(messages_until_disconnect(5), 100);
}

#[test]
fn small_backlog_is_not_disconnected_for_others_excess() {
    let mut world = with_disk(Limits { answers_bytes: 100_000, ..Limits::default() }, 1);
    let (ann, _) = world.guest("ann");
    let (slow, _) = world.guest("slow");
    for n in 0..10 {
        world.send_message(ann, room("lobby"), n, &"x".repeat(1000));
    }
    world.take(ann);
    for _ in 0..20 {
        let requested = world.request();
        world.submit(slow, Request::Ping(Plain { request: requested }));
    }
    // Clients with empty queues do not count toward the shares.
    let stalled: Vec<_> = (0..30).map(|n| world.guest(&format!("deaf-{n}")).0).collect();
    for id in &stalled {
        let requested = world.request();
        world.submit(*id, page(requested));
    }
    assert!(!world.closed.is_empty() && !world.closed.contains(&slow), "{:?}", world.closed);
}
