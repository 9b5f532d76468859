//! The access changes that a private room's message names, and what is visible while it waits for
//! them.

use std::sync::Arc;

use super::follow::{follow, later};
use super::withheld::{RemoteWriter, closed};
use crate::chat::features::History;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::types::id::{AccountId, EventId, LinkId, SessionId};
use crate::wire::frame::{Events, Frame, Haves};
use crate::wire::session::Mode;

/// Sends a message to the room `tea`, and returns the access changes that it names.
fn named(world: &mut World, id: SessionId, mid: u128) -> Vec<EventId> {
    world.send_message(id, room("tea"), mid, "hello");
    let message = world.written.iter().rfind(|event| event.identity().is_some()).unwrap();
    message.trailing_fields().access
}

#[test]
fn message_names_newest_and_unreplicated_access_changes() {
    let (mut world, [(ann, _), (_, of_bob)]) = closed();
    let mut two = RemoteWriter::new(2);
    let mut three = RemoteWriter::new(3);
    let older = two.bans(AccountId::new(9));
    let newer = three.bans(of_bob.account);
    world.input(Input::Frame(LinkId(2), older));
    world.input(Input::Frame(LinkId(3), newer));
    assert_eq!(named(&mut world, ann, 1), [three.last(), two.last()]);
    for n in [2, 3] {
        let haves = vec![two.have(), three.have()];
        world.input(Input::Frame(LinkId(n), Frame::Have(Haves { haves })));
    }
    assert_eq!(named(&mut world, ann, 2), [three.last()]);
}

#[test]
fn message_names_suspension_while_a_server_may_lack_it() {
    let (mut world, [(ann, _), (_, of_bob)]) = closed();
    let mut two = RemoteWriter::new(2);
    let mut three = RemoteWriter::new(3);
    let ban = two.bans(AccountId::new(9));
    let suspension = three.suspends(of_bob.account);
    world.input(Input::Frame(LinkId(2), ban));
    assert_eq!(named(&mut world, ann, 1), [two.last()]);
    world.input(Input::Frame(LinkId(3), suspension));
    assert_eq!(named(&mut world, ann, 2), [three.last(), two.last()]);
    for n in [2, 3] {
        let haves = vec![two.have(), three.have()];
        world.input(Input::Frame(LinkId(n), Frame::Have(Haves { haves })));
    }
    assert_eq!(named(&mut world, ann, 3), [two.last()], "the newest of the room is always named");
}

#[test]
fn public_room_message_names_nothing() {
    let mut world = with_disk(Limits::default(), 3);
    [2, 3].into_iter().for_each(|n| world.link(n));
    let (ann, _) = world.guest("ann");
    world.open(ann, "tea", Mode::Join);
    let ban = RemoteWriter::new(3).bans(AccountId::new(9));
    world.input(Input::Frame(LinkId(3), ban));
    assert_eq!(named(&mut world, ann, 1), []);
}

/// Merges these frames into one.
fn together(frames: impl Iterator<Item = Frame>) -> Frame {
    let events = frames.map(|frame| match frame {
        Frame::Events(events) => events,
        _ => unreachable!("it says something"),
    });
    let all = events.reduce(|mut all, next| {
        all.events.extend(next.events);
        Events { chain: next.chain, ..all }
    });
    Frame::Events(all.unwrap())
}

#[test]
fn withheld_overflow_is_reported_as_gap() {
    let (mut world, [(ann, _), (_, of_bob)]) = closed();
    Arc::make_mut(&mut world.replica.node.config).limits.session_queue_bytes = usize::MAX;
    let mut two = RemoteWriter::new(2);
    let mut three = RemoteWriter::new(3);
    let ban = three.bans(of_bob.account);
    let messages = (0..=10_000).map(|_| two.message("he is gone", vec![three.last()]));
    world.input(Input::Frame(LinkId(2), together(messages)));
    world.input(Input::Frame(LinkId(3), ban));
    let received = world.transcript(ann);
    let end = (received.len(), received.last().map(String::as_str));
    assert_eq!(end, (10_001, Some("gap in ?")), "one did not fit");
}

#[test]
fn withheld_message_is_not_counted_as_unread() {
    let (mut world, [(ann, _), (_, of_bob)]) = closed();
    follow(&mut world, ann);
    let mut two = RemoteWriter::new(2);
    let mut three = RemoteWriter::new(3);
    let ban = three.bans(of_bob.account);
    world.input(Input::Frame(LinkId(2), two.message("he is gone", vec![three.last()])));
    // If the room is reloaded, the update comes a tick later.
    let received = |world: &mut World| [later(world, ann), later(world, ann)].concat().join(" ");
    let before = received(&mut world);
    assert!(!before.contains("he is gone"), "{before}");
    world.input(Input::Frame(LinkId(3), ban));
    let received = received(&mut world);
    assert!(received.contains("tea 1/0 zoe: he is gone"), "{received}");
}

#[test]
fn message_is_readable_once_its_dependencies_arrive() {
    let (mut world, [(ann, _), (_, of_bob)]) = closed();
    let mut two = RemoteWriter::new(2);
    let mut three = RemoteWriter::new(3);
    let ban = three.bans(of_bob.account);
    world.input(Input::Frame(LinkId(3), ban));
    world.input(Input::Frame(LinkId(2), two.message("he is gone", vec![three.last()])));
    world.take(ann);
    let request = world.request();
    let of = room("tea");
    world.submit(ann, History { request, of, before: None, limit: 9 }.into());
    let received = world.transcript(ann).concat();
    assert!(received.contains("page zoe: he is gone"), "{received}");
}
