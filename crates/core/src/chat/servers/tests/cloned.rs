//! A server run that continues twice because its host was cloned.

use super::startup::link_up;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::store::LoadedState;
use crate::types::event::CHAIN_START;
use crate::types::id::{LinkId, Log, Mid, Origin, SessionId};
use crate::wire::frame::{Frame, Have, Haves};
use crate::wire::session::{Code, Item, Level, Request, Send, Sent, ServerState};

const OWN: Log = Log::of(Origin::at(WALL_MS, 1));

/// One of three servers after sending a message, with its log's chain hash.
fn one_of_three() -> (World, SessionId, u64) {
    let mut world = world_of(Limits::default(), 3, &LoadedState::default());
    for n in [2, 3] {
        link_up(&mut world, n);
        world.input(Input::Frame(LinkId(n), Frame::Vector(Haves { haves: Vec::new() })));
    }
    let (ann, _) = world.guest("ann");
    post_message(&mut world, ann, 1);
    let chain = world.written.iter().fold(CHAIN_START, |chain, event| event.chain(chain));
    (world, ann, chain)
}

fn post_message(world: &mut World, id: SessionId, mid: u128) {
    let request = world.request();
    let mid = Mid::at(world.now.wall_ms, mid);
    let to = room("lobby");
    let text = "word".into();
    let level = Level::Replicated;
    world.submit(id, Request::Send(Send { request, to, mid, text, level }));
}

/// A peer reports that it has the whole log, with this chain hash.
fn has_all(world: &mut World, n: u64, chain: u64) {
    let have = Have { log: OWN, upto: world.written.len() as u64, chain };
    world.input(Input::Frame(LinkId(n), Frame::Have(Haves { haves: vec![have] })));
}

fn sent(items: &[std::sync::Arc<Item>]) -> Vec<(Level, u16)> {
    let sent = |item: &std::sync::Arc<Item>| match &**item {
        Item::Sent(Sent { level, replicas, .. }) => Some((*level, *replicas)),
        _ => None,
    };
    items.iter().filter_map(sent).collect()
}

#[test]
fn peers_copy_of_forked_log_does_not_count_as_replica() {
    let (mut world, ann, chain) = one_of_three();
    has_all(&mut world, 2, chain ^ 1);
    assert_eq!(sent(&world.take(ann)), [], "it is something else");
    world.pass_ms(3000);
    assert_eq!(sent(&world.take(ann)), [(Level::Stored, 1)]);
}

#[test]
fn cloned_run_refuses_writes() {
    let (mut world, ann, chain) = one_of_three();
    has_all(&mut world, 2, chain);
    assert_eq!(sent(&world.take(ann)), [(Level::Replicated, 2)]);
    assert_eq!(world.replica.state(), ServerState::Ready);
    let events = world.written.len();

    let more = Have { log: OWN, upto: events as u64 + 1, chain: 5 };
    world.input(Input::Frame(LinkId(3), Frame::Have(Haves { haves: vec![more] })));

    post_message(&mut world, ann, 2);
    let codes: Vec<_> = refused(&world.take(ann)).into_iter().map(|(_, code)| code).collect();
    assert_eq!(codes, [Code::NotReady]);
    assert_eq!(world.replica.state(), ServerState::ReadOnly);
    assert_eq!(world.written.len(), events, "nothing was made");
}
