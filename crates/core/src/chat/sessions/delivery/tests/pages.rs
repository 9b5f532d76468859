//! Whether a history page reports itself as complete.

use crate::chat::features::History;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::store::{LoadedState, Rows};
use crate::types::id::{LinkId, Log, Origin, SessionId};
use crate::wire::frame::{Frame, Have, Haves, Ping};
use crate::wire::session::{Item, Mode, Page, Request};

const OTHERS: [u8; 2] = [2, 3];

/// s1 of three, linked to both others, with a sender and a reader.
fn linked() -> (World, SessionId, SessionId) {
    let mut world = with_disk(Limits::default(), 3);
    for n in OTHERS {
        world.link(n);
    }
    let (ann, _) = world.guest("ann");
    world.open(ann, "lobby", Mode::Watch);
    let (bob, _) = world.guest("bob");
    (world, ann, bob)
}

fn request_page(world: &mut World, reader: SessionId) {
    let request = world.request();
    let history = History { request, of: room("lobby"), before: None, limit: 10 };
    world.submit(reader, Request::from(history));
}

fn received_page(world: &mut World, reader: SessionId) -> Page {
    let items = world.take(reader);
    let page = items.iter().find_map(|item| match &**item {
        Item::Page(page) => Some(page.clone()),
        _ => None,
    });
    page.unwrap_or_else(|| panic!("no page: {items:?}"))
}

/// Whether a page is reported complete while all servers are linked.
#[track_caller]
fn is_complete(world: &mut World, reader: SessionId) -> bool {
    request_page(world, reader);
    let page = received_page(world, reader);
    assert_eq!(page.unreachable, []);
    page.complete
}

fn announce_holdings(world: &mut World, n: u8, haves: Vec<Have>) {
    world.input(Input::Frame(LinkId(n.into()), Frame::Vector(Haves { haves })));
}

fn lives(world: &mut World, n: u8) {
    world.input(Input::Frame(LinkId(n.into()), Frame::Have(Haves { haves: Vec::new() })));
}

#[test]
fn page_is_incomplete_until_every_link_reports_its_state() {
    let (mut world, _, bob) = linked();
    assert!(is_complete(&mut world, bob));
    world.input(Input::LinkDown(LinkId(3)));
    world.input(Input::LinkUp(LinkId(3), peer(3)));
    assert!(!is_complete(&mut world, bob), "what s3 holds is not known");
    let log = Log::of(Origin::new(77));
    announce_holdings(&mut world, 3, vec![Have { log, upto: 5, chain: 1 }]);
    assert!(!is_complete(&mut world, bob), "it holds more");
    world.input(Input::LinkDown(LinkId(3)));
    world.link(3);
    assert!(is_complete(&mut world, bob));
}

#[test]
fn page_is_incomplete_while_round_trip_is_slow() {
    let (mut world, _, bob) = linked();
    let pong = |world: &mut World, ms: u64| {
        let sent_micros = world.now.time.as_micros() - ms * 1000;
        let clock_ms = world.now.wall_ms;
        world.input(Input::Frame(LinkId(2), Frame::Pong(Ping { sent_micros, clock_ms })));
    };
    world.now.time = world.now.time + std::time::Duration::from_secs(3);
    OTHERS.into_iter().for_each(|n| lives(&mut world, n));
    pong(&mut world, 999);
    assert!(is_complete(&mut world, bob));
    for _ in 0..60 {
        pong(&mut world, 1001);
    }
    assert!(!is_complete(&mut world, bob), "it may hold more, and has said so a second ago");
    let (mut world, _, bob) = linked();
    world.now.time = world.now.time + std::time::Duration::from_secs(3);
    OTHERS.into_iter().for_each(|n| lives(&mut world, n));
    pong(&mut world, 1000);
    assert!(!is_complete(&mut world, bob));
}

#[test]
fn page_is_incomplete_while_disk_is_failing_or_slow() {
    let (mut world, ann, bob) = linked();
    world.fsync = Fsync::Manual;
    world.send_message(ann, room("lobby"), 1, "one");
    assert!(is_complete(&mut world, bob), "a write takes its moment");
    world.pass_ms(999);
    assert!(is_complete(&mut world, bob));
    world.pass_ms(1);
    assert!(!is_complete(&mut world, bob), "a second ago others may have had it");
    world.persist_all();
    assert!(is_complete(&mut world, bob));

    world.send_message(ann, room("lobby"), 2, "two");
    let (token, _) = world.writes[0];
    world.input(Input::PersistFailed(token, "no space left".into()));
    assert!(!is_complete(&mut world, bob), "it is in memory alone, and may stay there");
    world.persist_all();
    assert!(is_complete(&mut world, bob));
}

#[test]
fn page_is_incomplete_while_link_is_silent() {
    let (mut world, _, bob) = linked();
    for _ in 0..21 {
        world.pass_ms(100);
        lives(&mut world, 2);
    }
    assert!(!is_complete(&mut world, bob), "s3 may be gone");
    lives(&mut world, 3);
    assert!(is_complete(&mut world, bob));
}

#[test]
fn page_completeness_reflects_time_of_request() {
    let mut world = world_of(Limits::default(), 3, &LoadedState::default());
    for n in OTHERS {
        world.link(n);
    }
    let (bob, _) = world.guest("bob");
    world.input(Input::LinkDown(LinkId(3)));
    request_page(&mut world, bob);
    world.link(3);
    world.read_done(Rows::Page(Vec::new(), false));
    let page = received_page(&mut world, bob);
    assert_eq!((page.complete, page.unreachable), (false, vec![]));

    request_page(&mut world, bob);
    world.read_done(Rows::Page(Vec::new(), false));
    assert!(received_page(&mut world, bob).complete);
}

#[test]
fn reading_uncovered_entries_sends_token_first() {
    let (mut world, ann, bob) = linked();
    world.take(bob);
    world.send_message(ann, room("lobby"), 1, "hello");
    world.take(ann);
    let read = |world: &mut World| {
        request_page(world, bob);
        let items = world.take(bob);
        let received = items.iter().map(|item| match &**item {
            Item::Token(token) => format!("{} logs", token.vector.iter().count()),
            Item::Page(page) => format!("{} lines", page.lines.len()),
            other => panic!("{other:?}"),
        });
        received.collect::<Vec<_>>()
    };
    assert_eq!(read(&mut world), ["1 logs", "1 lines"], "s1 may die the moment after");
    assert_eq!(read(&mut world), ["1 lines"]);
    world.send_message(ann, room("elsewhere"), 2, "hello");
    assert_eq!(read(&mut world), ["1 lines"], "nothing of it was read");
}

#[test]
fn page_is_incomplete_while_log_is_forked() {
    let (mut world, _, bob) = linked();
    assert!(is_complete(&mut world, bob));
    let log = Log::of(world.replica.node.config.me.origin);
    let upto = world.replica.durable().upto(log);
    announce_holdings(&mut world, 3, vec![Have { log, upto, chain: 5 }]);
    assert!(!is_complete(&mut world, bob), "s3 holds something else");
}
