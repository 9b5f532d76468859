//! Clock changes while clients write.

use std::time::Duration;

use super::startup::link_up;
use crate::chat::sessions::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::store::{LoadedState, SavedTime};
use crate::types::id::{LinkId, Mid};
use crate::wire::frame::{Frame, Haves, Ping};
use crate::wire::session::{Code, Level, Request, Send, ServerState};

const DAY_MS: u64 = 86_400_000;

/// A peer with a correct clock answers a ping.
fn tells_clock(world: &mut World, n: u64) {
    let (sent_micros, clock_ms) = (world.now.time.as_micros(), world.now.wall_ms);
    world.input(Input::Frame(LinkId(n), Frame::Pong(Ping { sent_micros, clock_ms })));
}

/// One of three servers, which knows the others' clocks.
fn one_of_three() -> World {
    let mut world = world_of(Limits::default(), 3, &LoadedState::default());
    for n in [2, 3] {
        link_up(&mut world, n);
        world.input(Input::Frame(LinkId(n), Frame::Vector(Haves { haves: Vec::new() })));
        tells_clock(&mut world, n);
    }
    world
}

#[test]
fn changed_clock_is_not_used_before_it_is_checked() {
    for ahead in [DAY_MS, 1500] {
        let mut world = one_of_three();
        let (ann, _) = world.guest("ann");
        let events = world.written.len();
        let right = world.now.wall_ms;

        // No ping arrives in between.
        world.now.wall_ms = right + ahead;
        world.say(ann, room("lobby"), 1, "by which clock?");

        let codes: Vec<_> = refused(&world.take(ann)).into_iter().map(|(_, code)| code).collect();
        assert_eq!(codes, [Code::ClockSkew]);
        assert_eq!(world.written.len(), events, "nothing was stamped");

        // There is also no wait once the clock is right again.
        world.now.wall_ms = right;
        world.say(ann, room("lobby"), 2, "by this one");
        assert_eq!(refused(&world.take(ann)), []);
        assert_eq!(world.replica.state(), ServerState::Ready);
    }
}

#[test]
fn pause_of_all_servers_does_not_discredit_clocks() {
    let mut world = one_of_three();
    let (ann, _) = world.guest("ann");
    world.input(Input::LinkDown(LinkId(3)));
    let (sent_micros, clock_ms) = (world.now.time.as_micros(), world.now.wall_ms);
    world.now.time = world.now.time + Duration::from_secs(10);
    world.now.wall_ms += 10_000;
    // Sent before, and read now.
    for frame in [Frame::Ping, Frame::Pong] {
        world.input(Input::Frame(LinkId(2), frame(Ping { sent_micros, clock_ms })));
    }
    world.say(ann, room("lobby"), 1, "good morning");
    assert_eq!(refused(&world.take(ann)), []);
}

#[test]
fn small_clock_correction_is_accepted_immediately() {
    let mut world = one_of_three();
    let (ann, _) = world.guest("ann");
    world.now.wall_ms += 500;
    world.say(ann, room("lobby"), 1, "half a second is nothing");
    assert_eq!(refused(&world.take(ann)), []);
}

#[test]
fn with_an_estimated_time_ids_from_a_right_clock_are_accepted_once() {
    let right = world_of(Limits::default(), 1, &LoadedState::default()).now.wall_ms + 30 * DAY_MS;
    let time = Some(SavedTime { agreed_ms: 0, stamped_ms: right - 7 * DAY_MS });
    let mut world = world_of(Limits::default(), 1, &LoadedState { time, ..LoadedState::default() });
    world.input(Input::Certificate(0, right + DAY_MS));
    let (ann, _) = world.guest("ann");
    let mut send = |ms| {
        let (request, mid) = (world.request(), Mid::at(ms, 1));
        let (to, text, level) = (room("lobby"), "ahoy".into(), Level::Stored);
        world.input(Input::Request(ann, Request::Send(Send { request, to, mid, text, level })));
        world.run_until_idle();
        let codes: Vec<_> = refused(&world.take(ann)).into_iter().map(|(_, code)| code).collect();
        (codes, world.written.len())
    };
    let (codes, events) = send(right);
    assert_eq!(codes, []);
    assert_eq!(send(right), (vec![], events), "a repetition writes nothing");
    assert_eq!(send(right + 2 * DAY_MS), (vec![Code::BadMid], events));
}

#[test]
fn resumed_server_accepts_writes_once_majority_confirms_clock() {
    let mut world = one_of_three();
    let (ann, _) = world.guest("ann");
    // The host was suspended: its wall clock advanced correctly, but its monotonic clock did not.
    world.now.wall_ms += 3_600_000;
    for n in [2, 3] {
        world.input(Input::LinkDown(LinkId(n)));
    }
    world.say(ann, room("lobby"), 1, "good morning");
    let codes: Vec<_> = refused(&world.take(ann)).into_iter().map(|(_, code)| code).collect();
    assert_eq!(codes, [Code::ClockSkew], "it looks like a clock that was set");

    link_up(&mut world, 2);
    tells_clock(&mut world, 2);
    world.say(ann, room("lobby"), 2, "now?");
    assert_eq!(refused(&world.take(ann)), []);
}
