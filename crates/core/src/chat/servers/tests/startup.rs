//! When a newly started server accepts clients.

use std::time::Duration;

use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::{Input, Peer};
use crate::store::{LoadedLog, LoadedState};
use crate::types::id::{LinkId, Log, Origin};
use crate::types::time::Hlc;
use crate::wire::frame::{Frame, Have, Haves};
use crate::wire::session::ServerState;

const LOG: Log = Log::of(Origin::new(77));

fn link(world: &mut World, n: u64, haves: &[(u64, u64)]) {
    link_up(world, n);
    let haves = haves.iter().map(|(upto, chain)| Have { log: LOG, upto: *upto, chain: *chain });
    let frame = Frame::Vector(Haves { haves: haves.collect() });
    world.input(Input::Frame(LinkId(n), frame));
}

pub(crate) fn link_up(world: &mut World, n: u64) {
    let peer = Peer { origin: Origin::new(n.into()), ..peer(u8::try_from(n).unwrap()) };
    world.input(Input::LinkUp(LinkId(n), peer));
}

fn at(world: &mut World, ms: u64) -> ServerState {
    for _ in 0..ms / 100 {
        world.pass_ms(100);
        // Keep the linked servers alive.
        for n in [2, 3] {
            world.input(Input::Frame(LinkId(n), Frame::Have(Haves { haves: Vec::new() })));
        }
    }
    world.replica.state()
}

#[test]
fn events_only_on_dead_server_are_not_awaited() {
    let mut world = world_of(Limits::default(), 3, &LoadedState::default());
    link(&mut world, 2, &[(5, 1)]);
    link(&mut world, 3, &[]);
    assert_eq!(at(&mut world, 10_000), ServerState::CatchingUp, "it may still give it");
    world.input(Input::LinkDown(LinkId(2)));
    assert_eq!(at(&mut world, 500), ServerState::CatchingUp, "it may come again");
    link(&mut world, 2, &[(5, 1)]);
    assert_eq!(at(&mut world, 5000), ServerState::CatchingUp);
    world.input(Input::LinkDown(LinkId(2)));
    assert_eq!(at(&mut world, 1200), ServerState::Ready);
}

#[test]
fn isolated_server_accepts_clients_after_a_second() {
    let mut world = world_of(Limits::default(), 2, &LoadedState::default());
    let until = world.now.time + Duration::from_secs(1);
    assert_eq!(world.replica.node.next_deadline(), Some(until));
    world.pass_ms(1000);
    assert_eq!(world.replica.state(), ServerState::Ready);
}

#[test]
fn a_forked_log_is_not_waited_for() {
    let held = LoadedLog { log: LOG, upto: 5, chain: 7, hlc: Hlc::at_ms(WALL_MS) };
    let loaded = LoadedState { logs: vec![held], ..LoadedState::default() };
    let mut world = world_of(Limits::default(), 3, &loaded);
    link(&mut world, 2, &[(5, 8)]);
    link(&mut world, 3, &[(9, 9)]);
    assert_eq!(at(&mut world, 1200), ServerState::Ready);
}
